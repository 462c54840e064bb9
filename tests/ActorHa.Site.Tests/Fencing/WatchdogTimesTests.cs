using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using ActorHa.FaultyAgent;
using ActorHa.Lab;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>What a new site with BMCs and watchdogs survives without a reset, and how long a pulled cord takes.</summary>
[Trait("Length", "Long")]
public sealed class WatchdogTimesTests(NewWatchdogSite site, ITestOutputHelper output) : SiteTests<NewWatchdogSite>(site, output)
{
    private const string Host = "applejack", Other = "rainbowdash";

    /// <summary>Kills the agent $1, whose file is $2, and lets the next one run only for $3 % of each 200 ms, for 30 s.</summary>
    private const string SlowRestart = """
        end=$((SECONDS + 30)) on=$(printf '0.%03d' $(($3 * 2))) off=$(printf '0.%03d' $((200 - $3 * 2)))
        kill -KILL "$1"
        until next=$(pgrep -n -f -- "--config $2\$") && [ "$next" != "$1" ]; do [ $SECONDS -lt $end ] || exit 1; sleep 0.02; done
        while [ $SECONDS -lt $end ] && kill -STOP "$next"; do sleep "$off"; kill -CONT "$next"; sleep "$on"; done
        exit 0
        """;

    /// <summary>Longer than the short <c>feed-for</c> and the timeout together.</summary>
    private static readonly TimeSpan UntilAReset = TimeSpan.FromSeconds(20);

    [SiteFact]
    public async Task With_a_second_link_only_a_pulled_cord_fails_over_and_after_the_short_wait()
    {
        await ConfigureSecondLinkAsync();
        await SurvivesAsync("a restart of the switch", RestartSwitchAsync);
        await SurvivesAsync("a crash of its agent", () => Lab.KillAsync(Host, "agent"));
        await SurvivesAsync("a stall of 5 s", async () =>
        {
            await Lab.FreezeAsync(Host);
            await Task.Delay(TimeSpan.FromSeconds(5));
            await Lab.ThawAsync(Host);
        });
        await PullCordAsync("a second link", goalSeconds: 36);
    }

    [SiteFact]
    public async Task With_one_link_a_minute_without_a_majority_resets_nobody_and_a_pulled_cord_fails_over()
    {
        await ConfigureOneLinkAsync();
        await SurvivesAsync("60 s without a majority", RestartSwitchAsync);
        await PullCordAsync("one link", goalSeconds: 100);
    }

    [SiteFact]
    public async Task The_last_host_disarms_and_its_next_agent_takes_the_timer_over_without_a_majority()
    {
        await Site.AwaitArmedAsync();
        await Lab.AskAsync("cable", "witness", "main", "down");
        await UntilAsync("the timer to be idle", async () => await AskTimerAsync("timeout") == "600");
        await Lab.PowerOffAsync("rainbowdash");
        await Lab.KillAsync(Host, "agent");
        await Task.Delay(UntilAReset);
        await UntilAsync("the new agent to hold the timer", async () => await AskTimerAsync("open") == "busy");
        Assert.NotEmpty(await VmProcessesAsync(Host));
        await RenewAsync();
    }

