using System.Data.Common;
using System.Globalization;
using ActorHa.Core;

namespace ActorHa.Agent.History;

/// <summary>
/// A table with one row for each event, for <c>actorha history</c> and for users' own SQL. It is derived from the archived entries, and
/// rebuilt if its format has changed.
/// </summary>
internal sealed class HistoryTable(HistoryDatabase database)
{
    public const string Name = "history";

    /// <summary>Increase this version when the columns change, or what <see cref="HistoryEventRow"/> extracts from an entry.</summary>
    private const string Version = "1";
    private const string VersionNote = "history version";
    private const int AtOnce = 200;
    private const int MaxBytesAtOnce = 1 << 20;

    private const string Table = """
        create table history (
          line bigint not null,
          entry bigint not null,
          part integer not null,
          at {moment} not null,
          who text not null,
          kind text not null,
          host text,
          vm text,
          because text not null,
          lost boolean not null,
          copy bigint not null,
          primary key (line, entry, part));
        create index history_vm on history (vm, line, entry);
        create index history_host on history (host, line, entry);
        create index history_kind on history (kind, line, entry);
        create index history_at on history (at);
        """;

    private const string Row = """
        insert into history (line, entry, part, at, who, kind, host, vm, because, lost, copy)
        values (@line, @entry, @part, @at, @who, @kind, @host, @vm, @because, false, @copy)
        on conflict do nothing
        """;

    private const string Lose = "update history set lost = true where line < @line and entry >= @entry";

    private const string Kept = """
        select message from journal where persistence_id = @id and sequence_number > @after order by sequence_number limit @most
        """;

    /// <summary>Creates the table if it is missing or has another version.</summary>
    public void Make(DbConnection connection)
    {
        if (HistorySchema.About(connection, VersionNote) == Version) return;
        using var whole = connection.BeginTransaction();
        connection.Execute($"drop table if exists {Name}");
        connection.Execute("delete from about where name like 'history%'");
        connection.Execute(HistorySchema.Typed(database, Table));
        HistorySchema.Note(connection, VersionNote, Version);
        whole.Commit();
    }

    /// <summary>Adds the archived entries that the table lacks, for all generations up to the newest.</summary>
    public void Fill(DbConnection connection, long newest, CancellationToken cancel)
    {
        for (var line = 1L; line <= newest; line++)
            while (Fill(connection, line)) cancel.ThrowIfCancellationRequested();
    }

    /// <summary>Adds one batch. Returns false if nothing was left to add.</summary>
    private bool Fill(DbConnection connection, long line)
    {
        var entries = new List<JournalEntry>();
        var bytes = 0;
        using (var kept = connection.Command(
            Kept, ("id", JournalArchiveWriter.IdOf(line)), ("after", Filled(connection, line)), ("most", AtOnce)))
        using (var rows = kept.ExecuteReader())
            while (bytes < MaxBytesAtOnce && rows.Read())
            {
                var stored = (byte[])rows[0];
                bytes += stored.Length;
                entries.Add(JournalCodec.Decode(stored));
            }

        if (entries.Count > 0) Add(connection, line, entries);
        return entries.Count > 0;
    }

    /// <summary>Adds the rows for archived entries of a generation.</summary>
    public void Add(DbConnection connection, long line, IReadOnlyList<JournalEntry> entries)
    {
        using var whole = connection.BeginTransaction();
        using var row = connection.Command(Row);
        foreach (var entry in entries)
        {
            row.Set("line", entry.Lineage);
            row.Set("entry", entry.Index);
            row.Set("at", database.TimestampValue(entry.When));
            row.Set("who", entry.Who.Value);
            row.Set("because", entry.Because);
            row.Set("copy", line);
            foreach (var (part, fact) in HistoryEventRow.Of(entry).Index())
            {
                row.Set("part", part);
                row.Set("kind", fact.Kind);
                row.Set("host", fact.Host);
                row.Set("vm", fact.Vm);
                row.ExecuteNonQuery();
            }
            // Entries that a restore has removed from the journal stay in the history, marked as lost.
            if (entry.Events.Any(e => e is JournalRestored))
                connection.Execute(Lose, ("line", entry.Lineage), ("entry", entry.Index));
        }
        HistorySchema.Note(connection, FilledNote(line), entries[^1].Index.ToString(CultureInfo.InvariantCulture));
        whole.Commit();
    }

    /// <summary>The index of a generation's newest entry in the table.</summary>
    public static long Filled(DbConnection connection, long line) =>
        long.TryParse(HistorySchema.About(connection, FilledNote(line)), CultureInfo.InvariantCulture, out var index) ? index : 0;

    private static string FilledNote(long line) => $"history of journal-{line}";
}
