using System.Net.Sockets;
using ActorHa.Configuration.Proxmox;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>The host's settings for the Proxmox VE driver. The host's name is its Proxmox node name in lowercase.</summary>
public sealed record ProxmoxOptions
{
    /// <summary>Where Proxmox's cluster file system is mounted.</summary>
    public string Directory { get; init; } = "/etc/pve";

    /// <summary>Proxmox's program for VMs; a bare name is looked up in PATH.</summary>
    public string Qm { get; init; } = "qm";

    /// <summary>Proxmox's program for its cluster; a bare name is looked up in PATH.</summary>
    public string Pvecm { get; init; } = "pvecm";

    /// <summary>
    /// The timeout of a start with all its steps. After it the start has failed, but no other begins until it has ended. Proxmox itself
    /// allows a guest one second for each GiB of memory.
    /// </summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromMinutes(3);

    /// <summary>The timeout of writes to <see cref="Directory"/>, which block for about eight seconds after a node's death.</summary>
    public TimeSpan WriteTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The timeout of any other call. Proxmox itself waits ten seconds if another task is working on the VM.</summary>
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Within this time the firewall has loaded the rules of a VM that came to its node: it looks every 10 s.</summary>
    internal TimeSpan FirewallCycle { get; init; } = TimeSpan.FromSeconds(11);

    /// <summary>A QDevice is first tried this long after its vote was lowered, so that the failover's starts are not disturbed.</summary>
    internal TimeSpan DeviceTrialAfter { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Makes the socket that asks whether the QDevice's server answers. Tests make it in another network.</summary>
    internal Func<Socket> NewSocket { get; init; } = static () => new(SocketType.Stream, ProtocolType.Tcp);

    /// <summary>Proxmox's program for replication jobs.</summary>
    internal string Pvesr { get; init; } = "pvesr";

    /// <summary>The program for ZFS volumes.</summary>
    internal string Zfs { get; init; } = "zfs";

    /// <summary>The root of the host's file system; empty except in tests.</summary>
    internal string HostRoot { get; init; } = "";

    /// <summary>Where Proxmox keeps a pid file for each QEMU process.</summary>
    internal string RuntimeDirectory { get; init; } = "/run/qemu-server";

    /// <summary>Where Proxmox keeps the logs of its tasks.</summary>
    internal string TaskLogs { get; init; } = "/var/log/pve/tasks";

    /// <summary>Control groups of the VMs, one for each.</summary>
    internal string Scopes { get; init; } = "/sys/fs/cgroup/qemu.slice";

    /// <summary>The root of the control groups.</summary>
    internal string ControlGroups { get; init; } = "/sys/fs/cgroup";

    /// <summary>Where LXC has a folder for each container.</summary>
    internal string LxcPath { get; init; } = "/var/lib/lxc";

    /// <summary>The program that knows the containers' units.</summary>
    internal string Systemctl { get; init; } = "systemctl";

    /// <summary>The program for a kind of guest. All are in one folder.</summary>
    internal string ProgramOf(ProxmoxGuestKind kind) =>
        kind == ProxmoxGuestKind.Vm ? Qm : Path.Combine(Path.GetDirectoryName(Qm)!, kind.Program);
}
