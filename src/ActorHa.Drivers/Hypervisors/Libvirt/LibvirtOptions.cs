namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>What the libvirt driver must know of its host.</summary>
public sealed record LibvirtOptions
{
    /// <summary>Where libvirt is asked: on this host, for the process table is this host's.</summary>
    public string Uri { get; init; } = "qemu:///system";

    /// <summary>
    /// Folder on a disk for the definitions that were taken out of libvirt: it gets them back when a VM leaves the cluster. Null: none is
    /// taken.
    /// </summary>
    public string? StateDirectory { get; init; }

    /// <summary>
    /// Patience with one start; then it has failed, and no other begins before its call has ended. Each costs a second of a processor, and
    /// all VMs of a dead host begin at once.
    /// </summary>
    public TimeSpan StartPatience { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Patience with a question: it takes milliseconds.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Where libvirt keeps a pid file and a status file for each QEMU process.</summary>
    internal string RuntimeDirectory
    {
        get => field ?? (Uri.Contains("/session", StringComparison.Ordinal) ? $"{UserDirectory}/libvirt/qemu/run" : "/run/libvirt/qemu");
        init;
    }

    /// <summary>The settings of libvirt's QEMU driver.</summary>
    internal string QemuConfig { get; init; } = "/etc/libvirt/qemu.conf";

    /// <summary>Where a user's own daemon keeps what it needs at run time.</summary>
    private static string UserDirectory =>
        Environment.GetEnvironmentVariable("XDG_RUNTIME_DIR")
        ?? Environment.GetEnvironmentVariable("XDG_CACHE_HOME")
        ?? $"{Environment.GetEnvironmentVariable("HOME")}/.cache";

    /// <summary>Whether libvirt's daemon has a process.</summary>
    internal Func<bool> DaemonRuns { get; init; } = LibvirtDaemon.Runs;
}
