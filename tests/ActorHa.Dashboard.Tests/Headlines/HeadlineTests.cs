using System.Net;
using System.Text.Json;
using ActorHa.Agent;
using ActorHa.Agent.Notifications;
using ActorHa.Cli;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.Testing;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;
using ActorHa.World;

namespace ActorHa.Dashboard.Tests;

/// <summary>In each state of a simulated site, all views begin with the same true sentences.</summary>
public sealed class HeadlineTests(ITestOutputHelper output)
{
    public static TheoryData<string> States => [.. HeadlineState.All.Select(state => state.Name)];

    [Theory]
    [MemberData(nameof(States))]
    public async Task All_views_say_what_is_down_why_and_the_next_step(string name)
    {
        var state = HeadlineState.Named(name);
        using var site = state.Begin();
        var (picture, headline) = (site.Views.Picture(), site.Views.Picture().Headline);
        var (code, status) = await site.Views.RunAsync("status");
        output.WriteLine(status);

        Assert.StartsWith(state.Headline, headline.Word);
        Assert.All(state.Why, words => Assert.Contains(words, headline.Sentence, StringComparison.OrdinalIgnoreCase));
        Assert.Equal(state.Command, headline.Command);
        Assert.Equal(state.Headline == "Yes" ? ExitCodes.Ok : ExitCodes.NeedsAttention, code);
        AssertStatus(state, headline, status);
        await AssertDashboardAsync(state, picture);
        await AssertFoldedAlarmsAsync(state, site.Views);
        Assert.Equal(state.Sent, site.Views.Notified.Select(notice => notice.Name));
    }

    [Fact]
    public void A_guest_that_fails_on_both_hosts_stays_in_the_headline_while_it_is_tried_again()
    {
        using var site = HeadlineState.Named("healthy").Begin();
        foreach (var host in new[] { SimulatedOutage.First, SimulatedOutage.Second }) site[host].CannotStart.Add(new("mail"));
        var first = site.World[SimulatedOutage.First];
        WorldModel.EndVm(first, first.Hypervisor.ProcessOf(new("mail"))!, byGuest: false);
        site.Run(120);

        for (var seconds = 0; seconds < 600; seconds += 5)
        {
            Assert.Equal("mail is down", site.Views.Picture().Status.Situation?.Headline);
            site.Run(5);
        }
    }

    [Fact]
    public void A_notification_begins_with_the_headline()
    {
        using var site = HeadlineState.Named("a pulled cord").Begin();
        Assert.Equal(site.Views.Picture().Status.Situation!.Text, NotificationText.Body(site.Views.Notified[0])[0]);
    }

    [Fact]
    public void When_the_late_host_has_booted_the_guests_are_back_without_a_further_alarm()
    {
        using var site = HeadlineState.Named("the wait after a boot").Begin();
        site.Run(240);
        Assert.All(site.Views.Picture().Guests, guest => Assert.True(guest.Running));
        Assert.DoesNotContain(site.Views.Notified, notice => notice.Name is "brake" or "vm-waits");
    }

    [Fact]
    public async Task Power_on_gives_the_precaution_about_a_lowered_vote_before_it_asks()
    {
        using var site = HeadlineState.Named("a lowered vote").Begin();
        var screen = await RunAsync("power", "on", "applejack");
        Assert.Matches(@"(?s)^rainbowdash has .* only without the QDevice\. Check .*Switch applejack on\?", screen);
        Assert.Contains("Proxmox VE's quorum: only without the QDevice on rainbowdash", await RunAsync("status"));

        async Task<string> RunAsync(params string[] words) => (await site.Views.RunAsync(words)).Text;
    }

    [Theory]
    [InlineData(AlarmKind.LifeOver)]
    [InlineData(AlarmKind.DeviceNotBelieved)]
    [InlineData(AlarmKind.StrayVm)]
    [InlineData(AlarmKind.VmDisks)]
    [InlineData(AlarmKind.NobodyIsTold)]
    public void Some_alarms_are_never_folded(AlarmKind alarm) =>
        Assert.DoesNotContain(Enum.GetValues<SituationKind>(), cause => AlarmFolding.Explains(cause, alarm, isOfSubject: true));

    [Fact]
    public void The_same_alarm_about_another_member_is_not_folded()
    {
        using var site = HeadlineState.Named("a pulled cord").Begin();
        site.Views.OwnAlarms.Add(AlarmKind.EtcdSilent.Raise("its etcd is silent", SimulatedOutage.Witness));
        site.Run(15);
        Assert.Equal(["vm-down", "etcd-silent"], site.Views.Notified.Select(notice => notice.Name));
    }

    [Fact]
    public async Task The_only_working_host_offers_no_standby_and_says_why_its_guest_is_unprotected()
    {
        using var site = HeadlineState.Named("a pulled cord").Begin();
        var picture = site.Views.Picture();
        Assert.Empty(Pages.DashboardActionText.Of(picture.Status.Members.Single(m => m.Name == SimulatedOutage.Second), picture));
        var blogs = Pages.GuestRow.AllOf(picture).Single(row => row.Id == "blogs");
        Assert.Equal(GuestProtection.Unprotected, blogs.Guest.Protection);
        Assert.NotEmpty(blogs.Guest.Reason);
        Assert.Contains(blogs.Guest.Reason, await PageAsync(picture, "/"));
    }

