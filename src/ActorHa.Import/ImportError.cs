using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>Creates the exception for an unusable source file, in the format of configuration errors: position, found, expected.</summary>
internal static class ImportError
{
    /// <summary>An error at a position.</summary>
    public static HoconException Of(Origin at, string found, string expected, string why = "") => new([new(at, "", found, expected, why)]);

    /// <summary>An error about a whole file.</summary>
    public static HoconException Of(string file, string found, string expected, string why = "") =>
        Of(new Origin(file, 1, 1), found, expected, why);
}
