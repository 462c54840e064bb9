using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Setup.Watchdogs;

namespace ActorHa.Cli.Recovery;

/// <summary>Keeps a host from leaving while only its agent prevents a reset.</summary>
internal static class RunningWatchdogCheck
{
    /// <summary>Why the agent must not be stopped for good; null if it may.</summary>
    /// <param name="machine">This machine.</param>
    /// <param name="state">Its copy of the journal; empty if that cannot be read.</param>
    /// <param name="self">This host.</param>
    /// <param name="areOthersOff">No other host relies on the timer, so it may be stopped.</param>
    public static string? WhyNotLeave(LocalMachine machine, ClusterState state, MemberName self, bool areOthersOff)
    {
        // The agent has never opened a timer, so one that runs belongs to another program.
        if (state.Observation is { WasProtected: false }) return null;

        // A timer keeps running after it was taken out of the configuration.
        var configured = state.Config.Hosts.GetValueOrDefault(self)?.Watchdog?.Device;
        var drilled = state.Host(self).WatchdogDrilled?.Timer.Device;
        foreach (var timer in KernelWatchdog.All(machine).Where(timer => timer.IsRunning))
        {
            var mayBeOurs = state.ConfigNumber == 0 || timer.Path == configured || timer.Path == drilled;
            if (timer.Nowayout && mayBeOurs) return Refusal(timer, "cannot be stopped");
            if (timer.CanStop && timer.Path == configured && !areOthersOff) return Refusal(timer, "the other hosts may rely on it");
        }
        return null;
    }

    /// <summary>Why a host whose agent still runs must not be removed from the cluster; null if it may.</summary>
    /// <param name="machine">This machine.</param>
    /// <param name="configured">The device of its configured watchdog; null = it has none.</param>
    /// <param name="runtimeDirectory">The agent's, which names a timer that it still feeds after that has left the configuration.</param>
    public static string? WhyNotRemove(LocalMachine machine, string? configured, string runtimeDirectory)
    {
        string?[] fed = [configured, new IdleWatchdogFile(machine.At(runtimeDirectory)).Read()?.Device];
        var running = KernelWatchdog.All(machine).Where(timer => timer.IsRunning).FirstOrDefault(timer => fed.Contains(timer.Path));
        if (running is null) return null;
        return $"the watchdog {running.Path} runs until this host reboots, and would reset it without the agent: remove it from the "
            + "configuration, and reboot this host while the cluster is protected and moves its guests live (docs/install.md, Uninstall)";
    }

    private static string Refusal(KernelWatchdog timer, string why) =>
        $"the watchdog {timer.Path} is running and {why}, so it would reset this host under its guests. Shut the guests down, "
        + "reboot this host, and repeat this command: without a majority, the watchdog is not started again";
}
