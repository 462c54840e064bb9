namespace ActorHa.Core;

/// <summary>Begins or ends a host's standby.</summary>
public sealed record SetStandby(MemberName Host, bool On, string Operator) : Command(Operator)
{
    /// <summary>Its VMs do not wait for the operations that are open on them, and a guest that does not shut down is killed.</summary>
    public bool Force { get; init; }

    /// <summary>See <see cref="HostState.IsStandbyLive"/>.</summary>
    public bool IsLive { get; init; }
}

/// <summary>
/// An operator keeps a host free of VMs. It still votes and fences, and VMs run there only if no other host can take them. A reboot does
/// not end it.
/// </summary>
public sealed record StandbyBegan(MemberName Host, string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Standby = Operator });
}

/// <summary>The host takes VMs again; what has left it does not come back by itself.</summary>
public sealed record StandbyEnded(MemberName Host, string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        foreach (var (vm, state) in s.Vms)
            if (state is { IsStopForced: true, Wanted: true } && s.Owns(Host, vm)) s = s.With(vm, v => v with { IsStopForced = false });
        return s.With(Host, h => h with { Standby = null });
    }
}

/// <summary>See <see cref="HostState.IsStandbyLive"/>. Moves that have failed before are tried again at once.</summary>
[Since("0.6.0")]
public sealed record StandbyModeSet(MemberName Host, bool IsLive) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        foreach (var vm in s.Vms.Keys)
            if (s.Owns(Host, vm)) s = s.With(vm, v => v with { FailedMove = null });
        return s.With(Host, h => h with { IsStandbyLive = IsLive });
    }
}

/// <summary>Empties a host that is in standby or isolated, one VM after the other, with ordinary moves (CASES.md, 48).</summary>
internal static class StandbyRules
{
    /// <summary>Decides <c>actorha standby</c>.</summary>
    public static Decision Order(ClusterState s, SetStandby c)
    {
        if (!s.Config.Hosts.ContainsKey(c.Host)) return Decision.Refused($"there is no host {c.Host}");
        var set = s.Host(c.Host).Standby;
        var owned = s.Vms.Keys.Where(vm => s.Owns(c.Host, vm)).ToList();
        Event[] forced = c.Force ? [.. OperationRecords.Override(s, owned, c.Operator), .. PlannedStops.Force(s, owned)] : [];
        var vms = s.Config.Vms.Keys.Where(vm => s.Owns(c.Host, vm)).ToList();
        var isLive = c.IsLive && vms.Count > 0;
        Event[] mode = isLive == s.Host(c.Host).IsStandbyLive ? [] : [new StandbyModeSet(c.Host, isLive)];
        return (c.On, set) switch
        {
            (true, not null) when !c.IsLive && mode.Length > 0 =>
                Decision.Record("standby on", $"{c.Operator} lets VMs restart that cannot leave {c.Host} live", [.. mode, .. forced]),
            (true, not null) when forced.Length > 0 =>
                Decision.Record("standby on", $"{c.Operator} has {c.Host} emptied without waiting for tasks or slow guests", forced),
            (true, not null) => Decision.Already($"{c.Host} is in standby already, set by {set}"),
            (false, null) => Decision.Already($"{c.Host} is not in standby"),
            (true, _) =>
                Decision.Record(
                    "standby on",
                    $"{c.Operator} sets {c.Host} to standby: its VMs move to other hosts where possible"
                        + MoveRules.RestartNote(s, isLive ? [] : vms) + HostInventory.Note(s, c.Host),
                    [new StandbyBegan(c.Host, c.Operator), .. mode, .. forced]),
            _ => Decision.Record("standby off", $"{c.Operator} ends standby of {c.Host}: it takes VMs again", new StandbyEnded(c.Host, c.Operator)),
        };
    }

