namespace ActorHa.Core;

/// <summary>Records what a fence device has shown before ActorHa cut a host's power, so that any member can give that power back.</summary>
internal static class PowerCutRules
{
    /// <summary>Power that may never have been cut is owed for this long after the commands have expired.</summary>
    private static readonly TimeSpan LapsesAfter = TimeSpan.FromMinutes(5);

    /// <summary>Whether the policy undoes a power-off that has this reason.</summary>
    public static bool IsToBeUndone(ClusterState s, FenceReason reason) =>
        s.Config.Policies.PowerOnAfterFence == PowerOnPolicy.Restore && !reason.IsByPerson();

    /// <summary>The events with which this member authorises itself to power a host off, for a reason that is no person's order.</summary>
    public static Event[] Authorise(ClusterState s, View v, MemberName host, Epoch request)
    {
        var h = s.Host(host);
        var silence = h.Request?.Phase(h) == FencePhase.Disputed ? PastFailover.SilenceToRecord(s, v, host) : null;
        var switching = new FenceSwitching(request, host, v.Self, v.Run) { Silence = silence };
        var reason = h.Request?.Reason ?? FenceReason.SilentHost;
        if (h.OpenCut is not null || !IsToBeUndone(s, reason)) return [switching];

        return [switching, new PowerFound(request, host, BeforeFirstCommand(h, v.Peer(host)))];
    }

    /// <summary>The rule: records a later finding that changes whether the power is given back. It comes before the proof.</summary>
    public static Decision? RecordPowerFound(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.Derived.Others(v.Self))
        {
            if (h.OpenCut is not { Found: not Power.On } cut) continue;

            var isSeenOn = cut.Found == Power.Off && v.Peer(host).Power.IsSupplied();
            var found = isSeenOn ? Power.On : FoundByFencer(v, host, h.Request!);
            var isNews = found != Power.Unknown && found != cut.Found;
            if (!isNews) continue;

            var because = found == Power.On
                ? $"the fence device has shown {host} with power, so it gets that back after its fence"
                : $"the fence device has shown {host} without power before its fence, so it stays off";
            return Decision.Record("power-found", because, new PowerFound(cut.Request, host, found));
        }
        return null;
    }

    /// <summary>Whether a host was found off, and a command that nobody has answered may cut it minutes later, during a boot.</summary>
    public static bool MayBeCutUnseen(HostState h) => h.Cut?.Found == Power.Off && !h.OpenSwitches.IsEmpty;

    /// <summary>
    /// Whether a late command may have cut a host that had got its power back. The commands' expiry ends the record of that power, so it
    /// waits until the host has joined and is heard, or for a reading that shows it on.
    /// </summary>
    public static bool MayHaveBeenCutAgain(HostState h, PeerView peer)
    {
        var isBack = h.IsLiving && (peer.IsHeard || h.Leaving);
        return h.Cut is { IsUndone: true } && !isBack && (!peer.Power.IsSupplied() || peer.IsPowerOld);
    }

    /// <summary>The rule: owes the power to a host that was found off, and has started while its power-off may still take effect.</summary>
    public static Decision? RecordStartAfterProof(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.Derived.Others(v.Self))
        {
            if (h is not { Cut.Found: Power.Off, IsClosed: false }) continue;
            var mayStillBeCut = MayBeCutUnseen(h) || PendingPowerOff.MayCome(s, v, host);
            if (!v.Peer(host).Power.IsSupplied() || !mayStillBeCut || !s.AllRunThisRelease()) continue;

            var because = $"{host} has power again, and the power-off of its fence may still cut that, so it gets it back";
            return Decision.Record("power-found", because, new PowerFoundAfterProof(host));
        }
        return null;
    }

    /// <summary>
    /// The rule: stops owing power for commands that nobody has answered. When the device is back much later, a person may have switched
    /// the host off to work on it.
    /// </summary>
    public static Decision? Lapse(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost) return null;
        foreach (var (host, h) in s.Derived.Others(v.Self))
        {
            if (h is not { Cut.Found: Power.Unknown, IsClosed: false, SwitchedOff: null, PowerOn: null }) continue;

            // Every command was authorised before the request ended.
            var sinceExpiry = v.SinceLearned(v.RequestEnded.GetValueOrDefault(host)) - s.Config.Timers.SetLifetime;
            var lapsed = new PowerCutLapsed(host);
            if (sinceExpiry > LapsesAfter)
                return Decision.Record("power-lapsed", $"no fence device has answered for {host}, so it will not be powered on", lapsed);
        }
        return null;
    }

    private static Power BeforeFirstCommand(HostState h, PeerView peer)
    {
        if (peer.Power.IsSupplied() || peer.IsHeard) return Power.On;

        // A command of an earlier request may have hit this boot.
        if (h.Cut is not null) return Power.On;
        return peer.Power == Power.Off && h.Request?.EverSwitched != true ? Power.Off : Power.Unknown;
    }

    private static Power FoundByFencer(View v, MemberName host, FenceRequest request) =>
        v.Fencers.GetValueOrDefault(host) is { } report && report.Switch == request.SwitchIndex ? report.Found : Power.Unknown;
}
