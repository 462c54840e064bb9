using System.Data.Common;
using System.Text;
using ActorHa.Core;

namespace ActorHa.Agent.History;

/// <summary>A state as a copy keeps it: a line that says after which entry it stands, and the state's own form.</summary>
public static class ArchivedState
{
    /// <summary>The stored form.</summary>
    public static byte[] Write(JournalHead head, ClusterState state) =>
        [.. Encoding.UTF8.GetBytes($"{head}\n"), .. JournalCodec.Encode(state)];

    /// <summary>The newest one of a copy; null where there is none.</summary>
    /// <exception cref="FormatException">What stands there is no state.</exception>
    /// <exception cref="UnknownEntryException">Another version wrote it.</exception>
    public static (JournalHead Head, ClusterState State)? Newest(DbConnection connection) =>
        connection.Scalar<byte[]>("select snapshot from snapshot order by created desc limit 1") is { } bytes ? Read(bytes) : null;

    private static (JournalHead Head, ClusterState State) Read(ReadOnlySpan<byte> bytes)
    {
        var end = bytes.IndexOf((byte)'\n');
        return (JournalHead.Parse(Encoding.UTF8.GetString(bytes[..Math.Max(0, end)])), JournalCodec.DecodeState(bytes[(end + 1)..]));
    }
}
