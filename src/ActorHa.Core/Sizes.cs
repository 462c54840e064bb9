namespace ActorHa.Core;

/// <summary>Sizes of volumes, for messages.</summary>
internal static class Sizes
{
    private const double Mebibyte = 1 << 20, Gibibyte = 1 << 30;

    /// <summary>Rounded up to whole MiB, or from 10 GiB to whole GiB.</summary>
    public static string Of(long bytes) =>
        bytes < 10 * Gibibyte ? $"{(long)Math.Ceiling(bytes / Mebibyte)} MiB" : $"{(long)Math.Ceiling(bytes / Gibibyte)} GiB";
}
