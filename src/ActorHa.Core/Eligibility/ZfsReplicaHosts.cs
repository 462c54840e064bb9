namespace ActorHa.Core;

/// <summary>Rule 25: which hosts may get a replicated VM. It starts only on its source, so any other must first become that.</summary>
public static class ZfsReplicaHosts
{
    /// <summary>How long placement waits for a host to say how new its replica is.</summary>
    private static readonly TimeSpan ReportsWithin = TimeSpan.FromSeconds(1);

    /// <summary>A takeover that has failed so often in a row gives way to another replica.</summary>
    private const int MaxFailedTakeovers = 2;

    /// <summary>Whether the hosts look at a VM's replication.</summary>
    public static bool AreFollowed(ClusterState s, VmName vm) => AreFollowed(s, vm, s.Vm(vm), s.Config.Vms.GetValueOrDefault(vm));

    /// <summary>The same for a VM whose state and configuration are at hand.</summary>
    internal static bool AreFollowed(ClusterState s, VmName vm, VmState state, VmConfig? config) =>
        state.Replication is not null
        || config?.MaxDataLoss is not null
        || UnsentWrites.Of(s, vm) is not null;

    /// <summary>The hosts to which a VM could fail over now.</summary>
    public static IEnumerable<MemberName> ForFailover(ClusterState s, VmConfig config, VmReplication r) =>
        Others(s, config, r).Where(host => WhyNoReplica(s, config, r, host, ReplicaUse.Failover) is null);

    /// <summary>Why no replica would do for a failover now; null = one would.</summary>
    public static string? WhyNoFailover(ClusterState s, VmConfig config, VmReplication r)
    {
        var reasons = Others(s, config, r).Select(host => WhyNoReplica(s, config, r, host, ReplicaUse.Failover)).Distinct().ToList();
        return reasons.Contains(null) ? null : string.Join("; ", reasons.DefaultIfEmpty("it may run on no other host"));
    }

    /// <summary>Whether any replica could replace the source's disks once that is proven off.</summary>
    internal static bool CouldTakeOver(ClusterState s, VmConfig config, VmReplication r) =>
        r.Takeover is not null || r.Chosen is not null || Others(s, config, r).Any(host => WhyNoTakeover(s, config, r, host) is null);

    /// <summary>Whether a host that is being shut down has yet to send a VM's last writes, or is receiving them.</summary>
    public static bool IsToSend(ClusterState s, VmName vm, MemberName host)
    {
        if (s.Vm(vm).Replication is not { } r) return false;
        if (r.Source != host) return r.StepOf(s, r.Source)?.Step is { Action: ReplicationAction.Send } step && step.Peer == host;
        return r.StepOf(s, host) is not null || IsToMigrate(s, vm, r) || TargetOfLastRun(s, vm, r) is not null;
    }

    /// <summary>Whether the last run of a stopped VM's job is due or under way.</summary>
    public static bool IsLastRunPending(ClusterState s, VmName vm, VmReplication r) =>
        s.IsGoingDown(r.Source) && (r.StepOf(s, r.Source)?.Step.Action == ReplicationAction.Send || TargetOfLastRun(s, vm, r) is not null);

    /// <summary>Why that run has failed; null = it has not.</summary>
    public static string? LastRunFailure(ClusterState s, VmReplication r) =>
        s.IsGoingDown(r.Source) && r.On(r.Source).Failed is { Step.Action: ReplicationAction.Send } failed ? failed.Reason : null;

    /// <summary>
    /// The host that is to get the last writes of a stopped VM, because its source is going down and cannot migrate it; null = none.
    /// It is tried once, since the source may be on a battery.
    /// </summary>
    internal static MemberName? TargetOfLastRun(ClusterState s, VmName vm, VmReplication r)
    {
        if (!s.IsGoingDown(r.Source) || !s.Host(r.Source).IsFit || !s.Config.Vms.TryGetValue(vm, out var config)) return null;
        if (!config.Failover || r.CompleteIn(s) is not null || r.Takeover is not null || r.On(r.Source).Failed is not null) return null;
        if (Presence.IsAnywhere(s, vm) || Presence.Of(s, vm, r.Source).IsThere != false || IsToMigrate(s, vm, r)) return null;
        if (r.Chosen is not null) return null;
        return Others(s, config, r).Where(host => WhyNoReplica(s, config, r, host, ReplicaUse.Move) is null)
            .OrderBy(host => s.Host(host).Leaving)
            .Cast<MemberName?>()
            .FirstOrDefault();
    }

    /// <summary>The time of the oldest snapshot that is within a VM's bound.</summary>
    internal static DateTimeOffset Oldest(VmConfig config, DateTimeOffset lastWrite) => lastWrite - config.MaxDataLoss.GetValueOrDefault();

