using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a forecast needs to know beyond the journal and the heartbeats.</summary>
/// <param name="Voters">The members that have an etcd member.</param>
public sealed record ForecastFacts(IReadOnlyCollection<MemberName> Voters)
{
    /// <summary>Voters whose etcd member does not respond to this member.</summary>
    public IReadOnlyCollection<MemberName> SilentVoters { get; init; } = [];

    /// <summary>The same as another member reports it; null = it has not.</summary>
    public Func<MemberName, IReadOnlyCollection<MemberName>?> SilentVotersOf { get; init; } = _ => null;

    /// <summary>Why another member's check of this host's fencing has failed; null = it has not.</summary>
    public Func<MemberName, string?> FenceFault { get; init; } = _ => null;

    /// <summary>What a host lacks for a VM; null = nothing that is known.</summary>
    public Func<MemberName, VmName, string?> Lacks { get; init; } = (_, _) => null;

    /// <summary>The needs of a VM that a host cannot check; null = none.</summary>
    public Func<MemberName, VmName, string?> UncheckedNeeds { get; init; } = (_, _) => null;

    /// <summary>The newest snapshot that a host has of a replicated VM; null = not known.</summary>
    public Func<MemberName, VmName, ReplicaSnapshot?> Snapshot { get; init; } = (_, _) => null;
}

/// <summary>What would become of one VM.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Target">Where it would run; null = nowhere.</param>
/// <param name="Reason">Why it would not run, or what it would wait for first; empty otherwise.</param>
/// <param name="IsIntended">It would not run because it is configured so: without failover, preemptible, or by a strict rule.</param>
public sealed record VmForecast(VmName Vm, MemberName? Target, string Reason, bool IsIntended = false)
{
    /// <summary>The <see cref="Fix"/> of a VM that may run on only one host.</summary>
    public const string FixForOneHost = "add a host to its list, or set failover = no";

    /// <summary>The kind of wait, if it would not run.</summary>
    public WaitKind Wait { get; init; }

    /// <summary>What an operator can do so that it would run; null if it would, or is not meant to.</summary>
    public string? Fix { get; init; }

    /// <summary>What it needs of its target, and only its start would show; null = nothing.</summary>
    public string? UncheckedNeeds { get; init; }

    /// <summary>The VMs whose start it would wait for.</summary>
    public IReadOnlyList<VmName> After { get; init; } = [];

    /// <summary>How long it would wait in vain for a VM that stays down; null = it would not.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>How long after the host's death the storage would let go of it.</summary>
    public TimeSpan StorageDelay { get; init; }

    /// <summary>How much of its writes the replica on its target lacks at most; null = it would lose none.</summary>
    public TimeSpan? Loss { get; init; }
}

/// <summary>What would happen if a host lost its power now.</summary>
/// <param name="Host">The host.</param>
/// <param name="Obstacle">Why nothing would fail over without an operator; null = nothing is in the way.</param>
/// <param name="WatchdogWait">How long the others would wait for its watchdog; null = its fence device is proof enough.</param>
/// <param name="Vms">Those that would start, in that order; then those that would not run.</param>
public sealed record HostForecast(MemberName Host, string? Obstacle, TimeSpan? WatchdogWait, ImmutableArray<VmForecast> Vms);

/// <summary>Simulates a host's loss on a copy of the state, with the events and the placement of a real failover.</summary>
public static class Forecast
{
    /// <summary>The forecast for a running host. In observe mode it is that of a protected cluster.</summary>
    public static HostForecast Of(ClusterState state, View v, MemberName host, ForecastFacts facts)
    {
        var s = Trial.Of(state);
        var usable = Eligibility.UsableHosts(s, v);
        usable.Remove(host);
        var (whyNoProof, wait) = ProofOf(s, v, host, facts, state.IsObserving);
        var quorum = new QuorumForecast(v, host, facts);
        var noQuorum = quorum.WhyNone(usable);
        var obstacle = noQuorum ?? WhyNoFailover(s, host, usable) ?? whyNoProof;
        var served = NewestData.ServedBy(s, host).Select(vm => new VmForecast(vm, null, $"its only complete copy is on {host}"));
        if (obstacle is null)
            return new(host, null, wait, [.. Outcomes(s, v, host, usable, facts, wait).Select(quorum.Correct), .. served]);
        var lost = VmsOf(s, host).Select(vm => new VmForecast(vm, null, WhyTied(s, vm), !s.Config.Vms[vm].Failover));
        // A host that cannot write to the journal stops feeding its watchdog.
        var reset =
            from other in s.Config.Hosts.Keys
            where noQuorum is not null && other != host && s.Host(other).Watchdog is not null
            from vm in VmsOf(s, other)
            select new VmForecast(vm, null, $"the watchdog of {other} resets it without quorum");
        return new(host, obstacle, null, [.. lost, .. reset.Concat(served).DistinctBy(vm => vm.Vm)]);
    }

