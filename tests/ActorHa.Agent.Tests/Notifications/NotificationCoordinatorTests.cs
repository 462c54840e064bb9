using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorHa.Agent.Notifications;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Tests.Os;
using ActorHa.Agent.Tests.Clustering;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.TestKit;
using Xunit.Abstractions;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>One of the members tells for all; without the site each tells for itself.</summary>
public sealed class NotificationCoordinatorTests(ITestOutputHelper output) : IDisposable
{
    private static readonly ImmutableSortedDictionary<string, NotifyConfig> Ways =
        ImmutableSortedDictionary<string, NotifyConfig>.Empty
            .Add("ops", new NotifyConfig("mail", ImmutableSortedDictionary<string, string>.Empty));

    private readonly TempFolder _folder = new();
    private readonly Dictionary<NotificationCoordinator, Outbox> _outboxes = [];
    private readonly ConcurrentQueue<string> _told = new();
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_alarm_that_all_know_is_told_once()
    {
        await using var bench = new SiteBench(output);
        MemberName[] members = [SiteBench.A, SiteBench.B, SiteBench.W];
        var offices = members.ToDictionary(m => m, Office);
        foreach (var member in members) bench.Start(member, services: offices[member]);
        await bench.TogetherAsync(members);
        // Each reports again and again, and nobody tells more.
        for (var i = 0; i < 20; i++)
        {
            await bench.UntilAsync("each report to be answered", () => Turned(offices.Values) && offices.Values.All(o => o.Silence == TimeSpan.Zero));
            _time.Advance(NotificationCoordinator.Every);
        }
        Assert.Equal("Alarm applejack is not protected", Assert.Single(_told));
    }

    [Fact]
    public void Who_is_not_answered_tells_for_itself()
    {
        var office = Office(SiteBench.A);
        TurnFor30Seconds(office);
        Assert.Empty(_told);
        TurnFor30Seconds(office);
        Assert.Equal("Alarm applejack is not protected", Assert.Single(_told));
    }

    private void TurnFor30Seconds(NotificationCoordinator office)
    {
        for (var second = 0; second < 30; second += 5)
        {
            Turned([office]);
            _time.Advance(NotificationCoordinator.Every);
        }
    }

    private bool Turned(IEnumerable<NotificationCoordinator> offices)
    {
        foreach (var office in offices)
        {
            office.Turn();
            _outboxes[office].SendAsync(Ways, CancellationToken.None).Wait();
        }
        return true;
    }

    private NotificationCoordinator Office(MemberName member)
    {
        var readModel = new ClusterReadModel();
        var state = ClusterState.Empty with { Config = ClusterConfig.None with { Notify = Ways } };
        readModel.Show(new Snapshot(state, JournalHead.Empty, 0, new View { Self = member, Run = new AgentRun("run") }, [], null));
        var folder = Directory.CreateDirectory(Path.Combine(_folder.Path, member.Value)).FullName;
        var outbox = new Outbox(folder, SendAsync, _time, new ListLogger());
        AlarmDto[] alarms = [new("not-protected", "applejack is not protected")];
        var office = new NotificationCoordinator(member, "pony", readModel, () => alarms, outbox, _time);
        _outboxes[office] = outbox;
        return office;
    }

    private Task SendAsync(string target, NotifyConfig way, Notice notice, CancellationToken cancel)
    {
        _told.Enqueue($"{notice.Kind} {notice.Text}");
        return Task.CompletedTask;
    }
}