    /// <summary>The host itself moves the next of its VMs, the most important one first, when no other is on its way.</summary>
    public static Decision? MoveNextVm(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost || v.Stopping) return null;
        if (s.Host(v.Self) is not { IsAvoided: true, Leaving: false } me || me.Boot != v.Boot) return null;
        // A fence for isolation may be impossible for a long time. Each VM that leaves meanwhile works again.
        if (!me.IsFit && me.Request?.Reason != FenceReason.Isolation) return null;
        if (me.Standby is { } person) return MoveNext(s, v, no, "in standby", $"{person} (standby)");
        // The link is back, and the isolation ends if it stays.
        return v.Links.HasLostGuestLink ? MoveNext(s, v, no, "isolated", LinkRules.Policy) : null;
    }

    /// <summary>A host's VMs, in the order in which they leave.</summary>
    public static List<VmName> VmsOf(ClusterState s, MemberName host) =>
        [.. s.Config.Vms.Keys.Where(vm => s.Owns(host, vm)).OrderByDescending(vm => s.Config.Vms[vm].Priority)];

    /// <summary>Where a VM would move now; null = it stays.</summary>
    public static MemberName? TargetOf(ClusterState s, View v, VmName vm)
    {
        if (WhyGroupLater(s, v, vm) is not null) return null;
        if (!IsolatedVms.IsOnIsolatedHost(s, vm)) return MoveTargets.Best(s, v, vm, host => WhyAvoided(s, v, vm, host) is null);

        if (!s.Derived.Plan(Eligibility.UsableHosts(s, v)).Leaving.TryGetValue(vm, out var planned)) return null;
        if (s.Vm(vm).GaveUpOn.Contains(planned) || WhyAvoided(s, v, vm, planned) is not null) return null;
        return MoveTargets.WhyNot(s, vm, MoveTargets.Along(s, vm), planned) is null ? planned : null;
    }

    /// <summary>Why it stays.</summary>
    public static string WhyKept(ClusterState s, View v, VmName vm) => WhyGroupLater(s, v, vm) ?? WhyNowhere(s, v, vm);

    /// <summary>Whether a VM that stays could leave if the standby allowed its restart.</summary>
    public static bool NeedsRestart(ClusterState s, View v, VmName vm) =>
        AllowsNoRestart(s.Host(s.Vm(vm).Owner!.Host))
        && (s.Vm(vm).FailedMove is not null || WhyRestart(s, vm) is not null)
        && MoveTargets.Best(s, v, vm) is not null;

    /// <summary>The guests of an isolated host are out of service already.</summary>
    private static bool AllowsNoRestart(HostState host) => host is { Standby: not null, IsStandbyLive: true, Isolation: null };

    /// <summary>Why a VM's move is known to need a restart that its host's standby does not allow; null = it is not.</summary>
    private static string? WhyRestart(ClusterState s, VmName vm)
    {
        if (s.Vm(vm) is not { Active: true, Owner: { } owner } state || !s.MayMove(vm)) return null;
        if (!AllowsNoRestart(s.Host(owner.Host))) return null;
        return MoveRules.WhyNotLive(state, s.Config.Vms[vm]) is { } why ? $"its move needs a restart: {why}" : null;
    }

    private static Decision? MoveNext(ClusterState s, View v, Refusals no, string condition, string by)
    {
        var here = VmsOf(s, v.Self);
        if (here.Count == 0) return null;
        if (s.Config.Vms.FirstOrDefault(vm => IsOnItsWay(s.Vm(vm.Key), vm.Value) && !IsOnlyWaiting(s, vm.Key)) is { Value: not null } busy)
            return no.Say(v.Self.Value, $"{v.Self} is {condition}: the next VM leaves it when {busy.Key} runs");
        var mode = v.CanMigrate ? MoveMode.PreferLive : MoveMode.Offline;
        if (v.CanMigrate && AllowsNoRestart(s.Host(v.Self))) mode = MoveMode.Live;
        foreach (var vm in here)
            if (TargetOf(s, v, vm) is { } target)
                return Decision.Record(
                    "standby",
                    $"{v.Self} is {condition}: {vm} moves to {target}{GroupMoves.Beside(MoveTargets.Along(s, vm))}",
                    GroupMoves.Order(s, vm, target, mode, by));
        var kept = here.Select(vm => $"{vm} ({WhyKept(s, v, vm)})");
        return no.Say(v.Self.Value, $"{v.Self} is {condition}, and keeps {string.Join(", ", kept)}");
    }

    private static string WhyNowhere(ClusterState s, View v, VmName vm)
    {
        if (!s.Config.Vms[vm].Failover) return "not marked for failover";
        if (MoveTargets.Best(s, v, vm) is not { } host) return MoveTargets.WhyNone(s, vm) ?? "no other host can take it";
        return WhyAvoided(s, v, vm, host) is { } avoided
            ? $"{avoided}; actorha vm move {vm} tries it all the same"
            : $"a failover would not put it on {host} now, where more important VMs may need the room";
    }

    /// <summary>
    /// A live migration to a host that cannot start the VM only fails. Any other move would take a healthy guest out of service.
    /// </summary>
    private static string? WhyAvoided(ClusterState s, View v, VmName vm, MemberName host) => MoveTargets.Along(s, vm).Prepend(vm)
        .Select(each => LeftHosts.Why(s, each, host) switch
        {
            LeaveCause.GuestFailed => $"the guest of {each} has failed on {host}",
            LeaveCause.StartFailed when !v.CanMigrate => $"{each} could not be started on {host}",
            _ => null,
        })
        .FirstOrDefault(why => why is not null);

    /// <summary>It has arrived, and starts when other VMs answer.</summary>
    private static bool IsOnlyWaiting(ClusterState s, VmName vm) => s.Vm(vm).MoveTo is null && StartDependencies.IsWaiting(s, vm);

    private static string? WhyGroupLater(ClusterState s, View v, VmName vm) =>
        WhyLater(s, v, vm)
        ?? MoveTargets.Along(s, vm)
            .Select(other => WhyLater(s, v, other) is { } why ? $"it must run with {other}: {why}" : null)
            .FirstOrDefault(why => why is not null);

    private static string? WhyLater(ClusterState s, View v, VmName vm) =>
        Eligibility.Of(Purpose.LeaveStandby, s, v, vm)?.Text ?? WhyRestart(s, vm);

    /// <summary>
    /// Whether the next move waits for this VM. If one move fails, the next would probably fail too, so the wait lasts until the VM runs or
    /// has a recorded reason not to. A VM that may not move is retried indefinitely, so nothing waits for it.
    /// </summary>
    private static bool IsOnItsWay(VmState vm, VmConfig config)
    {
        if (!vm.Wanted || vm.Waiting is not null) return false;
        if (vm.Operation is { IsMigration: true }) return true;
        // A backup may take hours.
        if (vm.Operation is { IsOverridden: false } || VmEligibility.WhyMoveWaitsForDisks(vm) is not null) return false;
        if ((!config.Failover || vm.Pin is not null) && vm.Failures > 0) return false;
        return vm.Phase != VmPhase.Active || vm.MoveTo is not null;
    }
}
