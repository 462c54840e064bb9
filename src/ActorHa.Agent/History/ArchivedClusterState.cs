using System.Data.Common;
using System.Text;
using ActorHa.Core;

namespace ActorHa.Agent.History;

/// <summary>The format of a snapshot in the history database: a line with the journal's head, followed by the encoded state.</summary>
public static class ArchivedClusterState
{
    /// <summary>The stored form.</summary>
    public static byte[] Write(JournalHead head, ClusterState state) =>
        [.. Encoding.UTF8.GetBytes($"{head}\n"), .. JournalCodec.Encode(state)];

    /// <summary>Reads the newest snapshot; null if there is none.</summary>
    /// <exception cref="FormatException">The snapshot is damaged.</exception>
    /// <exception cref="UnknownEntryException">Another version wrote it.</exception>
    public static (JournalHead Head, ClusterState State)? Newest(DbConnection connection) =>
        connection.Scalar<byte[]>("select snapshot from snapshot order by created desc limit 1") is { } bytes ? Read(bytes) : null;

    private static (JournalHead Head, ClusterState State) Read(ReadOnlySpan<byte> bytes)
    {
        var end = bytes.IndexOf((byte)'\n');
        return (JournalHead.Parse(Encoding.UTF8.GetString(bytes[..Math.Max(0, end)])), JournalCodec.DecodeState(bytes[(end + 1)..]));
    }
}
