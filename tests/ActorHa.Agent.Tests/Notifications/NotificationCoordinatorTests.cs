using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using ActorHa.Agent.Notifications;
using ActorHa.Agent.Notifications.Channels;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Tests.Os;
using ActorHa.Agent.Tests.Clustering;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.TestKit;
using Xunit.Abstractions;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>One member sends for all, and the others take over from it; without the management cluster each sends for itself.</summary>
public sealed class NotificationCoordinatorTests(ITestOutputHelper output) : IDisposable
{
    private static readonly MemberName[] All = [SiteBench.A, SiteBench.B, SiteBench.W];
    private readonly TempFolder _folder = new();
    private readonly JournalStory _story = new();
    private readonly ConcurrentQueue<Notice> _sent = new();
    private readonly FakeTimeProvider _time = new();
    private AlarmDto[] _alarms = [AlarmKind.NotProtected.Raise("applejack cannot be fenced", "applejack")];
    private SituationDto? _situation;
    private bool _isDown;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_alarm_that_all_know_is_sent_once()
    {
        await using var bench = new SiteBench(output);
        var members = await StartAsync(bench);
        await TurnTogetherAsync(bench, members, turns: 20);
        Assert.Equal("applejack cannot be fenced", Assert.Single(_sent).Text);
    }

