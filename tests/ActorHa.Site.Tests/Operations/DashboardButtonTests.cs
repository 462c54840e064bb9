using ActorHa.Dashboard.Tests;
using ActorHa.Lab;
using Microsoft.Playwright;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace ActorHa.Site.Tests;

/// <summary>A Proxmox VE site with dashboards.</summary>
public sealed class ProxmoxDashboardSite : ProxmoxHookedSite
{
    public SiteDescription Description { get; private set; } = new();

    protected override SiteDescription Describe(SiteDescription site) =>
        Description = base.Describe(site) with { Dashboards = LabDashboards.For(site, isSecure: true) };
}

/// <summary>An operator with a phone, on the witness's dashboard.</summary>
[Trait("Length", "Long")]
public sealed class DashboardButtonTests(ProxmoxDashboardSite site, ITestOutputHelper output)
    : SiteTests<ProxmoxDashboardSite>(site, output)
{
    [SiteFact($"{ProxmoxSite.Programs} chromium")]
    public async Task Each_button_says_what_will_happen_does_it_and_shows_its_progress()
    {
        var actorha = string.Join(' ', ProxmoxHookedSite.Actorha);
        await ShellAsync($"echo the-password | {actorha} dashboard user set Ann --operator");
        await Site.RunAsync("applejack", "api ann@pve create 200 --name wiki --memory 32 --args -S --start 1".Split(' '));
        using var forwarder = new DashboardForwarder(Site.Description);
        await using var browser = await Browser.StartAsync();
        var url = Site.Description.Dashboards!.UrlOf("witness");
        var page = await browser.SignInAsync(url, "ann", "the-password");
        await browser.CheckAsync(page, "buttons");

        await PressAsync("guest?vm=200", "Protect", "wiki", "was added");
        await PressAsync("guest?vm=tickets", "Stop", "wants tickets stopped", "tickets was stopped");
        await PressAsync("guest?vm=tickets", "Start", "tickets starts on", "tickets runs on");
        await PressAsync("guest?vm=mail", "Move to rainbowdash", "moves mail from applejack", "mail runs on rainbowdash");
        await PressAsync("", "Standby", "mail moves to applejack", "rainbowdash has no VMs");
        await PressAsync("", "End standby", "ends standby", "was ended");
        await PressAsync("", "Maintenance: pause failover", "nothing is started", "Maintenance is on");
        await page.GotoAsync($"{url}act?do=Stop&vm=mail");
        await Expect(page.Locator("#action")).ToContainTextAsync("Not possible maintenance, set by ann (dashboard)");
        await browser.CheckAsync(page, "refused");
        await PressAsync("", "End maintenance", "ends maintenance", "Maintenance was ended");
        await ShellAsync($"{actorha} power off rainbowdash --force --yes");
        await PressAsync("", "Power on", "powers rainbowdash on", "rainbowdash came back");

        Assert.DoesNotContain("pbkdf2", await ShellAsync($"{actorha} history --json --kind dashboard"));
        Assert.True((await Lab.RefereeAsync()).Clean);
        Site.IsUnfinished = false;

        async Task PressAsync(string path, string button, string preview, string result)
        {
            await page.GotoAsync($"{url}{path}");
            await page.GetByRole(AriaRole.Link, new() { Name = button, Exact = true }).Last.ClickAsync();
            await Expect(page.Locator("#action")).ToContainTextAsync(preview);
            await browser.CheckAsync(page, $"ask-{button}");
            await page.ClickAsync("#action button");
            foreach (var text in new[] { "Done", result, "ann (dashboard)" }) await Expect(page.Locator("main")).ToContainTextAsync(text);
            await browser.CheckAsync(page, $"done-{button}");
            Say($"{button}: {result}");
        }
    }

    private async Task<string> ShellAsync(string line) => (await Lab.AskAsync("inside", "applejack", "sh", "-c", line)).Text;
}
