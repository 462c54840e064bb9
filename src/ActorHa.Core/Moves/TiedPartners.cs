namespace ActorHa.Core;

/// <summary>A VM that cannot run where its group has failed over to would wait for ever. So the group is moved back.</summary>
internal static class TiedPartners
{
    /// <summary>The host of such a group orders its move to a host on which the waiting VM can run.</summary>
    public static Decision? MoveBack(ClusterState s, View v, Refusals no)
    {
        if (!s.Derived.AnyNeedsHost || !v.IsHost || v.Stopping || !s.Host(v.Self).IsFit) return null;
        foreach (var vm in s.Derived.Relations.Placed)
        {
            if (!WaitsForItsGroup(s, v, vm)) continue;
            var usable = Eligibility.UsableHosts(s, v);
            foreach (var host in HostCapacity.Allowed(s, vm).Where(host => usable.Contains(host) && Eligibility.IsOpen(s, host)))
                if (Order(s, v, vm, host, no) is { } move) return move;
        }
        return null;
    }

    private static bool WaitsForItsGroup(ClusterState s, View v, VmName vm)
    {
        if (!Placer.NeedsHost(s, vm) || s.Vm(vm).Waiting is null) return false;
        if (!s.Derived.Relations.With(vm).Any(other => Presence.IsActiveOn(s, other, v.Self))) return false;
        return !HostCapacity.Allowed(s, vm).Contains(v.Self) && Eligibility.Of(Purpose.Assignment, s, v, vm) is null;
    }

    private static Decision? Order(ClusterState s, View v, VmName vm, MemberName host, Refusals no)
    {
        var partners = MoveTargets.AlongTo(s, vm, host);
        if (partners.Count == 0 || !partners.TrueForAll(other => Presence.IsActiveOn(s, other, v.Self))) return null;
        var why = MoveTargets.WhyNot(s, vm, partners, host)
            ?? partners.Select(other => Eligibility.Of(Purpose.Rejoin, s, v, other, host)?.Text).FirstOrDefault(text => text is not null);
        var names = string.Join(", ", partners);
        if (why is not null) return no.Say(vm.Value, $"{names} cannot move to {host} for {vm} now: {why}");

        var mode = v.CanMigrate ? MoveMode.PreferLive : MoveMode.Offline;
        return Decision.Record(
            "group-move",
            $"{vm} cannot run on {v.Self}, so its group moves to {host}: {names}",
            GroupMoves.Order(s, partners, host, _ => mode, "actorha", isForced: false));
    }
}
