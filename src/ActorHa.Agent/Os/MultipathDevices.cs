using System.ComponentModel;
using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorHa.Agent.Os;

/// <summary>
/// The paths of the kernel's multipath devices. A dead path of iSCSI stays in its device as failed. One of SAS or Fibre Channel is removed
/// after a while, so the most paths that each device has had are kept in a file.
/// </summary>
/// <param name="countsFile">That file. Deleting it accepts the paths that are there now.</param>
/// <param name="sys">Where sysfs is mounted.</param>
public sealed partial class MultipathDevices(string countsFile, string sys = "/sys")
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns the output of <c>dmsetup status --target multipath</c>.</summary>
    public Func<string> Status { get; init; } = AskDmsetup;

    /// <summary>Describes each of these devices that has lost a path. This runs a program, unless there are none.</summary>
    /// <param name="devices">The kernel's names, such as <c>dm-3</c>.</param>
    /// <exception cref="IOException">The paths cannot be read.</exception>
    public IReadOnlyList<string> Faults(IReadOnlyCollection<string> devices)
    {
        if (devices.Count == 0) return [];
        var lines = Status().Split('\n').Select(line => line.Split(": ", 2)).Where(line => line.Length == 2).ToLookup(line => line[0]);
        var most = ReadCounts();
        List<string> faults = [];
        foreach (var device in devices)
        {
            var (name, id) = (SysFile.Read($"{sys}/class/block/{device}/dm/name"), SysFile.Read($"{sys}/class/block/{device}/dm/uuid"));
            if (lines[name].FirstOrDefault() is not { } line) continue;
            var paths = PathState().Matches(line[1]).ToList();
            if (paths.Count > most.GetValueOrDefault(id)) Keep(most, id, paths.Count);
            var failed = paths.Where(path => path.Groups["state"].Value == "F").Select(path => NameOf(path.Groups["path"].Value)).ToList();
            var (working, expected) = (paths.Count - failed.Count, most.GetValueOrDefault(id));
            var cause = failed.Count > 0 ? $"failed: {string.Join(", ", failed)}" : "the others have disappeared";
            if (working < expected) faults.Add($"the multipath device {name} has {working} of {expected} paths ({cause})");
        }

        return faults;
    }

    private string NameOf(string number) => Path.GetFileName(new FileInfo($"{sys}/dev/block/{number}").LinkTarget) ?? number;

    private Dictionary<string, int> ReadCounts()
    {
        var counts = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var line in SysFile.Read(countsFile).Split('\n'))
            if (line.Split(' ', 2) is [var text, var id] && int.TryParse(text, CultureInfo.InvariantCulture, out var count))
                counts[id] = count;
        return counts;
    }

    private void Keep(Dictionary<string, int> counts, string id, int count)
    {
        counts[id] = count;
        try
        {
            File.WriteAllLines(countsFile, counts.Select(device => $"{device.Value} {device.Key}"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A disk that takes no writes has an alarm of its own, and failed paths are still reported.
        }
    }

    private static string AskDmsetup()
    {
        try
        {
            var run = new ProcessRunner(Timeout).Run(ProcessRunner.Isolated("/sbin/dmsetup", ["status", "--target", "multipath"], []));
            if (run.ExitCode is not { } code) throw new IOException("dmsetup does not answer");
            return code == 0 ? run.ReadOutput() : throw new IOException($"dmsetup exited with code {code}: {run.ReadErrors().Trim()}");
        }
        catch (Win32Exception e)
        {
            throw new IOException($"dmsetup cannot be run: {e.Message}", e);
        }
    }

    /// <summary>A path is its device's number, then A for active or F for failed (drivers/md/dm-mpath.c).</summary>
    [GeneratedRegex(@"(?<path>\b[0-9]+:[0-9]+) (?<state>[AF])\b")]
    private static partial Regex PathState();
}
