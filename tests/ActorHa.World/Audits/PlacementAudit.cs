using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I10: ActorHa keeps the strict placement rules, the start and stop order, standby, and the limits of a failback.</summary>
public sealed class PlacementAudit(WorldModel world) : GuaranteeAudit(world, "I10")
{
    private readonly Dictionary<VmName, Instant> _assignedAt = [];
    private readonly Dictionary<VmName, MemberName> _movedByOperator = [];
    private readonly Dictionary<MemberName, Instant> _leavingAt = [];

    /// <summary>The VM could not be started there, but neither anywhere else, or it has been stable elsewhere since.</summary>
    private readonly HashSet<(VmName Vm, MemberName Host)> _mayGoBackLive = [];

    /// <summary>VMs whose move was given up, or whose host was not shut down after all.</summary>
    private readonly HashSet<VmName> _leftBehind = [];

    /// <summary>VMs that people have placed, or that were there when the configuration changed or the journal was restored.</summary>
    private readonly HashSet<VmName> _placedByPeople = [];

    /// <summary>Whether a strict rule that is broken at the end of a run has a cause outside ActorHa.</summary>
    /// <param name="vms">The VMs that should run together, or apart.</param>
    /// <param name="isSplitGroup">They should run together.</param>
    public bool MayBeBroken(IReadOnlyCollection<VmName> vms, bool isSplitGroup) =>
        Exempt(Exemption.PlacedByPeople, _placedByPeople.Overlaps(vms))
        || Exempt(Exemption.GroupSplitByFailedMove, isSplitGroup && _leftBehind.Overlaps(vms));

    /// <summary>A move begins, by a migration or by a stop.</summary>
    internal void CheckNotInStandby(ClusterState s, VmName vm, MemberName target)
    {
        var leavesIsolatedHost = s.Vm(vm).Owner is { } owner && s.Host(owner.Host).Isolation is not null;
        if (s.Host(target).Standby is not null && !leavesIsolatedHost) Breach($"{vm} is moved to {target}, which has gone into standby");
    }

