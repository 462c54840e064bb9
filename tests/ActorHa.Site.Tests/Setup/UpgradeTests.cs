using System.Text.RegularExpressions;
using ActorHa.Lab.Demo;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>
/// Members of the last release beside those of today: one site, upgraded and put back member by member while its VMs run. Both orders meet
/// a recovery: once the survivor is the old one, once the lost host and the witness are.
/// </summary>
[Trait("Length", "Long")]
[Trait("Part", "upgrade")]
public sealed class UpgradeTests(MixedSite site, ITestOutputHelper output) : SiteTests<MixedSite>(site, output)
{
    private static readonly string[] Members = ["applejack", "rainbowdash", "witness"];

    [TwoVersionTheory]
    [InlineData("rainbowdash")]
    [InlineData("applejack witness")]
    public async Task Members_of_two_versions_work_together_through_restarts_and_a_recovery(string old)
    {
        foreach (var member in Members) await BecomesAsync(member, isReleased: old.Contains(member, StringComparison.Ordinal));
        await AllAnswerEachOtherAsync();
        await NobodyFencedAsync();
        var text = await File.ReadAllTextAsync(Site.Paths.ClusterConf);
        // A new member would read the text with the new defaults, which wait for the last upgrade.
        var configurer = old.Split(' ')[^1];
        await Site.ConfigureAsync(text + "\ncluster.policies.starts-at-once = 3\n", configurer);
        await AllReadAsync();
        await RecoveredAsync(await Lab.PowerOffAsync("applejack"));
        await FencedOnceAsync();
        // It comes back as the other version.
        Site.Install("applejack", isReleased: !old.Contains("applejack", StringComparison.Ordinal));
        await Lab.PowerOnAsync("applejack");
        await UntilAsync("all to be protected and running", Running.IsReadyAsync);
        await AllReadAsync();
        await Site.ConfigureAsync(text, configurer);
        await EndAsync();
        await AllReadAsync();
        Assert.Single(await EventsAsync("witness"), e => e.Name == "HostFenced");
        // The journal may now hold entries that the last release cannot read.
        await RenewAsync();
    }

    [TwoVersionFact]
    public async Task A_site_gets_the_new_defaults_with_its_last_upgrade_and_its_guests_run_throughout()
    {
        var text = await File.ReadAllTextAsync(Site.Paths.ClusterConf);
        var tuning = new Regex(@"^cluster\.(timers|policies)\..*$", RegexOptions.Multiline);
        await Site.ConfigureAsync(tuning.Replace(text, "") + "\ncluster.timers.agent-grace = 8s\n");
        var guests = await VmProcessesAsync("applejack");
        var before = (await Running.StatusAsync("witness"))!.ConfigNumber;

        foreach (var member in Members)
        {
            Assert.Equal(before, (await Running.StatusAsync("witness"))!.ConfigNumber);
            await BecomesAsync(member, isReleased: false);
        }
        await UntilAsync("the new defaults", async () => (await Running.StatusAsync("witness"))?.ConfigNumber > before);

        var entry = Assert.Single(await HistoryAsync(), entry => entry.Because.StartsWith("the upgrade to", StringComparison.Ordinal));
        var listed = string.Join("; ", entry.Changes!);
        Report($"{entry.Because}: {listed}");
        string[] changes = ["suspect-after: 2s → 8s", "challenge: 400ms → 1s", "stay-off → restore", "witness-fences: yes → no"];
        Assert.All(changes, change => Assert.Contains(change, listed));
        Assert.DoesNotContain("agent-grace", listed);
        await UntilAsync("all to be protected and running", Running.IsReadyAsync);
        Assert.NotEmpty(guests);
        Assert.Equal(guests, await VmProcessesAsync("applejack"));
        await NobodyFencedAsync();
        await RenewAsync();
    }

    /// <summary>The member's agent is replaced as an administrator does it; no VM notices.</summary>
    private async Task BecomesAsync(string member, bool isReleased)
    {
        if (!Site.Install(member, isReleased)) return;
        var before = (Apple: await VmProcessesAsync("applejack"), Rainbow: await VmProcessesAsync("rainbowdash"));
        var index = (await Running.StatusAsync("witness"))!.Index;
        Say((await Lab.RestartAsync(member, "agent")).Text);
        Fact? started = null;
        await UntilAsync($"the agent of {member} to start anew", async () =>
        {
            started = (await EventsAsync("witness")).LastOrDefault(e => e.Name == "AgentStarted" && e.Host == member && e.Index > index);
            return started is not null;
        });
        var version = started!.Json.GetProperty("version").GetString();
        Say($"{member} runs {version}");
        Assert.Equal(isReleased ? ReleasedVersion.Number : $"{Core.Readers.Today}", version);
        await UntilAsync("all to be protected and running", Running.IsReadyAsync);
        Assert.Equal(before.Apple, await VmProcessesAsync("applejack"));
        Assert.Equal(before.Rainbow, await VmProcessesAsync("rainbowdash"));
        await AllReadAsync();
    }

    /// <summary>All are in one management cluster: each gets the status report of every other.</summary>
    private async Task AllAnswerEachOtherAsync()
    {
        foreach (var member in Members)
            await UntilAsync($"all to answer {member}", async () => (await Running.SiteAsync(member))?.Members.Count(m => m.Word is not null) == 3);
    }

    /// <summary>Every member reads the journal to its end; who cannot is read-only, and stays behind.</summary>
    private async Task AllReadAsync()
    {
        foreach (var member in Members)
        {
            var index = (await Running.StatusAsync("witness"))!.Index;
            await UntilAsync($"{member} to read entry {index}", async () => (await Running.StatusAsync(member))?.Index >= index);
            var alarms = (await Running.StatusAsync(member))!.Alarms;
            Assert.DoesNotContain(alarms, a => a.Because.Contains("read-only", StringComparison.Ordinal));
        }
    }
}

/// <summary>At first all members run the last release.</summary>
public sealed class MixedSite : TwoVersionSite
{
    protected override bool BeginsReleased(string member) => true;
}
