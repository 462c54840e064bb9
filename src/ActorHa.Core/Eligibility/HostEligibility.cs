using static ActorHa.Core.ObstacleKind;

namespace ActorHa.Core;

/// <summary>The obstacles that concern the cluster or a host.</summary>
internal static class HostEligibility
{
    /// <summary>The message for this obstacle; null if it does not apply.</summary>
    public static string? Check(ObstacleKind kind, in Question q)
    {
        var (s, v, vm, host) = q;
        return kind switch
        {
            ObstacleKind.Maintenance when s.Maintenance is { } m => q.Subject == Subject.Name ? m.Refusal : "maintenance",
            ClusterStopped when s.IsStopped => ClusterStop.Reason,
            AwaitedReport when HostReports.Awaited(s) is { } awaited =>
                $"the journal was restored from a backup, and {awaited} has not reported its VMs",
            NotAHost when s.Config.Witnesses.Contains(host) => $"{host} is a witness: it runs no VMs",
            NotAHost when !s.Config.Hosts.ContainsKey(host) => $"there is no host {host}",
            // The boot that the journal has admitted may be the one before this.
            NotJoined when !v!.IsHost || s.Host(host).Boot != v.Boot => Ineligible(host),
            NotAdmitted when !s.Host(host).IsFit => Ineligible(host),
            FencePending when s.Host(host).IsClosed => $"{host} has a fence pending",
            Standby when s.Host(host).Standby is { } person && !IsLastResort(q) =>
                $"{host} is in standby, set by {person}: end it first (actorha standby off {host})",
            Isolated when s.Host(host).Isolation is not null => $"{host} has lost its guests' link",
            Leaving when s.Host(host).Leaving => $"{host} is being shut down",
            AgentStopping when v!.Stopping => $"the agent of {host} is stopping",
            Unhealthy when !v!.Well => $"{host} is unhealthy: {v.WhyUnwell}",
            NotHeard when host != v!.Self && v.Peer(host).Verdict != Verdict.Alive => $"the agent of {host} is not heard",
            WatchdogUnarmed => WhyUnarmed(s, v!),
            NotAllowed when !q.Config.MayRunOn(host) => $"{vm} may not run on {host}: its hosts are {string.Join(", ", q.Config.Hosts)}",
            NoMemory => WhyNoMemory(q),
            PlacementRule => q.Say(new Affinity(s).WhyNot(vm, host)),
            TooManyStarts when q.StartsUnderWay >= s.Config.Policies.StartsAtOnce => $"{q.StartsUnderWay} starts are under way",
            _ => null,
        };
    }

    /// <summary>Why this host's watchdog does not allow a new process yet; null if it does.</summary>
    public static string? WhyUnarmed(ClusterState s, View v)
    {
        if (s.Config.Hosts.GetValueOrDefault(v.Self)?.Watchdog is null) return null;
        if (s.Host(v.Self).WhyWatchdogIsSuspended is not null) return null;
        if (s.Host(v.Self).Watchdog is null) return $"the watchdog of {v.Self} is not armed";
        return v.Watchdog.Condition == WatchdogCondition.Live ? null : $"the watchdog of {v.Self} is not fed: {v.Watchdog.Detail}";
    }

    /// <summary>A host in standby takes a VM that nobody can reach where it is, as it would take it in a failover.</summary>
    private static bool IsLastResort(in Question q) => q.Vm != default && IsolatedVms.IsOnIsolatedHost(q.State, q.Vm);

    private static string Ineligible(MemberName host) => $"{host} may not run VMs yet, or is being fenced";

    private static string? WhyNoMemory(in Question q)
    {
        var (s, _, vm, host) = q;
        var hasItsMemory = s.Owns(host, vm) || s.OperationOf(vm)?.Involves(s, host) == true;
        if (hasItsMemory || HostCapacity.HasRoom(s, host, vm)) return null;
        return $"{vm} needs {q.Config.MemoryMb} MiB, {host} has {Math.Max(0, s.Derived.FreeMemory[host])}";
    }
}
