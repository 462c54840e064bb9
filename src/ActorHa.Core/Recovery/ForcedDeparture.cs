using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a host gives back to its hypervisors when it leaves without a majority. Nothing of that is recorded.</summary>
public static class ForcedDeparture
{
    /// <summary>
    /// The host may only be cut off, and the others may then run its guests. So nothing starts with it unless an operator has confirmed
    /// that all other hosts are disconnected. It then also gets their guests' definitions.
    /// </summary>
    public static ImmutableSortedDictionary<VmName, GivenBackVm> GiveBack(ClusterState s, MemberName self, bool areOthersOff)
    {
        var events = s.Config.Vms.Keys.Select(vm => new VmGivenBack(vm, areOthersOff ? self : GiveBackRules.HomeOf(s, vm) ?? self)
        {
            RestoresAutostart = areOthersOff && NewestData.HoldsWithoutJournal(s, vm, self),
        });
        return s.Evolve(events, s.Index + 1).GivenBack;
    }

    /// <summary>The VMs that this host may have only older data of.</summary>
    public static IEnumerable<VmName> WithOlderData(ClusterState s, MemberName self) =>
        s.Config.Vms.Keys.Where(vm => !NewestData.HoldsWithoutJournal(s, vm, self));
}
