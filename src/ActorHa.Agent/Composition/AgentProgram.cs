using System.Security.Cryptography;
using ActorHa.Agent.Fencing;
using ActorHa.Agent.Observing;
using ActorHa.Agent.Os;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Ports;
using ActorHa.Setup.Checks;
using ActorHa.Setup.Watchdogs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace ActorHa.Agent.Composition;

/// <summary>Starts an agent from its file. Tests start it with other parts.</summary>
public static class AgentProgram
{
    /// <summary>
    /// Runs until SIGTERM or SIGINT. Exit codes: 0 stopped, 2 bad file or arguments, 3 cannot run here, 70 internal failure, 71 stalled.
    /// </summary>
    public static async Task<int> RunAsync(
        string[] args, Func<MemberSettings, ILoggerFactory, AgentDrivers> build, Func<WatchdogConfig, IWatchdogDevice> makeWatchdog)
    {
        if (args is not ["--config", var file])
        {
            Console.Error.WriteLine("usage: actorha-agent --config FILE");
            return 2;
        }
        // Two processors give two pool threads: one blocked driver call would hold up an append.
        ThreadPool.SetMinThreads(16, 4);
        try
        {
            var settings = MemberSettingsReader.Load(file).Whole();
            using var hostLock = SingleAgentLock.Take(settings.StateDir);
            var boot = BootIdFile.Read(settings.BootIdFile);
            var gate = new ActionGate();
            using var watchdog = settings.Role == MemberRole.Host ? StartWatchdog(settings, boot, gate, makeWatchdog) : null;
            using var host = Build(settings, Identify(settings, boot), gate, watchdog, build);
            var agent = host.Services.GetRequiredService<AgentHost>();
            await host.RunAsync();
            return agent.ExitCode;
        }
        catch (HoconException e)
        {
            foreach (var error in e.Errors) Console.Error.WriteLine(PlainText.Of(error.ToString()));
            return 2;
        }
        catch (Exception e) when (e is SingleAgentLockException or IOException or InvalidDataException or UnauthorizedAccessException
            or FormatException or System.Net.Sockets.SocketException or CryptographicException or ArgumentException)
        {
            Console.Error.WriteLine($"actorha-agent: {PlainText.Of(e.Message)}");
            return 3;
        }
    }

    /// <summary>An armed timer has been running since the previous agent ended, and the rest of a start takes seconds.</summary>
    private static WatchdogThread StartWatchdog(
        MemberSettings settings, BootId boot, ActionGate gate, Func<WatchdogConfig, IWatchdogDevice> make)
    {
        var folder = settings.Qemu.RuntimeDir;
        var deadline = new FeedDeadlineFile(folder, boot);
        IWatchdogDevice MakeGated(WatchdogConfig config) => gate.Guard(make(config), hasInheritedDeadline: deadline.Inherited is not null);
        return new WatchdogThread(MakeGated, () => MonotonicClock.System.Now, new IdleWatchdogFile(folder), deadline);
    }

    private static MemberIdentity Identify(MemberSettings settings, BootId boot)
    {
        var sleep = SleepCheck.Look();
        var isHost = settings.Role == MemberRole.Host;
        var run = AgentRun.Of(Readers.Today, Guid.NewGuid().ToString("N")[..12]);
        return new MemberIdentity(
            settings.Name, settings.Cluster, isHost, boot, run,
            [.. NetworkAddresses.Macs(settings.Interfaces)], isHost && sleep.CanSleep ? sleep.Detail : "",
            Readers.Today.ToString())
        {
            Hardware = MachineHardware.Read(settings.SysfsDir),
        };
    }

    private static IHost Build(
        MemberSettings settings,
        MemberIdentity who,
        ActionGate gate,
        WatchdogThread? watchdog,
        Func<MemberSettings, ILoggerFactory, AgentDrivers> build)
    {
        // The default builder would search and watch the working directory, which is "/" for a service, for appsettings.json.
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging
            .SetMinimumLevel(LevelOf(settings.Log.Level))
            .AddFilter("Microsoft", LogLevel.Warning)
            // RunAsync prints a failure to start in one line.
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None)
            .AddConsole(o => o.FormatterName = LogLineFormatter.FormatterName)
            .AddConsoleFormatter<LogLineFormatter, ConsoleFormatterOptions>();
        var systemd = new SystemdNotifier();
        builder.Services.AddSingleton<ISystemdNotifier>(systemd);
        // systemd is detected by its notification socket, because the parent process may be a wrapper or a container.
        if (systemd.IsEnabled) builder.Services.AddSingleton<IHostLifetime, SystemdLifetime>();
        // Guests take their time to shut down. The hand-over has its own bound, and tells systemd how much longer it takes.
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        builder.Services.AddSingleton(settings);
        builder.Services.AddSingleton(who);
        builder.Services.AddSingleton(gate);
        if (watchdog is not null) builder.Services.AddSingleton(watchdog);
        builder.Services.AddSingleton(s => build(settings, s.GetRequiredService<ILoggerFactory>()));
        builder.Services.AddSingleton<AgentHost>();
        builder.Services.AddHostedService(s => s.GetRequiredService<AgentHost>());
        return builder.Build();
    }

    private static LogLevel LevelOf(LogThreshold threshold) => threshold switch
    {
        LogThreshold.Debug => LogLevel.Debug,
        LogThreshold.Warning => LogLevel.Warning,
        LogThreshold.Error => LogLevel.Error,
        _ => LogLevel.Information,
    };
}
