using ActorHa.Core;

namespace ActorHa.Configuration.Proxmox;

/// <summary>A kind of guest in Proxmox VE. All kinds share one range of IDs.</summary>
/// <param name="Driver">ActorHa's driver for it.</param>
/// <param name="Type">The guest's type in <c>.vmlist</c>.</param>
/// <param name="Folder">The folder of its configurations in a node's directory.</param>
/// <param name="Program">The program that manages it.</param>
/// <param name="NameKey">The setting with its name.</param>
/// <param name="Noun">The kind's name in messages.</param>
public sealed record ProxmoxGuestKind(string Driver, string Type, string Folder, string Program, string NameKey, string Noun)
{
    /// <summary>A QEMU virtual machine.</summary>
    public static readonly ProxmoxGuestKind Vm = new("proxmox", "qemu", "qemu-server", "qm", "name", "virtual machine");

    /// <summary>An LXC container.</summary>
    public static readonly ProxmoxGuestKind Container = new("proxmox-lxc", "lxc", "lxc", "pct", "hostname", "container");

    /// <summary>All kinds of guest.</summary>
    public static readonly IReadOnlyList<ProxmoxGuestKind> All = [Vm, Container];

    /// <summary>The settings that a <see cref="ProxmoxGuestIdentity"/> is made of, for messages.</summary>
    public string KnownBy => this == Vm ? "SMBIOS UUID or creation time" : "host name and MAC address";

    /// <summary>The kind that a driver runs; null if the driver is not Proxmox VE's.</summary>
    public static ProxmoxGuestKind? Of(string? driver) => All.FirstOrDefault(kind => kind.Driver == driver);

    /// <summary>A guest's name in Proxmox VE's own HA: <c>vm:101</c> or <c>ct:102</c>.</summary>
    public string ResourceOf(string id) => $"{DriverCapabilities.Of(Driver).OwnHaType}:{id}";

    /// <summary>The host memory that a guest with this much memory needs, MiB.</summary>
    public long HostMemoryMb(long guestMb) => this == Vm ? guestMb + LibvirtDomain.ProcessMb(guestMb) : guestMb;
}
