using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Hypervisors.Proxmox;
using ActorHa.Drivers.Hypervisors.Proxmox.Containers;
using ActorHa.Drivers.Hypervisors.Qemu;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>The kinds of guest: a new one is a folder, and a line here.</summary>
internal static class BackendRegistry
{
    /// <summary>Makes them. Nothing is asked of any yet, nor need any be installed.</summary>
    internal static IReadOnlyList<IHypervisorBackend> Make(HypervisorOptions options) =>
    [
        new QemuBackend(options.Qemu),
        new LibvirtBackend(options.Libvirt, options.Qemu.Host, options.Qemu.RuntimeDirectory),
        new ProxmoxVmBackend(options),
        new ContainerBackend(options),
    ];
}
