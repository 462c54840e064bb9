using System.Collections.Immutable;
using System.Net;
using ActorHa.Core;

namespace ActorHa.Configuration;

/// <summary>A member's local settings: its name, addresses, files and secrets. The decision rules do not use them.</summary>
/// <param name="Name">The member's name in the cluster's configuration.</param>
/// <param name="Cluster">Name of the cluster it belongs to.</param>
/// <param name="Role">Host or witness.</param>
/// <param name="StateDir">Folder for what survives a restart.</param>
/// <param name="ApiSocket">The path of the API's Unix socket.</param>
/// <param name="BootIdFile">File with the kernel's name of this boot.</param>
/// <param name="Interfaces">The network interfaces whose addresses identify this host's chassis slot; empty = all but lo.</param>
/// <param name="Heartbeat">Heartbeats of this member.</param>
/// <param name="Peers">The other members.</param>
/// <param name="Etcd">The local etcd member.</param>
/// <param name="Secrets">Passwords by name: <c>ims-password</c>, <c>ims-privacy-password</c>.</param>
/// <param name="Traps">Where traps of the chassis are heard; null = nowhere.</param>
/// <param name="Qemu">The QEMU driver.</param>
/// <param name="Log">The log.</param>
public sealed record MemberSettings(
    MemberName Name,
    string Cluster,
    MemberRole Role,
    string StateDir,
    string ApiSocket,
    string BootIdFile,
    ImmutableArray<string> Interfaces,
    HeartbeatSettings Heartbeat,
    ImmutableSortedDictionary<MemberName, PeerSettings> Peers,
    EtcdSettings Etcd,
    ImmutableSortedDictionary<string, Secret> Secrets,
    IPEndPoint? Traps,
    QemuSettings Qemu,
    LogSettings Log)
{
    /// <summary>The paths of those <see cref="Secrets"/> that come from files.</summary>
    public ImmutableSortedDictionary<string, string> SecretFiles { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The history database.</summary>
    public HistoryDatabaseSettings Copy { get; init; } = new(null, null);

    /// <summary>Where the machine's UUID, serial and batteries are read.</summary>
    public string SysfsDir { get; init; } = "/sys";

    /// <summary>The program and arguments that <c>actorha cluster update</c> runs before it reboots this host; empty = none.</summary>
    public IReadOnlyList<string> UpdateCommand { get; init; } = [];

    /// <summary>The dashboard; null = this member has none.</summary>
    public DashboardSettings? Dashboard { get; init; }

    /// <summary>The libvirt driver.</summary>
    public LibvirtSettings Libvirt { get; init; } = new("qemu:///system");

    /// <summary>The Proxmox VE driver.</summary>
    public ProxmoxSettings Proxmox { get; init; } = new("/etc/pve", "qm", "pvecm");

    /// <summary>The address at which it receives live migrations; null = that of its heartbeats.</summary>
    public IPAddress? MigrationAddress { get; init; }

    /// <summary>The file's <c>akka { }</c> block for the management cluster, printed from the parsed tree; empty = none.</summary>
    public string Akka { get; init; } = "";

    /// <summary>Password of a device, or null when this member has none: it then cannot fence with it.</summary>
    public Secret? PasswordOf(string device) => Secrets.GetValueOrDefault($"{device}-password");

    /// <summary>
    /// Value of a secret option of a fence agent, or null: <c>token</c> of the device pdu is the secret <c>pdu-token-password</c>.
    /// </summary>
    public Secret? SecretOf(string device, string option) => Secrets.GetValueOrDefault(SecretName(device, option));

    /// <summary>
    /// Name of the secret that fills a secret option of a fence agent; with <c>-file</c> behind it the key in the member's file.
    /// </summary>
    public static string SecretName(string device, string option) => option switch
    {
        "password" => $"{device}-password",
        "snmp_priv_passwd" => $"{device}-privacy-password",
        _ => $"{device}-{option.Replace('_', '-').ToLowerInvariant()}-password",
    };
}

/// <summary>A member's role in the cluster.</summary>
public enum MemberRole
{
    /// <summary>Runs VMs.</summary>
    Host,

    /// <summary>Provides quorum, and runs no VMs.</summary>
    Witness,
}

/// <summary>Heartbeats of this member.</summary>
/// <param name="Listen">Address and port of its socket.</param>
/// <param name="Key">The shared key: 32 bytes at least.</param>
public sealed record HeartbeatSettings(IPEndPoint Listen, Secret Key)
{
    /// <summary>The file that the key was read from.</summary>
    public string? KeyFile { get; init; }
}

/// <summary>Another member.</summary>
/// <param name="Heartbeat">Where its heartbeats come from and go to.</param>
/// <param name="Etcd">The peer's etcd member; null when it has none.</param>
public sealed record PeerSettings(IPEndPoint Heartbeat, Uri? Etcd);

/// <summary>The settings of the local etcd member.</summary>
/// <param name="Endpoint">http or https.</param>
/// <param name="Tls">Certificates; null with http.</param>
public sealed record EtcdSettings(Uri Endpoint, TlsFiles? Tls)
{
    /// <summary>The data directory of etcd. The agent only monitors its free space.</summary>
    public string DataDir { get; init; } = "";
}

/// <summary>Certificates for the journal, PEM files.</summary>
public sealed record TlsFiles(string CaFile, string CertificateFile, string KeyFile);

/// <summary>The settings of the history database, in which a member archives the journal.</summary>
/// <param name="PostgreSql">Server, database and user, as Npgsql reads them; null = a file in the state directory.</param>
/// <param name="Password">Of that user; null where the server needs none.</param>
public sealed record HistoryDatabaseSettings(string? PostgreSql, Secret? Password)
{
    /// <summary>False: this member keeps no history database.</summary>
    public bool Enabled { get; init; } = true;
}

/// <summary>The QEMU driver.</summary>
/// <param name="Binary">Name or path of the program.</param>
/// <param name="RuntimeDir">Folder for sockets and pid files.</param>
public sealed record QemuSettings(string Binary, string RuntimeDir)
{
    /// <summary>How long a new process may take to answer.</summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromSeconds(10);
}

/// <summary>The libvirt driver.</summary>
/// <param name="Uri">Where libvirt is asked.</param>
public sealed record LibvirtSettings(string Uri);

/// <summary>The Proxmox VE driver.</summary>
/// <param name="ConfigDir">Where Proxmox's cluster file system is mounted.</param>
/// <param name="Qm">Name or path of its program for VMs.</param>
/// <param name="Pvecm">Name or path of its program for the cluster.</param>
public sealed record ProxmoxSettings(string ConfigDir, string Qm, string Pvecm)
{
    /// <summary>The agent installs the hook once the cluster is protected.</summary>
    public bool InstallsHook { get; init; }
}

/// <summary>The log.</summary>
public sealed record LogSettings(LogThreshold Level);

/// <summary>The lowest severity that is logged.</summary>
public enum LogThreshold
{
    /// <summary>Every verdict of every heartbeat.</summary>
    Debug,

    /// <summary>Decisions and their reasons.</summary>
    Info,

    /// <summary>The events that an operator should look at.</summary>
    Warning,

    /// <summary>The operations that failed.</summary>
    Error,
}
