using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Guests;

/// <summary>Finds the managed guests that a person has migrated to a Proxmox VE node that is no host. No host can start them.</summary>
public static class StrandedGuests
{
    /// <summary>A finding of <c>actorha doctor</c> for each, which also keeps <c>actorha vm list</c> from calling it protected.</summary>
    public static IEnumerable<FindingDto> Of(ClusterState s, View v) =>
        from guest in v.Described.Values
        where guest.Home is { } node && !s.Config.Hosts.ContainsKey(node)
        let problem = $"{guest.Vm} is on the node {guest.Home}, which is no host of ActorHa, so it cannot fail over"
        select new FindingDto("other-node", guest.Vm.Value, IsSerious: false, problem, "migrate it to a host") { Guest = guest.Vm.Value };
}
