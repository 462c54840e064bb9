using System.Data.Common;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.History;

/// <summary>
/// What a starting agent finds in its copy: a state to begin from, if the journal confirms it, and the old entries that people will ask
/// about. It is read past the actor and its plugin, which need longer to start than all of this, and nobody waits for it.
/// </summary>
/// <param name="database">The copy.</param>
/// <param name="readModel">Gets the entries that the state speaks of.</param>
/// <param name="log">Where it says why there is nothing.</param>
public sealed class SnapshotLoader(HistoryDatabase database, ClusterReadModel readModel, ILogger log)
{
    /// <summary>The newest state; null where there is none, or none that can be read.</summary>
    public StateCopied? Read()
    {
        if (!database.Exists) return null;
        try
        {
            using var connection = database.Open();
            if (ArchivedState.Newest(connection) is not var (head, state)) return null;
            readModel.Recall(Entries(connection, head.Lineage, state));
            return new StateCopied(head, state);
        }
        catch (Exception e) // damaged, absent, another version's: the journal has it all
        {
            HistoryLog.NoStart(log, database.Name, e.Message);
            return null;
        }
    }

    /// <summary>Since when a VM runs, why a host was asked for: for people alone.</summary>
    private static IEnumerable<JournalEntry> Entries(DbConnection connection, long line, ClusterState state)
    {
        foreach (var index in SpokenOf(state).Where(i => i > 0).Distinct())
            if (NewestEntry(connection, line, index) is { } entry) yield return JournalCodec.Decode(entry);
    }

    /// <summary>The copy of a generation lacks the entries that were deleted before it began.</summary>
    private static byte[]? NewestEntry(DbConnection connection, long line, long index)
    {
        for (; line > 0; line--)
            if (HistorySchema.Entry(connection, line, index) is { } entry) return entry;
        return null;
    }

    private static IEnumerable<long> SpokenOf(ClusterState state) =>
    [
        state.Maintenance?.Index ?? 0,
        .. Observing.ReportMapper.EntriesOf(state),
        .. state.Vms.Values.Select(vm => vm.Since),
        .. state.Hosts.Values.SelectMany(h => new[] { h.LastFenced, h.Drilled?.Index ?? 0, h.Request?.Index ?? 0 }),
        .. state.Hosts.Values.Select(h => h.WatchdogDrilled?.Index ?? 0),
    ];
}
