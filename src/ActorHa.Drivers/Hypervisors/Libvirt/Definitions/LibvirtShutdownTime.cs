using System.Globalization;
using System.Text.RegularExpressions;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>The time that <c>libvirt-guests</c> gives each domain to shut down with its host.</summary>
internal static partial class LibvirtShutdownTime
{
    /// <summary>Reads the shell file of its settings; null if that exists and cannot be read.</summary>
    public static TimeSpan? Read(string path)
    {
        try
        {
            var last = File.Exists(path) ? Setting().Matches(File.ReadAllText(path)).LastOrDefault() : null;
            if (last is null) return DriverCapabilities.Of("libvirt").UsualShutdown;
            var time = TimeSpan.FromSeconds(int.Parse(last.Groups[1].Value, CultureInfo.InvariantCulture));
            // With 0, libvirt-guests waits without a limit.
            return time == TimeSpan.Zero || time > VmConfig.MaxStopGrace ? VmConfig.MaxStopGrace : time;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    [GeneratedRegex("""^[ \t]*(?:export[ \t]+)?SHUTDOWN_TIMEOUT=["']?([0-9]{1,9})\b""", RegexOptions.Multiline)]
    private static partial Regex Setting();
}
