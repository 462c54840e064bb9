namespace ActorHa.Core;

/// <summary>Migrates VMs with <c>failback</c> back to the first host of their list, one at a time.</summary>
internal static class FailbackRules
{
    /// <summary>After so many attempts an operator has to look.</summary>
    public const int MaxAttempts = 3;

    /// <summary>What records that an operator has chosen this host for these VMs.</summary>
    public static IEnumerable<Event> Keep(ClusterState s, IEnumerable<VmName> vms, MemberName host) =>
        vms.Where(vm => s.Config.Vms.GetValueOrDefault(vm)?.Failback == true).Select(vm => new VmKeptOnHost(vm, host));

    /// <summary>The VM's owner orders the move. Every member raises the alarm when the attempts are used up.</summary>
    public static Decision? MoveBack(ClusterState s, View v, Refusals no)
    {
        if (s.Derived.Relations.FailingBack.IsEmpty) return null;
        var later = WhyLater(s, v);
        foreach (var vm in s.Derived.Relations.FailingBack)
        {
            var (config, state) = (s.Config.Vms[vm], s.Vm(vm));
            if (s.PhaseOf(vm) != VmPhase.Active || s.IsMoving(vm)) continue;
            var (host, home) = (state.Owner!.Host, config.Hosts[0]);
            if (host == home)
            {
                if (host == v.Self && state.Failbacks is not null && v.SinceLearned(state.Since) > config.SteadyAfter)
                    return Decision.Record("failback", $"{vm} is stable on its preferred host {home}", new VmFailbackEnded(vm));
                continue;
            }
            if (!IsDue(s, vm, home) || !Eligibility.IsOpen(s, home)) continue;
            if (state.Failbacks is { Count: >= MaxAttempts }) no.Alarm(AlarmKind.Failback, vm.Value, GivenUp(vm, state, home));
            else if (Eligibility.Of(Purpose.Failback, s, v, vm, home) is { Kind: ObstacleKind.FailedThere } failed)
                no.Alarm(AlarmKind.Failback, vm.Value, $"{failed.Text}, and does not fail back: actorha vm move {vm} {home}");
            else if (host != v.Self) continue;
            else if ((WhyNotYet(s, v, vm, home) ?? later) is { } why)
                no.Say(vm.Value, $"{vm} does not fail back to {home} yet: {why}");
            else return Order(s, vm, home);
        }
        return null;
    }

    /// <summary>A VM that has worked for its steady time on a host that it once left may be sent there again.</summary>
    public static Decision? ResetAttempts(ClusterState s, View v, Refusals no)
    {
        foreach (var own in s.Own(v))
        {
            var (vm, state, _, _) = own;
            if (!state.Left.ContainsKey(v.Self) || !s.Answers(vm) || state.Health?.Restart is not null) continue;
            if (v.SinceLearned(Math.Max(state.Since, state.Health?.Since ?? 0)) > own.Config?.SteadyAfter)
                return Decision.Record("steady", $"{vm} works on {v.Self} again", new VmLeftHost(vm, v.Self, null));
        }
        return null;
    }

    /// <summary>Whether the VM should go back to this host, as soon as nothing is in the way.</summary>
    private static bool IsDue(ClusterState s, VmName vm, MemberName home)
    {
        if (s.Config.Vms[vm] is not { Failback: true, Hosts: [var first, ..] } || first != home || !s.MayMove(vm)) return false;
        return s.PhaseOf(vm) == VmPhase.Active && s.Vm(vm) is { Wanted: true } state && !state.KeptOn.Contains(state.Owner!.Host);
    }

