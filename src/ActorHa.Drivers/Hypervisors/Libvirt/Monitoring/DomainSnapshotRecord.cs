using System.IO.Compression;
using System.Text.Json;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>libvirt's metadata of one snapshot or backup checkpoint. It drops these when a domain without a definition ends.</summary>
/// <param name="Kind"><see cref="Snapshot"/> or <see cref="Checkpoint"/>.</param>
/// <param name="Name">The record's name.</param>
/// <param name="Parent">The name of the one that it follows; null for a root.</param>
/// <param name="IsCurrent">The domain's current snapshot.</param>
/// <param name="Xml">The XML with which libvirt can redefine the record.</param>
internal sealed record DomainSnapshotRecord(string Kind, string Name, string? Parent, bool IsCurrent, string Xml)
{
    internal const string Snapshot = "snapshot", Checkpoint = "checkpoint";

    /// <summary>The longest text for the journal.</summary>
    internal const int MaxPackedLength = 96_000;

    private const string Format = "libvirt1:";

    /// <summary>
    /// Encodes a text for the journal, the same for the same records in any order. Each snapshot repeats the whole domain, which compresses
    /// to almost nothing.
    /// </summary>
    internal static string Pack(IReadOnlyCollection<DomainSnapshotRecord> records)
    {
        if (records.Count == 0) return "";
        using var packed = new MemoryStream();
        using (var compressor = new BrotliStream(packed, new BrotliCompressionOptions { Quality = 5 }))
            JsonSerializer.Serialize(compressor, ParentsFirst(records));
        return Format + Convert.ToBase64String(packed.ToArray());
    }

    /// <summary>The records in a text, parents first; null where this version cannot read it.</summary>
    internal static List<DomainSnapshotRecord>? Unpack(string text)
    {
        if (text.Length == 0) return [];
        if (!text.StartsWith(Format, StringComparison.Ordinal)) return null;
        try
        {
            var packed = Convert.FromBase64String(text[Format.Length..]);
            using var unpacked = new BrotliStream(new MemoryStream(packed), CompressionMode.Decompress);
            return JsonSerializer.Deserialize<List<DomainSnapshotRecord>>(unpacked);
        }
        catch (Exception e) when (e is FormatException or JsonException or InvalidOperationException or InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Whether both are records of the same snapshot or checkpoint.</summary>
    internal bool IsSame(DomainSnapshotRecord other) => (Kind, Name) == (other.Kind, other.Name);

    private static List<DomainSnapshotRecord> ParentsFirst(IReadOnlyCollection<DomainSnapshotRecord> records)
    {
        var parents = records.ToDictionary(record => (record.Kind, record.Name), record => record.Parent);
        // Snapshots first: libvirt may refuse one for a domain that has checkpoints.
        return [.. records.OrderBy(r => r.Kind == Checkpoint).ThenBy(Depth).ThenBy(r => r.Name, StringComparer.Ordinal)];

        int Depth(DomainSnapshotRecord record)
        {
            var depth = 0;
            for (var up = record.Parent; up is not null && depth < records.Count; depth++)
                up = parents.GetValueOrDefault((record.Kind, up));
            return depth;
        }
    }
}
