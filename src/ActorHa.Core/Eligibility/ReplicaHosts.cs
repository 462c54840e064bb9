namespace ActorHa.Core;

/// <summary>Rule 25: which hosts may get a replicated VM. It starts only on its source, so any other must first become that.</summary>
public static class ReplicaHosts
{
    /// <summary>How long placement waits for a host to say how new its replica is.</summary>
    private static readonly TimeSpan ReportsWithin = TimeSpan.FromSeconds(1);

    /// <summary>Whether the hosts look at a VM's replication.</summary>
    public static bool AreFollowed(ClusterState s, VmName vm) =>
        s.Vm(vm).Replication is not null || s.Config.Vms.GetValueOrDefault(vm)?.MaxDataLoss is not null;

    /// <summary>The hosts to which a VM could fail over now.</summary>
    public static IEnumerable<MemberName> ForFailover(ClusterState s, VmConfig config, VmReplication r) =>
        Others(s, config, r).Where(host => WhyNoReplica(s, config, r, host, ReplicaUse.Failover) is null);

    /// <summary>Why no replica would do for a failover now; null = one would.</summary>
    public static string? WhyNoFailover(ClusterState s, VmConfig config, VmReplication r)
    {
        var reasons = Others(s, config, r).Select(host => WhyNoReplica(s, config, r, host, ReplicaUse.Failover)).Distinct().ToList();
        return reasons.Contains(null) ? null : string.Join("; ", reasons.DefaultIfEmpty("it may run on no other host"));
    }

    /// <summary>Whether a host that is being shut down has yet to send a VM's last writes.</summary>
    public static bool IsToSend(ClusterState s, VmName vm, MemberName host)
    {
        if (s.Vm(vm) is not { Replication: { } r } state || r.Source != host) return false;
        if (r.StepOf(s, host) is not null) return true;
        if (!state.Wanted || s.IsStopped || r.On(host).Failed?.Step.Action == ReplicationAction.Migrate) return false;
        var open = s.Config.Hosts.Keys.Where(other => s.Host(other) is { IsFit: true, Leaving: false }).ToHashSet();
        return s.IsOwned(vm) && !s.Owns(host, vm) ? open.Contains(state.Owner!.Host) : open.Count > 0 && state.Waiting is null;
    }

    /// <summary>The time of the oldest snapshot that is within a VM's bound.</summary>
    internal static DateTimeOffset Oldest(VmConfig config, DateTimeOffset lastWrite) => lastWrite - config.MaxDataLoss.GetValueOrDefault();

    /// <summary>Why a host could not get a VM's data; null = it could.</summary>
    internal static string? WhyNot(ClusterState s, VmConfig config, VmReplication r, MemberName host)
    {
        if (host == r.Source) return null;
        if (s.Host(r.Source).IsLiving)
            return r.On(r.Source).Failed is { Step: { Action: ReplicationAction.Migrate } step } failed && step.Peer == host
                ? $"its last replication to {host} has failed: {failed.Reason}"
                : WhyNoReplica(s, config, r, host, ReplicaUse.Move);
        if (r.EndIn(s)?.AcceptedOn is { } chosen) return chosen == host ? null : $"an operator has chosen the copy on {chosen}";
        if (s.Host(r.Source).Joined == Incarnation.None || !s.Config.Hosts.ContainsKey(r.Source)) return $"{r.Source} is not proven off";
        if (r.EndIn(s) is { IsOrderly: true }) return $"{r.Source} was shut down before it had sent its last writes";
        return WhyNoReplica(s, config, r, host, ReplicaUse.Failover);
    }

    /// <summary>The source first, since it needs no migration. After its loss, the newest replica first.</summary>
    internal static IEnumerable<MemberName> Rank(ClusterState s, VmReplication? r, IEnumerable<MemberName> hosts)
    {
        if (r is null) return hosts;
        return s.Host(r.Source).IsLiving
            ? hosts.OrderBy(host => host != r.Source)
            : hosts.OrderByDescending(host => r.ReportOf(s, host)?.Snapshot?.TakenAt);
    }

    /// <summary>Whether placement waits a moment, because it is not yet known which of several replicas is the newest.</summary>
    internal static bool AreReporting(ClusterState s, View v, VmName vm)
    {
        if (s.Vm(vm).Replication is not { } r || s.Host(r.Source).IsLiving) return false;
        var hosts = ForFailover(s, s.Config.Vms[vm], r).ToList();
        if (hosts.Count < 2) return false;
        return r.EndIn(s) is not { At: not null } end
            || (v.SinceLearned(end.Index) < ReportsWithin && hosts.Exists(host => r.On(host).Reported < end.Index));
    }

    /// <summary>Whether a VM is down until this host sends its data, or is proven off.</summary>
    internal static bool WaitsFor(ClusterState s, VmName vm, MemberName host) =>
        s.Vm(vm) is { Replication: { } r, Wanted: true } && s.PhaseOf(vm) != VmPhase.Active
        && (r.Source == host ? !s.Host(host).Leaving : r.Takeover?.Host == host);

    /// <summary>Whether <c>wait-for-host</c> still gives a VM's lost source time to come back.</summary>
    internal static bool IsSourceAwaited(ClusterState s, View v, VmName vm) =>
        s.Vm(vm) is { Replication: { } r, Wanted: true }
        && r.EndIn(s) is { At: not null, AcceptedOn: null, IsOrderly: false } end
        && v.SinceLearned(end.Index) < s.Config.Vms[vm].WaitForHost;

    /// <summary>Why a VM waits for its source, with both ways out.</summary>
    internal static string WhyWait(ClusterState s, VmName vm, VmReplication r)
    {
        var config = s.Config.Vms[vm];
        var reasons = Others(s, config, r).Where(host => s.Host(host).IsLiving).Select(host => WhyNot(s, config, r, host) + LossOn(host));
        var why = string.Concat(reasons.Where(reason => reason.Length > 0).Distinct().Select(reason => $"; {reason}"));
        return $"waits for {r.Source}, which alone has its newest data{why}. "
            + $"Bring {r.Source} back to lose nothing, or {Replicas.WayOut(vm, "HOST")}";

        string LossOn(MemberName host) => WhyNot(s, config, r, host) is not null && r.EndIn(s) is { At: { } at } end
            && r.On(host).Reported > end.Index && r.ReportOf(s, host)?.Snapshot is { } snapshot
            ? $" ({host} lacks at most {Spans.Rounded(snapshot.LossAt(at))} of writes)"
            : "";
    }

    private static IEnumerable<MemberName> Others(ClusterState s, VmConfig config, VmReplication r) =>
        s.Config.Hosts.Keys.Where(host => host != r.Source && config.MayRunOn(host));

    private static string? WhyNoReplica(ClusterState s, VmConfig config, VmReplication r, MemberName host, ReplicaUse use)
    {
        if (config.MaxDataLoss is null) return "it has no max-data-loss";
        if (r.On(host).Outdated is not null) return $"the copy on {host} is outdated";
        if (r.ReportOf(s, host) is not { } report) return $"{host} has not reported its replica";
        return report.Use >= use ? null : report.Problem;
    }
}
