using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>The managed VMs of one backend.</summary>
internal sealed class ManagedGuests(IReadOnlyList<KeyValuePair<VmName, VmDefinition>> vms)
{
    internal IReadOnlyDictionary<VmName, string> Definitions { get; } = vms.ToDictionary(vm => vm.Key, vm => vm.Value.Text);

    /// <summary>Each <see cref="VmDefinition.Identity"/> that is known.</summary>
    internal IReadOnlyDictionary<VmName, string> Identities { get; } =
        vms.Where(vm => vm.Value.Identity is not null).ToDictionary(vm => vm.Key, vm => vm.Value.Identity!);

    /// <summary>Each <see cref="VmDefinition.Name"/> that is known.</summary>
    internal IReadOnlyDictionary<VmName, string> Names { get; } =
        vms.Where(vm => vm.Value.Name is not null).ToDictionary(vm => vm.Key, vm => vm.Value.Name!);
}
