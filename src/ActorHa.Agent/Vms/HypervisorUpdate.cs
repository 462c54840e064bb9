using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Vms;

/// <summary>What a host's hypervisor must know of one committed state.</summary>
/// <param name="Hosts">All hosts, each with whether its last boot is proven to have ended.</param>
/// <param name="GivenBack">The VMs that have left the cluster.</param>
/// <param name="Managed">The configured VMs.</param>
/// <param name="Places">Where each configured VM belongs.</param>
public sealed record HypervisorUpdate(
    IReadOnlyDictionary<MemberName, bool> Hosts,
    IReadOnlyDictionary<VmName, GivenBackVm> GivenBack,
    IReadOnlyDictionary<VmName, VmDefinition> Managed,
    IReadOnlyDictionary<VmName, VmPlace> Places)
{
    /// <summary>The update for the host <paramref name="self"/>.</summary>
    public static HypervisorUpdate Of(ClusterState state, MemberName self) => new(
        state.Config.Hosts.Keys.ToDictionary(host => host, host => HasBootEnded(state.Host(host))),
        state.GivenBack.Where(vm => GiveBackRules.HasLeft(state, vm.Key)).ToDictionary(),
        DefinitionsOf(state),
        state.Config.Vms.Keys.ToDictionary(vm => vm, vm => PlaceOf(state, vm, self)));

    private static Dictionary<VmName, VmDefinition> DefinitionsOf(ClusterState state) =>
        state.Config.Vms.ToDictionary(vm => vm.Key, vm => new VmDefinition(vm.Value.Driver, vm.Value.Definition)
        {
            Identity = VmIdentity.Of(state, vm.Key),
            Name = state.Vm(vm.Key).Origin?.Name ?? vm.Key.Value,
        });

    /// <summary>Whether a host's last boot is proven to have ended. Nothing is proven about a host that has never joined.</summary>
    private static bool HasBootEnded(HostState host) => host.Joined > Incarnation.None && !host.IsLiving;

    private static VmPlace PlaceOf(ClusterState s, VmName vm, MemberName self)
    {
        var state = s.Vm(vm);
        var isSettled = s.OperationOf(vm) is null && s.PhaseOf(vm) is VmPhase.Active or VmPhase.Stopped or VmPhase.Waiting;
        return new VmPlace(GiveBackRules.HomeOf(s, vm) == self, state.SavedOn == self, isSettled);
    }
}
