using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Qemu;

/// <summary>The host's settings for the QEMU driver. They are local to the member, and not part of the cluster's configuration.</summary>
public sealed record QemuOptions
{
    /// <summary>This host's name: fills <c>{host}</c> and marks the processes.</summary>
    public required MemberName Host { get; init; }

    /// <summary>
    /// Directory for the runtime files of a VM process: <c>DIR/&lt;vm&gt;/{qmp.sock,pid,qemu.log}</c>. Must not survive a boot
    /// (<c>/run</c>), must be the same for each agent of this host, and short: a socket's path has at most 107 bytes.
    /// </summary>
    public required string RuntimeDirectory { get; init; }

    /// <summary>The program; a bare name is looked up in PATH once, when the driver is made.</summary>
    public string Binary { get; init; } = "qemu-system-x86_64";

    /// <summary>
    /// Whether each VM gets a transient systemd scope <c>actorha-vm-&lt;name&gt;-&lt;number&gt;.scope</c>. Without one a unit with
    /// <c>KillMode=control-group</c> takes its VMs down when the agent stops. Null: where systemd runs.
    /// </summary>
    public bool? UseScopes { get; init; }

    /// <summary>How long a new process may take for its first QMP answer. After that it is killed, and the start has failed.</summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The size in bytes above which a VM's log (QEMU's own output) is emptied.</summary>
    public long LogLimit { get; init; } = 1 << 20;
}
