namespace ActorHa.Core;

/// <summary>Decides <c>actorha vm move</c>. The VMs that must run with the named one move with it.</summary>
internal static class MoveCommand
{
    /// <summary>What the command records, or why it is refused.</summary>
    public static Decision Answer(ClusterState s, MoveVm c)
    {
        var decision = Decide(s, c);
        var needsRestart = c.Mode == MoveMode.Live && !decision.Acts && Decide(s, c with { Mode = MoveMode.PreferLive }).Acts;
        return decision with { NeedsRestart = needsRestart };
    }

    private static Decision Decide(ClusterState s, MoveVm c)
    {
        if (c.Target is { } here && s.Owns(here, c.Vm) && s.Vm(c.Vm).MoveTo is not null && s.Maintenance is null)
            return GroupMoves.Cancel(s, new CancelMove(c.Vm, c.Operator));
        if ((Eligibility.Of(Purpose.Move, s, null, c.Vm)?.Text ?? WhyNotLive(s, c, c.Vm)) is { } refusal)
            return Decision.Refused(refusal);
        var from = s.Vm(c.Vm).Owner!.Host;
        if (c.Target == from) return Decision.Already($"{c.Vm} is on {from} already");
        if (c.Target is { } named && Eligibility.Of(Purpose.Target, s, null, c.Vm, named) is { } obstacle)
            return Decision.Refused(obstacle.Text);
        if ((c.Target ?? MoveTargets.Best(s, c.Vm, _ => true)) is not { } to)
            return Decision.Refused(WhyNoTarget(s, c.Vm, from));
        var along = c.Target is null ? MoveTargets.Along(s, c.Vm) : MoveTargets.AlongTo(s, c.Vm, to);
        if ((MoveTargets.WhyNot(s, c.Vm, along, to) ?? WhyNotTogether(s, c, along)) is { } why) return Decision.Refused(why);

        List<VmName> all = [c.Vm, .. along];
        var forced = c.Force ? OperationRecords.Override(s, all, c.Operator) : [];
        var waits = !c.Force && s.OperationOf(c.Vm) is { IsOverridden: false } open ? $", after {open} (--force does not wait)" : "";
        var offline = WhyOffline(s, c, c.Vm) is { } reason ? $", offline: {reason}" : "";
        var move = GroupMoves.Order(s, all, to, vm => WhyOffline(s, c, vm) is null ? c.Mode : MoveMode.Offline, c.Operator, c.Force);
        return Decision.Record(
            "vm move",
            $"{c.Operator} moves {c.Vm} from {from} to {to}{GroupMoves.Beside(along)}{waits}{offline}{MoveRules.RestartNote(s, all)}",
            [.. move, .. forced, .. FailbackRules.Keep(s, all, to)]);
    }

    /// <summary>The refusal of a move without a target, with the reason for each other host.</summary>
    private static string WhyNoTarget(ClusterState s, VmName vm, MemberName from)
    {
        var along = MoveTargets.Along(s, vm);
        var reasons = s.Config.Hosts.Keys
            .Where(host => host != from)
            .Select(host => Eligibility.Of(Purpose.Target, s, null, vm, host)?.Text ?? MoveTargets.WhyNot(s, vm, along, host))
            .OfType<string>()
            .ToList();
        var refusal = $"no other host can take {vm} now";
        return reasons.Count == 0 ? refusal : $"{refusal}: {string.Join("; ", reasons)}";
    }

    /// <summary>One VM that waited for its backup would leave the group split for as long as that takes.</summary>
    private static string? WhyNotTogether(ClusterState s, MoveVm c, List<VmName> along)
    {
        if (along.Count == 0) return null;
        var group = $"{c.Vm} must run with {string.Join(", ", along)}";
        foreach (var vm in along.Prepend(c.Vm))
        {
            if (!c.Force && s.OperationOf(vm) is { IsOverridden: false } open)
                return $"{group}, and {vm} is busy with {open}: move them when that is over (--force does not wait)";
            if (WhyNotLive(s, c, vm) is { } why) return $"{group}, and {why}";
        }
        return null;
    }

    private static string? WhyNotLive(ClusterState s, MoveVm c, VmName vm) =>
        c.Mode == MoveMode.Live && (s.Config.Vms[vm].Capabilities.WhyNeverLive ?? WhyOffline(s, c, vm)) is { } why
            ? $"{vm} cannot be moved live: {why}"
            : null;

    /// <summary>What the journal already knows against a live move that was asked for. The source's hypervisor is asked later.</summary>
    private static string? WhyOffline(ClusterState s, MoveVm c, VmName vm)
    {
        if (c.Mode == MoveMode.Offline) return null;
        if (s.OperationOf(vm) is { } open) return c.Force ? $"it is busy with {open}" : null;
        return s.Vm(vm).Active ? null : "it is not running";
    }
}
