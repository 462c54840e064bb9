using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>Sources that cannot be read are refused as every file is: place, what was found, what was expected.</summary>
internal static class Refusal
{
    /// <summary>One thing that is wrong.</summary>
    public static HoconException Of(Origin at, string found, string expected, string why = "") => new([new(at, "", found, expected, why)]);

    /// <summary>The same about a file as a whole.</summary>
    public static HoconException Of(string file, string found, string expected, string why = "") =>
        Of(new Origin(file, 1, 1), found, expected, why);
}
