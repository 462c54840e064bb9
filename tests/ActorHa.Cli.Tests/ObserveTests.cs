using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests;

public sealed class ObserveTests
{
    private static readonly StatusDto Observing =
        new("pony", "applejack", "host", true, "", 1, 9, 1, new(false), [], [], [], []) { Observing = true, GivingBack = [] };

    [Fact]
    public async Task Protect_lists_what_is_missing_and_sends_nothing_unless_it_is_confirmed_and_possible()
    {
        await using var agent = await FakeAgent.StartAsync();
        var ready = new ReadinessDto(true, [], ["applejack has no libvirt hook"], ["mail is adopted"]);
        agent.Answers["POST /protect"] = new CommandResult(true, "protected", 10);
        agent.Answers["GET /protect"] = ready with { Obstacles = ["witness has not joined yet"] };
        var refused = await Run.Plain(agent, "protect", "--yes");
        const string missing = "Still missing:\n  applejack has no libvirt hook\n";
        Assert.Equal((ExitCodes.Refused, missing, "refused: witness has not joined yet\n"), refused);

        agent.Answers["GET /protect"] = ready;
        Assert.Equal(ExitCodes.Bad, (await Run.Plain(agent, "protect")).Item1);
        Assert.DoesNotContain(agent.Heard, heard => heard.Item1 == "POST /protect");
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "protect", "--yes")).Item1);
        Assert.Contains(agent.Heard, heard => heard.Item1 == "POST /protect");
    }

    [Fact]
    public async Task Protect_waits_for_a_report_that_is_due()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["POST /protect"] = new CommandResult(true, "protected", 10);
        agent.Answers["GET /protect"] = new ReadinessDto(true, ["applejack has not said yet"], [], []) { IsReportDue = true };
        var protect = Run.Plain(agent, "protect", "--yes");
        while (!protect.IsCompleted && agent.Heard.Count < 2) await Task.Delay(10);
        agent.Answers["GET /protect"] = new ReadinessDto(true, [], [], []);
        Assert.Equal(ExitCodes.Ok, (await protect).Item1);
    }

    [Fact]
    public async Task Unprotect_succeeds_only_when_every_host_has_finished()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["POST /unprotect"] = new CommandResult(true, "given back", 10);
        var off = new MemberDto("rainbowdash", "host", "powered-off", 1, false, false, false, null, 1, null, 0, 0, 0);
        agent.Answers["GET /status"] = Observing with { GivingBack = ["rainbowdash"], Members = [off] };
        var (code, _, error) = await Run.Plain(agent, "unprotect", "--yes");
        Assert.Equal(ExitCodes.NeedsAttention, code);
        Assert.Contains("not finished on rainbowdash", error);

        agent.Answers["GET /status"] = Observing;
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "unprotect", "--yes")).Item1);
    }

    [Fact]
    public async Task The_report_tells_a_mistake_and_the_timer_that_would_have_avoided_it()
    {
        await using var agent = await FakeAgent.StartAsync();
        var failover = new TrialFailoverDto(false, 2000, 2300, new Dictionary<string, string> { ["mail"] = "rainbowdash" });
        var outage = new OutageDto("applejack", null, ["lists", "mail"], failover, "", "came-back", 3100, null, true);
        agent.Answers["GET /report"] = new ReportDto(true, null, [outage], 0, [], [new("suspect-after", 2000, 3300)]);
        var (_, said, _) = await Run.Plain(agent, "report");
        Assert.Contains("started mail on rainbowdash after about 2.3 s", said);
        Assert.Contains("lists would have waited", said);
        Assert.Contains("applejack would have been powered off, and came back by itself after 3.1 s", said);
        Assert.Contains("suspect-after = 3300ms (configured: 2000ms, too short)", said);
    }
}
