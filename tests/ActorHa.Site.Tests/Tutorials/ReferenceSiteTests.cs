using ActorHa.Lab;
using ActorHa.Lab.Demo;
using Microsoft.Playwright;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>The base of tests on a reference site, which they build by its page.</summary>
public abstract class ReferenceSiteTests(ITestOutputHelper output, string pageName) : TutorialSiteTests(output, pageName)
{
    /// <summary>Real firmware takes longer. This is enough for the others to see that a host has fallen silent.</summary>
    private const int FirmwareSeconds = 8;

    /// <summary>Older BMCs, and plugs on weak wireless, need this long for each request.</summary>
    private const int DeviceDelayMs = 1000;

    private protected SiteMachines Machines => new(Paths, Console, Shared);

    private protected abstract ReferenceSite Reference { get; }

    protected override SiteDescription Description => Reference.Describe(base.Description with
    {
        FirmwareSeconds = FirmwareSeconds,
        DeviceDelayMs = DeviceDelayMs,
        OffersSleep = true,
        UnwatchedDisks = SiteFiles.Vms,
    });

    protected override async Task PrepareMachinesAsync()
    {
        await base.PrepareMachinesAsync();
        await Reference.PrepareAsync();
    }

    protected override Task BeforeSectionAsync(string section) => Reference.BeforeSectionAsync(section);

    /// <summary>Types the whole page, which must leave nothing to do.</summary>
    protected async Task BuildAsync()
    {
        await FollowAsync();
        Figures.Report(PageSize);
        await AwaitAllWellAsync();
        await WithDashboardAsync("pve2", async (browser, page) =>
        {
            await Assertions.Expect(page.Locator("#answer.good")).ToBeVisibleAsync();
            await Assertions.Expect(page.Locator("#problems h2")).ToHaveCountAsync(0);
            await browser.CheckAsync(page, Reference.GetType().Name);
        });
    }

    /// <summary>Waits until <c>status</c> and <c>doctor</c> exit with 0 on every member.</summary>
    protected async Task AwaitAllWellAsync()
    {
        string? complaint = null;
        try
        {
            await RunningSite.AwaitConditionAsync("all to be well", async () => (complaint = await ComplaintAsync()) is null, Generous);
        }
        catch (LabException)
        {
            Assert.Fail(complaint);
        }
    }

    private async Task<string?> ComplaintAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(2));
        var quiet = new MemberConsole(Lab, _ => { }, "actorha");
        foreach (var (member, command) in Members.Select(member => (member, "status")).Append(("pve1", "doctor")))
        {
            var (code, text) = await quiet.TryAsync(member, command);
            if (code != 0) return $"actorha {command} on {member} exits with {code}:\n{text}";
        }

        return null;
    }
}
