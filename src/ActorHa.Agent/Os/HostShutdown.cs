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
        if (!Directory.Exists("/run/systemd/system")) return false;
        try
        {
            // systemctl asks process 1, which may be busy, while the agent's time to stop is running out.
            var run = new ProcessRunner(TimeLimit).Run(new ProcessStartInfo("systemctl", "is-system-running"));
            return run.ExitCode is not null && run.ReadOutput().Trim() == "stopping";
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false;
        }
    }
}
