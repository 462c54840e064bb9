using System.Collections.Immutable;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Clustering;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Akka.Actor;
using Akka.Cluster.Tools.Singleton;

namespace ActorHa.Agent.Notifications;

/// <summary>What the one that tells people answers to a report: what they were told.</summary>
public sealed record NotificationsAcknowledged(IReadOnlyList<NotifiedItem> Told);

/// <summary>
/// Tells people what this member knows, once: each member reports to the one that holds the office (a singleton of the site's cluster), and
/// that one tells. A member that is not answered for 30 s tells for itself: twice is better than never.
/// </summary>
public sealed class NotificationCoordinator : IClusterService
{
    /// <summary>Pause between two reports.</summary>
    public static readonly TimeSpan Every = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Unheard = TimeSpan.FromSeconds(30);

    /// <summary>Who has just taken the office first learns from the others what people were told.</summary>
    private static readonly TimeSpan Learning = Every * 2;

    private const int MostRecoveries = 100;
    private readonly MemberName _self;
    private readonly ClusterReadModel _readModel;
    private readonly Func<IEnumerable<AlarmDto>> _alarms;
    private readonly Outbox _outbox;
    private readonly TimeProvider _time;
    private readonly NotificationScheduler _gateway;
    private readonly FailoverReporter _recoveries = new();
    private readonly Queue<NotificationItem> _recovered = new();
    private readonly Lock _door = new();
    private readonly long _began;
    private Action<NotificationReport>? _report;
    private TimeSpan _heard;
    private TimeSpan? _inOffice;
    private long? _read;

    /// <param name="self">This member.</param>
    /// <param name="cluster">Its cluster.</param>
    /// <param name="readModel">What the mind knows.</param>
    /// <param name="alarms">What stands on this member's status page.</param>
    /// <param name="outbox">Where notices go.</param>
    /// <param name="time">The clock.</param>
    public NotificationCoordinator(
        MemberName self, string cluster, ClusterReadModel readModel, Func<IEnumerable<AlarmDto>> alarms, Outbox outbox, TimeProvider time)
    {
        (_self, _readModel, _alarms, _outbox, _time) = (self, readModel, alarms, outbox, time);
        _gateway = new NotificationScheduler(cluster, self.Value);
        _began = time.GetTimestamp();
    }

    /// <inheritdoc/>
    public IEnumerable<ClusterMessageType> Messages =>
        [ClusterMessageType.Of<NotificationReport>("notices/1"), ClusterMessageType.Of<NotificationsAcknowledged>("notices-heard/1")];

    /// <summary>For how long the one that tells people has not answered this member; that one itself needs no answer.</summary>
    public TimeSpan Silence
    {
        get
        {
            lock (_door) return _inOffice is null ? Now - _heard : TimeSpan.Zero;
        }
    }

    private TimeSpan Now => _time.GetElapsedTime(_began);

    private ImmutableSortedDictionary<string, NotifyConfig> Ways =>
        _readModel.Now?.State.Config.Notify ?? ImmutableSortedDictionary<string, NotifyConfig>.Empty;

    /// <inheritdoc/>
    public void MoveIn(ClusterContext room)
    {
        var system = room.Actors;
        var clerk = Props.Create(() => new Clerk(this));
        system.ActorOf(ClusterSingletonManager.Props(clerk, ClusterSingletonManagerSettings.Create(system)), "notices");
        var toIt = ClusterSingletonProxySettings.Create(system).WithBufferSize(0);
        var proxy = system.ActorOf(ClusterSingletonProxy.Props("/user/notices", toIt), "notices-proxy");
        var messenger = system.ActorOf(Props.Create(() => new Messenger(this)), "notices-messenger");
        lock (_door) _report = report => proxy.Tell(report, messenger);
    }

    /// <summary>Reports, tells and sends until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel)
    {
        return PeriodicLoop.RunAsync(Every, _time, TurnAndSend, cancel, atOnce: false);

        void TurnAndSend()
        {
            Turn();
            // Not awaited: a target that takes its time would hold the next report up.
            _ = _outbox.SendAsync(Ways, cancel);
        }
    }

    /// <summary>One report, and what follows from it. Also where nobody is to be told yet: what stands is known when somebody is.</summary>
    public void Turn()
    {
        if (_readModel.Now is null) return;
        ReadOn();
        var ways = Ways;
        lock (_door)
        {
            var report = new NotificationReport(_self.Value, [.. Standing(), .. _recovered], _gateway.Told);
            var now = Now;
            if (_inOffice is null && now - _heard < Unheard)
            {
                _report?.Invoke(report);
                return;
            }
            _gateway.Take(report, now);
            if (ways.IsEmpty || (_inOffice is { } since && now - since < Learning)) return;
            var notices = _gateway.Step(now, _time.GetUtcNow());
            if (notices.Count > 0) _outbox.Put(notices, ways.Keys);
        }
    }

    private void ReadOn()
    {
        // What happened before this agent looked for the first time, others have told.
        _read ??= _readModel.Now!.Head.Index;
        var items = new List<NotificationItem>();
        foreach (var learned in _readModel.Entries(_read, ClusterReadModel.EntriesKept))
        {
            items.AddRange(_recoveries.Take(learned.Entry));
            _read = learned.Entry.Index;
        }
        items.AddRange(_recoveries.Done(_time.GetUtcNow()));
        lock (_door)
        {
            foreach (var item in items) _recovered.Enqueue(item);
            while (_recovered.Count > MostRecoveries) _recovered.Dequeue();
        }
    }

    private IEnumerable<NotificationItem> Standing()
    {
        var refusals = _readModel.Now!.Refusals;
        foreach (var alarm in _alarms())
        {
            // By its subject where it has one: the sentence changes with every number in it.
            var refusal = refusals.FirstOrDefault(r => alarm.Because.StartsWith(r.Because, StringComparison.Ordinal));
            var subject = refusal?.Subject ?? AlarmIdentity.Of(alarm.Because);
            yield return new NotificationItem($"alarm/{alarm.Name}/{subject}", alarm.Name, alarm.Because, Lasts: true);
        }
    }

    private void Take(NotificationReport report)
    {
        lock (_door)
        {
            _gateway.Take(report, Now);
            // Later what the others know is older than what this desk has told since.
            if (_inOffice is { } since && Now - since < Learning) _gateway.Learn(report.Told);
        }
    }

    private void Heard(NotificationsAcknowledged answer)
    {
        lock (_door)
        {
            _heard = Now;
            _gateway.Follow(answer.Told);
        }
    }

    private void Hold(bool office)
    {
        lock (_door) (_inOffice, _heard) = (office ? Now : null, Now);
    }

    private IReadOnlyList<NotifiedItem> Told()
    {
        lock (_door) return _gateway.Told;
    }

    /// <summary>The singleton: its member holds the office while it lives.</summary>
    private sealed class Clerk : ReceiveActor
    {
        private readonly NotificationCoordinator _office;

        public Clerk(NotificationCoordinator office)
        {
            _office = office;
            Receive<NotificationReport>(report =>
            {
                office.Take(report);
                Sender.Tell(new NotificationsAcknowledged(office.Told()));
            });
        }

        protected override void PreStart() => _office.Hold(true);

        protected override void PostStop() => _office.Hold(false);
    }

    /// <summary>Hears the answers.</summary>
    private sealed class Messenger : ReceiveActor
    {
        public Messenger(NotificationCoordinator office) => Receive<NotificationsAcknowledged>(office.Heard);
    }
}
