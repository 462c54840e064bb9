using ActorHa.Core;
using ActorHa.Testing;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ActorHa.Dashboard.Tests;

/// <summary>What an operator and a viewer meet in Chromium, at the width of a phone.</summary>
public sealed class SessionPageTests
{
    private const string Stop = "act?do=Stop&vm=vm000";

    [NeedsFact("chromium")]
    public async Task A_double_tap_gives_the_command_once()
    {
        await using var server = await StartAsync();
        await using var browser = await Browser.StartAsync();
        var page = await browser.SignInAsync(server.Url, "ann", "ann");
        await page.GotoAsync($"{server.Url}{Stop}");

        // A form's second submission is a request of its own only after the first has left, so the answer to that is withheld.
        await page.RouteAsync(
            url => url.Contains(Stop, StringComparison.Ordinal),
            route => route.Request.Method == "POST" ? NoAnswerAsync(route) : route.ContinueAsync());
        const string Tap = """
            () => new Promise(resolve => {
              addEventListener('submit', event => resolve(!event.defaultPrevented), { once: true });
              document.querySelector('#action button').click();
            })
            """;
        Assert.Equal((true, false), (await page.EvaluateAsync<bool>(Tap), await page.EvaluateAsync<bool>(Tap)));

        static Task NoAnswerAsync(IRoute route) => route.FulfillAsync(new() { Status = 204 });
    }

    [NeedsFact("chromium")]
    public async Task A_viewer_is_led_to_the_sign_in_page()
    {
        await using var server = await StartAsync();
        await using var browser = await Browser.StartAsync();
        var page = await browser.SignInAsync(server.Url, "", TestServer.Password);
        await page.GetByRole(AriaRole.Link, new() { Name = "Sign in as another user" }).ClickAsync();
        await Expect(page.Locator("[name=user]")).ToBeVisibleAsync();

        Assert.Equal(403, (await page.GotoAsync($"{server.Url}{Stop}"))!.Status);
        await Expect(page.GetByRole(AriaRole.Alert)).ToHaveTextAsync("Only operators may do this. Sign in as one.");
        await Expect(page.Locator("[name=password]")).ToBeVisibleAsync();
    }

    [NeedsFact("chromium")]
    public async Task An_open_page_says_that_its_session_has_ended()
    {
        await using var server = await StartAsync();
        await using var browser = await Browser.StartAsync();
        var page = await browser.SignInAsync(server.Url, "ann", "ann");
        server.Users = [ActionTests.User("bob", DashboardRole.Operator)];
        await Expect(page.GetByText("Your session has ended")).ToBeVisibleAsync();
    }

    [NeedsFact("chromium")]
    public async Task From_and_to_are_in_the_browsers_time()
    {
        await using var server = await TestServer.StartAsync();
        await using var browser = await Browser.StartAsync(TestServer.Password);
        var page = await browser.OpenAsync(new(server.Url, "/history"), Browser.Phone, timeZone: "Asia/Kolkata");
        await page.GetByLabel("From").FillAsync("2026-03-01T10:00");
        await page.GetByLabel("To", new() { Exact = true }).FillAsync("2026-03-01T11:00");
        await page.GetByRole(AriaRole.Button, new() { Name = "Filter" }).ClickAsync();
        await page.WaitForURLAsync(url => url.Contains("from=2026", StringComparison.Ordinal));

        var from = new DateTimeOffset(2026, 3, 1, 4, 30, 0, TimeSpan.Zero);
        Assert.Equal((from, from.AddHours(1)), (server.LastFilter!.Since, server.LastFilter.Until));
        await Expect(page.GetByLabel("From")).ToHaveValueAsync("2026-03-01T10:00");
        await browser.CheckAsync(page, "from-and-to");
    }

    private static async Task<TestServer> StartAsync()
    {
        var server = await TestServer.StartAsync(isSecure: true);
        server.Users = [ActionTests.User("ann", DashboardRole.Operator)];
        return server;
    }
}
