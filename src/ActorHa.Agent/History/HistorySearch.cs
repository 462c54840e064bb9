using System.Data.Common;
using ActorHa.Agent.Quorum;
using ActorHa.Core;

namespace ActorHa.Agent.History;

/// <summary>Searches the <see cref="HistoryTable"/>, and reads the matching entries from the archive.</summary>
internal static class HistorySearch
{
    /// <summary>The query must end well within the 10 s for which the client waits.</summary>
    private const int TimeoutSeconds = 4;

    /// <summary>Finds entries before a position, oldest first.</summary>
    /// <param name="database">The history database.</param>
    /// <param name="query">The query.</param>
    /// <param name="before">The position of the oldest entry in memory.</param>
    /// <param name="most">The maximum number of entries: the oldest for a forward query, otherwise the newest.</param>
    /// <returns>The entries, and whether more were left out because of their size.</returns>
    public static (List<HistoryMatch> Found, bool IsCut) Find(HistoryDatabase database, HistoryQuery query, long before, int most)
    {
        using var connection = database.Open();
        using var command = connection.CreateCommand();
        command.CommandTimeout = TimeoutSeconds;
        var order = query.IsForward ? "asc" : "desc";
        var wanted = string.Join(" and ", Conditions(database, command, query, before));
        command.CommandText = $"""
            select h.lost, j.message
            from (select distinct line, entry, lost, copy from history where {wanted}
                  order by line {order}, entry {order} limit @most) h
            join journal j on j.persistence_id = 'journal-' || h.copy and j.sequence_number = h.entry
            order by h.line {order}, h.entry {order}
            """;
        command.Set("most", most);
        var found = new List<HistoryMatch>();
        using var rows = command.ExecuteReader();
        var total = 0L;
        while (total < ClusterReadModel.MaxEntryBytes && rows.Read())
        {
            var bytes = (byte[])rows[1];
            var entry = JournalCodec.Decode(bytes);
            total += query.NeedsTexts ? bytes.Length : ClusterReadModel.LightSize(entry, bytes.Length);
            found.Add(new(query.NeedsTexts ? entry : ClusterReadModel.WithoutConfigText(entry), null, rows.GetBoolean(0)));
        }

        if (!query.IsForward) found.Reverse();
        return (found, IsCut: total >= ClusterReadModel.MaxEntryBytes && rows.Read());
    }

    private static IEnumerable<string> Conditions(HistoryDatabase database, DbCommand command, HistoryQuery query, long before)
    {
        yield return Place(command, "<", Math.Min(before, query.Before ?? before), "before");
        if (query.Behind is { } behind) yield return Place(command, ">", behind, "behind");
        if (query.After is { } after) yield return $"not lost and entry > {Value(command, "after", after)}";
        if (query.Vm is { } vm) yield return OfVm(Value(command, "vm", vm), hasKinds: query.Kinds.Count > 0);
        if (query.Host is { } host) yield return $"host = {Value(command, "host", host)}";
        var kinds = query.Kinds.Select((kind, i) => Value(command, $"kind{i}", kind)).ToList();
        if (kinds.Count > 0) yield return $"kind in ({string.Join(", ", kinds)})";
        if (query.Since is { } since) yield return $"at >= {Value(command, "since", database.TimestampValue(since))}";
        if (query.Until is { } until) yield return $"at < {Value(command, "until", database.TimestampValue(until))}";
    }

    /// <summary>See <see cref="HistoryQuery.Wants"/>.</summary>
    private static string OfVm(string vm, bool hasKinds) => hasKinds
        ? $"(vm = {vm} or vm is null) and (line, entry) in (select line, entry from history where vm = {vm})"
        : $"vm = {vm}";

    private static string Place(DbCommand command, string than, long position, string name)
    {
        var line = Value(command, $"{name}line", JournalHead.GenerationOf(position));
        var entry = Value(command, $"{name}entry", JournalHead.IndexOf(position));
        return $"(line, entry) {than} ({line}, {entry})";
    }

    private static string Value(DbCommand command, string name, object value)
    {
        command.Set(name, value);
        return $"@{name}";
    }
}
