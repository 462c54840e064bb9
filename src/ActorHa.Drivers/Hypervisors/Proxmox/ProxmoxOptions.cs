using ActorHa.Configuration.Proxmox;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>What the Proxmox VE driver must know of its host. The host's name is that of its Proxmox node, in small letters.</summary>
public sealed record ProxmoxOptions
{
    /// <summary>Where Proxmox's cluster file system is mounted.</summary>
    public string Directory { get; init; } = "/etc/pve";

    /// <summary>Proxmox's program for VMs; a bare name is looked up in PATH.</summary>
    public string Qm { get; init; } = "qm";

    /// <summary>Proxmox's program for its cluster; a bare name is looked up in PATH.</summary>
    public string Pvecm { get; init; } = "pvecm";

    /// <summary>
    /// Patience with a start, all its steps together; then it has failed, and no other begins before it has ended. Proxmox itself gives a
    /// guest a second for each GiB of its memory.
    /// </summary>
    public TimeSpan StartPatience { get; init; } = TimeSpan.FromMinutes(3);

    /// <summary>Patience with writes to <see cref="Directory"/>: after a node's death they stand still for some eight seconds.</summary>
    public TimeSpan WritePatience { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Patience with any other call. Proxmox waits for ten seconds itself where another is at work on the VM.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Within this time the firewall has loaded the rules of a VM that came to its node: it looks every 10 s.</summary>
    internal TimeSpan FirewallCycle { get; init; } = TimeSpan.FromSeconds(11);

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
    internal string ProgramOf(ProxmoxKind kind) => kind == ProxmoxKind.Vm ? Qm : Path.Combine(Path.GetDirectoryName(Qm)!, kind.Program);
}
