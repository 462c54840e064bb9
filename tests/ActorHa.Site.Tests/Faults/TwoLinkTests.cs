using ActorHa.Lab;
using ActorHa.Lab.Demo;
using ActorHa.Lab.Guests;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>Hosts with a direct cable between them, which each test adds to the running cluster's configuration.</summary>
[Trait("Length", "Long")]
public sealed class TwoLinkTests(TwoLinkSite site, ITestOutputHelper output) : SiteTests<TwoLinkSite>(site, output)
{
    private static readonly (string Member, string Link)[] Cables =
        [("applejack", "direct"), ("rainbowdash", "direct"), ("witness", "main"), ("rainbowdash", "main"), ("applejack", "main")];

    private static readonly string[] Hosts = ["applejack", "rainbowdash"];

    /// <summary>ACTORHA_LONG_CUT=300 cuts for five minutes, with the default timers. Without it, these tests shorten both.</summary>
    private static readonly int? LongCut = int.TryParse(Environment.GetEnvironmentVariable("ACTORHA_LONG_CUT"), out var s) ? s : null;

    [SiteFact]
    public async Task Each_cable_cut_for_five_seconds_moves_nothing()
    {
        await AddLinkAsync();
        var before = await VmProcessesAsync("applejack");
        foreach (var (member, link) in Cables) await CutAsync(member, link, 5);
        Assert.Equal(before, await VmProcessesAsync("applejack"));
        await NobodyFencedAsync();
        await EndAsync();
    }

    [SiteFact]
    public async Task Each_cable_cut_for_long_powers_nobody_off_and_guests_move_live()
    {
        await AddLinkAsync();
        var began = LabClock.Now;
        foreach (var (member, link) in Cables) await CutAsync(member, link, LongCut ?? (link == "main" && member != "witness" ? 75 : 15));
        foreach (var vm in Recovery.Vms)
        {
            Assert.Equal("rainbowdash", (await Site.VmAsync(vm))!.Host);
            await GuestMarks.AwaitNextAsync(Site.Paths.Dir, vm);
            Assert.False(GuestMarks.Read(Site.Paths.Dir, vm).Since(began).HasRebooted);
        }

        await NobodyFencedAsync();
        await EndAsync();
    }

    [SiteFact]
    public async Task Without_the_switch_the_hosts_keep_their_quorum_also_over_a_restart_of_an_agent()
    {
        await AddLinkAsync();
        await Lab.AskAsync("cable", "applejack", "main", "down");
        await Lab.AskAsync("cable", "rainbowdash", "main", "down");
        await UntilAsync("the direct link to be in use", () => HasAsync("applejack", new("direct", "rainbowdash", true, true)));
        await Lab.AskAsync("restart", "rainbowdash", "agent");
        foreach (var state in new[] { "on", "off" })
            await UntilAsync($"maintenance {state}", async () => (await TryAsync("rainbowdash", "maintenance", state)).Contains("accepted"));
        await Lab.AskAsync("cable", "applejack", "main", "up");
        await Lab.AskAsync("cable", "rainbowdash", "main", "up");
        await AwaitLinksAsync();
        await NobodyFencedAsync();
        await EndAsync();
    }

    [SiteFact]
    public async Task Routes_are_set_only_while_the_cluster_is_protected()
    {
        await AddLinkAsync();
        await SetMainCablesAsync("down");
        await UntilAsync("both hosts to have a route", async () => await CountHostsWithRouteAsync() == 2);
        await UntilAsync("observe mode", async () =>
        {
            // The command may fail after it was accepted, because the hosts lose their quorum with the routes.
            await TryAsync("applejack", "unprotect", "--yes");
            return (await Running.StatusAsync("applejack"))?.Observing == true;
        });
        // The first host that removes its route can keep the other from reading the last entry.
        await UntilAsync("a host to remove its route", async () => await CountHostsWithRouteAsync() < 2);
        await SetMainCablesAsync("up");
        await AwaitLinksAsync();
        var index = (await Running.StatusAsync("applejack"))!.Index;
        await UntilAsync("rainbowdash to read the journal", async () => (await Running.StatusAsync("rainbowdash"))?.Index >= index);

        // The restarted agent cannot read the journal, so only its stored mode keeps it from setting a route.
        await SetMainCablesAsync("down");
        await Lab.AskAsync("restart", "rainbowdash", "agent");
        await UntilAsync("both hosts to stay on the failed link", async () =>
            await HasAsync("applejack", new("main", "rainbowdash", Up: false, InUse: true))
            && await HasAsync("rainbowdash", new("main", "applejack", Up: false, InUse: true)));
        await UntilAsync("the quorum to end", async () => await Running.StatusAsync("applejack") is { Quorate: false });
        Assert.Equal(0, await CountHostsWithRouteAsync());

        await SetMainCablesAsync("up");
        await AwaitLinksAsync();
        await UntilAsync("protection", async () => (await TryAsync("applejack", "protect", "--yes")).Contains("accepted"));
        await UntilAsync("all to be protected and running", Running.IsReadyAsync);
        await SetMainCablesAsync("down");
        await UntilAsync("both hosts to have a route again", async () => await CountHostsWithRouteAsync() == 2);
        await SetMainCablesAsync("up");
        await AwaitLinksAsync();
        await NobodyFencedAsync();
        await EndAsync();
    }

