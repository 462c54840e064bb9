using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What is checked of the placement rules, the start and stop order, and failback (I10).</summary>
public sealed partial class Audit
{
    private readonly Dictionary<VmName, Instant> _assignedAt = [];
    private readonly Dictionary<VmName, MemberName> _movedByOperator = [];
    private readonly Dictionary<MemberName, Instant> _leavingAt = [];

    /// <summary>People have placed a VM or changed the rules, or the journal was restored: a strict rule may be broken.</summary>
    public bool MayBeMisplaced { get; private set; }

    /// <summary>VMs whose move was given up, or whose host was not shut down after all: their group may be split.</summary>
    public HashSet<VmName> LeftBehind { get; } = [];

    private void LookAtRules(ClusterState s, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case ConfigurationApplied when s.ConfigNumber > 0:
            case JournalRestored or HostReported { Running.IsEmpty: false } or ProtectionBegan:
            case VmAdopted adopted when s.Vm(adopted.Vm).Operation is not { Migration.IsOurs: true }:
            case VmOperationBegan { Migration.IsOurs: false }:
            case VmAssigned when entry.Command == "grant":
                MayBeMisplaced = true;
                _movedByOperator.Clear();
                break;
            case VmAssigned taken:
                _assignedAt[taken.Vm] = world.Time.Now;
                if (_movedByOperator.GetValueOrDefault(taken.Vm) != taken.Host) _movedByOperator.Remove(taken.Vm);
                KeepsStrictRules(s, taken.Vm, taken.Host);
                break;
            case VmOperationBegan { Migration: { } migration } began: KeepsStrictRules(s, began.Vm, migration.Target); break;
            case VmMoveFailed failed: LeftBehind.Add(failed.Vm); break;
            case VmMoveDropped dropped when !s.Owns(s.Vm(dropped.Vm).MoveTo ?? default, dropped.Vm): LeftBehind.Add(dropped.Vm); break;
            case AgentStarted started when s.Host(started.Member).Leaving:
                LeftBehind.UnionWith(s.Vms.Keys.Where(vm => s.Owns(started.Member, vm)));
                break;
            case VmMoveOrdered move when entry.Command == "vm move": _movedByOperator[move.Vm] = move.Target; break;
            case VmMoveOrdered move when entry.Command != "failback": _movedByOperator.Remove(move.Vm); break;
            case VmMovePlanned plan when plan.Operator == "failback": FailsBack(s, plan); break;
            case VmStarting start: StartsInOrder(s, start.Vm); break;
            case VmOrderTimedOut late: HasWaited(s, late.Vm); break;
            case HostLeaving leaving when !s.Host(leaving.Host).Leaving: _leavingAt[leaving.Host] = world.Time.Now; break;
            case VmStopping stop when s.Host(entry.Who).Leaving: StopsInOrder(s, stop.Vm, entry.Who); break;
        }
    }

    /// <summary>ActorHa brings no VM to a host that has a VM which it must avoid, or away from where its group stays or goes.</summary>
    private void KeepsStrictRules(ClusterState s, VmName vm, MemberName host)
    {
        foreach (var (other, config) in s.Config.Vms)
        {
            var areApart = config.ApartFrom.Contains(vm) || s.Config.Vms[vm].ApartFrom.Contains(other);
            if (areApart && (s.Owns(host, other) || s.OperationOf(other)?.Involves(s, host) == true))
                Breach("I10", $"{vm} is brought to {host}, where {other} is");
        }
        var group = VmRelations.Of(s.Config.Vms).With(vm).ToList();
        if (group.Exists(other => s.Owns(host, other) || s.Vm(other).MoveTo == host || s.OperationOf(other)?.Involves(s, host) == true))
            return;
        foreach (var other in group.Where(s.IsOwned))
            if (s.Vm(other) is { Stop: null, Owner.Host: var there } && !s.Host(there).Leaving)
                Breach("I10", $"{vm} is brought to {host}, but {other} is on {there}");
    }

    private void StartsInOrder(ClusterState s, VmName vm)
    {
        if (s.Vm(vm).IsOutOfOrder) return;
        // A failover's entry assigns further VMs after this start, and they may be what keeps the other one down.
        foreach (var other in Silent(s, vm).Where(other => !StrictRules.KeepDown(world.Journal.State, other)))
            if (!StrictRules.KeepDown(s, other) && !StrictRules.HasLostItsHosts(s, other))
                Breach("I10", $"{vm} is started before {other} answers");
    }

    /// <summary>The VMs that it starts after, that should run, and that do not answer.</summary>
    private static List<VmName> Silent(ClusterState s, VmName vm) =>
        [.. s.Config.Vms[vm].After.Where(other => s.Config.Vms.ContainsKey(other) && s.Vm(other).Wanted && !s.Answers(other))];

    private void HasWaited(ClusterState s, VmName vm)
    {
        var waited = (world.Time.Now - _assignedAt.GetValueOrDefault(vm)) * world.Members.Max(m => m.Machine.ClockRate);
        if (s.Restored == 0 && waited < s.Config.Vms[vm].AfterTimeout) Breach("I10", $"{vm} stops waiting after only {waited}");
        if (Silent(s, vm) is [var first, ..] silent && silent.TrueForAll(other => StrictRules.KeepDown(s, other)))
            Breach("I10", $"{vm} has waited for {first}, which a strict rule keeps down");
    }

    private void StopsInOrder(ClusterState s, VmName vm, MemberName host)
    {
        var took = (world.Time.Now - _leavingAt.GetValueOrDefault(host)) * world.Members.Max(m => m.Machine.ClockRate);
        if (s.Vm(vm) is not { Active: true, Wanted: true } || took > StopOrder.Limit) return;
        // What is migrated away keeps running.
        if (s.Config.Policies.Shutdown == ShutdownPolicy.Migrate) return;
        foreach (var (other, config) in s.Config.Vms)
            if (config.After.Contains(vm) && s.Owns(host, other) && s.Vm(other) is { Active: true, Operation: not { IsMigration: true } })
                Breach("I10", $"{vm} is stopped on {host} before {other}");
    }

    private void FailsBack(ClusterState s, VmMovePlanned plan)
    {
        var (vm, state) = (plan.Vm, s.Vm(plan.Vm));
        var mayRestart = s.Config.Vms[vm].FailbackRestart;
        if ((plan.Mode != MoveMode.Live && !mayRestart) || !state.Active) Breach("I10", $"{vm} fails back by a restart");
        if (s.Maintenance is not null) Breach("I10", $"{vm} fails back under maintenance");
        if (s.Host(state.MoveTo!.Value).Standby is not null) Breach("I10", $"{vm} fails back to a host in standby");
        if (HasFailedOn(s, vm, state.MoveTo.Value) && !_mayGoBackLive.Contains((vm, state.MoveTo.Value)))
            Breach("I10", $"{vm} fails back to {state.MoveTo}, where it has just failed");
        if (_movedByOperator.TryGetValue(vm, out var chosen) && s.Owns(chosen, vm))
            Breach("I10", $"{vm} fails back from {chosen}, where an operator has put it");
    }
}
