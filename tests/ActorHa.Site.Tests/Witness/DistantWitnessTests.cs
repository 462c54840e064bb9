using ActorHa.Lab;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>The witness is 80 ms away, with an MTU of 1420. The guests' host has the lab's watchdog, with its shortest times.</summary>
public sealed class DistantWitnessSite : SiteUnderTest
{
    public const string Programs = "wirefilter";

    protected override string Agent => Path.Combine(AppContext.BaseDirectory, "actorha-faulty-agent.dll");

    protected override string? Missing => Needs.Missing(Programs);

    protected override SiteDescription Describe(SiteDescription site) =>
        site with { WitnessRoundTripMs = 80, DrilledWatchdogs = ["applejack"] };

    protected override Task BeforeConfigurationAsync() =>
        File.AppendAllTextAsync(Paths.ClusterConf, "\ncluster.timers { suspect-after = 10s, challenge = 1s }\n");
}

[Trait("Length", "Long")]
[Trait("Part", "witness")]
public sealed class DistantWitnessTests(DistantWitnessSite site, ITestOutputHelper output) : SiteTests<DistantWitnessSite>(site, output)
{
    private static readonly string[] Hosts = ["applejack", "rainbowdash"];

    [SiteFact(DistantWitnessSite.Programs)]
    public async Task A_host_takes_the_lead_from_the_witness_and_its_power_loss_is_failed_over()
    {
        var before = TakenFromWitness();
        await Lab.LeadAsync("witness");
        await UntilAsync("a host to take the lead", () => Task.FromResult(TakenFromWitness() > before));
        await Lab.LeadAsync("applejack");
        // A near witness would take the lead within this time.
        await HoldsForAsync(TimeSpan.FromSeconds(20), "applejack leads", async () =>
            (await Lab.LeadAsync("applejack")).Text.Contains("already"));

        var recovery = await RecoveredAsync(await Lab.PowerOffAsync("applejack"));
        Report($"with the witness at 80 ms, the guests of etcd's leader were started after {recovery.AllStarted:0} ms");
        await EndAsync();
    }

    [SiteFact(DistantWitnessSite.Programs)]
    public async Task Ten_cuts_of_the_line_fence_and_reset_nobody()
    {
        var guests = await VmProcessesAsync("applejack");
        foreach (var seconds in (int[])[1, 2, 3, 5, 8, 1, 12, 3, 20, 40])
        {
            await Lab.IsolateAsync("witness", alsoFromChassis: true);
            await HoldsForAsync(TimeSpan.FromSeconds(seconds), "the hosts have quorum", HaveQuorumAsync);
            await Lab.HealAsync();
            await UntilAsync("the witness to be back", Running.IsReadyAsync);
        }

        Assert.Equal(guests, await VmProcessesAsync("applejack"));
        await NobodyFencedAsync();
        // The timer ran until a cut had made a failover impossible.
        Assert.Contains(await EventsAsync("witness"), e => e is { Name: "WatchdogSuspended", Host: "applejack" });
        await EndAsync();

        async Task<bool> HaveQuorumAsync() => (await Task.WhenAll(Hosts.Select(Running.StatusAsync))).All(s => s is not { Quorate: false });
    }

    private int TakenFromWitness() => Hosts.SelectMany(host => File.ReadLines(Path.Combine(Site.Paths.Logs(host), "agent.log")))
        .Count(line => line.Contains("the round trip to witness takes"));
}
