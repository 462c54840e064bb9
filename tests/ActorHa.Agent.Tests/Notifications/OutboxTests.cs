using System.Collections.Immutable;
using ActorHa.Agent.Notifications;
using ActorHa.Agent.Tests.Os;
using ActorHa.Core;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>Notices are kept until they are taken: the mail server may be the very VM that is being recovered.</summary>
public sealed class OutboxTests : IDisposable
{
    private static readonly ImmutableSortedDictionary<string, NotifyConfig> Ways =
        new[] { "chat", "ops" }
            .ToImmutableSortedDictionary(n => n, _ => new NotifyConfig("mail", ImmutableSortedDictionary<string, string>.Empty));

    private readonly TempFolder _folder = new();
    private readonly FakeTimeProvider _time = new();
    private readonly List<string> _taken = [];
    private readonly HashSet<string> _down = [];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Who_is_down_gets_all_of_it_later_and_holds_nobody_up()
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
    public async Task It_is_tried_again_with_growing_pauses_not_at_every_turn()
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
    public async Task What_waits_survives_the_agent()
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
    public void A_damaged_file_is_said_and_left_behind()
    {
        _folder.File("notices.json", "{ half");
        var log = new ListLogger();
        Assert.Equal(0, new Outbox(_folder.Path, SendAsync, _time, log).Waiting);
        Assert.Contains("notices.json: queued notifications cannot be saved", Assert.Single(log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_way_that_is_taken_out_gets_nothing_any_more()
    {
        var outbox = New();
        outbox.Put([Notice("1")], ["ops", "gone"]);
        await outbox.SendAsync(Ways, default);
        Assert.Equal((0, 1), (outbox.Waiting, _taken.Count));
    }

    private int _tries;

    private Outbox New() => new(_folder.Path, SendAsync, _time, new ListLogger());

    private Task SendAsync(string target, NotifyConfig way, Notice notice, CancellationToken cancel)
    {
        _tries++;
        if (_down.Contains(target)) throw new IOException("down");
        _taken.Add($"{target} {notice.Text}");
        return Task.CompletedTask;
    }

    private static Notice Notice(string text) => new(text, "pony", "witness", NotificationKind.Alarm, "other", text, DateTimeOffset.UnixEpoch);
}