    [SiteFact]
    public async Task A_host_that_hangs_fails_over()
    {
        await AddLinkAsync();
        await RecoveredAsync(await Lab.FreezeAsync("applejack"));
        await FencedOnceAsync();
        await EndOrRenewAsync();
    }

    [SiteFact]
    public async Task A_host_that_loses_its_power_fails_over()
    {
        await AddLinkAsync();
        await RecoveredAsync(await Lab.PowerOffAsync("applejack"));
        await FencedOnceAsync();
        await EndOrRenewAsync();
    }

    private async Task AddLinkAsync()
    {
        var (apple, rainbow) = (new SiteDescription().DirectAddress("applejack"), new SiteDescription().DirectAddress("rainbowdash"));
        await Site.ConfigureAsync($$"""
            {{await File.ReadAllTextAsync(Site.Paths.ClusterConf)}}
            cluster.links.direct { applejack = "{{apple}}", rainbowdash = "{{rainbow}}" }
            {{(LongCut is null ? "cluster { policies.isolation-limit = 50s, timers.port-grace = 10s }" : "")}}
            """);
        await AwaitLinksAsync();
    }

    private async Task SetMainCablesAsync(string state)
    {
        foreach (var host in Hosts) await Lab.AskAsync("cable", host, "main", state);
    }

    private async Task<int> CountHostsWithRouteAsync()
    {
        var rules = await Task.WhenAll(Hosts.Select(host => Lab.AskAsync("inside", [host, "ip", "rule", "list"])));
        return rules.Count(reply => reply.Text.Contains("lookup 7411", StringComparison.Ordinal));
    }

    private async Task CutAsync(string member, string link, int seconds)
    {
        Say((await Lab.AskAsync("cable", member, link, "down")).Text);
        await HoldsForAsync(TimeSpan.FromSeconds(seconds), "both hosts to have power", async () =>
            !await IsOffAsync("applejack") && !await IsOffAsync("rainbowdash"));
        if (seconds > 5 && member != "witness")
        {
            var status = (await Running.StatusAsync(member))!;
            Assert.True(status.Quorate, status.QuorateDetail);
            Assert.Contains(status.Alarms, alarm => alarm.Name == "link-broken");
        }

        await Lab.AskAsync("cable", member, link, "up");
        await AwaitLinksAsync();
    }

    private Task AwaitLinksAsync() => UntilAsync("all links to be up, with the main one in use and no alarm", async () =>
        await HasAsync("applejack", new("direct", "rainbowdash", true, false))
        && await HasAsync("rainbowdash", new("direct", "applejack", true, false))
        && await Running.StatusAsync("witness") is { Quorate: true } status && status.Alarms.All(alarm => alarm.Name != "link-broken"));

    private async Task<bool> HasAsync(string member, LinkDto path) => (await Running.StatusAsync(member))?.Links?.Contains(path) == true;

    private async Task<string> TryAsync(string member, params string[] words)
    {
        try
        {
            return (await Lab.AskAsync("inside", [member, "dotnet", Path.Combine(Needs.Artifacts!, "actorha.dll"), .. words])).Text;
        }
        catch (LabException)
        {
            return "";
        }
    }
}

/// <summary>The usual site, with a direct cable that its configuration does not name yet.</summary>
public sealed class TwoLinkSite : SiteUnderTest
{
    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override SiteDescription Describe(SiteDescription site) => site with { DirectLink = true };
}
