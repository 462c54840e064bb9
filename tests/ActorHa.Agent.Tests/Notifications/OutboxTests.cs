using System.Collections.Immutable;
using ActorHa.Agent.Notifications;
using ActorHa.Agent.Notifications.Channels;
using ActorHa.Agent.Tests.Os;
using ActorHa.Core;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>Notices are kept until they are taken: the mail server may be the very VM that is being recovered.</summary>
public sealed class OutboxTests : IDisposable
{
    private static readonly ImmutableSortedDictionary<string, NotifyConfig> Ways =
        new[] { "chat", "ops" }
            .ToImmutableSortedDictionary(n => n, _ => new NotifyConfig("command", ImmutableSortedDictionary<string, string>.Empty));

    private readonly TempFolder _folder = new();
    private readonly FakeTimeProvider _time = new();
    private readonly List<string> _taken = [];
    private readonly HashSet<string> _down = [];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_failing_channel_gets_everything_later_and_delays_no_other()
    {
        var outbox = New();
        _down.Add("ops");
        outbox.Put([Notice("1"), Notice("2")], Ways.Keys);
        await outbox.SendAsync(Ways, default);
        Assert.Equal(["chat 1", "chat 2"], _taken);
        _time.Advance(TimeSpan.FromMinutes(3));
        var (target, time, why) = Assert.Single(outbox.Refusing);
        Assert.Equal(("ops", 3, "down", 2), (target, time.TotalMinutes, why, outbox.Waiting));
        _down.Clear();
        await outbox.SendAsync(Ways, default);
        Assert.Equal(["chat 1", "chat 2", "ops 1", "ops 2"], _taken);
        Assert.Empty(outbox.Refusing);
    }

    [Fact]
    public async Task A_failed_delivery_is_retried_with_growing_pauses()
    {
        var outbox = New();
        _down.Add("ops");
        outbox.Put([Notice("1")], ["ops"]);
        var tries = 0;
        for (var second = 0; second < 3600; second += 5)
        {
            var before = _tries;
            await outbox.SendAsync(Ways, default);
            if (_tries > before) tries++;
            _time.Advance(TimeSpan.FromSeconds(5));
        }
        Assert.InRange(tries, 12, 20);
    }

    [Fact]
    public async Task Queued_notifications_survive_an_agent_restart()
    {
        _down.Add("ops");
        var before = New();
        before.Put([Notice("1")], ["ops"]);
        await before.SendAsync(Ways, default);
        _down.Clear();
        await New().SendAsync(Ways, default);
        Assert.Equal(["ops 1"], _taken);
        Assert.Equal(0, New().Waiting);
    }

