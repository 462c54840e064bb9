using System.Text;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>libvirt's daemon as a process.</summary>
internal static class LibvirtDaemon
{
    private static readonly string[] Names = ["libvirtd", "virtqemud"];

    /// <summary>Whether one runs here. What was asked of one that is gone will not be done.</summary>
    internal static bool Runs()
    {
        foreach (var process in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(process.AsSpan()), out _)) continue;
            if (ProcessTable.ReadFile($"{process}/comm") is not { } name) continue;
            if (Array.IndexOf(Names, Encoding.UTF8.GetString(name).Trim()) >= 0) return true;
        }

        return false;
    }
}
