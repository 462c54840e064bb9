namespace ActorHa.Core;

/// <summary>
/// Another host that seems gone, and why it is not asked for yet (docs/architecture.md, "Why a silent host is not switched off at once").
/// First what makes a request wrong whoever makes it, then why it is not ours to make, and last what we may not have heard.
/// </summary>
internal readonly struct SilentHost(ClusterState s, View v, MemberName host, HostState h, PeerView peer)
{
    private readonly Timers _timers = s.Config.Timers;
    private readonly bool _readsOff = peer.Verdict == Verdict.PoweredOff;
    private readonly string _seems = LostHosts.Say(peer.Verdict);

    /// <summary>Why no request may be made; null when it may.</summary>
    public Refusal? WhyNoRequest() => WhyLeftAlone() ?? WhyNotByUs() ?? WhyItMayLive();

    private Refusal? WhyLeftAlone()
    {
        if (!IsNeededOff && WhyNotForOthers() is { } alone) return alone;
        if (s.Maintenance is not null)
            return Alarm(AlarmKind.Maintenance, $"{host} is {_seems}: it is not fenced because maintenance is on");
        if (!_readsOff && IsToBeBack)
            return Waits($"{host} announced that its agent stops for {h.Announced!.Within.TotalSeconds:0} s: waiting");
        return FenceBrake.WhyNot(s, host, FenceBrake.MayLeaveHalf(s, peer.Verdict)) is { } brake ? Alarm(AlarmKind.Brake, brake) : null;
    }

    /// <summary>
    /// It holds no VM. It is still proven off where a start elsewhere waits for its search, or for its vote at the hypervisor.
    /// </summary>
    private Refusal? WhyNotForOthers()
    {
        if (WaitingVm is not { } vm)
            return Alarm(AlarmKind.NothingToRecover, $"{host} is {_seems}; it has no VMs to fail over, so it is not fenced");
        if (h.Leaving && !_readsOff)
            return Alarm(
                AlarmKind.VmWaits,
                $"{vm} waits for {host}, which was shut down and may be rebooting: it is not fenced (or run actorha power off {host})");
        return null;
    }

    private VmName? WaitingVm
    {
        get
        {
            foreach (var (vm, _) in s.Config.Vms)
            {
                if (Searches.WaitsFor(s, vm, host)) return vm;
                var waitsHere = s.Owns(v.Self, vm) && s.Vm(vm) is { Wanted: true, Active: false };
                if (waitsHere && v.Described.GetValueOrDefault(vm)?.NeedsOthersOff == true) return vm;
            }
            return null;
        }
    }

    private Refusal? WhyNotByUs()
    {
        if (v.IsHost && !s.Host(v.Self).IsFit)
            return Alarm(
                AlarmKind.Brake, $"{host} is {_seems}; {v.Self} is not admitted, or has a fence pending, so it cannot request fencing");
        if (!v.IsHost && v.Now - Lived < _timers.SuspectAfter + _timers.TakeoverAfter)
            return Waits($"{host} is {_seems}: the surviving host comes first");
        if (LostHosts.NobodyToTakeOver(s, v, host))
            return Alarm(AlarmKind.Brake, $"{host} is {_seems}; no other host is alive to take its VMs");
        return v.IsLate(_timers)
            ? Waits($"{v.Self} was stalled or is behind: it waits for heartbeats before it requests fencing of {host}")
            : null;
    }

    private Refusal? WhyItMayLive()
    {
        // The device's "off" needs no ears.
        if (_readsOff) return null;
        // Who hears nobody is more likely deaf than alone in a dead world.
        if (!v.HearsAnyone && v.Now - Heard < _timers.AgentGrace)
            return Alarm(AlarmKind.Deaf, $"{v.Self} receives no heartbeats from any member: the fault may be its own, so it waits");
        if (h.Refuted.TryGetValue(v.Self, out var refuted))
        {
            if (!v.HasSignOf(peer, since: refuted))
                return Alarm(
                    AlarmKind.Deaf,
                    $"{host} was alive at the last fence request of {v.Self}, which receives no heartbeats from it: "
                    + "no new request until it does");
            // The graces of two members do not end at the same moment.
            if (peer.Verdict == Verdict.AgentSilent && v.SinceLearned(refuted) < _timers.SuspectAfter)
                return Waits($"{host} is running without its agent, and {v.Self}'s last fence request was just withdrawn");
        }
        // It may still boot.
        if (!peer.EverHeard && v.Now - v.Started < _timers.StartupGrace)
            return Waits(
                $"{v.Self} has not heard {host} since it could first read the journal: "
                + "it does not fence a host that it has never seen alive");
        // A switch that restarts has no port up at the same moment as the others (decision 0037).
        if (v.CutOffUntil > Lived && v.Now - v.CutOffUntil < _timers.PortGrace)
            return Waits(
                $"{host} was last heard before {v.Self} lost contact with all members: "
                + $"it may have been cut off, too, and has {_timers.PortGrace.TotalSeconds:0} s to come back");
        if (WentDownTogether)
            return Waits(
                $"{host} was last heard before any host that could take its VMs came up: "
                + $"it may be booting, too, and has {_timers.StartupGrace.TotalSeconds:0} s from then");
        return null;
    }

    /// <summary>Its agent lived then.</summary>
    private Instant Heard => v.HeardOf(peer);

    /// <summary>It lived then, by its agent or by another process that answered.</summary>
    private Instant Lived => peer.AnsweredAt > Heard ? peer.AnsweredAt.Value : Heard;

    /// <summary>Somebody waits for the end of this life.</summary>
    private bool IsNeededOff
    {
        get
        {
            // After a restore all wait for it to report, or to be proven off.
            if (HostReports.IsAwaited(s, h)) return true;
            foreach (var (vm, _) in s.Config.Vms)
            {
                if (Placer.IsHeld(s, vm, host)) return true;
                if (s.Vm(vm).Operation is { IsMigration: true } migration && migration.Involves(s, host)) return true;
                if (Placer.IsHomeless(s, vm) && IsWrittenHere(vm)) return true;
                // One that runs elsewhere waits for nobody to look for it.
                if (!s.IsOwned(vm) && HostReports.IsToLook(s, h, vm)) return true;
            }
            return false;
        }
    }

    /// <summary>
    /// Whether the VM waits for a disk that another one may write to on this host, perhaps after it has been searched for.
    /// </summary>
    private bool IsWrittenHere(VmName vm)
    {
        if (s.Derived.Disks(v).Conflict(vm) is not { } conflict) return false;
        return conflict.Host == host || (conflict.Unmanaged is null && s.Vm(conflict.Other).Search?.Awaits(host) == true);
    }

    /// <summary>Its agent was stopped on purpose, for a time that is not over.</summary>
    private bool IsToBeBack => h.Announced is { } stop && v.SinceLearned(stop.Index) <= stop.Within;

    /// <summary>
    /// Whoever could take its VMs has come up since it was last heard: they went down together, and a host that boots more slowly is not
    /// to be switched off by the quicker one (decision 0035).
    /// </summary>
    private bool WentDownTogether
    {
        get
        {
            foreach (var (other, state) in s.Derived.Configured)
            {
                if (other == host || !state.IsFit) continue;
                if (other != v.Self && v.Peer(other).Verdict != Verdict.Alive) continue;
                var came = other == v.Self ? v.CameUp : v.Peer(other).LifeLearned;
                if (!(came > Lived) || v.Now - came > _timers.StartupGrace) return false;
            }
            return true;
        }
    }

    private Refusal Waits(string because) => new(host.Value, because);

    private Refusal Alarm(AlarmKind page, string because) => new(host.Value, because, page);
}
