using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Hypervisors.Proxmox;
using ActorHa.Drivers.Hypervisors.Proxmox.Containers;
using ActorHa.Drivers.Hypervisors.Qemu;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Lists the hypervisor backends. A new kind of guest needs a folder and a line here.</summary>
internal static class BackendRegistry
{
    /// <summary>Creates all backends. No hypervisor is contacted yet, so none has to be installed.</summary>
    internal static IReadOnlyList<IHypervisorBackend> Make(HypervisorOptions options) => Make(options, new QDeviceControl(options));

    private static IHypervisorBackend[] Make(HypervisorOptions options, QDeviceControl device) =>
    [
        new QemuBackend(options.Qemu),
        new LibvirtBackend(options.Libvirt, options.Qemu.Host, options.Qemu.RuntimeDirectory),
        new ProxmoxVmBackend(options, device),
        new ContainerBackend(options, device),
    ];
}