    [SiteFact]
    public async Task Two_minutes_without_etcd_on_both_hosts_reset_nobody()
    {
        string[] hosts = [Host, Other];
        await ConfigureSecondLinkAsync();
        await Site.MoveAsync("mail", Other);
        await Site.AwaitArmedAsync();
        await UntilAsync($"{Other} to be armed", async () =>
            (await EventsAsync(Other)).Any(e => e is { Name: "WatchdogArmed", Host: Other }));
        var before = await BootsAsync();
        // After a test with one link, the new configuration has disarmed the watchdog once.
        var armedIn = (await EventsAsync(Other)).Max(e => e.Index);

        foreach (var host in hosts) await Lab.AskAsync("inside", host, "systemctl", "stop", "actorha-etcd");
        await UntilAsync("the quorum to be lost", async () => await Running.StatusAsync(Host) is { Quorate: false });
        await HoldsForAsync(TimeSpan.FromMinutes(2), "no host is reset", async () => await BootsAsync() == before);
        Assert.DoesNotContain((await Lab.StatusAsync()).Hosts, host => hosts.Contains(host.Name) && host.Process("etcd") is not null);
        foreach (var host in hosts) await Lab.AskAsync("inside", host, "systemctl", "start", "--no-block", "actorha-etcd");

        await Running.AwaitReadyAsync(Say, TimeSpan.FromMinutes(2));
        Assert.Equal(before, await BootsAsync());
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name == "WatchdogDisarmed" && e.Index > armedIn);
        await NobodyFencedAsync();
        await EndAsync();
    }

    [SiteFact]
    public async Task With_one_link_a_new_agent_that_gets_15_percent_of_the_time_feeds_before_the_reset()
    {
        await ConfigureOneLinkAsync();
        Assert.True(await SurvivesSlowRestartAsync(percent: 15));
        await NobodyFencedAsync();
        await EndAsync();
    }

    /// <summary>The inherited deadline is only seconds away here, so the new agent must soon get a permission of its own.</summary>
    [SiteFact]
    public async Task With_a_second_link_a_new_agent_needs_a_larger_share_of_the_time()
    {
        int[] shares = [100, 60, 45, 35, 25, 15];
        await ConfigureSecondLinkAsync();
        var survived = 0;
        while (survived < shares.Length && await SurvivesSlowRestartAsync(shares[survived])) survived++;
        Assert.NotEqual(0, survived);
        Report($"with a second link, the smallest share of {string.Join(", ", shares)} % that was enough: {shares[survived - 1]} %");
        await RenewAsync();
    }

    private async Task<bool> SurvivesSlowRestartAsync(int percent)
    {
        await Running.AwaitReadyAsync(Say, TimeSpan.FromMinutes(2));
        await Site.AwaitArmedAsync();
        var before = await BootsAsync();
        var agent = (await Lab.StatusAsync())[Host].Process("agent")!.Pid;
        var file = Path.Combine(Site.Paths.Etc(Host), "actorha.conf");
        using var restart = Process.Start("bash", ["-c", SlowRestart, "slow-restart", $"{agent}", file, $"{percent}"]);
        await restart.WaitForExitAsync();
        Assert.Equal(0, restart.ExitCode);

        var hasSurvived = await BootsAsync() == before;
        var log = await File.ReadAllLinesAsync(Path.Combine(Site.Paths.Logs(Host), "agent.log"));
        var feeding = log.Last(line => line.StartsWith(LabWatchdogDevice.FirstFeeding, StringComparison.Ordinal));
        Report(hasSurvived ? $"a new agent with {percent} % of the time: {feeding} s" : $"a new agent with {percent} % of the time: reset");
        return hasSurvived;
    }

    private async Task<(string, string)> BootsAsync()
    {
        var lab = await Lab.StatusAsync();
        return (lab[Host].BootId, lab[Other].BootId);
    }

    private async Task ConfigureOneLinkAsync()
    {
        await ConfigureAsync("");
        await UntilAsync("the watchdog to be armed with the long time", async () => await Site.AwaitArmedAsync() > 65);
    }

    private async Task ConfigureSecondLinkAsync()
    {
        var lab = new SiteDescription();
        await ConfigureAsync($$"""
            cluster.links.direct { applejack = "{{lab.DirectAddress(Host)}}", rainbowdash = "{{lab.DirectAddress(Other)}}" }
            """);
        await UntilAsync("the direct link to be up", async () =>
            (await Running.StatusAsync(Host))?.Links?.Contains(new("direct", Other, true, false)) == true);
        await UntilAsync("the watchdog to be armed with the short time", async () => await Site.AwaitArmedAsync() < 65);
    }

    private async Task<string?> AskTimerAsync(string word)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(LabWatchdog.SocketOf(Site.Paths.Home(Host))));
        await socket.SendAsync(Encoding.ASCII.GetBytes($"{word}\n"));
        using var reader = new StreamReader(new NetworkStream(socket));
        return await reader.ReadLineAsync();
    }

    private async Task ConfigureAsync(string links) =>
        await Site.ConfigureAsync($"{await File.ReadAllTextAsync(Site.Paths.ClusterConf)}\n{links}\n");

    private async Task RestartSwitchAsync()
    {
        string[] members = [Host, "rainbowdash", "witness"];
        foreach (var member in members) await Lab.AskAsync("cable", member, "main", "down");
        await Task.Delay(TimeSpan.FromSeconds(60));
        foreach (var member in members) await Lab.AskAsync("cable", member, "main", "up");
    }

    private async Task SurvivesAsync(string what, Func<Task> fault)
    {
        await Site.AwaitArmedAsync();
        var boot = (await Lab.StatusAsync())[Host].BootId;
        var guests = await VmProcessesAsync(Host);
        await fault();
        await HoldsForAsync(UntilAReset, $"{Host} has survived {what}", async () => (await Lab.StatusAsync())[Host].BootId == boot);
        await Running.AwaitReadyAsync(Say, TimeSpan.FromMinutes(5));
        Assert.Equal(guests, await VmProcessesAsync(Host));
        await NobodyFencedAsync();
        Say($"{Host} has survived {what}");
    }

    private async Task PullCordAsync(string network, int goalSeconds)
    {
        var announced = await Site.AwaitArmedAsync();
        var recovery = await RecoveredAsync(await Lab.PowerOffAsync(Host), TimeSpan.FromMinutes(5));
        Report($"a pulled cord with {network}: proven after {recovery.Proven / 1000:0.0} s, started after {recovery.Started / 1000:0.0} s "
            + $"(announced {announced:0.0} s, the goal is {goalSeconds} s)");
        var proof = Assert.Single(await EventsAsync("witness"), e => e.Name == "HostFenced");
        Assert.Equal("watchdog", proof.Json.GetProperty("proof").GetProperty("method").GetString());
        Assert.InRange(announced, 0, goalSeconds);
        var wait = TimeSpan.FromSeconds(announced) - Core.SiteDefaults.SuspectAfter;
        Assert.True(recovery.Proven - recovery.Noticed >= wait.TotalMilliseconds, $"{recovery}");
        await RenewAsync();
    }
}

