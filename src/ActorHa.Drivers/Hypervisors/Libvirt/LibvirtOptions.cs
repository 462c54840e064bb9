namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>The host's settings for the libvirt driver.</summary>
public sealed record LibvirtOptions
{
    /// <summary>libvirt's connection URI. It must lead to this host, because VMs are found in this host's process table.</summary>
    public string Uri { get; init; } = "qemu:///system";

    /// <summary>
    /// Folder on a disk for the definitions that were taken out of libvirt: it gets them back when a VM leaves the cluster. Null: none is
    /// taken.
    /// </summary>
    public string? StateDirectory { get; init; }

    /// <summary>
    /// The timeout of one start. After it the start has failed, but no other begins until the call has returned. It is long because each
    /// start takes a second of processor time, and all VMs of a dead host start at once.
    /// </summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>The timeout of a query, which normally takes milliseconds.</summary>
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Where libvirt keeps a pid file and a status file for each QEMU process.</summary>
    internal string RuntimeDirectory
    {
        get => field ?? (IsSession ? $"{UserDirectory}/libvirt/qemu/run" : "/run/libvirt/qemu");
        init;
    }

    /// <summary>Where libvirt keeps its persistent definitions.</summary>
    public string DefinitionDirectory
    {
        get => field ?? (IsSession ? $"{XdgDirectory("CONFIG")}/libvirt/qemu" : "/etc/libvirt/qemu");
        init;
    }

    /// <summary>Where libvirt keeps a log for each domain.</summary>
    internal string LogDirectory
    {
        get => field ?? (IsSession ? $"{XdgDirectory("CACHE")}/libvirt/qemu/log" : "/var/log/libvirt/qemu");
        init;
    }

    /// <summary>A guest that powers off within this time after <c>virsh shutdown</c> has done so for that reason.</summary>
    internal TimeSpan ShutdownTimeout { get; init; } = TimeSpan.FromMinutes(3);

    /// <summary>Where <c>actorha hook on</c> puts the hook.</summary>
    internal string HookFile { get; init; } = "/etc/libvirt/hooks/qemu.d/actorha";

    /// <summary>Where <c>virsh managedsave</c> saves memory.</summary>
    internal string SaveDirectory { get; init; } = "/var/lib/libvirt/qemu/save";

    /// <summary>Where libvirt creates the UEFI variables of a domain that names no file for them.</summary>
    internal string VariablesDirectory => IsSession ? $"{DefinitionDirectory}/nvram" : "/var/lib/libvirt/qemu/nvram";

    /// <summary>Where libvirt keeps the state of emulated TPMs, in a folder for each domain's UUID.</summary>
    internal string TpmDirectory => IsSession ? $"{DefinitionDirectory}/swtpm" : "/var/lib/libvirt/swtpm";

    /// <summary>The Unix socket at which the daemon listens: the one that <see cref="Uri"/> names, or else its default.</summary>
    internal string Socket
    {
        get
        {
            var named = Uri.Split('?', '&').FirstOrDefault(part => part.StartsWith("socket=", StringComparison.Ordinal));
            if (named is not null) return System.Uri.UnescapeDataString(named["socket=".Length..]);
            var folder = IsSession ? $"{UserDirectory}/libvirt" : "/run/libvirt";
            return Path.Exists($"{folder}/virtqemud-sock") ? $"{folder}/virtqemud-sock" : $"{folder}/libvirt-sock";
        }
    }

    private bool IsSession => Uri.Contains("/session", StringComparison.Ordinal);

    /// <summary>The URI of a daemon like this one behind another Unix socket.</summary>
    internal string UriVia(string socket) =>
        $"qemu+unix:///{(IsSession ? "session" : "system")}?socket={System.Uri.EscapeDataString(socket)}";

    /// <summary>The settings of libvirt's QEMU driver.</summary>
    internal string QemuConfig { get; init; } = "/etc/libvirt/qemu.conf";

    /// <summary>The settings of <c>libvirt-guests</c>.</summary>
    internal string GuestsSettings { get; init; } = "/etc/default/libvirt-guests";

    /// <summary>Where a user's own daemon keeps what it needs at run time.</summary>
    private static string UserDirectory => Environment.GetEnvironmentVariable("XDG_RUNTIME_DIR") ?? XdgDirectory("CACHE");

    private static string XdgDirectory(string kind) =>
        Environment.GetEnvironmentVariable($"XDG_{kind}_HOME")
        ?? $"{Environment.GetEnvironmentVariable("HOME")}/.{kind.ToLowerInvariant()}";

    /// <summary>Whether libvirt's daemon has a process.</summary>
    internal Func<bool> DaemonRuns { get; init; } = LibvirtDaemon.Runs;
}