    [Fact]
    public async Task A_full_disk_makes_every_view_say_that_the_site_is_not_healthy()
    {
        using var site = HeadlineState.Named("healthy").Begin();
        site.Views.OwnAlarms.Add(AlarmKind.DiskFull.Raise("/ of applejack has no space left", SimulatedOutage.First));
        var picture = site.Views.Picture();
        await using var server = await TestServer.StartAsync();
        server.Shown = picture;
        using var client = server.Client();

        Assert.Equal(ExitCodes.NeedsAttention, (await site.Views.RunAsync("status")).Code);
        Assert.Equal(("Probably", HeadlineTone.Warning), (picture.Headline.Word, picture.Headline.Tone));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await client.GetAsync("/health")).StatusCode);
        Assert.Matches(@"(?m)^actorha_healthy\S* 0$", await client.GetStringAsync("/metrics"));
    }

    [Fact]
    public void The_dashboard_calls_no_guest_of_a_silent_host_running()
    {
        using var site = HeadlineState.Named("a pulled cord").Begin();
        var guest = new ListedGuestDto("test", "proxmox", "900", "900", SimulatedOutage.First, true, false, GuestProtection.Ignored, "");
        Assert.Equal("unknown", Assert.Single(Pages.GuestRow.AllOf(site.Views.Picture() with { Guests = [guest] })).State.Text);
    }

    [NeedsTheory("chromium")]
    [InlineData("no majority")]
    [InlineData("the wait after a boot")]
    [Trait("Length", "Medium")]
    public async Task A_browser_shows_the_headline_on_a_desktop_and_a_phone(string name)
    {
        var state = HeadlineState.Named(name);
        using var site = state.Begin();
        await using var server = await TestServer.StartAsync();
        server.Shown = site.Views.Picture();
        await using var browser = await Browser.StartAsync(TestServer.Password);
        foreach (var width in (int[])[Browser.Desktop, Browser.Phone])
        {
            var page = await browser.OpenAsync(server.Url, width);
            await Expect(page.Locator("#answer strong")).ToHaveTextAsync($"{state.Headline}.");
            await browser.CheckAsync(page, name.Replace(' ', '-'));
        }
    }

    [NeedsFact("chromium")]
    public async Task A_phones_first_screen_names_the_guests_that_are_down_also_one_without_failover()
    {
        using var site = HeadlineState.Named("healthy").Begin();
        var before = site.World.Journal.State.Config;
        var tied = before.Vms[new("mail")] with { Failover = false };
        var vms = Enumerable.Range(10, 30).Aggregate(before.Vms, (all, i) => all.Add(new($"accounting-{i}"), tied with { MemoryMb = 1 }));
        site.World[SimulatedOutage.First].Command(new ApplyConfig("text", "more", before with { Vms = vms }, null, "ann"));
        site.Run(30);
        site[SimulatedOutage.First].Supply.SetCord(isIn: false);
        site.Run(15);

        await using var server = await TestServer.StartAsync();
        server.Shown = site.Views.Picture();
        await using var browser = await Browser.StartAsync(TestServer.Password);
        var page = await browser.OpenAsync(server.Url, Browser.Phone);
        await Expect(page.Locator("#answer strong")).ToHaveTextAsync("accounting-10, accounting-11, accounting-12 and 27 more are down.");
        await Expect(page.Locator("#answer strong")).ToBeInViewportAsync(new() { Ratio = 1 });
    }

    private static void AssertStatus(HeadlineState state, StatusHeadline headline, string status)
    {
        var command = state.Command is null ? "" : $"  {state.Command}\n";
        Assert.StartsWith($"{headline.Question} {headline.Word}.\n{headline.Sentence}\n{command}".TrimStart(), status);
        Assert.DoesNotContain("brake", status);
        Assert.Equal(state.Why.Contains("actorha cluster recover"), status.Contains("cluster recover", StringComparison.Ordinal));
        if (status.Contains("NO QUORUM", StringComparison.Ordinal)) Assert.DoesNotContain("being powered off", status);
        Assert.All(state.Folded, alarm => Assert.DoesNotContain($"ALARM {alarm}", status));
    }

    private static async Task AssertDashboardAsync(HeadlineState state, DashboardSnapshot picture)
    {
        var page = await PageAsync(picture, "/");
        Assert.Contains($"<strong>{picture.Headline.Word}.</strong> {picture.Headline.Sentence}", page);
        if (state.Command is not null) Assert.Contains($">{state.Command}</code>", page);
        Assert.DoesNotContain(Pages.Problem.AllOf(picture), problem => state.Folded.Contains(problem.Alarm?.Name));
        var metrics = await PageAsync(picture, "/metrics");
        Assert.All(state.Folded, alarm => Assert.Matches($"\"{alarm}\".*}} [1-9]", metrics));
    }

    /// <summary>The doctor leaves a folded alarm out of its text. Both commands keep it in their JSON.</summary>
    private static async Task AssertFoldedAlarmsAsync(HeadlineState state, SimulatedViews views)
    {
        var status = JsonSerializer.Deserialize<StatusDto>((await views.RunAsync("status", "--json")).Text, ApiContract.Json)!;
        Assert.Equal(state.Folded, status.Alarms.Where(alarm => alarm.Folded).Select(alarm => alarm.Name).Distinct());
        if (status.Situation is not { } situation) return;

        var (doctor, json) = ((await views.RunAsync("doctor")).Text, (await views.RunAsync("doctor", "--json")).Text);
        Assert.StartsWith(situation.Text, doctor);
        Assert.All(state.Folded, alarm => Assert.DoesNotContain($"fix: actorha alarm {alarm}", doctor));

        // The doctor reports not-protected under its check of fencing.
        Assert.All(state.Folded.Except(["not-protected"]), alarm => Assert.Contains($"\"check\": \"{alarm}\"", json));
    }

    private static async Task<string> PageAsync(DashboardSnapshot picture, string path)
    {
        await using var server = await TestServer.StartAsync();
        server.Shown = picture;
        using var client = server.Client();
        return WebUtility.HtmlDecode(await client.GetStringAsync(path));
    }
}
