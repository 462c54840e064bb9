using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I9 for stops and moves: a healthy guest is stopped or rebooted only on a person's order, or by a documented policy.</summary>
internal sealed class StopAudit(WorldModel world) : GuaranteeAudit(world, "I9")
{
    /// <summary>An append that began before the majority was lost may be committed when that is back.</summary>
    private static readonly TimeSpan Recently = TimeSpan.FromMinutes(2);

    private readonly HashSet<VmName> _stoppedByPerson = [];
    private readonly HashSet<VmName> _couldNotMigrate = [];
    private readonly Dictionary<VmName, OrderedMove> _moves = [];

    /// <summary>The VMs whose last stop was for a move, a person or a removal, with the entry that began it.</summary>
    private readonly Dictionary<VmName, long> _plannedStops = [];

    private readonly HashSet<VmName> _forced = [];

    /// <summary>Planned work kills only with <c>--force</c>, or if the guest has to end for another reason meanwhile.</summary>
    public void KilledAfterGrace(SimMember host, VmName vm)
    {
        if (!_plannedStops.TryGetValue(vm, out var index) || State.Vm(vm).Stop?.Index != index) return;
        if (_forced.Contains(vm) || State.IsGoingDown(host.Name) || State.Vm(vm).Health?.Restart is not null) return;
        Breach($"{vm} is killed on {host.Name} for planned work, and nobody has forced that");
    }

