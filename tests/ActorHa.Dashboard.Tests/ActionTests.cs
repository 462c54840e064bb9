using ActorHa.Testing;
using ActorHa.Configuration;
using ActorHa.Core;
using Microsoft.Playwright;

namespace ActorHa.Dashboard.Tests;

/// <summary>Who may use the buttons, in Chromium at the width of a phone.</summary>
public sealed class ActionTests
{
    private const string Stop = "/act?do=Stop&vm=vm000";

    [NeedsFact("chromium")]
    public async Task A_viewer_a_missing_token_another_origin_and_an_ended_session_are_refused()
    {
        await using TestServer server = await TestServer.StartAsync(isSecure: true), other = await TestServer.StartAsync(isSecure: true);
        other.Users = server.Users = [User("ann", DashboardRole.Operator), User("bob", DashboardRole.Viewer)];
        await using var browser = await Browser.StartAsync();
        var page = await browser.SignInAsync(server.Url, "Ann", "ann");
        var token = await TokenAsync(page);
        foreach (var (name, password) in new[] { ("bob", "bob"), ("", TestServer.Password) })
        {
            var viewer = await browser.SignInAsync(server.Url, name, password);
            Assert.Equal((0, 403), (await viewer.Locator(".buttons").CountAsync(), await PostAsync(viewer, server, token)));
        }

        Assert.Equal(400, await PostAsync(page, server, ""));
        var second = await browser.SignInAsync(server.Url, "ann", "ann");
        Assert.Equal(400, await PostAsync(page, server, await TokenAsync(second)));

        // Another port of the same host is sent the cookies. They are worth nothing to another member.
        Assert.Equal(401, (await page.GotoAsync($"{other.Url}"))!.Status);
        await page.RouteAsync($"{other.Url}form", route => route.FulfillAsync(new() { ContentType = "text/html", Body = "<p>other" }));
        await page.GotoAsync($"{other.Url}form");
        Assert.Equal(403, await PostAsync(page, server, token));
        Assert.Empty(server.Given);
        Assert.Equal(302, await PostAsync(page, server, token));

        var copy = await page.Context.CookiesAsync();
        await page.GetByText("Sign out").ClickAsync();
        await page.WaitForSelectorAsync("[name=password]");
        await browser.CheckAsync(page, "sign-in-with-users");
        await server.StopAsync();
        await server.ListenAsync();
        await page.Context.AddCookiesAsync(copy.Select(c => new Cookie { Name = c.Name, Value = c.Value, Domain = c.Domain, Path = "/" }));
        Assert.Equal(401, await PostAsync(page, server, token));

        token = await TokenAsync(second);
        await second.GotoAsync($"{server.Url}health");
        server.Users = [];
        Assert.Equal(401, await PostAsync(second, server, token));
        Assert.Equal([(new DashboardAction(DashboardActionKind.Stop, "vm000"), "ann (dashboard)")], server.Given);
    }

    internal static DashboardUser User(string name, DashboardRole role) => new(name, role, $"{PasswordHash.Of(name, rounds: 10)}");

    private static async Task<string> TokenAsync(IPage page)
    {
        await page.GotoAsync($"{new Uri(new(page.Url), Stop)}");
        return await page.InputValueAsync("[name=token]");
    }

    /// <summary>Submits a form from the page that is open.</summary>
    private static async Task<int> PostAsync(IPage page, TestServer server, string token)
    {
        const string submit = """
            ([action, value]) => {
              const form = Object.assign(document.createElement('form'), { method: 'post', action });
              form.append(Object.assign(document.createElement('input'), { name: 'token', value }));
              window.isOld = true;
              document.head.appendChild(form).submit();
            }
            """;
        var answer = await page.RunAndWaitForResponseAsync(
            () => page.EvaluateAsync(submit, new[] { $"{new Uri(server.Url, Stop)}", token }), r => r.Request.Method == "POST");
        await page.WaitForFunctionAsync("() => !window.isOld && document.readyState === 'complete'");
        return answer.Status;
    }
}