    /// <summary>A cause outside ActorHa no longer counts once the VM's strict rules hold.</summary>
    internal override void OnEntry(ClusterState before, SimMember by, JournalEntry entry)
    {
        _placedByPeople.RemoveWhere(vm => StrictRules.HoldAtRest(before, vm));
        _leftBehind.RemoveWhere(vm => StrictRules.HoldAtRest(before, vm));
    }

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        if (e is VmAssigned assigned) _mayGoBackLive.Remove((assigned.Vm, assigned.Host));
        switch (e)
        {
            case ConfigurationApplied applied when s.ConfigNumber > 0: PlacedByPeople(applied.Config.Vms.Keys); break;
            case JournalRestored or ProtectionBegan: PlacedByPeople(s.Config.Vms.Keys); break;
            case HostReported { Running.IsEmpty: false } report: PlacedByPeople(report.Running.Select(running => running.Vm)); break;
            case VmAdopted adopted when s.Vm(adopted.Vm).Operation is not { Migration.IsOurs: true }: PlacedByPeople([adopted.Vm]); break;
            case VmOperationBegan { Migration.IsOurs: false } began: PlacedByPeople([began.Vm]); break;
            case VmAssigned granted when entry.Command == "grant": PlacedByPeople([granted.Vm]); break;
            case VmAssigned taken:
                _assignedAt[taken.Vm] = Now;
                if (_movedByOperator.GetValueOrDefault(taken.Vm) != taken.Host) _movedByOperator.Remove(taken.Vm);
                CheckStrictRules(s, taken.Vm, taken.Host);
                break;
            case VmOperationBegan { Migration: { } migration } began:
                CheckStrictRules(s, began.Vm, migration.Target);
                CheckNotInStandby(s, began.Vm, migration.Target);
                break;
            case VmMoveFailed failed: _leftBehind.Add(failed.Vm); break;
            case VmMoveDropped dropped when !s.Owns(s.Vm(dropped.Vm).MoveTo ?? default, dropped.Vm): _leftBehind.Add(dropped.Vm); break;
            case AgentStarted started when s.Host(started.Member).Leaving:
                _leftBehind.UnionWith(s.Vms.Keys.Where(vm => s.Owns(started.Member, vm)));
                break;
            case VmTriedAgain again: _mayGoBackLive.UnionWith(s.Vm(again.Vm).GaveUpOn.Select(host => (again.Vm, host))); break;
            case VmSteady steady: _mayGoBackLive.UnionWith(s.Vm(steady.Vm).GaveUpOn.Select(host => (steady.Vm, host))); break;
            case VmMoveOrdered move when entry.Command == "vm move": _movedByOperator[move.Vm] = move.Target; break;
            case VmMoveOrdered move when entry.Command != "failback": _movedByOperator.Remove(move.Vm); break;
            case VmMovePlanned plan when plan.Operator == "failback": CheckFailback(s, plan); break;
            case VmStarting start: CheckStartOrder(s, start.Vm); break;
            case VmOrderTimedOut late: CheckHasWaited(s, late.Vm); break;
            case HostLeaving leaving when !s.Host(leaving.Host).Leaving: _leavingAt[leaving.Host] = Now; break;
            case VmStopping stop when s.Host(entry.Who).Leaving: CheckStopOrder(s, stop.Vm, entry.Who); break;
        }
    }

    private void PlacedByPeople(IEnumerable<VmName> vms)
    {
        _placedByPeople.UnionWith(vms);
        _movedByOperator.Clear();
    }

    /// <summary>ActorHa brings no VM to a host that has a VM which it must avoid, or away from where its group stays or goes.</summary>
    private void CheckStrictRules(ClusterState s, VmName vm, MemberName host)
    {
        foreach (var (other, config) in s.Config.Vms)
        {
            var areApart = config.ApartFrom.Contains(vm) || s.Config.Vms[vm].ApartFrom.Contains(other);
            if (areApart && (s.Owns(host, other) || s.OperationOf(other)?.Involves(s, host) == true))
                Breach($"{vm} is brought to {host}, where {other} is");
        }
        var group = VmRelations.Of(s.Config.Vms).With(vm).ToList();
        if (group.Exists(other => s.Owns(host, other) || s.Vm(other).MoveTo == host || s.OperationOf(other)?.Involves(s, host) == true))
            return;
        foreach (var other in group.Where(s.IsOwned))
            if (s.Vm(other) is { Stop: null, Owner.Host: var there } && !s.Host(there).Leaving)
                Breach($"{vm} is brought to {host}, but {other} is on {there}");
    }

    private void CheckStartOrder(ClusterState s, VmName vm)
    {
        if (s.Vm(vm).IsOutOfOrder) return;
        // A failover's entry assigns further VMs after this start, and they may be what keeps the other one down.
        foreach (var other in Silent(s, vm).Where(other => !StrictRules.KeepDown(State, other)))
            if (!StrictRules.KeepDown(s, other) && !StrictRules.HasLostItsHosts(s, other))
                Breach($"{vm} is started before {other} answers");
    }

    /// <summary>The VMs that it starts after, that should run, and that do not answer.</summary>
    private static List<VmName> Silent(ClusterState s, VmName vm) =>
        [.. s.Config.Vms[vm].After.Where(other => s.Config.Vms.ContainsKey(other) && s.Vm(other).Wanted && !s.Answers(other))];

    private void CheckHasWaited(ClusterState s, VmName vm)
    {
        var waited = (Now - _assignedAt.GetValueOrDefault(vm)) * FastestClock;
        if (waited < s.Config.Vms[vm].AfterTimeout) Breach($"{vm} stops waiting after only {waited}");
        if (Silent(s, vm) is [var first, ..] silent && silent.TrueForAll(other => StrictRules.KeepDown(s, other)))
            Breach($"{vm} has waited for {first}, which a strict rule keeps down");
    }

    private void CheckStopOrder(ClusterState s, VmName vm, MemberName host)
    {
        var took = (Now - _leavingAt.GetValueOrDefault(host)) * FastestClock;
        if (s.Vm(vm) is not { Active: true, Wanted: true } || took > StopOrder.Limit) return;
        // What is migrated away keeps running.
        if (s.Config.Policies.Shutdown == ShutdownPolicy.Migrate) return;
        foreach (var (other, config) in s.Config.Vms)
            if (config.After.Contains(vm) && s.Owns(host, other) && s.Vm(other) is { Active: true, Operation: not { IsMigration: true } })
                Breach($"{vm} is stopped on {host} before {other}");
    }

    private void CheckFailback(ClusterState s, VmMovePlanned plan)
    {
        var (vm, target) = (plan.Vm, s.Vm(plan.Vm).MoveTo!.Value);
        var mayRestart = s.Config.Vms[vm].FailbackRestart;
        if ((plan.Mode != MoveMode.Live && !mayRestart) || !s.Vm(vm).Active) Breach($"{vm} fails back by a restart");
        if (s.Maintenance is not null) Breach($"{vm} fails back under maintenance");
        if (s.Host(target).Standby is not null) Breach($"{vm} fails back to a host in standby");
        if (Audit.FailedHosts.Contains(s, vm, target) && !Exempt(Exemption.FailbackAfterFailedStart, _mayGoBackLive.Contains((vm, target))))
            Breach($"{vm} fails back to {target}, where it has just failed");
        if (_movedByOperator.TryGetValue(vm, out var chosen) && s.Owns(chosen, vm))
            Breach($"{vm} fails back from {chosen}, where an operator has put it");
    }
}