    [Fact]
    public async Task A_queued_notification_survives_the_death_of_the_sender()
    {
        await using var bench = new SiteBench(output);
        var (_, _, queued) = await LoseSenderAsync(bench);
        // Without a new sender, both survivors may send it.
        Assert.Equal(queued.Id, Assert.Single(_sent.Select(notice => notice.Id).Distinct()));
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task A_sender_that_is_back_does_not_repeat_what_others_took_over_and_all_follow_one_sender_again()
    {
        await using var bench = new SiteBench(output);
        var (dead, survivors, _) = await LoseSenderAsync(bench);
        var back = Member(dead);
        Assert.Equal(1, back.Outbox.Waiting);
        _sent.Clear();
        bench.Start(dead, services: back.Coordinator);
        await bench.UntilAsync("the sender to be back", () => All.All(m => bench.CompanyOf(m).Count == All.Length), seconds: 120);
        await TurnTogetherAsync(bench, [.. survivors, back], turns: 6);
        Assert.Equal((0, 0), (_sent.Count, back.Outbox.Waiting));
    }

    [Fact]
    public async Task While_the_sender_is_lost_and_not_proven_off_one_member_sends_for_all()
    {
        await using var bench = new SiteBench(output);
        var members = await StartAsync(bench);
        await TurnTogetherAsync(bench, members, turns: 8);
        var sender = members.Single(member => member.Name.Value == Assert.Single(_sent).Member);
        await bench.KillAsync(sender.Name);
        members.Remove(sender);
        _sent.Clear();
        foreach (var member in members) member.ReadModel.Publish(AfterLossOf(sender.Name, member.Name));

        _time.Advance(NotificationCoordinator.Every);
        for (var turn = 0; turn < 12; turn++)
        {
            _time.Advance(NotificationCoordinator.Every);
            await bench.UntilAsync("the deputy to answer", () =>
            {
                members.ForEach(Turn);
                return members.Exists(member => member.Coordinator.Silence == TimeSpan.Zero);
            });
        }
        Assert.Equal($"[pony] ALARM: mail is down; {sender.Name} stopped responding", NotificationText.Title(Assert.Single(_sent)));
    }

    [Fact]
    public void A_member_that_is_not_answered_sends_for_itself()
    {
        var member = Member(SiteBench.A);
        TurnAlone(member, turns: 6);
        Assert.Empty(_sent);
        TurnAlone(member, turns: 6);
        Assert.Equal("applejack cannot be fenced", Assert.Single(_sent).Text);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(60, 1)]
    public void An_alarm_that_ends_while_the_agent_restarts_is_resolved_unless_that_took_long(int minutes, int notifications)
    {
        var file = new SentNotificationsFile(_folder.Path, _time);
        var member = Member(SiteBench.A);
        TurnAlone(member, turns: 12);
        file.Save(member.Coordinator.Told);
        _time.Advance(TimeSpan.FromMinutes(minutes));
        _alarms = [];
        member = Member(SiteBench.A);
        member.Coordinator.Restore(file.Read());
        TurnAlone(member, turns: 24);
        Assert.Equal(new[] { NotificationKind.Alarm, NotificationKind.End }.Take(notifications), _sent.Select(notice => notice.Kind));
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task A_sender_that_was_there_first_learns_what_a_restarted_member_had_sent()
    {
        await using var bench = new SiteBench(output);
        _alarms = [];
        List<TestMember> members = [Member(SiteBench.A), Member(SiteBench.W)];
        foreach (var member in members) bench.Start(member.Name, services: member.Coordinator);
        await bench.TogetherAsync([SiteBench.A, SiteBench.W]);
        await TurnTogetherAsync(bench, members, turns: 4);
        var late = Member(SiteBench.B);
        late.Coordinator.Restore([new(new("alarm/no-tolerance/w", "no-tolerance", "w is silent", Lasts: true), _time.GetUtcNow(), 1)]);
        bench.Start(late.Name, services: late.Coordinator);
        await bench.TogetherAsync(All);
        // An alarm ends on the word of a member that has run for a minute, and half a minute after that.
        await TurnTogetherAsync(bench, [.. members, late], turns: 20);
        Assert.Equal(NotificationKind.End, Assert.Single(_sent).Kind);
    }

    [Fact]
    public void An_alarm_whose_wording_changes_is_one_alarm()
    {
        var member = Member(SiteBench.A);
        foreach (var why in new[] { "the disk is full", "no route to host", "permission denied" })
        {
            _alarms = [AlarmKind.JobFailing.Raise($"history keeps failing: {why}", "history on applejack")];
            TurnAlone(member, turns: 12);
        }
        Assert.Equal(NotificationKind.Alarm, Assert.Single(_sent).Kind);
    }

    [Fact]
    public void After_a_blackout_the_vms_that_started_before_the_first_turn_are_reported()
    {
        _alarms = [];
        var member = Member(SiteBench.A);
        _story.Boots(JournalStory.Applejack);
        _story.Starts(JournalStory.Mail, JournalStory.Applejack);
        _story.Starts(JournalStory.Lists, JournalStory.Applejack);
        foreach (var entry in _story.Unread()) member.ReadModel.Keep(entry, _story.Now);
        member.ReadModel.Publish(Snapshot(_story.State));
        TurnAlone(member, turns: 12);
        var notice = Assert.Single(_sent);
        Assert.Equal("[pony] recovered: lists, mail run on applejack again; applejack rebooted unexpectedly", NotificationText.Title(notice));
        Assert.Equal(notice.Headline, NotificationText.Body(notice)[0]);
        Assert.EndsWith("actorha history --evidence", NotificationText.Body(notice)[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void An_agent_that_starts_without_a_quorum_keeps_its_outbox()
    {
        _alarms = [];
        Member(SiteBench.A).Outbox.Put([Channel.Alarm], ["ops"]);
        var member = Member(SiteBench.A, hasRead: false);
        TurnAlone(member, turns: 12);
        member.ReadModel.Publish(Snapshot(_story.State));
        TurnAlone(member, turns: 1);
        Assert.Equal(Channel.Alarm, Assert.Single(_sent));
    }

    [Theory]
    [InlineData(SituationKind.NoMajority, 1)]
    [InlineData(SituationKind.Excluded, 0)]
    public void A_member_that_boots_without_a_majority_calls_for_help_on_its_last_known_channels(SituationKind kind, int notifications)
    {
        _alarms = [];
        TurnAlone(Member(SiteBench.A), turns: 1);
        _situation = new("applejack", "mail may be down, and applejack has no majority", "", null, true) { Kind = kind.Name() };

        TurnAlone(Member(SiteBench.A, hasRead: false), turns: 12);

        Assert.Equal(notifications, _sent.Count(notice => NotificationText.Title(notice).Contains("mail may be down")));
        Assert.Equal(notifications, _sent.Count);
    }

    [Fact]
    public void An_agent_that_has_crashed_and_reaches_nobody_repeats_nothing()
    {
        var file = new SentNotificationsFile(_folder.Path, _time);
        var member = Member(SiteBench.A);
        for (var turn = 0; turn < 300; turn++)
        {
            TurnAlone(member, turns: 1);
            file.Save(member.Coordinator.Told);
        }

        member = Member(SiteBench.A);
        member.Coordinator.Restore(new SentNotificationsFile(_folder.Path, _time).Read());
        TurnAlone(member, turns: 100);

        Assert.Single(_sent);
    }

    [Fact]
    public void A_full_outbox_is_copied_as_far_as_it_fits_into_a_message()
    {
        var queued = Enumerable.Range(0, 1000).Select(i => new QueuedNotification("ops", Channel.Alarm with { Id = $"{i}" })).ToList();
        var copies = new OutboxCopies("a");
        copies.Take("b", [new OutboxCopy("b", queued, [])], TimeSpan.Zero);
        var shared = copies.Share(queued);
        Assert.All(shared, copy => Assert.Equal("999", copy.Queued[^1].Notice.Id));
        Assert.InRange(JsonSerializer.Serialize(shared, ApiContract.Json).Length, 40_000, 64_000);
    }

    private async Task<List<TestMember>> StartAsync(SiteBench bench)
    {
        var members = All.Select(name => Member(name)).ToList();
        foreach (var member in members) bench.Start(member.Name, services: member.Coordinator);
        await bench.TogetherAsync(All);
        return members;
    }

    /// <summary>The sender queues an alarm while the channel is down, and dies. The channel comes back; a minute passes.</summary>
    private async Task<(MemberName Dead, List<TestMember> Survivors, Notice Queued)> LoseSenderAsync(SiteBench bench)
    {
        var members = await StartAsync(bench);
        _isDown = true;
        await TurnTogetherAsync(bench, members, turns: 8);
        var sender = Assert.Single(members, m => m.Outbox.Waiting > 0);
        await bench.KillAsync(sender.Name);
        members.Remove(sender);
        _isDown = false;
        foreach (var member in members) TurnAlone(member, turns: 12);
        return (sender.Name, members, Assert.Single(sender.Outbox.Queued).Notice);
    }

    private async Task TurnTogetherAsync(SiteBench bench, List<TestMember> members, int turns)
    {
        for (var i = 0; i < turns; i++)
        {
            _time.Advance(NotificationCoordinator.Every);
            await bench.UntilAsync("each report to be answered", () =>
            {
                members.ForEach(Turn);
                return members.TrueForAll(m => m.Coordinator.Silence == TimeSpan.Zero);
            });
        }
    }

    private void TurnAlone(TestMember member, int turns)
    {
        for (var i = 0; i < turns; i++)
        {
            Turn(member);
            _time.Advance(NotificationCoordinator.Every);
        }
    }

    private static void Turn(TestMember member)
    {
        member.Coordinator.Turn();
        member.Coordinator.SendAsync(CancellationToken.None).Wait();
    }

    private TestMember Member(MemberName name, bool hasRead = true)
    {
        var readModel = new ClusterReadModel();
        readModel.Publish(Snapshot(hasRead ? _story.State with { ConfigNumber = 1 } : ClusterState.Empty), hasRead);
        var folder = Directory.CreateDirectory(Path.Combine(_folder.Path, name.Value)).FullName;
        var outbox = new NotificationOutbox(folder, SendAsync, _time, new ListLogger());
        var site = new LastKnownSite(folder, readModel);
        var reporter = new NotificationReporter(name, readModel, site, () => _alarms, _time) { Situation = () => _situation };
        return new(name, readModel, outbox, new NotificationCoordinator(name, "pony", readModel, site, reporter, outbox, _time));
    }

    private DecisionSnapshot Snapshot(ClusterState state) => new(
        state,
        JournalHead.Empty with { Index = _story.Index },
        0,
        new View { Self = SiteBench.A, Run = new AgentRun("run"), Quorate = state.ConfigNumber > 0 },
        [],
        null);

    /// <summary>All three are hosts here. The lost one has run mail, and has been silent for an hour.</summary>
    private DecisionSnapshot AfterLossOf(MemberName lost, MemberName self)
    {
        var config = _story.State.Config with
        {
            Hosts = All.ToImmutableSortedDictionary(host => host, _ => new HostConfig(1024, [])),
            Vms = _story.State.Config.Vms.Remove(JournalStory.Lists),
        };
        var state = (_story.State with { Config = config })
            .With(lost, host => host with { Joined = new(1) })
            .With(JournalStory.Mail, vm => vm with { Owner = vm.Owner! with { Host = lost } });
        var peers = All.ToImmutableSortedDictionary(
            peer => peer, peer => new PeerView { Verdict = peer == lost ? Verdict.Silent : Verdict.Alive, Evidence = "" });
        var view = new View { Self = self, Run = new("run"), Quorate = true, Peers = peers, Now = new(TimeSpan.TicksPerHour) };
        return Snapshot(state) with { View = view };
    }

    private Task<IReadOnlyList<RefusedRecipient>> SendAsync(string target, NotifyConfig way, Notice notice, CancellationToken cancel)
    {
        if (_isDown) throw new NotificationDeliveryException("down");
        _sent.Enqueue(notice);
        return Task.FromResult<IReadOnlyList<RefusedRecipient>>([]);
    }

    private sealed record TestMember(MemberName Name, ClusterReadModel ReadModel, NotificationOutbox Outbox, NotificationCoordinator Coordinator);
}
