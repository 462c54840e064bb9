using System.Globalization;

namespace ActorHa.Core;

/// <summary>
/// The value of the journal's <c>head</c> key, which every append compares. It holds the generation and a hash, because etcd's mod_revision
/// goes back at a restore, and then repeats old values for different content.
/// </summary>
/// <param name="Lineage">The journal's generation; increases with a restore or a forced recovery.</param>
/// <param name="Index">Index of the newest entry; the first is 1.</param>
/// <param name="Hash">SHA-256 (lower-case hexadecimal) of the newest entry's bytes.</param>
public sealed record JournalHead(long Lineage, long Index, string Hash)
{
    /// <summary>The head before the first entry; in etcd the key does not exist then.</summary>
    public static readonly JournalHead Empty = new(1, 0, "");

    /// <summary>One number that orders the heads of all generations. Heartbeats carry it.</summary>
    public long Position => (Lineage - 1 << 48) + Index;

    /// <summary>The generation of a position.</summary>
    public static long GenerationOf(long position) => (position >> 48) + 1;

    /// <summary>The index of a position.</summary>
    public static long IndexOf(long position) => position & (1L << 48) - 1;

    /// <summary>A position, formatted for display.</summary>
    public static string Name(long position) => GenerationOf(position) is > 1 and var line ? $"{line}:{IndexOf(position)}" : $"{position}";

    /// <summary>The value stored under <c>head</c>: <c>lineage:index:hash</c>.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Lineage}:{Index}:{Hash}");

    /// <summary>Reads the stored value.</summary>
    /// <exception cref="FormatException">The value is not a head.</exception>
    public static JournalHead Parse(string value)
    {
        var parts = value.Split(':');
        return parts.Length == 3
            && long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var lineage)
            && long.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? new JournalHead(lineage, index, parts[2])
            : throw new FormatException($"not a journal head: \"{value}\" (expected lineage:index:hash)");
    }
}
