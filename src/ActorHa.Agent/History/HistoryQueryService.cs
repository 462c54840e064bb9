using System.Data.Common;
using ActorHa.Agent.Quorum;
using ActorHa.Core;

namespace ActorHa.Agent.History;

/// <summary>Answers history queries: the newest entries from memory, and older ones from the history database.</summary>
/// <param name="readModel">The newest entries, without a gap.</param>
/// <param name="database">The history database; null = there is none.</param>
public sealed class HistoryQueryService(ClusterReadModel readModel, HistoryDatabase? database)
{
    /// <summary>Finds entries.</summary>
    public HistoryAnswer Find(HistoryQuery query)
    {
        var recent = readModel.Entries(null, int.MaxValue);
        var wanted = recent.Where(e => query.Wants(e.Entry)).Select(e => new HistoryMatch(e.Entry, e.Learned, false)).ToList();
        var first = recent.Count > 0 ? HistoryQuery.PositionOf(recent[0].Entry) : long.MaxValue;
        var isEnough = query switch
        {
            { Behind: { } behind } => behind + 1 >= first,
            { After: { } after } => after + 1 >= JournalHead.IndexOf(first),
            _ => wanted.Count > query.Most,
        };
        var (older, isCut, missing) = isEnough || first == 1 ? new([], false, null) : Older(query, first, recent.Count);
        List<HistoryMatch> all = isCut && query.IsForward ? [.. older] : [.. older, .. wanted];
        var more = isCut || all.Count > query.Most;
        return new(query.IsForward ? [.. all.Take(query.Most)] : [.. all.TakeLast(query.Most)], more, missing);
    }

    private HistoryAnswer Older(HistoryQuery query, long first, int recent)
    {
        try
        {
            if (database?.Exists != true)
                return new([], false, $"only the newest {recent} entries are available: the others are not archived yet");
            var (found, isCut) = HistorySearch.Find(database, query, first, query.Most + 1);
            return new(found, isCut, Gap(database, first));
        }
        catch (Exception e) when (e is DbException or TimeoutException or UnknownEntryException or IOException)
        {
            return new([], false, $"only the newest {recent} entries are available: the history database cannot be read: {e.Message}");
        }
    }

    /// <summary>The entries that the database lacks: it has not come to them yet, or they were deleted before it did.</summary>
    private string? Gap(HistoryDatabase copy, long first)
    {
        if (first == long.MaxValue || readModel.Now is not { } now) return null;
        using var connection = copy.Open();
        var copied = HistoryTable.Filled(connection, now.Head.Lineage);
        var until = JournalHead.IndexOf(first) - 1;
        return copied < until ? $"entries {copied + 1} to {until} are not archived yet" : HistoryGaps.Describe(connection);
    }
}

/// <summary>The result of a history query.</summary>
/// <param name="Entries">In rising order.</param>
/// <param name="More">More entries match, before or after these.</param>
/// <param name="Missing">Says which entries could not be searched; null = all were.</param>
public sealed record HistoryAnswer(IReadOnlyList<HistoryMatch> Entries, bool More, string? Missing);
