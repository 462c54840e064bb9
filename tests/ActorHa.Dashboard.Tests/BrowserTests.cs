using ActorHa.Testing;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ActorHa.Dashboard.Tests;

/// <summary>The pages in Chromium, with clusters that the lab cannot have. The site tests show them during a real failover.</summary>
public sealed class BrowserTests
{
    [NeedsFact("chromium")]
    public async Task Markup_in_names_and_messages_stays_text()
    {
        const string markup = "\"'><img src=x id=injected><script>x()</script>";
        await using var server = await TestServer.StartAsync();
        (server.Shown, server.History) = (Pictures.Troubled(text: markup), Pictures.History(markup));
        await using var browser = await Browser.StartAsync(TestServer.Password);
        var name = Uri.EscapeDataString(markup);
        foreach (var path in new[] { "/", $"/history?vm={name}", $"/guest?vm=vm000{name}", "/alarms/vm-waits" })
        {
            var page = await browser.OpenAsync(new(server.Url, path), Browser.Phone);
            await Expect(page.Locator("main")).ToContainTextAsync(markup);
            await Expect(page.Locator("#injected, body script")).ToHaveCountAsync(0);
            await browser.CheckAsync(page, $"markup{path.Length}");
        }
    }

    [NeedsFact("chromium")]
    [Trait("Length", "Medium")]
    public async Task A_healthy_site_an_outage_and_100_guests_are_accessible_and_six_guests_fit_a_laptop()
    {
        const int LaptopWidth = 1366, LaptopHeight = 768;
        await using var server = await TestServer.StartAsync(isSecure: true);
        server.Users = [ActionTests.User("ann", Core.DashboardRole.Operator)];
        await using var browser = await Browser.StartAsync();
        var page = await browser.SignInAsync(server.Url, "ann", "ann");
        await ShowAsync("healthy", Pictures.WithBmcs(6), "After a crash or a hang, yes");
        Assert.Equal(LaptopHeight, await page.EvaluateAsync<int>("document.documentElement.scrollHeight"));
        await ShowAsync("outage", Pictures.PulledCord(), "3 VMs are down");
        await page.FillAsync("#find", "pve2 protected");
        await Expect(page.Locator("[data-vm]:visible")).ToHaveCountAsync(3);
        await page.FillAsync("#find", "");
        await ShowAsync("100-guests", Pictures.Healthy(100), "100/100");

        async Task ShowAsync(string name, DashboardSnapshot picture, string headline)
        {
            server.Shown = picture;
            await Expect(page.Locator("#answer")).ToContainTextAsync(headline);
            foreach (var width in new[] { Browser.Phone, LaptopWidth })
            {
                await page.SetViewportSizeAsync(width, LaptopHeight);
                await browser.CheckAsync(page, name);
            }
        }
    }

    [NeedsFact("chromium")]
    public async Task With_200_VMs_trouble_comes_first_a_VM_is_found_by_keyboard_and_updates_keep_the_search()
    {
        await using var server = await TestServer.StartAsync();
        var picture = server.Shown = Pictures.Healthy(200);
        await using var browser = await Browser.StartAsync(TestServer.Password);
        var page = await browser.OpenAsync(server.Url, Browser.Phone, ColorScheme.Dark);
        await Expect(page.Locator("[data-vm]")).ToHaveCountAsync(200);

        Change("vm199", vm => vm with { State = Ports.Api.VmState.Failed, Condition = Core.GuestCondition.NeedsPerson });
        await Expect(page.Locator("[data-vm]").First).ToContainTextAsync("failed");

        for (var i = 0; i < 20 && await page.Locator("#find:focus").CountAsync() == 0; i++) await page.Keyboard.PressAsync("Tab");
        await page.Keyboard.TypeAsync("vm150");
        await Expect(page.Locator("[data-vm]:visible")).ToHaveCountAsync(1);
        Change("vm150", vm => vm with { Reason = "a backup is running" });
        await Expect(page.Locator("[data-vm]:visible")).ToContainTextAsync("a backup is running");
        await Expect(page.Locator("#find")).ToBeFocusedAsync();

        void Change(string name, Func<Ports.Api.VmDto, Ports.Api.VmDto> change) => server.Shown = picture = picture with
        {
            Status = picture.Status with { Vms = [.. picture.Status.Vms.Select(vm => vm.Name == name ? change(vm) : vm)] },
        };
    }

    [NeedsFact("chromium")]
    public async Task A_page_is_stale_while_its_agent_is_gone_or_hangs_and_links_to_the_others()
    {
        await using var server = await TestServer.StartAsync();
        await using var browser = await Browser.StartAsync(TestServer.Password);
        var page = await browser.OpenAsync(server.Url);
        var stale = page.GetByText("This page is out of date");
        await Expect(stale).ToBeHiddenAsync();

        await server.StopAsync();
        await Expect(stale).ToBeVisibleAsync();
        await Expect(page.GetByRole(AriaRole.Link, new() { Name = "Open pve1" }))
            .ToHaveAttributeAsync("href", "https://pve1.example.org:7443/");
        server.Shown = Pictures.Troubled();
        await server.ListenAsync();
        await Expect(stale).ToBeHiddenAsync();
        await Expect(page.Locator("[data-vm=tickets]")).ToContainTextAsync("waits for memory");

        using var goesOn = new ManualResetEventSlim();
        server.OnPicture = () => goesOn.Wait(TimeSpan.FromMinutes(1));
        await Expect(stale).ToBeVisibleAsync();
        await browser.CheckAsync(page, "stale");
        goesOn.Set();
        await Expect(stale).ToBeHiddenAsync();
        server.OnPicture = () => { };
    }
}