    /// <summary>Why a host could not get a VM's data; null = it could.</summary>
    internal static string? WhyNot(ClusterState s, VmConfig config, VmReplication r, MemberName host)
    {
        if (r.ChosenIn(s) is { } chosen) return chosen == host ? null : $"an operator has chosen the copy on {chosen}";
        if (host == r.Source) return r.EndIn(s) is { LacksDisks: true } ? $"{host} lacks its disks" : null;
        if (!r.IsSourceLost(s))
            return r.On(r.Source).Failed is { Step: { Action: ReplicationAction.Migrate } step } failed && step.Peer == host
                ? $"its last replication to {host} has failed: {failed.Reason}"
                : WhyNoReplica(s, config, r, host, ReplicaUse.Move);
        if (s.Host(r.Source).Joined == Incarnation.None || !s.Config.Hosts.ContainsKey(r.Source)) return $"{r.Source} is not proven off";
        if (WhyNoTakeover(s, config, r, host) is { } why) return why;
        if (r.Takeover?.Host == host || FailedTakeover(r, host) is not { } failure) return null;
        var hasAnother = Others(s, config, r).Any(other => FailedTakeover(r, other) is null && WhyNoTakeover(s, config, r, other) is null);
        return hasAnother ? $"{host} could not prepare its replica: {failure}" : null;
    }

    /// <summary>The source first, since it needs no migration. After its loss, the newest replica first.</summary>
    internal static IEnumerable<MemberName> Rank(ClusterState s, VmReplication? r, IEnumerable<MemberName> hosts)
    {
        if (r is null) return hosts;
        return r.IsSourceLost(s)
            ? hosts.OrderByDescending(host => r.ReportOf(s, host)?.Snapshot?.TakenAt)
            : hosts.OrderBy(host => host != r.Source);
    }

    /// <summary>Whether placement waits a moment, because it is not yet known which of several replicas is the newest.</summary>
    internal static bool AreReporting(ClusterState s, View v, VmName vm)
    {
        if (s.Vm(vm).Replication is not { } r || !r.IsSourceLost(s)) return false;
        var hosts = ForFailover(s, s.Config.Vms[vm], r).ToList();
        if (hosts.Count < 2) return false;
        return r.EndIn(s) is not { At: not null } end
            || (v.SinceLearned(end.Index) < ReportsWithin && hosts.Exists(host => r.On(host).Reported < end.Index));
    }

    /// <summary>Whether a running host may have a usable replica, and has not said so since its boot.</summary>
    internal static bool IsReportDue(ClusterState s, VmName vm)
    {
        var config = s.Config.Vms[vm];
        if (s.Vm(vm).Replication is not { } r || config is not { Failover: true, MaxDataLoss: not null }) return false;
        var running = Others(s, config, r).Where(host => s.Host(host).IsLiving);
        return running.Any(host => r.On(host).Outdated is null && r.ReportOf(s, host) is null);
    }

    /// <summary>Whether a VM is down until this host sends its data, or is proven off.</summary>
    internal static bool WaitsFor(ClusterState s, VmName vm, MemberName host) =>
        s.Vm(vm) is { Replication: { } r, Wanted: true } && s.PhaseOf(vm) != VmPhase.Active
        && (r.Source == host ? !s.Host(host).Leaving : r.Takeover?.Host == host);

    /// <summary>Whether a VM is down, and would start without a loss if this host were proven off.</summary>
    internal static bool HasAllWritesOf(ClusterState s, VmName vm, MemberName host)
    {
        if (s.Vm(vm) is not { Replication: { } r, Wanted: true } || r.Source != host) return false;
        return r.CompleteIn(s) is { } complete && s.Owns(complete.Host, vm);
    }

    /// <summary>Why the copy of a host that lacks a disk cannot be chosen, and what that host has instead.</summary>
    internal static string WhyNoChoice(VmName vm, VmReplication r, MemberName host)
    {
        var instead = r.On(host).Kept is [.., var kept] ? $", and has only its kept copy {kept.Name} (docs/replication.md)" : "";
        return $"{host} lacks a disk of {vm}{instead}";
    }

