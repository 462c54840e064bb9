using System.Globalization;
using System.Text;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Containers;

/// <summary>The signal that asks a container's init to shut down.</summary>
internal static class ContainerHaltSignal
{
    private const int PowerFailure = 30, FirstRealTime = 34, SystemdHalt = FirstRealTime + 3;

    /// <summary>The signal that <c>lxc.signal.halt</c> names, as it does for an OCI image; null = none that is known.</summary>
    internal static int? Named(string? setting) => setting?.ToUpperInvariant().Split('+') switch
    {
        ["SIGHUP"] => 1,
        ["SIGINT"] => 2,
        ["SIGQUIT"] => 3,
        ["SIGUSR1"] => 10,
        ["SIGUSR2"] => 12,
        ["SIGTERM"] => 15,
        ["SIGWINCH"] => 28,
        ["SIGPWR"] => PowerFailure,
        ["SIGRTMIN", var text] when byte.TryParse(text, out var offset) => FirstRealTime + offset,
        [var text] when byte.TryParse(text, out var number) => number,
        _ => null,
    };

    /// <summary>
    /// The default signal, chosen as LXC does: systemd is recognised by blocking its halt signal, which it reads from a descriptor.
    /// </summary>
    internal static int UsualFor(int pid)
    {
        var status = Encoding.UTF8.GetString(ProcessTable.ReadFile($"/proc/{pid}/status") ?? []).Split('\n');
        var blocked = status.FirstOrDefault(line => line.StartsWith("SigBlk:", StringComparison.Ordinal))?.Split('\t')[1] ?? "0";
        var mask = ulong.Parse(blocked, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
        return (mask >> (SystemdHalt - 1) & 1) == 1 ? SystemdHalt : PowerFailure;
    }
}
