using System.Data.Common;
using ActorHa.Core;

namespace ActorHa.Agent.History;

/// <summary>The entries that were deleted from the journal before this history database had copied them.</summary>
internal static class HistoryGaps
{
    private const string Note = "gaps";

    /// <summary>Akka's number for its serializer of byte arrays.</summary>
    private const int ByteArraySerializer = 4;

    /// <summary>A sentence about the gaps; null if there are none.</summary>
    public static string? Describe(DbConnection connection) => HistorySchema.About(connection, Note) is { } gaps
        ? $"this member's history lacks the entries {gaps}, which left the journal while it was away: ask another host"
        : null;

    /// <summary>
    /// Stores the first entry after a gap, and notes the gap. Akka.Persistence cannot skip sequence numbers, but a writer that starts
    /// afterwards continues behind the highest one.
    /// </summary>
    public static void ContinueAt(DbConnection connection, long generation, long index, byte[] entry)
    {
        using var transaction = connection.BeginTransaction();

        // The archive of an earlier generation may hold the entries that this one skips.
        var held = connection.Scalar<long>(
            "select coalesce(max(entry), 0) from history where not lost and entry < @index", ("index", index));
        if (held + 1 < index)
        {
            var earlier = HistorySchema.About(connection, Note) is { } gaps ? $"{gaps}, " : "";
            HistorySchema.Note(connection, Note, $"{earlier}{held + 1} to {index - 1}");
        }

        connection.Execute(
            """
            insert into journal (created, deleted, persistence_id, sequence_number, message, manifest, identifier)
            values (@created, false, @id, @index, @entry, '', @serializer)
            """,
            ("created", JournalCodec.Decode(entry).When.UtcTicks),
            ("id", JournalArchiveWriter.IdOf(generation)),
            ("index", index),
            ("entry", entry),
            ("serializer", ByteArraySerializer));
        transaction.Commit();
    }
}