    /// <summary>Why a VM waits for its source.</summary>
    /// <param name="s">The state.</param>
    /// <param name="vm">The VM.</param>
    /// <param name="r">Its replication.</param>
    /// <param name="offersLoss">The source is not on its way back. A recorded reason outlasts that, and never offers a loss.</param>
    internal static string WhyWait(ClusterState s, VmName vm, VmReplication r, bool offersLoss = false)
    {
        if (r.Chosen is { } chosen)
            return $"waits for the copy on {chosen}, which an operator has chosen "
                + $"(actorha vm start {vm} --use-copy-on HOST chooses another)";

        var config = s.Config.Vms[vm];
        var reasons = Others(s, config, r).Where(host => s.Host(host).IsLiving).Select(host => WhyNot(s, config, r, host) + LossOn(host));
        var why = string.Concat(reasons.Where(reason => reason.Length > 0).Distinct().Select(reason => $"; {reason}"));
        var advice = offersLoss ? Advice(s, vm, r) : JoinAdvice(s, r) ?? $"It loses nothing if {r.Source} comes back with its disks";
        return $"waits for {r.Source}, which alone has its newest data{why}. {advice}";

        string LossOn(MemberName host) => WhyNot(s, config, r, host) is not null && r.EndIn(s) is { At: { } at } end
            && r.On(host).Reported > end.Index && r.ReportOf(s, host)?.Snapshot is { } snapshot
            ? $" ({host} has the writes until {Time(snapshot.TakenAt)}, "
                + $"and lacks at most {Spans.Rounded(snapshot.LossAt(at))})"
            : "";
    }

    /// <summary>Only a host that has all disks is offered for <c>--use-copy-on</c>.</summary>
    private static string Advice(ClusterState s, VmName vm, VmReplication r)
    {
        var hosts = Others(s, s.Config.Vms[vm], r).ToLookup(host => r.LacksDiskOn(s, host));
        var lacks = string.Concat(hosts[true].Select(host => $". {WhyNoChoice(vm, r, host)}"));
        var wayOut = DrbdCopies.WayOut(vm, lacks.Length > 0 ? string.Join('|', hosts[false]) : "HOST");
        var hasNoWayOut = lacks.Length > 0 && !hosts[false].Any();
        if (JoinAdvice(s, r) is { } join) return hasNoWayOut ? $"{join}{lacks}" : $"{join}. Once it is off, {wayOut}{lacks}";

        var back = r.EndIn(s) is { LacksDisks: true }
            ? $"{r.Source} lacks its disks: bring its pool back"
            : $"{SilenceOf(s, r)}Bring {r.Source} back";
        var first = r.IsSourceLost(s) ? "" : $"run actorha power off {r.Source}, after which ";
        return hasNoWayOut ? $"{back}{lacks}" : $"{back} to lose nothing, or {first}{wayOut}{lacks}";
    }

    /// <summary>
    /// What a person can do about a source that has never joined; null = it has. It may be running, but no agent there can send the
    /// VM, and the hypervisor allows no takeover from a node that is online.
    /// </summary>
    internal static string? JoinAdvice(ClusterState s, VmReplication r)
    {
        var isToJoin = s.Config.Hosts.ContainsKey(r.Source) && s.Host(r.Source).Joined == Incarnation.None;
        return isToJoin ? $"{r.Source} has not joined the cluster: let it join, or switch it off" : null;
    }

    /// <summary>The loss is counted until the proof, which may come hours after the last write. An operator can tell from this.</summary>
    private static string SilenceOf(ClusterState s, VmReplication r) => r.EndIn(s)?.Silence switch
    {
        { WasHeard: true } silence => $"{r.Source} was last heard at {Time(silence.Since)}. ",
        { } silence => $"{r.Source} was last heard before {Time(silence.Since)}. ",
        null => "",
    };

    private static string Time(DateTimeOffset time) => FormattableString.Invariant($"{time.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC");

    /// <summary>Whether a source that is being shut down can expect to migrate the VM.</summary>
    private static bool IsToMigrate(ClusterState s, VmName vm, VmReplication r)
    {
        var state = s.Vm(vm);
        if (r.Chosen is not null) return false;
        if (!state.Wanted || s.IsStopped || r.On(r.Source).Failed?.Step.Action == ReplicationAction.Migrate) return false;
        var open = s.Config.Hosts.Keys.Where(other => s.Host(other) is { IsFit: true, Leaving: false }).ToHashSet();
        return s.IsOwned(vm) && !s.Owns(r.Source, vm) ? open.Contains(state.Owner!.Host) : open.Count > 0 && state.Waiting is null;
    }

    /// <summary>Why a host's replica must not replace the disks of a source that is proven off; null = it may.</summary>
    private static string? WhyNoTakeover(ClusterState s, VmConfig config, VmReplication r, MemberName host)
    {
        if (r.CompleteIn(s)?.Host == host) return WhyNoReplica(s, config, r, host, ReplicaUse.Move);
        if (r.EndIn(s) is { IsOrderly: true }) return $"{r.Source} was shut down before it had sent its last writes to {host}";
        return WhyNoReplica(s, config, r, host, ReplicaUse.Failover);
    }

    /// <summary>Why a host's takeover keeps failing; null = it does not.</summary>
    internal static string? FailedTakeover(VmReplication r, MemberName host) =>
        r.On(host).Failed is { Step.Action: ReplicationAction.TakeOver, Count: >= MaxFailedTakeovers } failed ? failed.Reason : null;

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