/// <summary>
/// The project's units, BMCs that die with their hosts, drilled watchdogs, and a direct cable that is not configured yet. The agent is that
/// of the package in <c>ACTORHA_PACKAGE</c>. Without one it is not precompiled, and starts more slowly.
/// </summary>
public sealed class NewWatchdogSite : SiteUnderTest
{
    protected override string Agent => Path.Combine(AppContext.BaseDirectory, "actorha-faulty-agent.dll");

    protected override SiteDescription Describe(SiteDescription site) => site with
    {
        HasFileDefaults = true,
        Systemd = true,
        Device = "redfish",
        BmcsDieWithHosts = true,
        DirectLink = true,
        DrilledWatchdogs = ["applejack", "rainbowdash"],
        AgentCommand = PackageTests.Package is { } package ? PackagedAgent(package) : site.AgentCommand,
    };

    private string PackagedAgent(string package)
    {
        var root = Path.GetFullPath(Path.Combine(Needs.Artifacts!, "..", "unpacked"));
        using var unpacking = Process.Start("dpkg-deb", ["-x", package, root]);
        unpacking.WaitForExit();
        Assert.Equal(0, unpacking.ExitCode);
        return $"env DOTNET_STARTUP_HOOKS={Agent} {root}/usr/lib/actorha/actorha-agent --config {{etc}}/actorha.conf";
    }
}
