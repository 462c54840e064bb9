using System.Data.Common;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.History;

/// <summary>
/// Loads the newest archived state for a starting agent, which uses it if the journal confirms it. It also loads the old entries that the
/// status refers to. It reads the tables directly, because the persistence plugin starts slowly. Nothing waits for it.
/// </summary>
/// <param name="database">The history database.</param>
/// <param name="readModel">Receives the entries that the state refers to.</param>
/// <param name="log">The log.</param>
public sealed class StateSnapshotLoader(HistoryDatabase database, ClusterReadModel readModel, ILogger log)
{
    /// <summary>The newest state; null where there is none, or none that can be read.</summary>
    public SnapshotOffered? Read()
    {
        if (!database.Exists) return null;
        try
        {
            using var connection = database.Open();
            if (ArchivedClusterState.Newest(connection) is not var (head, state)) return null;
            readModel.Recall(Entries(connection, head.Lineage, state));
            return new SnapshotOffered(head, state) { FoundedWith = FirstVersion(connection, head.Lineage) };
        }
        catch (Exception e) // The snapshot is damaged, missing or of another version. The agent reads the journal instead.
        {
            HistoryLog.NoStart(log, database.Name, e.Message);
            return null;
        }
    }

    /// <summary>The entries that the status needs, for example to say since when a VM runs, or why a host is being fenced.</summary>
    private static IEnumerable<JournalEntry> Entries(DbConnection connection, long generation, ClusterState state)
    {
        foreach (var index in ReferencedIndexes(state).Where(i => i > 0).Distinct())
            if (NewestEntry(connection, generation, index) is { } entry) yield return JournalCodec.Decode(entry);
    }

    /// <summary>The founder's agent records its start in one of the first entries.</summary>
    private static Version? FirstVersion(DbConnection connection, long generation) => Enumerable.Range(1, 10)
        .Select(index => NewestEntry(connection, generation, index)).OfType<byte[]>()
        .SelectMany(entry => JournalCodec.Decode(entry).Events.OfType<AgentStarted>())
        .Min(started => started.Run.Version);

    /// <summary>Also searches earlier generations, because a generation's archive lacks the entries deleted before it began.</summary>
    private static byte[]? NewestEntry(DbConnection connection, long generation, long index)
    {
        for (; generation > 0; generation--)
            if (HistorySchema.Entry(connection, generation, index) is { } entry) return entry;
        return null;
    }

    private static IEnumerable<long> ReferencedIndexes(ClusterState state) =>
    [
        state.Maintenance?.Index ?? 0,
        .. Observing.ObserveReportMapper.EntriesOf(state),
        .. state.Vms.Values.Select(vm => vm.Since),
        .. state.Hosts.Values.SelectMany(h => new[] { h.LastFenced, h.Drilled?.Index ?? 0, h.Request?.Index ?? 0 }),
        .. state.Hosts.Values.Select(h => h.WatchdogDrilled?.Index ?? 0),
    ];
}