    /// <summary>A driver has found a lasting obstacle to a live migration.</summary>
    public void CannotMigrate(VmName vm) => _couldNotMigrate.Add(vm);

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        if (e is VmMovePlanned { IsForced: true } forcedMove) _forced.Add(forcedMove.Vm);
        switch (e)
        {
            case VmWanted { Running: false } stop: _stoppedByPerson.Add(stop.Vm); break;
            case VmWanted start: _stoppedByPerson.Remove(start.Vm); break;
            case VmGivenBack { IsReleased: true } given: _stoppedByPerson.Remove(given.Vm); break;
            case JournalRestored: Restored(s); break;
            case VmMoveOrdered move:
                _couldNotMigrate.Remove(move.Vm);
                var mayRestart = s.Config.Vms.GetValueOrDefault(move.Vm)?.FailbackRestart == true;
                _moves[move.Vm] = new(entry.Index, entry.Command, World.Member(move.Target).Machine.Lacks(move.Vm), mayRestart);
                break;
            case VmMovePlanned { Mode: MoveMode.Offline } plan: CheckRebootForMove(s, entry, plan); break;
            case HostIsolated isolated when s.Host(isolated.Host).Isolation is null: CheckIsolated(entry.Who, isolated.Host); break;
            case FenceRequested { Reason: FenceReason.Isolation } fence: CheckIsolated(entry.Who, fence.Host); break;
            case VmStopping stop:
                CheckStop(s, entry.Who, stop.Vm);
                if (IsForPlannedWork(s, entry.Who, stop.Vm)) _plannedStops[stop.Vm] = entry.Index;
                break;
            case VmStopForced forced: _forced.Add(forced.Vm); break;
            case VmAssigned assigned: _forced.Remove(assigned.Vm); break;
        }
    }

    /// <summary>Beside a member of the previous release, every stop kills.</summary>
    private static bool IsForPlannedWork(ClusterState s, MemberName host, VmName vm)
    {
        var state = s.Vm(vm);
        if (!s.AllRunThisRelease() || s.IsGoingDown(host) || state.Health?.Restart is not null) return false;
        return !s.Config.Vms.TryGetValue(vm, out var config) || (!config.Preemptible && (!state.Wanted || state.MoveTo is not null));
    }

    /// <summary>A restore voids all moves, and brings back the stops that people had ordered at the time of the backup.</summary>
    private void Restored(ClusterState s)
    {
        _moves.Clear();
        _stoppedByPerson.Clear();
        _stoppedByPerson.UnionWith(s.Vms.Keys.Where(vm => !s.Vm(vm).Wanted));
    }

    /// <summary>A host that has had its guests' link for a while is neither emptied nor fenced for its loss.</summary>
    private void CheckIsolated(MemberName by, MemberName host)
    {
        var (member, isolated) = (World.Member(by), World.Member(host));
        if (World.Network.WasCutWithin(member, isolated, Recently) || World.Network.WasCutWithin(isolated, member, Recently)) return;
        Breach($"{by} calls {host} isolated, which it reaches on the main link");
    }

    /// <summary>A live move becomes a reboot only for a lasting obstacle, and only if the target could start the VM.</summary>
    private void CheckRebootForMove(ClusterState s, JournalEntry entry, VmMovePlanned plan)
    {
        var (vm, state) = (plan.Vm, s.Vm(plan.Vm));
        if (!_moves.TryGetValue(vm, out var move) || move.Index >= entry.Index) return;
        // A forced move waits for nothing, and a host that is being shut down ends the guest anyway.
        if (state is not { MoveTo: { } target, Active: true } || plan.IsForced || s.Host(entry.Who).Leaving) return;
        var isRedefined = World.DriverOf(vm) == "qemu" && (state.StartedWith is not null || state.Writes is not null);
        if (!_couldNotMigrate.Contains(vm) && !isRedefined && !World.IsContainer(vm) && state.Operation is not { IsOverridden: true })
            Breach($"{vm} is to be rebooted for its move to {target}, and nothing that lasts keeps it from being migrated");
        if (move.Rule == "failback" && !move.MayRestart) Breach($"{vm} is to be rebooted for its failback");
        if (move.TargetLacked && World.Member(target).Machine.Lacks(vm))
            Breach($"{vm} is to be rebooted for its move to {target}, which cannot start it");
    }

    /// <summary>The restart of a failed guest is left to <see cref="HealthAudit"/>.</summary>
    private void CheckStop(ClusterState s, MemberName host, VmName vm)
    {
        var state = s.Vm(vm);
        if (state.Health?.Restart is not null || state.Stop is not null) return;
        if (World.Member(host).Hypervisor.ProcessOf(vm) is not { Guest.IsExecuting: true }) return;
        if (!s.Config.Vms.TryGetValue(vm, out var config) || s.IsGoingDown(host)) return;
        if (Exempt(Exemption.Preempted, config.Preemptible && IsMoreImportantVmWaiting(s, host, config.Priority))) return;
        if (!state.Wanted)
        {
            if (_stoppedByPerson.Contains(vm)) Audit.OnlyCopies.Ends(s, host, vm);
            else Breach($"{vm} is stopped on {host}, and nobody has asked for that");
        }
        else if (state is { Active: true, MoveTo: { } target } && target != host)
        {
            Audit.Placement.CheckNotInStandby(s, vm, target);
            if (Audit.FailedHosts.Contains(s, vm, target) && _moves.GetValueOrDefault(vm)?.Rule != "vm move")
                Breach($"{vm} is rebooted once more for a move to {target}, where it has just failed");
        }
        else if (config.Preemptible && state is { Active: true, MoveTo: null } && state.Failures <= config.MaxRestarts)
            Breach($"{vm} is stopped on {host}, and no more important VM waits for its room");
    }

    private static bool IsMoreImportantVmWaiting(ClusterState s, MemberName host, int priority)
    {
        foreach (var (vm, config) in s.Config.Vms)
        {
            var needsAHost = !s.IsOwned(vm) || s.Host(s.Vm(vm).Owner!.Host).Isolation is not null;
            var waits = s.Vm(vm).Wanted && needsAHost;
            var mayRunHere = config.MayRunOn(host) || s.Vm(vm).Pin?.Host == host;
            if (waits && mayRunHere && config.Priority > priority) return true;
        }
        return false;
    }

    /// <param name="Index">The entry that ordered it.</param>
    /// <param name="Rule">That entry's rule.</param>
    /// <param name="TargetLacked">Its target could not have started the VM then.</param>
    /// <param name="MayRestart">The VM had <c>failback-restart</c> then.</param>
    private sealed record OrderedMove(long Index, string Rule, bool TargetLacked, bool MayRestart);
}
