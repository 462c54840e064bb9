namespace ActorHa.Core;

/// <summary>The one answer to "does ActorHa power this host on by itself?", for the rules and for every view.</summary>
internal static class AutomaticPowerOn
{
    /// <summary>Whether the host stays off and why, waits and for what, or is due.</summary>
    public static PowerReturn Of(ClusterState s, View v, MemberName host)
    {
        var h = s.Host(host);
        var isByPolicy = IsWantedByPolicy(s, v, host);
        var isAwaited = IsFencedByDevice(h) && IsAwaitedByReplica(s, v, host);
        var isWanted = isByPolicy || isAwaited;
        return Answer() with { IsWantedNow = isWanted, IsSwitchedOff = h.SwitchedOff is not null };

        PowerReturn Answer()
        {
            if (!isWanted && !IsOwed(s, host)) return new PowerReturn.Unwanted(WhyUnwanted(s, h));
            // A host in quarantine gets no VMs, but may send the last writes of those that wait for it.
            if (s.IsQuarantined(h) && !isAwaited) return new PowerReturn.Quarantined(h.Fences);
            if (!isWanted && AwaitsRestartOfSite(s, v, h)) return new PowerReturn.AwaitsRestartOfSite();
            if (s.Maintenance is not null) return new PowerReturn.AwaitsEndOfMaintenance();
            if (HypervisorQuorum.WhyNoAutomaticPowerOn(s, v, host) is { } vote) return new PowerReturn.AwaitsVote(vote);
            if (!isWanted) return new PowerReturn.AwaitsDevice();
            return new PowerReturn.Due(isByPolicy, SincePauseEnded(s, v, h));
        }
    }

    /// <summary>Whether <c>power-on-after-fence</c> wants the host powered on now.</summary>
    private static bool IsWantedByPolicy(ClusterState s, View v, MemberName host) => s.Config.Policies.PowerOnAfterFence switch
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
    private static bool AwaitsRestartOfSite(ClusterState s, View v, HostState h)
    {
        if (h.Cut?.BootsAtShutdown is not { } boots) return false;

        bool HasBootedAnew(MemberName other) => s.Host(other).Joined > boots[other] || (other == v.Self && s.Host(other).Boot != v.Boot);
        return !boots.Keys.Where(s.Config.Hosts.ContainsKey).All(HasBootedAnew);
    }

    private static string WhyUnwanted(ClusterState s, HostState h) => h switch
    {
        { Cut.BootsAtShutdown: not null } => "it was shut down",
        { SwitchedOff.ByOperator: true } => "an operator has powered it off or shut it down",
        _ when s.Config.Policies.PowerOnAfterFence == PowerOnPolicy.StayOff => "power-on-after-fence is stay-off",
        { Cut.Found: Power.Off } => "it was off before ActorHa fenced it",
        { SwitchedOff: not null } => "it is not known to have had power before its fence",
        _ => "an operator has confirmed it as off, or no fence device has cut its power",
    };

    /// <summary>There is no pause before the first attempt; after that it doubles. The result is negative during the pause.</summary>
    private static TimeSpan SincePauseEnded(ClusterState s, View v, HostState h)
    {
        var timers = s.Config.Timers;
        var (tries, triedIndex) = h.SwitchedOff is { } off ? (off.Tries, off.TriedIndex) : (h.Cut!.Tries, h.Cut.TriedIndex);
        var since = v.SinceLearned(triedIndex);
        if (tries == 0) return since;

        // The failure detector's "off" may be older than the last power-on.
        if (h.Cut is { IsUndone: true }) return since - timers.RetryMost;
        return since - TimeSpan.FromTicks(Math.Min(timers.RetryMost.Ticks, timers.RetryFirst.Ticks << Math.Clamp(tries - 1, 0, 20)));
    }

    /// <summary>Fenced by ActorHa rather than powered off by an operator, and not back yet.</summary>
    private static bool IsFencedByDevice(HostState h) => h is { IsLiving: false, IsClosed: false, SwitchedOff.ByOperator: false };

    /// <summary>A journal of 0.6.0 has this record in the place of a <see cref="PowerCut"/>.</summary>
    private static bool WasRunningByItsProof(HostState h) => IsFencedByDevice(h) && h.SwitchedOff!.WasRunning;

    private static bool IsAwaitedByReplica(ClusterState s, View v, MemberName host) =>
        s.Derived.FollowedReplicas.Any(vm => s.Vm(vm).Replication?.Source == host && SourceWait.Lasts(s, v, vm));
}
