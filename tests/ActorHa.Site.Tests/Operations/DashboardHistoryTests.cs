using System.Globalization;
using System.Text.RegularExpressions;
using ActorHa.Dashboard.Tests;
using ActorHa.Lab;
using ActorHa.Ports.Api;
using Microsoft.Playwright;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace ActorHa.Site.Tests;

/// <summary>What the history and the progress pages say of the past, on a phone. The guest monitor has no failover.</summary>
[Trait("Length", "Long")]
public sealed class DashboardHistoryTests(DashboardSite site, ITestOutputHelper output) : SiteTests<DashboardSite>(site, output)
{
    private const string Lost = "applejack", Survivor = "rainbowdash";

    [SiteFact("chromium")]
    public async Task The_pages_keep_each_action_and_a_failovers_true_times()
    {
        await ActorHaAsync("dashboard user set ann --operator", input: "the-password");
        using var forwarder = new DashboardForwarder(Site.Description);
        await using var browser = await Browser.StartAsync();
        var url = Site.Description.Dashboards!.UrlOf(Survivor);
        var page = await browser.SignInAsync(url, "ann", "the-password");

        await ChangeTheConfigurationAsync(page, url);
        await MoveThereAndBackAsync(page, url);
        await LoseAHostInMaintenanceAsync(page, url);
        await browser.CheckAsync(page, "true-times");

        // The other host has no room for all guests.
        await ActAsync(page, url, "do=Stop&vm=tickets", "tickets was stopped");
        await Site.MoveAsync("mail", Lost);
        var standby = await ActAsync(page, url, $"do=StandbyOn&host={Lost}", "configured to stay: monitor");
        await ActAsync(page, url, $"do=StandbyOff&host={Lost}", "was ended");
        await page.GotoAsync(standby);
        await Expect(page.Locator("#progress .badge")).ToHaveTextAsync("Finished");
        Assert.True((await Lab.RefereeAsync()).Clean);
        Site.IsUnfinished = false;
    }

    private async Task ChangeTheConfigurationAsync(IPage page, Uri url)
    {
        await ActorHaAsync("vm set lists priority=77");
        await ActorHaAsync("vm set tickets priority=3");
        var history = await ActorHaAsync("history --vm lists");
        Assert.Matches("vms.lists.priority: [0-9]+ → 77", history);
        Assert.DoesNotContain("vms.tickets", history);
        await page.GotoAsync($"{url}guest?vm=lists");
        await Expect(page.Locator(".entries").First).ToContainTextAsync("→ 77");
    }

    private static async Task MoveThereAndBackAsync(IPage page, Uri url)
    {
        var there = await ActAsync(page, url, $"do=Move&vm=mail&host={Survivor}", $"mail runs on {Survivor}");
        await ActAsync(page, url, $"do=Move&vm=mail&host={Lost}", $"mail runs on {Lost}");
        await page.GotoAsync(there);
        await Expect(page.Locator("#progress p").First).ToHaveTextAsync($"Done mail runs on {Survivor}");

        await page.GotoAsync($"{url}history?kind=migration");
        await Expect(page.Locator("#entries summary", new() { HasTextRegex = new("ann .* moves mail") })).ToHaveCountAsync(2);
    }

    private async Task LoseAHostInMaintenanceAsync(IPage page, Uri url)
    {
        await ActorHaAsync("maintenance on");
        var before = DateTimeOffset.UtcNow;
        await Lab.PowerOffAsync(Lost);
        var lost = DateTimeOffset.UtcNow;
        await Task.Delay(TimeSpan.FromSeconds(20));
        await ActorHaAsync("maintenance off");
        await UntilAsync("the failover", async () => await Site.VmAsync("mail", Survivor) is { State: VmState.Active, Host: Survivor });
        var history = await Running.HistoryAsync(Survivor, 0);
        var back = history.Last(entry => entry.Because.Contains("mail runs on", StringComparison.Ordinal));

        await page.GotoAsync($"{url}");
        await Expect(page.Locator("#answer strong")).ToContainTextAsync(new Regex("monitor.* down"));
        await Site.PowerOnAsync(Lost);
        await page.GotoAsync($"{url}history?vm=mail&kind=fence");
        await Expect(page.Locator("#entries")).ToContainTextAsync($"{Lost} is proven off");
        await Expect(page.Locator(".timeline li", new() { HasText = "monitor" })).ToContainTextAsync("back on its host");

        var shown = await page.Locator(".timeline li", new() { HasText = "mail" }).Locator("span").Last.InnerTextAsync();
        var seconds = double.Parse(shown.Split(' ')[0], CultureInfo.InvariantCulture);
        Say($"mail was down for {(back.When - lost).TotalSeconds:0.0} s, and its card says {shown}");
        Assert.InRange(seconds, (back.When - lost).TotalSeconds - 2, (back.When - before).TotalSeconds + 2);
    }

    /// <summary>Confirms an action, waits for its end, and returns the address of its progress.</summary>
    private static async Task<string> ActAsync(IPage page, Uri url, string query, string result)
    {
        await page.GotoAsync($"{url}act?{query}");
        await page.ClickAsync("#action button");
        await Expect(page.Locator("#progress p").First).ToContainTextAsync(new Regex($"^Done .*{result}"));
        return page.Url;
    }

    private async Task<string> ActorHaAsync(string words, string input = "") =>
        (await Lab.AskAsync("inside", Survivor, "sh", "-c", $"echo {input} | dotnet {Needs.Artifacts}/actorha.dll {words}")).Text;
}
