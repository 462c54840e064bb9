using System.Data.Common;
using ActorHa.Agent.Quorum;
using ActorHa.Core;

namespace ActorHa.Agent.History;

/// <summary>Asks the table, and reads what it names out of the copy.</summary>
internal static class HistorySearch
{
    /// <summary>Who asks waits for 10 s.</summary>
    private const int PatienceSeconds = 4;

    /// <summary>Entries before a place, in rising order.</summary>
    /// <param name="database">The copy.</param>
    /// <param name="question">Which.</param>
    /// <param name="before">Place of the first entry that is known otherwise.</param>
    /// <param name="most">How many: the oldest where the question goes forward, else the newest.</param>
    /// <returns>The entries, and whether more were left out because of their size.</returns>
    public static (List<FoundEntry> Found, bool IsCut) Find(HistoryDatabase database, HistoryQuery question, long before, int most)
    {
        using var connection = database.Open();
        using var command = connection.CreateCommand();
        command.CommandTimeout = PatienceSeconds;
        var order = question.IsForward ? "asc" : "desc";
        var wanted = string.Join(" and ", Conditions(database, command, question, before));
        command.CommandText = $"""
            select h.lost, j.message
            from (select distinct line, entry, lost, copy from history where {wanted}
                  order by line {order}, entry {order} limit @most) h
            join journal j on j.persistence_id = 'journal-' || h.copy and j.sequence_number = h.entry
            order by h.line {order}, h.entry {order}
            """;
        command.Set("most", most);
        var found = new List<FoundEntry>();
        using var rows = command.ExecuteReader();
        var total = 0L;
        while (total < ClusterReadModel.MaxEntryBytes && rows.Read())
        {
            var bytes = (byte[])rows[1];
            var entry = JournalCodec.Decode(bytes);
            total += question.NeedsTexts ? bytes.Length : ClusterReadModel.LightSize(entry, bytes.Length);
            found.Add(new(question.NeedsTexts ? entry : ClusterReadModel.Light(entry), null, rows.GetBoolean(0)));
        }

        if (!question.IsForward) found.Reverse();
        return (found, IsCut: total >= ClusterReadModel.MaxEntryBytes && rows.Read());
    }

    private static IEnumerable<string> Conditions(HistoryDatabase database, DbCommand command, HistoryQuery question, long before)
    {
        yield return Place(command, "<", before, "before");
        if (question.Behind is { } behind) yield return Place(command, ">", behind, "behind");
        if (question.After is { } after) yield return $"not lost and entry > {Value(command, "after", after)}";
        if (question.Vm is { } vm) yield return $"vm = {Value(command, "vm", vm)}";
        if (question.Host is { } host) yield return $"host = {Value(command, "host", host)}";
        var kinds = question.Kinds.Select((kind, i) => Value(command, $"kind{i}", kind)).ToList();
        if (kinds.Count > 0) yield return $"kind in ({string.Join(", ", kinds)})";
        if (question.Since is { } since) yield return $"at >= {Value(command, "since", database.Moment(since))}";
        if (question.Until is { } until) yield return $"at < {Value(command, "until", database.Moment(until))}";
    }

    private static string Place(DbCommand command, string than, long position, string name)
    {
        var line = Value(command, $"{name}line", JournalHead.LineOf(position));
        var entry = Value(command, $"{name}entry", JournalHead.IndexOf(position));
        return $"(line, entry) {than} ({line}, {entry})";
    }

    private static string Value(DbCommand command, string name, object value)
    {
        command.Set(name, value);
        return $"@{name}";
    }
}
