using ActorHa.Ports.Api;
using static ActorHa.Cli.Procedures.ClusterOperator;

namespace ActorHa.Cli.Procedures;

/// <summary>Checks one failover of the test guest to its replica.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="guest">The test guest.</param>
/// <param name="before">The status before the cut.</param>
internal sealed class SelfTestReplicaCheck(ClusterOperator cluster, TestGuest guest, StatusDto before)
{
    /// <summary>A write can be read just before it is complete, and the power may have failed in between.</summary>
    private const int IncompleteWrites = 1;

    private readonly ReplicationDto _replication =
        ReplicationIn(before) ?? throw new ProcedureException("the test guest is not replicated: see pvesr status");

    private IReadOnlyDictionary<long, long> _written = new Dictionary<long, long>();

    /// <summary>Why this loss fails the test; null if it is within what was stated and within the bound.</summary>
    public static string? WhyWrong(SelfTestWriteCheck writes, double? stated, double? bound)
    {
        var lost = $"the replica lacks the writes of at least {writes.LostSeconds:0} s";
        if (stated is null) return $"{lost}, and the history does not state a loss";
        if (writes.LostSeconds > stated) return $"{lost}, but at most {stated:0} s were stated: check the hosts' clocks";
        return writes.LostSeconds > bound ? $"{lost}, which is more than max-data-loss" : null;
    }

    /// <summary>Compares the step's lost writes with what the history states, once the guest runs on the new host.</summary>
    public async Task CheckLossAsync(SelfTestStep step, SelfTestWriteCheck writes, string host)
    {
        var history = await cluster.GetAsync<HistoryDto>($"{ApiContract.History}?vm={TestGuest.Name}&after={before.Index}&limit=1000");
        step.StatedLossSeconds = history.Entries.Max(entry => entry.LossSeconds);
        if (WhyWrong(writes, step.StatedLossSeconds, _replication.MaxLossSeconds) is { } why) throw new ProcedureException(why);
        _written = await guest.AcceptLossAsync(host);
    }

    /// <summary>Checks that the host which was cut has kept all writes, once it is back.</summary>
    public async Task CheckKeptAsync(string host)
    {
        var kept = await cluster.WaitAsync(StepTimeout, status => NewCopy(status) is null ? $"{host} has not kept its disk" : null);
        var writes = await guest.CheckKeptAsync(NewCopy(kept)!, _written);
        if (writes.Lost > IncompleteWrites)
            throw new ProcedureException($"the disk that {host} has kept lacks {writes.Lost} writes: check zfs get sync there");
        cluster.Print($"  {host} has kept the unsent writes, and has a replica again");

        KeptCopyDto? NewCopy(StatusDto status) =>
            ReplicationIn(status)?.Kept.FirstOrDefault(copy => copy.Host == host && !_replication.Kept.Any(old => old.Name == copy.Name));
    }

    private static ReplicationDto? ReplicationIn(StatusDto status) => Vm(status, TestGuest.Name)?.Replication;
}
