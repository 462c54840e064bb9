using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Fencing;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Observing;
using ActorHa.Agent.Os;
using ActorHa.Agent.Tests.Fencing;
using ActorHa.Agent.Tests.Os;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.TestKit;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.Composition;

/// <summary>How the process begins and ends.</summary>
public sealed class AgentProgramTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>A code and a line, not an exception.</summary>
    [Fact]
    public async Task A_missing_network_interface_gives_exit_code_3() =>
        Assert.Equal(3, await AgentProgram.RunAsync(
            ["--config", MemberFile("interfaces = [ eth99 ]")],
            (_, _) => throw new InvalidOperationException("nothing is built"),
            _ => throw new InvalidOperationException("a witness has no watchdog")));

    [Fact]
    public async Task A_host_feeds_until_the_previous_agents_deadline_before_it_builds_its_drivers()
    {
        var runtime = Directory.CreateDirectory(Path.Combine(_folder.Path, "run")).FullName.Replace('\\', '/');
        var file = MemberFile($"role = host, qemu.runtime-dir = \"{runtime}\"");
        var config = new WatchdogConfig("/dev/watchdog0", TimeSpan.FromSeconds(10), false, true);
        var order = new WatchdogOrder(WatchdogMode.Feed, config, config.Timeout, MonotonicClock.System.Now + TimeSpan.FromHours(1), "");
        new FeedDeadlineFile(runtime, BootIdFile.Read(Path.Combine(_folder.Path, "boot_id"))).Store(order);
        using var device = new FakeWatchdog();
        device.Facts = device.Facts with { Running = true };

        await AgentProgram.RunAsync(["--config", file], FailAfterAFeeding, _ => device);
        Assert.NotEqual(0, device.Fed);

        AgentDrivers FailAfterAFeeding(MemberSettings settings, ILoggerFactory logs)
        {
            SpinWait.SpinUntil(() => device.Fed > 0, Eventually.Limit);
            throw new IOException("this test builds no drivers");
        }
    }

    /// <summary>No journal answers: it runs all the same, and tells systemd when it does, that it is well, and that it stops.</summary>
    [Fact]
    public async Task The_agent_notifies_systemd_and_exits_with_0_when_it_is_stopped()
    {
        if (!OperatingSystem.IsLinux()) return;
        var address = Path.Combine(_folder.Path, "notify");
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(address));
        var start = new ProcessStartInfo("dotnet", [typeof(AgentProgram).Assembly.Location, "--config", MemberFile("")])
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        start.Environment["NOTIFY_SOCKET"] = address;
        using var agent = Process.Start(start)!;
        try
        {
            await HearAsync(systemd, "READY=1");
            await HearAsync(systemd, "WATCHDOG=1");
            Process.Start("kill", ["-TERM", $"{agent.Id}"]).Dispose();
            await HearAsync(systemd, "STOPPING=1");
            await Eventually.Done(agent.WaitForExitAsync());
            Assert.Equal("", await agent.StandardError.ReadToEndAsync());
            Assert.Equal(0, agent.ExitCode);
        }
        finally
        {
            if (!agent.HasExited) agent.Kill();
        }
    }

    [Fact]
    public async Task Every_background_job_comes_back_after_it_has_thrown_and_the_agent_goes_on()
    {
        if (!OperatingSystem.IsLinux()) return;
        var runs = new ConcurrentDictionary<string, int>();
        BackgroundJob FailOnce(string name, BackgroundJob job)
        {
            runs[name] = 0;
            return stop => ++runs[name] == 1 ? throw new InvalidOperationException("a bug") : job(stop);
        }

        var settings = MemberSettingsReader.Load(MemberFile("")).Whole();
        var who = new MemberIdentity(settings.Name, "pony", false, new BootId($"{Guid.NewGuid()}"), new AgentRun("run"), [], "", "0");
        var logs = NullLoggerFactory.Instance;
        var lifetime = new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance);
        var parts = ProductionDrivers.Build(settings, logs) with { DecorateJob = FailOnce };
        await using var agent = new AgentHost(settings, who, parts, logs, new SystemdNotifier(), lifetime, new ActionGate());
        await agent.StartAsync(CancellationToken.None);

        await Eventually.True(() => runs.Values.All(count => count == 2), "every job has been restarted");
        Assert.Superset(new HashSet<string> { "history", "notifications", "etcd leader", "journal watch" }, runs.Keys.ToHashSet());
        Assert.False(lifetime.ApplicationStopping.IsCancellationRequested);
    }

    private static async Task HearAsync(Socket systemd, string wanted)
    {
        var buffer = new byte[4096];
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (true)
        {
            var length = await systemd.ReceiveAsync(buffer, limit.Token);
            if (Encoding.UTF8.GetString(buffer, 0, length).Split('\n').Contains(wanted)) return;
        }
    }

    private static int FreePort()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    private string MemberFile(string more)
    {
        _folder.File("hb.key", new string('a', 64));
        var boot = _folder.File("boot_id", Guid.NewGuid().ToString());
        var path = _folder.Path.Replace('\\', '/');
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(Path.Combine(_folder.Path, "hb.key"), UnixFileMode.UserRead);
        return _folder.File("m.conf", $$"""
            member {
              name = applejack, cluster = pony, role = witness, {{more}}
              state-dir = "{{path}}/state", api-socket = "{{path}}/s", boot-id-file = "{{boot.Replace('\\', '/')}}"
              heartbeat { listen = "127.0.0.1:{{FreePort()}}", key-file = "hb.key" }
              peers { witness { heartbeat = "127.0.0.1:9", etcd = none } }
              etcd { endpoint = "http://127.0.0.1:9" }
            }
            """);
    }
}
