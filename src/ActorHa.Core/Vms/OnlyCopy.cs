namespace ActorHa.Core;

/// <summary>Whether a process without permission is its VM's only one, which is adopted and not killed.</summary>
internal static class OnlyCopy
{
    /// <summary>
    /// Whether a process that this host cannot adopt yet may be the VM's only one. A search then keeps others from starting the VM, and
    /// ends with the adoption or with the kill.
    /// </summary>
    public static bool MayBe(ClusterState s, View v, in SeenVm found)
    {
        var (vm, state, _, owned) = found;
        var isActiveElsewhere = s.IsOwned(vm) && !owned && LostHosts.Responds(v, state.Owner!.Host);
        return !isActiveElsewhere && CanBeAdopted(Purpose.AdoptAfterSearch, s, v, found);
    }

    /// <summary>Whether no other host may have a process of the VM, and this host can adopt its own now.</summary>
    public static bool Is(ClusterState s, View v, in SeenVm found)
    {
        var vm = found.Vm;
        var mayBeElsewhere = s.Config.Hosts.Keys.Any(host => host != v.Self && Presence.Of(s, vm, host).IsThere != false);
        return !mayBeElsewhere && CanBeAdopted(Purpose.Adopt, s, v, found);
    }

    private static bool CanBeAdopted(Purpose purpose, ClusterState s, View v, in SeenVm found)
    {
        var (vm, state, seen, _) = found;
        if (found.Config is not { HasOtherStarters: true } config || seen.Activity.IsInert != false) return false;
        if (seen.IsSecondCopy) return false;
        if (s.IsOwned(vm) && state.Stop is not null) return false;
        if (state.Outside is not null && !OutsideRules.IsTheOneThatLeft(s, found)) return false;

        var disks = seen.Disks is { } live ? v.DisksOf(vm, config with { Definition = live.Definition }) : null;
        var question = new Question(s, v, vm, v.Self) { Disks = disks };
        return Eligibility.Of(purpose, question) is null;
    }
}
