using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I9: a healthy guest is stopped or rebooted only on a person's order, or by a documented policy.</summary>
public sealed partial class Audit
{
    /// <summary>An append that began before the majority was lost may be committed when that is back.</summary>
    private static readonly TimeSpan Recently = TimeSpan.FromMinutes(2);

    private readonly HashSet<VmName> _stoppedByPerson = [];
    private readonly HashSet<VmName> _couldNotMigrate = [];
    private readonly HashSet<VmName> _blocked = [];
    private readonly Dictionary<VmName, SimGuest> _onlyCopies = [];
    private readonly Dictionary<VmName, OrderedMove> _moves = [];
    private readonly Dictionary<(VmName Vm, MemberName Host), BootId> _failedOn = [];

    /// <summary>
    /// The VM could not be started there, nor anywhere else, or is stable elsewhere since. A live migration risks no reboot.
    /// </summary>
    private readonly HashSet<(VmName Vm, MemberName Host)> _mayGoBackLive = [];

    /// <summary>A driver has found a lasting obstacle to a live migration.</summary>
    internal void CannotMigrate(VmName vm) => _couldNotMigrate.Add(vm);

    /// <summary>A start has ended without a process, for a reason that passes.</summary>
    internal void Blocked(VmName vm) => _blocked.Add(vm);

    /// <summary>Remembers a stopped VM that a person starts past the hook, until there is any other reason to stop it.</summary>
    private void NoteOnlyCopy(SimProcess process)
    {
        var (s, vm) = (world.Journal.State, process.Vm);
        _blocked.Remove(vm);
        _onlyCopies.Remove(vm);
        if (!process.ByHand || !process.Guest.IsExecuting || !world.HasOtherStarters(vm) || world.Outside.Has(vm)) return;
        var isJustStopped = s.Vm(vm) is { Wanted: false, Active: false, Stop: null }
            && s.OperationOf(vm) is { Task.Kind: OperationKind.Stop };
        if (s.PhaseOf(vm) != VmPhase.Stopped && !isJustStopped) return;
        if (s.IsStopped || s.Vm(vm).Stray is not null || world.RunsOn(vm.Value).Length > 1) return;
        // Before the hosts have reported a new VM, its start cannot be told from a process that ran before the order to stop it.
        if (s.Hosts.Values.Any(host => host.IsLiving && host.Reported < s.Vm(vm).Added)) return;
        // It cannot be told from the process that an open migration has brought.
        if (s.Vm(vm).Operation is { IsMigration: true }) return;
        if (!HasOldOrUsedDisks(process)) _onlyCopies[vm] = process.Guest;
    }

