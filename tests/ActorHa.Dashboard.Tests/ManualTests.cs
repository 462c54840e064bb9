using System.Text.RegularExpressions;
using ActorHa.Core;
using ActorHa.Dashboard.Pages;
using ActorHa.Testing;
using static Microsoft.Playwright.Assertions;

namespace ActorHa.Dashboard.Tests;

public sealed class ManualTests
{
    [Fact]
    public async Task Every_link_that_is_reached_from_a_runbook_leads_to_its_page_and_section()
    {
        await using var server = await TestServer.StartAsync();
        using var client = server.Client();
        Queue<string> links = new(Enum.GetValues<AlarmKind>().Select(kind => PageText.RunbookOf(kind.Name())).Append("/alarms/"));
        Dictionary<string, string> pages = [];
        while (links.TryDequeue(out var link))
        {
            var route = link.Split('#')[0];
            if (!pages.TryGetValue(route, out var text))
            {
                text = pages[route] = (await client.GetStringAsync(route)).Split("id=\"runbook\"")[1].Split("</article>")[0];
                foreach (Match found in Regex.Matches(text, "href=\"(?!https:)([^\"]*)\"")) links.Enqueue(found.Groups[1].Value);
            }
            Assert.Contains(link.Split('#') is [_, var anchor] ? $"id=\"{anchor}\"" : "<h1", text);
        }

        Assert.Contains("/manual/recover", pages.Keys);
        Assert.Contains(pages.Values, text => text.Contains("(/usr/share/doc/actorha/SECURITY.md)"));
    }

    [NeedsFact("chromium")]
    public async Task On_a_phone_the_runbook_of_a_lost_majority_leads_to_the_last_host()
    {
        await using var server = await TestServer.StartAsync();
        await using var browser = await Browser.StartAsync(TestServer.Password);
        var page = await browser.OpenAsync(new(server.Url, "/alarms/not-quorate"), Browser.Phone);

        await page.Locator("a[href$='the-last-host']").First.ClickAsync();

        await Expect(page.Locator("#section-the-last-host")).ToBeInViewportAsync();
        await browser.CheckAsync(page, "recover");
    }
}