    [Fact]
    public void A_damaged_outbox_file_is_logged_and_ignored()
    {
        _folder.File("notices.json", "{ half");
        var log = new ListLogger();
        Assert.Equal(0, new NotificationOutbox(_folder.Path, SendAsync, _time, log).Waiting);
        Assert.Contains("notices.json: queued notifications cannot be saved", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_removed_channel_gets_no_more_notifications()
    {
        var outbox = New();
        outbox.Put([Notice("1")], ["ops", "gone"]);
        await outbox.SendAsync(Ways, default);
        Assert.Equal((0, 1), (outbox.Waiting, _taken.Count));
    }

    [Theory]
    [InlineData(true, "ann 1, ann 2, bob 1, bob 2")]
    [InlineData(false, "ann 1, ann 2")]
    public async Task A_refused_recipient_delays_nobody_and_is_tried_again_if_the_refusal_is_temporary(bool isTemporary, string expected)
    {
        var ways = new Dictionary<string, NotifyConfig> { ["ops"] = Channel.Of("mail", ("to.0", "ann"), ("to.1", "bob")) };
        _down.Add("bob");
        var outbox = new NotificationOutbox(_folder.Path, MailAsync, _time, new ListLogger());
        outbox.Put([Notice("1"), Notice("2")], ["ops"]);
        await outbox.SendAsync(ways, default);
        await outbox.SendAsync(ways, default);
        Assert.Equal(["ann 1", "ann 2"], _taken);
        Assert.Equal(isTemporary ? ["ops (bob)"] : [], outbox.Refusing.Select(r => r.Target));
        _down.Clear();
        _time.Advance(TimeSpan.FromMinutes(1));
        await outbox.SendAsync(ways, default);
        Assert.Equal((expected, 0), (string.Join(", ", _taken), outbox.Waiting));

        Task<IReadOnlyList<RefusedRecipient>> MailAsync(string target, NotifyConfig way, Notice notice, CancellationToken cancel)
        {
            _taken.AddRange(way.List("to").Except(_down).Select(to => $"{to} {notice.Text}"));
            return Task.FromResult<IReadOnlyList<RefusedRecipient>>(
                [.. way.List("to").Intersect(_down).Select(to => new RefusedRecipient(to, "no", isTemporary))]);
        }
    }

    [Fact]
    public async Task A_mail_of_which_every_recipient_is_refused_stays_queued()
    {
        IReadOnlyList<RefusedRecipient> all = [new("ann", "554 relay access denied", IsTemporary: false)];
        var outbox = new NotificationOutbox(_folder.Path, (_, _, _, _) => Task.FromResult(all), _time, new ListLogger());
        outbox.Put([Notice("1")], ["ops"]);
        await outbox.SendAsync(new Dictionary<string, NotifyConfig> { ["ops"] = Channel.Of("mail", ("to.0", "ann")) }, default);
        Assert.Equal((1, "the server refused ann (554 relay access denied)"), (outbox.Waiting, Assert.Single(outbox.Refusing).Why));
    }

    [Fact]
    public async Task A_storm_of_48_alarms_in_7_minutes_is_a_few_messages_that_omit_none_and_delay_no_failover()
    {
        var outbox = New();
        for (var turn = 0; turn < 120; turn++)
        {
            if (turn % 7 == 0 && turn < 84) outbox.Put(Enumerable.Range(turn, 4).Select(i => Notice($"<{i}>")), ["ops"]);
            if (turn == 30)
                outbox.Put([Notice("mail runs") with { Kind = NotificationKind.Recovery, Name = NotificationNames.Recovery }], ["ops"]);
            await outbox.SendAsync(Ways, default);
            if (turn == 30) Assert.Equal("ops mail runs", _taken[^1]);
            _time.Advance(TimeSpan.FromSeconds(5));
        }
        Assert.InRange(_taken.Count, 3, 9);
        Assert.Equal((48, 0), (string.Concat(_taken).Count(c => c == '<'), outbox.Waiting));
        _time.Advance(TimeSpan.FromMinutes(15));
        outbox.Put([Notice("a"), Notice("b")], ["ops"]);
        await outbox.SendAsync(Ways, default);
        Assert.Equal(["ops a", "ops b"], _taken.TakeLast(2));
    }

    [Fact]
    public async Task No_limit_delays_the_news_that_a_vm_is_down_and_older_news_does_not_follow_it()
    {
        var outbox = New();
        for (var i = 0; i <= NotificationRateLimiter.Burst; i++)
        {
            outbox.Put([Notice($"mail runs {i}") with { Kind = NotificationKind.Recovery, Name = NotificationNames.Recovery }], ["ops"]);
            await outbox.SendAsync(Ways, default);
        }
        Assert.Equal(1, outbox.Waiting);
        outbox.Put([Notice("mail is down") with { Name = NotificationNames.VmDown }], ["ops"]);
        await outbox.SendAsync(Ways, default);
        Assert.Equal(("ops mail is down", 0), (_taken[^1], outbox.Waiting));
    }

    [Fact]
    public void A_summary_has_the_latest_state_of_each_alarm_and_is_no_alarm_when_all_have_ended()
    {
        Notice About(string topic, NotificationKind kind) => Notice($"{topic} {kind}") with { Topic = topic, Kind = kind };
        Notice[] storm = [About("a", NotificationKind.Alarm), About("b", NotificationKind.Alarm), About("a", NotificationKind.End)];
        var summary = NotificationRateLimiter.Summarise(storm);
        Assert.Equal("[pony] ALARM: b Alarm (summary of 3 notifications: 1 active, 1 resolved)", NotificationText.Title(summary));
        Assert.Equal(["00:00:00 ALARM: b Alarm", "00:00:00 resolved: a End"], NotificationText.Body(summary).Skip(2).Take(2));
        Assert.Equal(NotificationKind.End, NotificationRateLimiter.Summarise([.. storm, About("b", NotificationKind.End)]).Kind);
    }

    [Fact]
    public void The_file_of_an_older_version_is_read()
    {
        _folder.File("notices.json", """
            [{"Target":"ops","Notice":{"Id":"i","Cluster":"pony","Member":"w","Kind":3,"Name":"recovery","Text":"mail runs",
              "At":"2026-01-02T03:04:05+00:00","Title":"[pony] recovered: mail runs"}}]
            """);
        Assert.Equal("[pony] recovered: mail runs", NotificationText.Title(Assert.Single(New().Queued).Notice));
    }

    private int _tries;

    private NotificationOutbox New() => new(_folder.Path, SendAsync, _time, new ListLogger());

    private Task<IReadOnlyList<RefusedRecipient>> SendAsync(string target, NotifyConfig way, Notice notice, CancellationToken cancel)
    {
        _tries++;
        if (_down.Contains(target)) throw new IOException("down");
        _taken.Add($"{target} {notice.Text}");
        return Task.FromResult<IReadOnlyList<RefusedRecipient>>([]);
    }

    private static Notice Notice(string text) =>
        new(text, "pony", "witness", NotificationKind.Alarm, "other", text, DateTimeOffset.UnixEpoch);
}
