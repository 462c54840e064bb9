using System.Diagnostics;

namespace ActorHa.Agent.Os;

/// <summary>Distinguishes a shutdown of the host from a stop of the agent alone.</summary>
public static class HostShutdown
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(20);

    /// <summary>
    /// True when the host goes down: systemd says "stopping" (systemctl(1), is-system-running), or a file <c>shutdown</c> lies
    /// beside the agent's socket (for other init systems).
    /// </summary>
    public static bool IsUnderWay(string apiSocket)
    {
        if (File.Exists(Path.Combine(Path.GetDirectoryName(apiSocket) ?? "/", "shutdown"))) return true;
        return AskSystemd("is-system-running")?.Trim() == "stopping";
    }

    /// <summary>Whether the host that goes down is to boot again. Unless systemd says so, it is to stay off.</summary>
    public static bool IsReboot() => AskSystemd("list-jobs --no-legend --full") is { } jobs && HasRebootJob(jobs);

    /// <summary>The same for the output of <c>systemctl list-jobs</c>, whose columns are job, unit, type and state.</summary>
    public static bool HasRebootJob(string jobs) => jobs.Split('\n')
        .Select(job => job.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .Any(job => job is [_, "reboot.target" or "kexec.target" or "soft-reboot.target", "start", ..]);

    /// <summary>Null without systemd, or without an answer.</summary>
    private static string? AskSystemd(string arguments)
    {
        if (!Directory.Exists("/run/systemd/system")) return null;
        try
        {
            // systemctl asks process 1, which may be busy, while the agent's time to stop is running out.
            var run = new ProcessRunner(TimeLimit).Run(new ProcessStartInfo("systemctl", arguments));
            return run.ExitCode is null ? null : run.ReadOutput();
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return null;
        }
    }
}