    /// <summary>What becomes of a host's VMs once it is proven off, if these hosts may get VMs.</summary>
    internal static ImmutableArray<VmForecast> Outcomes(
        ClusterState s, View v, MemberName host, IReadOnlySet<MemberName> usable, ForecastFacts facts, TimeSpan? wait)
    {
        var readsOff = wait is null || WatchdogRules.NeedsTwoProofs(s, host);
        return new PlacementTrial(Fenced(s, v, host, facts, wait), v, usable, facts) { ReadsOff = readsOff }.Play(VmsOf(s, host));
    }

    private static string WhyTied(ClusterState s, VmName vm) =>
        s.Config.Vms[vm].Failover ? s.Vm(vm).Pin?.Reason ?? "" : "not marked for failover";

    private static List<VmName> VmsOf(ClusterState s, MemberName host) =>
        [.. s.Config.Vms.Keys.Where(vm => s.Owns(host, vm) && s.Vm(vm).Wanted).OrderByDescending(vm => s.Config.Vms[vm].Priority)];

    private static string? WhyNoFailover(ClusterState s, MemberName host, HashSet<MemberName> usable)
    {
        if (s.Maintenance is not null) return "maintenance is on";
        // Such a host is not fenced.
        if (!s.Config.Vms.Keys.Any(vm => Placer.IsHeld(s, vm, host))) return $"{host} has no VM that may move";
        if (usable.Count == 0) return "no other host can take VMs";
        if (HostReports.Awaited(s) is { } awaited && awaited != host) return $"{awaited} has not reported since the journal was restored";
        return s.Host(host).IsClosed ? null : FenceBrake.WhyNot(s, host, FenceBrake.MayLeaveHalf(Verdict.PoweredOff));
    }

    private static (string? WhyNot, TimeSpan? WatchdogWait) ProofOf(
        ClusterState s, View v, MemberName host, ForecastFacts facts, bool isObserving)
    {
        var fault = FenceReadiness.WhyNot(s, v, host, facts.FenceFault(host));
        var needsBoth = WatchdogRules.NeedsTwoProofs(s, host);
        var needsWatchdog = needsBoth || fault is not null;
        var hasWatchdog = s.Config.Hosts[host].Watchdog is not null;
        if (needsWatchdog && hasWatchdog && WatchdogProtection.WhyNoProof(s, host) is { } noProof)
            return ($"{host} cannot be fenced: {noProof}", null);
        // In observe mode nothing is armed; protection would arm it.
        var isArmed = s.Host(host).Watchdog is not null || (isObserving && hasWatchdog);
        TimeSpan? wait = isArmed ? WatchdogProtection.ExpectedWait(s, host) : null;
        if (!isArmed && WatchdogProtection.IsAllOf(s.Config.Hosts[host])) fault = "its watchdog is not armed";
        if (fault is not null && (needsBoth || wait is null)) return ($"{host} cannot be fenced: {fault}", null);
        if (needsBoth && wait is null) return ($"two proofs are required, and the watchdog of {host} is not armed", null);
        return (null, needsWatchdog ? wait : null);
    }

    private static ClusterState Fenced(ClusterState s, View v, MemberName host, ForecastFacts facts, TimeSpan? wait)
    {
        var h = s.Host(host);
        var request = h.Request?.Number ?? s.LastEpoch.Next();
        List<Event> events = h.IsClosed ? [] : [new FenceRequested(request, host, h.Joined, v.Self, null)];
        events.Add(new HostFenced(request, host, h.Joined, new Proof(Proof.Device, [])));
        // A migration of the lost host's ends with a search, and that takes the survivor milliseconds.
        foreach (var vm in s.Config.Vms.Keys)
        {
            if (s.OperationOf(vm)?.Involves(s, host) == true) events.Add(new VmMigrationEnded(vm));
            if (s.Owns(host, vm)) events.Add(new VmSearchEnded(vm));
        }
        // The hosts would report their newest snapshots.
        events.AddRange(
            from vm in s.Derived.FollowedReplicas
            from other in s.Config.Hosts.Keys
            let report = s.Vm(vm).Replication?.ReportOf(s, other)
            where report is not null
            select new VmReplicaReported(vm, other, AtProof(vm, report with { Snapshot = facts.Snapshot(other, vm) }), []));
        return s.Evolve(events, s.Index + 1);

        // The host may write until its watchdog fires, so that wait counts as lost.
        ReplicaReport AtProof(VmName vm, ReplicaReport report) =>
            report.Use == ReplicaUse.Failover && report.Snapshot?.TakenAt - wait < ZfsReplicaHosts.Oldest(s.Config.Vms[vm], v.Wall)
                ? report with { Use = ReplicaUse.Move, Problem = "after the watchdog's wait its replica is older than max-data-loss" }
                : report;
    }
}
