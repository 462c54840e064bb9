using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Qemu;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>
/// A systemd-run that refuses a scope's name which it has given once, in the words of the real one. That does so until
/// systemd has seen the scope empty: later than the end of the process while it is busy, never while a child of it is left.
/// </summary>
internal static class FakeSystemd
{
    private const string Program = """
        #!/bin/sh
        for word; do case $word in --unit=*) unit=${word#--unit=} ;; esac; done
        mkdir "${0%/*}/$unit" || { echo "Failed to start transient scope unit: Unit $unit was already loaded or has a fragment file." >&2; exit 1; }
        while [ "$1" != -- ]; do shift; done
        shift
        exec "$@"
        """;

    /// <summary>A driver that starts its VMs by it.</summary>
    public static HostHypervisor Driver(Bench bench)
    {
        var folder = Directory.CreateDirectory(Path.Combine(bench.Dir, "systemd")).FullName;
        var program = Path.Combine(folder, "systemd-run");
        File.WriteAllText(program, Program);
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var path = Environment.GetEnvironmentVariable("PATH");
        Environment.SetEnvironmentVariable("PATH", $"{folder}:{path}");
        try
        {
            // It is looked up once, when the driver is made.
            return bench.Driver(Bench.Kernel, FakeQemu.Install(bench), scopes: true);
        }
        finally
        {
            Environment.SetEnvironmentVariable("PATH", path);
        }
    }
}