    private static string? WhyNotYet(ClusterState s, View v, VmName vm, MemberName home)
    {
        if (s.Maintenance is not null) return "maintenance";
        if (!v.CanMigrate) return $"{v.Self} cannot migrate VMs live";
        if (v.Stopping || !s.Host(v.Self).IsFit || s.Host(v.Self).Leaving) return $"{v.Self} is being stopped or fenced";
        var pause = s.Config.Vms[vm].FailbackAfter;
        if (v.HealthyFor(home) < pause) return $"{home} has been healthy for less than {Spans.Of(pause)}";
        var along = MoveTargets.Along(s, vm);
        foreach (var member in along.Prepend(vm))
        {
            if (!IsDue(s, member, home)) return $"it must run with {member}, which does not fail back there";
            if (s.Config.Vms[member] is { FailbackRestart: false, Capabilities.WhyNeverLive: { } never })
                return $"{member} would be restarted, because {never}: allow that with failback-restart, or run actorha vm move {vm}";
            if (Eligibility.Of(Purpose.Failback, s, v, member, home) is { } obstacle) return obstacle.Text;
            if (WhyPausing(s, v, member) is { } pausing) return $"{member} {pausing}";
        }
        return MoveTargets.WhyNot(s, vm, along, home) ?? WhyWorse(s, [vm, .. along], v.Self, home);
    }

    private static string? WhyPausing(ClusterState s, View v, VmName vm)
    {
        var (state, pause) = (s.Vm(vm), s.Config.Vms[vm].FailbackAfter);
        if (state.Failbacks is not { } tried) return null;
        if (tried.Count >= MaxAttempts) return "has used up its attempts";
        // A migration may take longer to fail than the pause lasts.
        var since = v.SinceLearned(Math.Max(tried.Index, state.FailedMove?.Index ?? 0));
        return since < pause * tried.Count ? $"is tried again {Spans.Of(pause * tried.Count)} after its last attempt" : null;
    }

    /// <summary>A preferred rule that holds now and would not hold afterwards. A partner that fails back too will follow.</summary>
    private static string? WhyWorse(ClusterState s, List<VmName> vms, MemberName host, MemberName home)
    {
        var affinity = new Affinity(s);
        return (
            from vm in vms
            from other in affinity.BrokenPreferences(vm, home).Except(affinity.BrokenPreferences(vm, host))
            let isApart = s.Derived.Relations.PreferApartFrom(vm).Contains(other)
            where isApart || !IsDue(s, other, home)
            select $"{vm} should run {(isApart ? "apart from" : "with")} {other}").FirstOrDefault();
    }

    /// <summary>Everything else that needs the hosts' memory or network comes first.</summary>
    private static string? WhyLater(ClusterState s, View v)
    {
        foreach (var (host, h) in s.Derived.Configured)
            if (h is { IsClosed: true, Counts: true }) return $"{host} has a fence pending";
        foreach (var (other, state) in s.Derived.Vms)
            if (s.IsMoving(other) || state.GroupMoveFrom is not null) return $"{other} is being moved";
        if (!s.Derived.AnyNeedsHost) return null;
        return Placer.Place(s, Eligibility.UsableHosts(s, v)).FirstOrDefault(p => p.Host is not null) is { } next
            ? $"{next.Vm} starts first"
            : null;
    }

    private static Decision Order(ClusterState s, VmName vm, MemberName home)
    {
        var along = MoveTargets.Along(s, vm);
        MoveMode ModeOf(VmName each) => s.Config.Vms[each].FailbackRestart ? MoveMode.PreferLive : MoveMode.Live;
        return Decision.Record(
            "failback",
            $"{vm} fails back to its preferred host {home}{GroupMoves.Beside(along)}",
            [
                .. GroupMoves.Order(s, [vm, .. along], home, ModeOf, "failback", isForced: false),
                .. along.Prepend(vm).Select(each => new VmFailbackBegan(each)),
                // If its guest fails there, it may be moved away once more.
                .. along.Prepend(vm).Where(each => s.Vm(each).Health?.WasMoved == true)
                    .Select(each => new GuestSteady(each, s.Vm(each).Epoch)),
            ]);
    }

    private static string GivenUp(VmName vm, VmState state, MemberName home)
    {
        var last = state.FailedMove is { } failed ? $" (last failure: {failed.Reason})" : "";
        return $"{vm} stays on {state.Owner!.Host} after {MaxAttempts} attempts to fail back to {home}{last}: "
            + $"actorha vm move {vm} {home}";
    }
}
