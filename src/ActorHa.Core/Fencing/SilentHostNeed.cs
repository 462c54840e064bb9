namespace ActorHa.Core;

/// <summary>Whether anything waits for the proof that a silent host is off. It does not run the placement, so it adds no wait.</summary>
/// <param name="s">The committed state.</param>
/// <param name="v">This member's view.</param>
/// <param name="host">The silent host.</param>
/// <param name="asker">The member that makes or has made the request.</param>
internal sealed class SilentHostNeed(ClusterState s, View v, MemberName host, MemberName asker)
{
    private readonly HostState _state = s.Host(host);

    /// <summary>Why the host is left alone; null if its fence is needed.</summary>
    public Refusal? WhyNot()
    {
        if (MayRunGuests || MayBeCutAlready) return null;

        // The proof of a host that is off ends no guest. It bounds a replica's loss, and lets an operator accept that loss.
        var tied = First(vm => HasOnlyData(s, vm, host));
        if (tied is not null && v.Peer(host).Verdict == Verdict.PoweredOff) return null;
        if (tied is not null && WouldBootWithTheData) return null;

        var waiting = First(WaitsForAnAnswer);
        var added = First(IsNewAndNotFound);
        if ((waiting ?? added) is not { } vm) return new(host.Value, WhyNothingComesBack(tied), AlarmKind.NothingToRecover);
        if (!_state.Leaving) return null;

        // A host that was shut down may be in a firmware update. One that reports power off loses nothing by its proof (decision 0060).
        if (waiting is not null && v.Peer(host).Verdict == Verdict.PoweredOff) return null;
        return new(
            host.Value,
            $"{vm} waits for {host}, which was shut down and may be rebooting: it is not fenced (or run actorha power off {host})",
            AlarmKind.VmWaits);
    }

    /// <summary>Whether a VM would fail over from this host, if only another host had its data.</summary>
    public static bool HasOnlyData(ClusterState s, VmName vm, MemberName host) =>
        Placer.IsHeld(s, vm, host) && NewestData.TiesTo(s, vm, host);

    private string WhyNothingComesBack(VmName? tied)
    {
        var seems = $"{host} is {LostHosts.Say(v.Peer(host).Verdict)}";
        if (tied is null) return $"{seems}; it has no VMs to fail over, so it is not fenced";
        return $"{seems}; it alone has the newest data of {tied}, so it is not fenced. Bring {host} back to lose nothing. "
            + $"To use an older copy, first run actorha power off {host} --force, or unplug it and run actorha fence confirm {host}";
    }

    /// <summary>Whether the host may run a guest that could run elsewhere, or that keeps another one from starting.</summary>
    public bool MayRunGuests => HostReports.IsAwaited(s, _state) || First(IsHeldThere) is not null;

    /// <summary>A host that is off after a command loses nothing by its proof, and gets its power back only after that.</summary>
    private bool MayBeCutAlready => _state is { Request.EverSwitched: true, Leaving: false } && v.Peer(host).Verdict == Verdict.PoweredOff;

    /// <summary>Whether one power cycle would bring a replicated VM back. On a host that responds, the VM still runs.</summary>
    private bool WouldBootWithTheData =>
        v.Peer(host).Verdict is not (Verdict.AgentSilent or Verdict.Contradiction)
        && First(vm => HasOnlyData(s, vm, host) && SourceWait.WouldFollowAFence(s, vm, host)) is not null;

    private VmName? First(Func<VmName, bool> condition)
    {
        foreach (var (vm, _) in s.Config.Vms)
            if (condition(vm)) return vm;
        return null;
    }

    private bool IsHeldThere(VmName vm)
    {
        if (Placer.IsHeld(s, vm, host) && !NewestData.TiesTo(s, vm, host)) return true;
        if (s.Vm(vm).Operation is { IsMigration: true } migration && migration.Involves(s, host)) return true;
        return DiskConflictOf(vm)?.Host == host;
    }

    /// <summary>Whether the VM waits for the host's search, for its vote in the hypervisor's cluster, or to use a replica.</summary>
    private bool WaitsForAnAnswer(VmName vm)
    {
        if (Searches.WaitsFor(s, vm, host) && !HasOnlyData(s, vm, host)) return true;
        if (ZfsReplicaHosts.HasAllWritesOf(s, vm, host)) return true;
        if (DiskConflictOf(vm) is { Unmanaged: null } conflict && s.Vm(conflict.Other).Search?.Awaits(host) == true) return true;
        if (asker != v.Self && MayWaitUnseen(vm)) return true;
        return IsDownOn(v.Self, vm) && v.Described.GetValueOrDefault(vm)?.NeedsOthersOff == true;
    }

    /// <summary>
    /// Only the asker sees what its hypervisor says of votes and disks. Another member sees the VM wait without a reason.
    /// </summary>
    private bool MayWaitUnseen(VmName vm)
    {
        if (IsDownOn(asker, vm)) return true;
        if (!Placer.NeedsHost(s, vm) || s.Vm(vm).Waiting is null) return false;
        return Placer.Place(s, Eligibility.UsableHosts(s, v)).Any(placed => placed.Vm == vm && placed.Host is not null);
    }

    /// <summary>A new VM that runs on another host is adopted there, so it waits for this host only when the others have looked.</summary>
    private bool IsNewAndNotFound(VmName vm)
    {
        if (!Placer.NeedsHost(s, vm) || !HostReports.IsToLook(s, _state, vm)) return false;
        foreach (var (other, state) in s.Derived.Configured)
        {
            var canLook = other == v.Self || v.Peer(other).IsHeard;
            if (other != host && canLook && HostReports.IsToLook(s, state, vm)) return false;
        }
        return true;
    }

    private bool IsDownOn(MemberName owner, VmName vm) => s.Owns(owner, vm) && s.Vm(vm) is { Wanted: true, Active: false };

    private DiskConflict? DiskConflictOf(VmName vm) => Placer.NeedsHost(s, vm) ? s.Derived.Disks(v).Conflict(vm) : null;
}
