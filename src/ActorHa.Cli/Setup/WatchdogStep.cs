using System.Text.RegularExpressions;
using ActorHa.Core;
using ActorHa.Setup;
using ActorHa.Setup.Watchdogs;

namespace ActorHa.Cli.Setup;

/// <summary>
/// <c>actorha watchdog setup</c> as a step of <c>init</c> and <c>join</c>, which it never makes fail. A running agent needs no restart,
/// because it looks at the device again each time that it tries to open it.
/// </summary>
internal static partial class WatchdogStep
{
    /// <summary>Whether a watchdog is configured as the set-up would leave it. Any other is the operator's own arrangement.</summary>
    public static bool IsFor(WatchdogConfig? watchdog) =>
        watchdog is { Device: KernelWatchdog.First, ForceSoftdog: false, NeedsNowayout: true };

    /// <summary>The caller holds the set-up lock.</summary>
    /// <returns>Whether the watchdog has become usable.</returns>
    public static bool Run(Terminal terminal, ClusterConfig config, MemberName self)
    {
        if (!IsFor(config.Hosts.GetValueOrDefault(self)?.Watchdog)) return false;
        try
        {
            var setup = new WatchdogSetup(terminal.Host);
            return !setup.IsReady && Apply(setup, Say);
        }
        catch (Exception e) when (e is SetupException or IOException or UnauthorizedAccessException)
        {
            Say($"The watchdog is not set up: {Spaces().Replace(e.Message, " ").TrimEnd('.')}. actorha watchdog setup does it later.");
            return false;
        }

        void Say(string line) => terminal.Out.WriteLine(Terminal.Plain(line));
    }

    private static bool Apply(WatchdogSetup setup, Action<string> say)
    {
        var driver = setup.UsualDriver() ?? throw new SetupException("its driver is not known here, and must be named with --driver");
        var device = setup.Apply(driver);
        say(device is null
            ? "The watchdog is set up, but usable only after a reboot of this host. actorha watchdog release undoes that."
            : $"The watchdog {device.Path} ({device.Identity}) is set up. actorha watchdog release undoes that.");
        if (device?.SettingAdvice is { } setting) say(setting);
        if (setup.CommandLineAdvice is { } advice) say(advice);
        return device is not null;
    }

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}
