using ActorHa.Lab;
using ActorHa.Lab.Demo;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>
/// Members of a released version beside those of today: one site, upgraded and put back member by member while its VMs run. Both orders meet
/// a recovery: once the survivor is the old one, once the lost host and the witness are.
/// </summary>
[Trait("Length", "Long")]
public sealed class UpgradeTests(MixedSite site, ITestOutputHelper output) : SiteTests<MixedSite>(site, output)
{
    private static readonly string[] Members = ["applejack", "rainbowdash", "witness"];

    [MixedSiteTheory]
    [InlineData("0.1.0", "rainbowdash")]
    [InlineData("0.1.0", "applejack witness")]
    [InlineData("0.2.0", "rainbowdash")]
    [InlineData("0.2.0", "applejack witness")]
    [InlineData("0.3.0", "rainbowdash")]
    [InlineData("0.3.0", "applejack witness")]
    [InlineData("0.4.0", "rainbowdash")]
    [InlineData("0.4.0", "applejack witness")]
    [InlineData("0.5.0", "rainbowdash")]
    [InlineData("0.5.0", "applejack witness")]
    [InlineData("0.6.0", "rainbowdash")]
    [InlineData("0.6.0", "applejack witness")]
    [InlineData("0.7.0", "rainbowdash")]
    [InlineData("0.7.0", "applejack witness")]
    public async Task Members_of_two_versions_work_together_through_restarts_and_a_recovery(string release, string old)
    {
        foreach (var member in Members) await BecomesAsync(member, old.Contains(member, StringComparison.Ordinal) ? release : null);
        if (release != "0.1.0") await AllAnswerEachOtherAsync();
        await NobodyFencedAsync();
        var text = await File.ReadAllTextAsync(Site.Paths.ClusterConf);
        await Site.ConfigureAsync(text + "\ncluster.policies.starts-at-once = 3\n");
        await AllReadAsync();
        await RecoveredAsync(await Lab.PowerOffAsync("applejack"));
        await FencedOnceAsync();
        // It comes back as the other version.
        Site.Install("applejack", old.Contains("applejack", StringComparison.Ordinal) ? null : release);
        await Lab.PowerOnAsync("applejack");
        await UntilAsync("all to be protected and running", Running.IsReadyAsync);
        await AllReadAsync();
        await Site.ConfigureAsync(text);
        await EndAsync();
        await AllReadAsync();
        Assert.Single(await EventsAsync("witness"), e => e.Name == "HostFenced");
        // The journal may now hold entries that 0.1.0 cannot read.
        if (release != "0.1.0") await RenewAsync();
    }

    /// <summary>The member's agent is replaced as an administrator does it; no VM notices.</summary>
    private async Task BecomesAsync(string member, string? release)
    {
        if (!Site.Install(member, release)) return;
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
        Assert.Equal(release ?? $"{Core.Readers.Today}", version);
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

/// <summary>A site whose members run the agent that is installed for each; at first all run 0.1.0.</summary>
public sealed class MixedSite : SiteUnderTest
{
    protected override string Agent => Path.Combine(Programs("{host}"), "actorha-agent.dll");

    protected override string? Missing => ReleasedVersion.Missing;

    protected override SiteDescription Describe(SiteDescription site)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Programs("any"))!);
        foreach (var member in site.Members) Install(member.Name, "0.1.0");
        return site with { Etcd = site.Etcd with { FolderIsNamed = false } };
    }

    /// <summary>Its next agent is of that release, or today's for null; false when it is already.</summary>
    public bool Install(string member, string? release)
    {
        var (link, programs) = (new FileInfo(Programs(member)), release is null ? Needs.Artifacts! : ReleasedVersion.Programs(release));
        if (link.LinkTarget == programs) return false;
        link.Delete();
        link.CreateAsSymbolicLink(programs);
        return true;
    }

    private string Programs(string member) => Path.Combine(Paths.Dir, "agents", member);
}

/// <summary>As <see cref="SiteTheoryAttribute"/>, where 0.1.0 can be built.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class MixedSiteTheoryAttribute : TheoryAttribute
{
    public MixedSiteTheoryAttribute() => Skip = ReleasedVersion.Missing;
}
