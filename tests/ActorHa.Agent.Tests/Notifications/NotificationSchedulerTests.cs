using ActorHa.Agent.Notifications;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>What programs get: each thing once, whoever reports it; again ever more rarely; its end.</summary>
public sealed class NotificationSchedulerTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);
    private static readonly NotificationItem Unprotected = new(
        "alarm/not-protected/applejack", "not-protected", "applejack cannot be fenced", Lasts: true);
    private static readonly NotificationItem Recovered = new("recovery/1/17", "recovery", "mail runs on rainbowdash", Lasts: false);
    private static readonly NotificationItem Folded = Unprotected with { FollowsFrom = ["lost/applejack/"] };
    private readonly NotificationScheduler _gateway = new("pony", "witness");
    private readonly List<Notice> _sent = [];
    private TimeSpan _now;

    [Fact]
    public void An_alarm_of_two_members_is_notified_once_and_resolved_when_neither_reports_it()
    {
        Assert.Empty(Step(5, ("applejack", [Unprotected]), ("witness", [Unprotected])));
        Assert.Equal(["Alarm applejack cannot be fenced"], Step(10, ("applejack", [Unprotected]), ("witness", [Unprotected])));
        Assert.Empty(Step(60, ("applejack", []), ("witness", [Unprotected])));
        Assert.StartsWith("End Resolved: ", Assert.Single(Step(60, ("applejack", []), ("witness", []))), StringComparison.Ordinal);
        Assert.Empty(Step(60, ("applejack", []), ("witness", [])));
    }

    [Fact]
    public void The_end_of_an_alarm_does_not_read_like_the_alarm()
    {
        var alarm = Unprotected with { Subject = "applejack" };
        Step(15, ("witness", [alarm]));
        Step(60, ("witness", []));
        Assert.Equal("[pony] ALARM: applejack cannot be fenced", NotificationText.Title(_sent[0]));
        Assert.Equal("To see what to do, run: actorha alarm not-protected", NotificationText.Body(_sent[0])[^1]);
        Assert.Equal("[pony] resolved: not-protected (applejack) has ended", NotificationText.Title(_sent[1]));
        Assert.StartsWith("Resolved: not-protected (applejack) has ended.", NotificationText.Body(_sent[1])[0], StringComparison.Ordinal);
    }

    [Fact]
    public void A_vm_that_is_down_is_sent_as_an_alarm() => Assert.Equal(
        ["Alarm mail does not run"],
        Step(90, ("witness", [new NotificationItem("recovery/1/17/down", NotificationNames.VmDown, "mail does not run", Lasts: false)])));

    [Fact]
    public void An_alarm_under_a_cause_that_nobody_was_told_of_waits_two_minutes()
    {
        Assert.Empty(Step(115, ("witness", [Folded]), ("applejack", [Unprotected])));
        Assert.Single(Step(10, ("witness", [Folded])));
    }

    [Fact]
    public void An_alarm_that_ends_soon_after_its_cause_is_never_sent()
    {
        Assert.Empty(Step(100, ("witness", [Folded])));
        Assert.Empty(Step(30, ("witness", [Unprotected])));
        Assert.Single(Step(60, ("witness", [Unprotected])));
    }

    [Fact]
    public void An_alarm_under_a_guest_that_is_down_is_sent_only_as_a_reminder()
    {
        var down = new NotificationItem("lost/applejack/1/0/down", NotificationNames.VmDown, "mail is down", Lasts: false);
        Assert.Equal(["Alarm mail is down"], Step(3500, ("witness", [Folded, down])));
        Assert.Equal(["Alarm applejack cannot be fenced"], Step(200, ("witness", [Folded])));
    }

    [Fact]
    public void A_brief_alarm_is_not_notified() =>
        Assert.Empty(Enumerable.Range(0, 20).SelectMany(i => Step(5, ("witness", i % 2 == 0 ? [Unprotected] : []))));

    [Fact]
    public void A_lasting_alarm_is_repeated_at_growing_intervals_and_not_for_ever()
    {
        var hours = new List<int>();
        for (var hour = 0; hour < 24 * 9; hour++)
            if (Step(3600, ("witness", [Unprotected])).Count > 0) hours.Add(hour);
        Assert.Equal([0, 1, 4, 24, 48, 72, 96, 120, 144, 168], hours);
    }

    [Fact]
    public void A_failover_is_notified_at_once_and_only_once()
    {
        Assert.Equal(["Recovery mail runs on rainbowdash"], Step(5, ("applejack", [Recovered])));
        Assert.Empty(Step(5, ("applejack", [Recovered]), ("witness", [Recovered])));
        Assert.Empty(Step(90, ("applejack", []), ("witness", [])));
        Assert.Empty(Step(5, ("applejack", [Recovered])));
    }

    [Fact]
    public void A_scheduler_that_takes_over_repeats_nothing_and_still_notifies_the_end()
    {
        Step(5, ("witness", [Unprotected, Recovered]));
        Step(15, ("witness", [Unprotected, Recovered]));
        var next = new NotificationScheduler("pony", "applejack");
        next.Learn(_gateway.Told);
        next.Take(new NotificationReport("applejack", [Unprotected, Recovered], []), TimeSpan.Zero);
        Assert.Empty(next.Step(TimeSpan.FromSeconds(20), Noon));
        foreach (var second in new[] { 30, 59 })
        {
            next.Take(new NotificationReport("applejack", [], []), TimeSpan.FromSeconds(second));
            Assert.Empty(next.Step(TimeSpan.FromSeconds(second), Noon));
        }
        next.Take(new NotificationReport("applejack", [], []), TimeSpan.FromSeconds(61));
        Assert.Equal(NotificationKind.End, Assert.Single(next.Step(TimeSpan.FromSeconds(61), Noon)).Kind);
    }

    /// <summary>A member that has died knows nothing any more. Where nobody reports at all, nothing is known to be over.</summary>
    [Fact]
    public void An_alarm_is_not_resolved_while_no_member_reports()
    {
        Step(5, ("witness", [Unprotected]));
        Assert.Single(Step(15, ("witness", [Unprotected])));
        Assert.Empty(Step(300));
        Assert.Empty(Step(300));
    }

    /// <summary>Time passes, and all report every five seconds.</summary>
    private List<string> Step(int seconds, params (string Member, NotificationItem[] Items)[] reports)
    {
        var notices = new List<Notice>();
        for (var passed = 0; passed < seconds; passed += 5)
        {
            _now += TimeSpan.FromSeconds(5);
            foreach (var (member, items) in reports) _gateway.Take(new NotificationReport(member, items, []), _now);
            notices.AddRange(_gateway.Step(_now, Noon + _now).Where(notice => notice.IsFor(Audience.Programs)));
        }
        _sent.AddRange(notices);
        return [.. notices.Select(n => $"{n.Kind} {n.Text}")];
    }
}
