namespace ActorHa.Core;

/// <summary>
/// Another host that seems to have failed, and why its fencing is not requested yet (docs/internals/architecture.md, "Why a silent host
/// is not switched off at once"). The checks are in this order: reasons against any request, reasons against a request by this member,
/// and reasons why this member may have missed its heartbeats.
/// </summary>
internal readonly struct SilentHost(ClusterState s, View v, MemberName host, HostState h, PeerView peer)
{
    /// <summary>A server's firmware can take minutes after a power failure, and a cut makes it begin again.</summary>
    private static readonly TimeSpan SlowBoot = TimeSpan.FromMinutes(5);

    private readonly Timers _timers = s.Config.Timers;
    private readonly bool _readsOff = peer.Verdict == Verdict.PoweredOff;
    private readonly string _seems = LostHosts.Say(peer.Verdict);

    /// <summary>Why no request may be made; null when it may.</summary>
    public Refusal? WhyNoRequest()
    {
        var why = WhyLeftAlone() ?? WhyNotByUs() ?? WhyItMayLive();

        // A brake that ends with the wait after a boot needs nobody.
        if (why is { Kind: AlarmKind.Brake } && BootWait.Of(s, v) is { } wait)
            return Waits($"{host} is {_seems}: it is not fenced before {wait.Host} has ended its wait after the boot");
        return why;
    }

    private Refusal? WhyLeftAlone()
    {
        if (FenceNeeds.OfNew(s, v, host, FenceReason.SilentHost).WhyNot is { } unneeded) return unneeded;
        if (s.Maintenance is not null)
            return Alarm(AlarmKind.Maintenance, $"{host} is {_seems}: it is not fenced because maintenance is on");
        if (!_readsOff && IsToBeBack)
            return Waits($"{host} announced that its agent stops for {h.Announced!.Within.TotalSeconds:0} s: waiting");
        return FenceBrake.WhyNot(s, host, FenceBrake.MayLeaveHalf(peer.Verdict)) is { } brake ? Alarm(AlarmKind.Brake, brake) : null;
    }

    private Refusal? WhyNotByUs()
    {
        if (v.IsHost && !s.Host(v.Self).IsFit)
            return Alarm(
                AlarmKind.Brake, $"{host} is {_seems}; {v.Self} may not run VMs yet, or is being fenced, so it cannot request fencing");
        if (!v.IsHost && v.Now - Lived < _timers.SuspectAfter + _timers.TakeoverAfter)
            return Waits($"{host} is {_seems}: the surviving host comes first");
        if (LostHosts.NobodyToTakeOver(s, v, host))
            return Alarm(AlarmKind.Brake, $"{host} is {_seems}; no other host is alive to take its VMs");
        return v.IsLateFor(_timers, host)
            ? Waits($"{v.Self} was stalled or is behind: it waits for heartbeats before it requests fencing of {host}")
            : null;
    }

    private Refusal? WhyItMayLive()
    {
        // An "off" reading does not depend on receiving heartbeats.
        if (_readsOff) return null;
        // If no member is heard, the fault is more likely here than on all the others.
        if (!v.HearsAnyone && v.Now - HeardAnyone < _timers.AgentGrace)
            return Alarm(AlarmKind.Deaf, $"{v.Self} receives no heartbeats from any member: the fault may be its own, so it waits");
        if (h.Refuted.TryGetValue(v.Self, out var refuted))
        {
            if (!v.HasSignOf(peer, since: refuted))
                return Alarm(
                    AlarmKind.Deaf,
                    $"{host} was alive at the last fence request of {v.Self}, which receives no heartbeats from it: "
                    + "no new request until it does");
            // Two members' grace periods do not end at the same moment.
            if (peer.Verdict == Verdict.AgentSilent && v.SinceLearned(refuted) < _timers.SuspectAfter)
                return Waits($"{host} is running without its agent, and {v.Self}'s last fence request was just withdrawn");
        }
        // It may still be booting. A witness that has just started cannot tell whether the hosts went down together.
        var graceAfterStart = v.IsHost ? _timers.StartupGrace : BootGrace;
        if (!peer.EverHeard && v.Now - v.Started < graceAfterStart)
            return Waits(
                $"{v.Self} has not heard {host} since it could first read the journal: "
                + $"it may be booting, and has {graceAfterStart.TotalSeconds:0} s from then");
        // A restarting switch brings its ports up at different times (decision 0037).
        if (v.CutOffUntil > Lived && v.Now - v.CutOffUntil < _timers.PortGrace)
            return Waits(
                $"{host} was last heard before {v.Self} lost contact with all members: "
                + $"it may have been cut off, too, and has {_timers.PortGrace.TotalSeconds:0} s to come back");
        // The same holds if a further link has kept this member in contact with others, and the host is not on that link.
        if (v.HearsAnyone && v.Links.MayHaveBeenCutOffWith(host, Lived, v.Now, _timers.PortGrace))
            return Alarm(
                AlarmKind.LinkBroken,
                $"{host} is silent, but {v.Self} has lost every link to it: "
                + $"it has {_timers.PortGrace.TotalSeconds:0} s to come back from when one of them works again");
        if (WentDownTogether)
            return Waits(
                $"{host} was last heard before any host that could take its VMs came up: "
                + $"it may be booting, too, and has {BootGrace.TotalSeconds:0} s from then");
        return null;
    }

    /// <summary>
    /// The time that it gets to boot after a power failure. That is longer if its device shows that it is on. A witness does not read the
    /// power, and leaves the earlier request to a host.
    /// </summary>
    private TimeSpan BootGrace =>
        (peer.Power == Power.On || !v.IsHost) && SlowBoot > _timers.StartupGrace ? SlowBoot : _timers.StartupGrace;

    /// <summary>When its agent was last known to be running.</summary>
    private Instant Heard => v.HeardOf(peer);

    /// <summary>
    /// When any agent was last known to be running. That is later than <see cref="Heard"/> if a second link has lasted longer.
    /// </summary>
    private Instant HeardAnyone => v.Peers.Values.Select(v.HeardOf).Append(Heard).Max();

    /// <summary>Its last sign of life, from its agent or from another process.</summary>
    private Instant Lived => peer.AnsweredAt > Heard ? peer.AnsweredAt.Value : Heard;

    /// <summary>Whether its agent has announced a stop whose time is not over yet.</summary>
    private bool IsToBeBack => h.Announced is { } stop && v.SinceLearned(stop.Index) <= stop.Within;

    /// <summary>
    /// Whether every host that could take its VMs has booted since it was last heard. They then went down together, and the faster host
    /// must not power off one that is still booting (decision 0035).
    /// </summary>
    private bool WentDownTogether
    {
        get
        {
            foreach (var (other, state) in s.Derived.Configured)
            {
                if (other == host || !state.IsFit) continue;
                if (other != v.Self && v.Peer(other).Verdict != Verdict.Alive) continue;
                var came = other == v.Self ? v.CameUp : v.Peer(other).BootLearnedAt;
                if (!(came > Lived) || v.Now - came > BootGrace) return false;
            }
            return true;
        }
    }

    private Refusal Waits(string because) => new(host.Value, because);

    private Refusal Alarm(AlarmKind kind, string because) => new(host.Value, because, kind);
}
