namespace ActorHa.Core;

/// <summary>The VM is moved together with others that it must run with.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="From">The host that it goes back to if one of the others stays there.</param>
[Since("0.3.0")]
public sealed record VmGroupMoveBegan(VmName Vm, MemberName From) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { GroupMoveFrom = From }) : s;
}

/// <summary>No VM of its group is being moved any more.</summary>
[Since("0.3.0")]
public sealed record VmGroupMoveEnded(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { GroupMoveFrom = null }) : s;
}

/// <summary>
/// VMs that must run together are moved by one entry. Their migrations can fail one by one, so the others are then cancelled, or
/// migrated back.
/// </summary>
internal static class GroupMoves
{
    /// <summary>The events that move a VM, and the VMs on its host that must run with it.</summary>
    public static Event[] Order(ClusterState s, VmName vm, MemberName target, MoveMode mode, string person) =>
        Order(s, [vm, .. MoveTargets.Along(s, vm)], target, _ => mode, person, isForced: false);

    /// <summary>The events that move these VMs.</summary>
    public static Event[] Order(
        ClusterState s, IReadOnlyList<VmName> vms, MemberName target, Func<VmName, MoveMode> mode, string person, bool isForced) =>
    [
        .. vms.SelectMany(vm => MoveRules.Order(s, vm, target, mode(vm), person, isForced)),
        .. vms.Where(vm => vms.Count > 1 && s.IsOwned(vm)).Select(vm => new VmGroupMoveBegan(vm, s.Vm(vm).Owner!.Host)),
    ];

    /// <summary>For the sentence of a move: ", with db, cache"; empty if there are none.</summary>
    public static string Beside(List<VmName> along) => along.Count == 0 ? "" : $", with {string.Join(", ", along)}";

    /// <summary>An operator cancels the move of a VM, and with it those of its group that can still be cancelled.</summary>
    public static Decision Cancel(ClusterState s, CancelMove c)
    {
        var cancelled = MoveRules.Cancel(s, c);
        if (!cancelled.Acts || s.Vm(c.Vm).GroupMoveFrom is null) return cancelled;
        var others = s.Derived.Relations.With(c.Vm).SelectMany(other => MoveRules.Cancel(s, c with { Vm = other }).Events);
        return cancelled with { Events = [.. cancelled.Events, .. others] };
    }

    /// <summary>The owner of each VM of a group that is being moved sees that move to its end.</summary>
    public static Decision? ContinueOrEnd(ClusterState s, View v, Refusals no)
    {
        if (s.Derived.GroupMoved.Length == 0 || !v.IsHost) return null;
        foreach (var vm in s.Derived.GroupMoved)
        {
            var state = s.Vm(vm);
            // A VM without a host is placed with its group.
            if (!s.IsOwned(vm) && (!state.Wanted || state.Waiting is not null)) return End(vm);
            if (!s.Owns(v.Self, vm)) continue;
            var from = state.GroupMoveFrom!.Value;
            var stayed = s.Derived.Relations.With(vm).Where(other => HasStayed(s, other, from)).ToList();
            if (s.IsMoving(vm))
            {
                if (stayed.Count > 0 && from == v.Self && Cancel(s, vm, stayed[0]) is { Acts: true } cancelled) return cancelled;
                continue;
            }
            if (s.Derived.Relations.With(vm).Any(s.IsMoving)) continue;
            return stayed.Count > 0 && MayReturn(s, v, vm, from) ? Return(s, vm, from, stayed[0]) : End(vm);
        }
        return null;
    }

    private static bool HasStayed(ClusterState s, VmName vm, MemberName from) =>
        s.Owns(from, vm) && s.Vm(vm) is { MoveTo: null } && new Affinity(s).Destination(vm) == from;

    private static Decision Cancel(ClusterState s, VmName vm, VmName stayed) => MoveRules.Cancel(s, new CancelMove(vm, "its group")) with
    {
        Rule = "group-move",
        Because = $"the move of {vm} is cancelled: it must run with {stayed}, which stays",
    };

    /// <summary>A host in standby sends the rest of the group after it instead.</summary>
    private static bool MayReturn(ClusterState s, View v, VmName vm, MemberName from) =>
        from != v.Self
        && s.Vm(vm) is { Active: true, Wanted: true }
        && s.MayMove(vm)
        && s.Config.Vms[vm].MayRunOn(from)
        && Eligibility.IsOpen(s, from)
        && MoveTargets.WhyNot(s, vm, [], from) is null;

    private static Decision Return(ClusterState s, VmName vm, MemberName from, VmName stayed) => Decision.Record(
        "group-move",
        $"{vm} is migrated back to {from}: it must run with {stayed}, which has stayed there",
        [.. MoveRules.Order(s, vm, from, MoveMode.Live, "actorha"), new VmGroupMoveEnded(vm)]);

    private static Decision End(VmName vm) =>
        Decision.Record("group-move", $"the move of {vm} with its group is over", new VmGroupMoveEnded(vm));
}
