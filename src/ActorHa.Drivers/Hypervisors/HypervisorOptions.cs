using ActorHa.Configuration;
using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Hypervisors.Migration;
using ActorHa.Drivers.Hypervisors.Proxmox;
using ActorHa.Drivers.Hypervisors.Qemu;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>The host's settings for all hypervisor backends.</summary>
public sealed record HypervisorOptions
{
    /// <summary>For VMs with <c>driver = qemu</c>.</summary>
    public required QemuOptions Qemu { get; init; }

    /// <summary>For VMs with <c>driver = libvirt</c>.</summary>
    public LibvirtOptions Libvirt { get; init; } = new();

    /// <summary>For VMs with <c>driver = proxmox</c>.</summary>
    public ProxmoxOptions Proxmox { get; init; } = new();

    /// <summary>For live migration.</summary>
    public MigrationOptions Migration { get; init; } = new();

    /// <summary>Whether this host is being shut down. Asked only when somebody else stops a VM; may take a moment.</summary>
    public Func<bool> IsShuttingDown { get; init; } = () => false;

    /// <summary>How long to wait for a killed process to exit (one that is stuck in storage may never), and for each flush.</summary>
    public TimeSpan KillTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Logs what the backends do besides executing orders.</summary>
    public Action<string> Log { get; init; } = _ => { };

    /// <summary>The options that a member's own file sets.</summary>
    public static HypervisorOptions Of(MemberSettings settings) => new()
    {
        Qemu = new QemuOptions
        {
            Host = settings.Name,
            RuntimeDirectory = settings.Qemu.RuntimeDir,
            Binary = settings.Qemu.Binary,
            StartTimeout = settings.Qemu.StartTimeout,
        },
        Libvirt = new LibvirtOptions { Uri = settings.Libvirt.Uri, StateDirectory = Path.Combine(settings.StateDir, "libvirt") },
        Proxmox = new ProxmoxOptions { Directory = settings.Proxmox.ConfigDir, Qm = settings.Proxmox.Qm, Pvecm = settings.Proxmox.Pvecm },
        Migration = new MigrationOptions
        {
            Address = settings.MigrationAddress ?? settings.Heartbeat.Listen.Address,
            AddressOf = peer => settings.Peers.GetValueOrDefault(peer)?.Heartbeat.Address,
        },
    };
}
