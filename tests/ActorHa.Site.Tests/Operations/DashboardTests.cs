using ActorHa.Dashboard.Tests;
using ActorHa.Lab;
using Microsoft.Playwright;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace ActorHa.Site.Tests;

/// <summary>Every member serves the dashboard with TLS and a password, and the witness keeps no history database.</summary>
public sealed class DashboardSite : SiteUnderTest
{
    public SiteDescription Description { get; private set; } = new();

    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override string? Missing => Needs.Missing("chromium");

    protected override SiteDescription Describe(SiteDescription site) =>
        Description = site with { LightWitness = true, Dashboards = LabDashboards.For(site, isSecure: true) };
}

/// <summary>The dashboard and the forecast before, during and after a failover, on a desktop in light and on a phone in dark.</summary>
public sealed class DashboardTests(DashboardSite site, ITestOutputHelper output) : SiteTests<DashboardSite>(site, output)
{
    [SiteFact("chromium")]
    [Trait("Length", "Long")]
    public async Task The_pages_follow_a_failover_that_ends_as_the_forecast_said()
    {
        using var forwarder = new DashboardForwarder(Site.Description);
        await using var browser = await Browser.StartAsync();
        IPage[] pages = [await SignInAsync(browser, "rainbowdash"), await SignInAsync(browser, "witness", Browser.Phone, ColorScheme.Dark)];
        var doomed = await SignInAsync(browser, "applejack");
        await Expect(doomed.Locator("footer")).ToContainTextAsync("witness");
        var forecast = await ForecastAsync();
        Assert.Equal(["mail", "lists"], forecast.Hosts[0].Vms.Where(vm => vm.Target == "rainbowdash").Select(vm => vm.Vm));
        await AllShowAsync(
            "before", (".answer", "No. 1 VM would stay down if applejack died."), ("[data-vm=tickets]", "waits for memory"));
        Assert.Equal(200, await HealthAsync(pages[0]));

        // Without an answer of the chassis the failover stays open, for as long as the browser needs.
        await Lab.ChassisAsync("silent", "on");
        await Lab.PowerOffAsync("applejack");
        await Expect(doomed.GetByText("This page is out of date")).ToBeVisibleAsync();
        Say("the page of applejack is stale");
        var link = doomed.GetByRole(AriaRole.Link, new() { Name = "Open rainbowdash" });
        await Expect(link).ToHaveAttributeAsync("href", Site.Description.Dashboards!.UrlOf("rainbowdash").ToString());
        await AllShowAsync(
            "during", (".answer", "lists, mail, monitor, tickets are down"), ("[data-vm=mail]", "lost"), (".next", "actorha"));
        await Lab.ChassisAsync("silent", "off");

        await AllShowAsync(
            "after", (".answer", "rainbowdash has taken over"), (".next", "no-tolerance"), ("[data-vm=tickets]", "waiting"));
        var vms = (await Running.StatusAsync("witness"))!.Vms;
        Assert.All(forecast.Hosts[0].Vms, vm => Assert.Equal(vm.Target, vms.Single(real => real.Name == vm.Vm).Host));
        Assert.Equal(503, await HealthAsync(pages[0]));
        foreach (var page in pages) await page.GetByRole(AriaRole.Navigation).GetByText("History").ClickAsync();
        foreach (var page in pages) await page.GetByText("Evidence", new() { Exact = true }).PressAsync("Enter");
        await AllShowAsync("history", (".failover", "started on rainbowdash"), (".failover .evidence:visible >> nth=-1", "off"));
        await Expect(pages[0].Locator(".group").First).ToContainTextAsync("Fencing of applejack");
        await pages[0].GetByLabel("VM").First.SelectOptionAsync("lists");
        await pages[0].GetByRole(AriaRole.Button, new() { Name = "Filter" }).ClickAsync();
        await Expect(pages[0].Locator("#entries")).Not.ToContainTextAsync("mail runs on");
        await Expect(pages[0].Locator("#entries")).ToContainTextAsync("lists runs on rainbowdash");

        await Site.PowerOnAsync("applejack");
        await Expect(doomed.GetByText("This page is out of date")).ToBeHiddenAsync();
        Assert.Equal(1, (await ForecastAsync()).PastFailovers);
        Assert.True((await Lab.RefereeAsync()).Clean);
        Site.IsUnfinished = false;

        async Task AllShowAsync(string name, params (string Selector, string Text)[] expected)
        {
            foreach (var page in pages)
            {
                foreach (var (selector, text) in expected) await Expect(page.Locator(selector)).ToContainTextAsync(text);
                await browser.CheckAsync(page, name);
            }
            Say($"both pages show what is {name}");
        }
    }

    private static Task<int> HealthAsync(IPage page) => page.EvaluateAsync<int>("fetch('/health').then(answer => answer.status)");

    private async Task<IPage> SignInAsync(
        Browser browser, string member, int width = Browser.Desktop, ColorScheme scheme = ColorScheme.Light)
    {
        var page = await browser.OpenAsync(Site.Description.Dashboards!.UrlOf(member), width, scheme);
        if (width == Browser.Phone) await browser.CheckAsync(page, "sign-in");
        await page.GetByLabel("Password").FillAsync(LabDashboards.Password);
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator(".live")).ToContainTextAsync(member);
        return page;
    }
}
