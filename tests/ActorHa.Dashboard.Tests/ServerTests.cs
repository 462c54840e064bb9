using System.Net;
using System.Text.RegularExpressions;
using ActorHa.Ports.Api;

namespace ActorHa.Dashboard.Tests;

/// <summary>What the server answers, and what that costs the agent.</summary>
public sealed class ServerTests
{
    private static TheoryData<string, DashboardSnapshot, string> Answers()
    {
        var well = Pictures.Healthy();
        DashboardSnapshot First(Func<HostForecastDto, HostForecastDto> change) =>
            well with { Forecast = well.Forecast with { Hosts = [change(well.Forecast.Hosts[0]), well.Forecast.Hosts[1]] } };
        var down = new SituationDto("", "tickets is down", "It waits for memory.", null, AreGuestsDown: true);
        return new()
        {
            { "all is well", well, "Yes" },
            { "a VM is not meant to", First(host => host with { Vms = [new("a", null, null, "", Intended: true)] }), "Yes" },
            { "a VM has no room", First(host => host with { Vms = [new("a", null, null, "", Intended: false)] }), "No" },
            { "a BMC", First(host => host with { Caveat = "it dies with its host" }), "After a crash or a hang, yes" },
            { "it starts", well with { Status = well.Status with { Starting = true, Quorate = false } }, "Starting" },
            { "a VM is down already", well with { Status = well.Status with { Situation = down } }, "tickets is down" },
            { "observe mode", well with { Status = well.Status with { Observing = true } }, "No" },
            { "no quorum", well with { Status = well.Status with { Quorate = false } }, "Unknown" },
        };
    }

    [Fact]
    public void The_first_glance_says_whether_everything_would_come_back() =>
        Assert.All(Answers(), row => Assert.Equal((row[0], row[2]), (row[0], ((DashboardSnapshot)row[1]).Headline.Word)));

    [Fact]
    public async Task A_timeline_ends_when_the_guest_answers_for_each_VM_whose_answer_is_known()
    {
        await using var server = await TestServer.StartAsync();
        using var client = server.Client();
        var steps = Regex.Matches(await client.GetStringAsync("/history"), "<li>.*?</li>", RegexOptions.Singleline).Select(m => m.Value);
        Assert.Contains("<span>4.2", Assert.Single(steps, step => step.Contains("guest answers", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Health_follows_the_rule_of_status_and_needs_no_password()
    {
        await using var server = await TestServer.StartAsync(isSecure: true);
        using var client = server.Client();
        Assert.Equal("healthy\n", await client.GetStringAsync("/health"));
        server.Shown = Pictures.Troubled();
        server.Advance(TimeSpan.FromSeconds(1));
        using var answer = await client.GetAsync("/health");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        Assert.DoesNotContain("tickets", await answer.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("POST")]
    [InlineData("PUT")]
    [InlineData("DELETE")]
    public async Task The_dashboard_is_read_only(string method)
    {
        await using var server = await TestServer.StartAsync();
        using var client = server.Client();
        using var answer = await client.SendAsync(new HttpRequestMessage(new(method), "/"));
        Assert.Equal(HttpStatusCode.MethodNotAllowed, answer.StatusCode);
    }

    [Fact]
    public async Task Many_clients_share_one_picture_which_is_not_made_on_a_thread_of_the_pool()
    {
        await using var server = await TestServer.StartAsync();
        using var client = server.Client();
        var (pictures, onPool, began) = (0, false, TimeProvider.System.GetTimestamp());
        server.OnPicture = () => (pictures, onPool) = (pictures + 1, onPool || Thread.CurrentThread.IsThreadPoolThread);
        await Task.WhenAll(Enumerable.Range(0, 60).Select(i => client.GetStringAsync(i % 2 == 0 ? "/" : "/metrics")));
        Assert.InRange(pictures, 1, 1 + (2 * TimeProvider.System.GetElapsedTime(began).TotalSeconds));
        Assert.False(onPool);
    }

    [Fact]
    public async Task A_full_worker_refuses_more()
    {
        using var release = new ManualResetEventSlim();
        using var worker = new ThrottledWorker("test", maxWaiting: 2);
        var jobs = Enumerable.Range(0, 4).Select(_ => worker.RunAsync(() => release.Wait(TimeSpan.FromMinutes(1)))).ToList();
        Assert.Contains(jobs, job => job.Exception?.InnerException is DashboardBusyException);
        release.Set();
        Assert.True(await jobs[0]);
    }

    [Fact]
    public async Task Filters_reach_the_agent_and_pages_go_both_ways_by_position()
    {
        await using var server = await TestServer.StartAsync();
        server.History = server.History with { Entries = [server.History.Entries[0] with { Position = 39 }] };
        using var client = server.Client();
        var page = await client.GetStringAsync("/history?vm=vm001&host=pve1&kind=fence&hours=24&to=2099-01-02T03:04%2B01:00");
        var to = new DateTimeOffset(2099, 1, 2, 2, 4, 0, TimeSpan.Zero);
        Assert.Equal(("vm001", "pve1", "fence"), (server.LastFilter!.Vm, server.LastFilter.Host, server.LastFilter.Kinds.Single()));
        Assert.InRange(DateTimeOffset.UtcNow - server.LastFilter.Since!.Value, TimeSpan.FromHours(24), TimeSpan.FromHours(25));

        page = await FollowAsync("Older");
        Assert.Equal(("vm001", to, 39), (server.LastFilter.Vm, server.LastFilter.Until, server.LastFilter.Before));
        await FollowAsync("Newer");
        Assert.Equal((to, null, 39), (server.LastFilter.Until, server.LastFilter.Before, server.LastFilter.Behind));

        Task<string> FollowAsync(string link) =>
            client.GetStringAsync(WebUtility.HtmlDecode(Regex.Match(page, $"href=\"([^\"]*)\">{link}").Groups[1].Value));
    }

    [Theory]
    [InlineData("kind=%00x", "kind: found")]
    [InlineData("hours=-99999999999", "hours: found \"-99999999999\", expected one of 1, 24")]
    [InlineData("from=soon", "from: found \"soon\", expected a time")]
    [InlineData("from=2027-03-02&to=2027-03-01", "expected a time after")]
    [InlineData("older-than=-1", "expected a number")]
    [InlineData("vm=a&vm=b", "expected one value")]
    [InlineData("guest=mail", "filter: found \"guest\", expected one of vm, host")]
    public async Task A_filter_that_is_not_understood_is_refused(string query, string why)
    {
        await using var server = await TestServer.StartAsync();
        using var client = server.Client();
        using var answer = await client.GetAsync($"/history?{query}");
        Assert.Equal((HttpStatusCode.BadRequest, null), (answer.StatusCode, server.LastFilter));
        Assert.Contains(why, await answer.Content.ReadAsStringAsync());
    }
}
