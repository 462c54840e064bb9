namespace ActorHa.Core;

/// <summary>The one answer to "does ActorHa power this host on by itself?", for the rules and for every view.</summary>
internal static class AutomaticPowerOn
{
    /// <summary>Whether a policy wants the host powered on now. The conditions of any power-on apply as well.</summary>
    public static bool IsDue(ClusterState s, View v, MemberName host) =>
        IsDueByPolicy(s, v, host) || (IsFencedByDevice(s.Host(host)) && IsAwaitedByReplica(s, v, host));

    /// <summary>The same for <c>power-on-after-fence</c> alone.</summary>
    public static bool IsDueByPolicy(ClusterState s, View v, MemberName host) => s.Config.Policies.PowerOnAfterFence switch
    {
        PowerOnPolicy.On => IsFencedByDevice(s.Host(host)),
        PowerOnPolicy.Restore => WasRunningByItsProof(s.Host(host)) || IsCutToBeUndone(s, v, host),
        _ => false,
    };

    /// <summary>Whether <c>restore</c> is to give the host its power back, now or later.</summary>
    public static bool IsOwed(ClusterState s, MemberName host)
    {
        var h = s.Host(host);
        if (s.Config.Policies.PowerOnAfterFence != PowerOnPolicy.Restore || !s.Config.Hosts.ContainsKey(host)) return false;
        if (WasRunningByItsProof(h)) return true;
        if (h.IsClosed || h.Cut is not { Found: not Power.Off } cut) return false;

        // A BMC or a chassis does not keep the firmware from starting a host that was shut down.
        return cut.BootsAtShutdown is null || Outlets.AreAmongLevelsUpTo(s.Config, host, cut.Level);
    }

    private static bool IsCutToBeUndone(ClusterState s, View v, MemberName host)
    {
        var h = s.Host(host);
        if (h.Cut is not { } cut || !IsOwed(s, host) || AwaitsRestartOfSite(s, v, h)) return false;
        if (cut.IsUndone) return v.Peer(host).Verdict == Verdict.PoweredOff && v.Peer(host).Power == Power.Off;
        if (h.SwitchedOff is not null) return true;

        // After a proof by watchdog the first level may be silent for days, as a BMC is without its cord. Only that level is read.
        var hasTriedLaterLevel = cut.Level > HostFencer.FirstLevel && s.Config.Hosts[host].Fencing.Length > 1;
        return hasTriedLaterLevel || v.Peer(host).Power != Power.Unknown;
    }

    /// <summary>A host that was shut down stays off until every other host has booted anew. Without a quorum, none has joined.</summary>
    public static bool AwaitsRestartOfSite(ClusterState s, View v, HostState h)
    {
        if (h.Cut?.BootsAtShutdown is not { } boots) return false;

        bool HasBootedAnew(MemberName other) => s.Host(other).Joined > boots[other] || (other == v.Self && s.Host(other).Boot != v.Boot);
        return !boots.Keys.Where(s.Config.Hosts.ContainsKey).All(HasBootedAnew);
    }

    /// <summary>Fenced by ActorHa rather than powered off by an operator, and not back yet.</summary>
    private static bool IsFencedByDevice(HostState h) => h is { IsLiving: false, IsClosed: false, SwitchedOff.ByOperator: false };

    /// <summary>A journal of 0.6.0 has this record in the place of a <see cref="PowerCut"/>.</summary>
    private static bool WasRunningByItsProof(HostState h) => IsFencedByDevice(h) && h.SwitchedOff!.WasRunning;

    private static bool IsAwaitedByReplica(ClusterState s, View v, MemberName host) =>
        s.Derived.FollowedReplicas.Any(vm => s.Vm(vm).Replication?.Source == host && SourceWait.Lasts(s, v, vm));
}
