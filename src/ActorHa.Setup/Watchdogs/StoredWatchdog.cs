using ActorHa.Hooks;

namespace ActorHa.Setup.Watchdogs;

/// <summary>The open watchdog that systemd keeps for the agent, also after the agent has stopped.</summary>
public static class StoredWatchdog
{
    private const string Agent = "actorha-agent.service";

    /// <summary>Whether the agent's file descriptor store holds a device.</summary>
    public static bool Exists(LocalMachine host) =>
        host.OutputOf("systemctl", ["show", "--value", "--property=NFileDescriptorStore", Agent])?.Trim() == "1";

    /// <summary>
    /// Closes the device, so that another program can open it. The kernel then feeds it once, and its timer keeps running. systemd refuses
    /// while the agent runs.
    /// </summary>
    public static void Close(LocalMachine host)
    {
        if (!Exists(host)) return;
        // systemd does not clean a unit that has failed.
        host.Run("systemctl", ["reset-failed", Agent]);
        host.Run("systemctl", ["clean", "--what=fdstore", Agent]);
    }
}