    private void LookAtStops(ClusterState s, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case VmWanted wanted:
                if (wanted.Running) _stoppedByPerson.Remove(wanted.Vm);
                else _stoppedByPerson.Add(wanted.Vm);
                _onlyCopies.Remove(wanted.Vm);
                if (entry.Command == "vm start") ForgetFailures(wanted.Vm);
                break;
            case JournalRestored:
                ForgetOrders(s);
                break;
            case ConfigurationApplied or ClusterStopBegan or ProtectionBegan:
                _onlyCopies.Clear();
                _failedOn.Clear();
                break;
            // It cannot know whether the process or the operator's stop came first, and the stop counts.
            case AgentStarted started:
                foreach (var process in world.Member(started.Member).Machine.Processes)
                    if (s.Vm(process.Vm).Search?.Index < s.Vm(process.Vm).Since) _onlyCopies.Remove(process.Vm);
                break;
            case VmAssigned taken:
                _onlyCopies.Remove(taken.Vm);
                _mayGoBackLive.Remove((taken.Vm, taken.Host));
                _failedOn.Remove((taken.Vm, taken.Host));
                break;
            case VmAdopted adopted: _failedOn.Remove((adopted.Vm, adopted.Host)); break;
            case VmHandedOver handed: _failedOn.Remove((handed.Vm, handed.Host)); break;
            case VmReleased { GaveUp: true } left: _failedOn[(left.Vm, entry.Who)] = s.Host(entry.Who).Boot; break;
            // It has failed on every host, so none of them is worse than the others.
            case VmTriedAgain again:
                foreach (var host in s.Vm(again.Vm).GaveUpOn) _mayGoBackLive.Add((again.Vm, host));
                break;
            case VmSteady steady:
                foreach (var host in s.Vm(steady.Vm).GaveUpOn) _mayGoBackLive.Add((steady.Vm, host));
                break;
            case VmMoveOrdered move:
                if (entry.Command == "vm move") ForgetFailures(move.Vm);
                _couldNotMigrate.Remove(move.Vm);
                _moves[move.Vm] = new(entry.Index, entry.Command, world.Member(move.Target).Machine.Lacks(move.Vm))
                {
                    MayRestart = s.Config.Vms.GetValueOrDefault(move.Vm)?.FailbackRestart == true,
                };
                break;
            case VmMovePlanned { Mode: MoveMode.Offline } plan: FallsBack(s, entry, plan); break;
            case VmOperationBegan { Migration: { IsOurs: true } migration } began: Enters(s, began.Vm, migration.Target); break;
            case HostIsolated isolated when s.Host(isolated.Host).Isolation is null: Isolates(entry.Who, isolated.Host); break;
            case FenceRequested { Reason: FenceReason.Isolation } fence: Isolates(entry.Who, fence.Host); break;
            case VmStopping stop: Stops(s, entry.Who, stop); break;
            case VmStrayFound stray: KillsTheOnlyCopy(s, stray.Host, stray.Vm); break;
            case VmFailed failed when _blocked.Contains(failed.Vm) && s.Vm(failed.Vm).Start?.Run == world.Member(entry.Who).Run:
                Breach("I6", $"{failed.Vm} counts as crashed on {entry.Who}, and its start was only blocked");
                break;
        }
    }

    /// <summary>A host that has had its guests' link for a while is neither emptied nor fenced for its loss.</summary>
    private void Isolates(MemberName by, MemberName host)
    {
        var member = world.Member(by);
        var isHindered = world.Network.AnyTrouble || member.Lag > TimeSpan.Zero || world.Time.Now - member.Machine.WokeAt < Recently;
        var isolated = world.Member(host);
        var wasCut = world.Network.WasCutWithin(member, isolated, Recently) || world.Network.WasCutWithin(isolated, member, Recently);
        // The heartbeats of a stuck agent repeat what it last knew of its links.
        var repeatsOldNews = world.Time.Now - isolated.StuckAt < TimeSpan.FromSeconds(2);
        if (!isHindered && !wasCut && !repeatsOldNews)
            Breach("I9", $"{by} calls {host} isolated, which it reaches on the main link");
    }

    /// <summary>A restore voids all moves, and brings back the stops that people had ordered at the time of the backup.</summary>
    private void ForgetOrders(ClusterState restored)
    {
        _onlyCopies.Clear();
        _failedOn.Clear();
        _moves.Clear();
        _stoppedByPerson.Clear();
        _stoppedByPerson.UnionWith(restored.Vms.Keys.Where(vm => !restored.Vm(vm).Wanted));
    }

    private void ForgetFailures(VmName vm)
    {
        foreach (var host in world.Hosts) _failedOn.Remove((vm, host.Name));
    }

    /// <summary>Whether the VM has left this boot of the host because its guest failed there, or it could not be started there.</summary>
    private bool HasFailedOn(ClusterState s, VmName vm, MemberName host) =>
        _failedOn.TryGetValue((vm, host), out var boot) && s.Host(host).Boot == boot;

    /// <summary>A live move becomes a reboot only for a lasting obstacle, and only if the target could start the VM.</summary>
    private void FallsBack(ClusterState s, JournalEntry entry, VmMovePlanned plan)
    {
        var (vm, state) = (plan.Vm, s.Vm(plan.Vm));
        if (!_moves.TryGetValue(vm, out var move) || move.Index >= entry.Index) return;
        // A forced move waits for nothing, and a host that is being shut down ends the guest anyway.
        if (state is not { MoveTo: { } target, Active: true } || plan.IsForced || s.Host(entry.Who).Leaving) return;
        var isRedefined = world.DriverOf(vm) == "qemu" && (state.StartedWith is not null || state.Writes is not null);
        if (!_couldNotMigrate.Contains(vm) && !isRedefined && !world.IsContainer(vm) && state.Operation is not { IsOverridden: true })
            Breach("I9", $"{vm} is to be rebooted for its move to {target}, and nothing that lasts keeps it from being migrated");
        if (move.Rule == "failback" && !move.MayRestart) Breach("I9", $"{vm} is to be rebooted for its failback");
        if (move.TargetLacked && world.Member(target).Machine.Lacks(vm))
            Breach("I9", $"{vm} is to be rebooted for its move to {target}, which cannot start it");
    }

    private void Enters(ClusterState s, VmName vm, MemberName target)
    {
        var leavesIsolatedHost = s.Vm(vm).Owner is { } owner && s.Host(owner.Host).Isolation is not null;
        if (s.Host(target).Standby is not null && !leavesIsolatedHost) Breach("I10", $"{vm} is moved to {target}, which has gone into standby");
    }

    private void Stops(ClusterState s, MemberName host, VmStopping stop)
    {
        var (vm, state) = (stop.Vm, s.Vm(stop.Vm));
        if (state.Health?.Restart is { } restart)
        {
            if (restart is { IsMove: true, Cause: not FailureCause.Storage } && stop.Reason == restart.Reason)
                _failedOn[(vm, host)] = s.Host(host).Boot;
            return;
        }
        if (world.Member(host).Hypervisor.ProcessOf(vm) is not { Guest.IsExecuting: true } || state.Stop is not null) return;
        if (!s.Config.Vms.TryGetValue(vm, out var config) || s.IsGoingDown(host)) return;
        if (config.Preemptible && IsMoreImportantVmWaiting(s, host, config.Priority)) return;
        if (!state.Wanted)
        {
            if (!_stoppedByPerson.Contains(vm)) Breach("I9", $"{vm} is stopped on {host}, and nobody has asked for that");
            else KillsTheOnlyCopy(s, host, vm);
        }
        else if (state is { Active: true, MoveTo: { } target } && target != host)
        {
            Enters(s, vm, target);
            if (HasFailedOn(s, vm, target) && _moves.GetValueOrDefault(vm)?.Rule != "vm move")
                Breach("I9", $"{vm} is rebooted once more for a move to {target}, where it has just failed");
        }
        else if (config.Preemptible && state is { Active: true, MoveTo: null } && state.Failures <= config.MaxRestarts)
            Breach("I9", $"{vm} is stopped on {host}, and no more important VM waits for its room");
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

    private void KillsTheOnlyCopy(ClusterState s, MemberName host, VmName vm)
    {
        if (world.Member(host).Hypervisor.ProcessOf(vm) is not { } process || _onlyCopies.GetValueOrDefault(vm) != process.Guest) return;
        if (!process.Guest.IsExecuting || HasOldOrUsedDisks(process) || !MayHave(s, host, vm)) return;
        if (s.Config.Hosts.Keys.Any(MayRunItToo)) return;
        if (!NewestData.Of(s, vm, host).IsYes && !DrbdCopies.HasDiverged(s, vm, host)) return;
        // It has appeared between the agent's last search and the entry.
        if (world.Time.Now - process.Guest.StartedAt < TimeSpan.FromMilliseconds(20)) return;
        Breach("I9", $"{host} stops the only copy of {vm}, which a person has started");

        // A host owes a report after a restore, after a change of the VM, and in a search.
        bool MayRunItToo(MemberName other) =>
            s.Host(other).Reported < s.Restored || (other != host && Presence.Of(s, vm, other).Reason == PresenceReason.Unanswered);
    }

    private static bool MayHave(ClusterState s, MemberName host, VmName vm)
    {
        var config = s.Config.Vms[vm];
        if (s.Host(host) is not { IsFit: true, Leaving: false } || !config.MayRunOn(host)) return false;
        var arriving = s.Vms.Count(other => other.Value.MoveTo == host || other.Value.Operation?.Migration?.Target == host);
        return Used(s, host) + ((arriving + 1) * config.MemoryMb) <= s.Config.Hosts[host].MemoryMb;
    }

    private bool HasOldOrUsedDisks(SimProcess process)
    {
        var (s, disks) = (world.Journal.State, world.Storage.DisksOf(process));
        if (!disks.Equals(world.Storage.Configured(process.Vm)) || s.Vm(process.Vm).Unsettled is not null) return true;
        // A VM that is being started holds its disks before it has a process.
        var starting = s.Config.Vms.Keys.Where(vm => vm != process.Vm && s.PhaseOf(vm) == VmPhase.Starting);
        if (starting.Any(vm => RealNames(world.Storage.Configured(vm)).Intersect(RealNames(disks)).Any())) return true;
        return world.Hosts.SelectMany(host => host.Machine.Processes).Select(other => other.Guest)
            .Concat(world.Inventory.Unmanaged.Select(other => other.Guest))
            .Concat(world.Outside.Guests.Select(other => other.Guest))
            .Any(other => other != process.Guest && RealNames(other.Disks).Intersect(RealNames(disks)).Any());
    }

    /// <param name="Index">The entry that ordered it.</param>
    /// <param name="Rule">That entry's rule.</param>
    /// <param name="TargetLacked">Its target could not have started the VM then.</param>
    private sealed record OrderedMove(long Index, string Rule, bool TargetLacked)
    {
        public bool MayRestart { get; init; }
    }
}
