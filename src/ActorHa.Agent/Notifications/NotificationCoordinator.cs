using ActorHa.Agent.Quorum;
using ActorHa.Agent.Clustering;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using Akka.Actor;
using Akka.Cluster.Tools.Singleton;

namespace ActorHa.Agent.Notifications;

/// <summary>
/// Makes one member send for all. Each member reports what it knows to the sender, a singleton of the management cluster, and gets a copy
/// of the sender's outbox in return. While the sender is lost, a <see cref="DeputySender"/> does the same. A member that gets no answer
/// for 30 s sends for itself: a duplicate is better than a loss.
/// </summary>
public sealed class NotificationCoordinator : IClusterService
{
    /// <summary>Pause between two reports.</summary>
    public static readonly TimeSpan Every = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Unheard = TimeSpan.FromSeconds(30);

    /// <summary>A member that has just become the sender first learns from the others what was sent.</summary>
    private static readonly TimeSpan Learning = Every * 2;

    /// <summary>The deputy takes over when a lost sender has not answered for this long.</summary>
    private static readonly TimeSpan DeputyAfter = Every * 2;

    private const string ReporterName = "notices-messenger";
    private readonly MemberName _self;
    private readonly ClusterReadModel _readModel;
    private readonly LastKnownSite _site;
    private readonly NotificationReporter _reporter;
    private readonly NotificationOutbox _outbox;
    private readonly TimeProvider _time;
    private readonly NotificationScheduler _scheduler;
    private readonly OutboxCopies _copies;
    private readonly Dictionary<string, IActorRef> _reporters = [];
    private readonly Lock _lock = new();
    private readonly long _began;
    private Action<NotificationReport>? _report;
    private MemberName? _sender;
    private TimeSpan _heard;
    private TimeSpan? _senderSince;
    private bool _isRestored;

    /// <summary>Keys of what the agent found in its outbox at its start, until it knows what others have taken over meanwhile.</summary>
    private HashSet<string>? _restored;

    /// <param name="self">This member.</param>
    /// <param name="cluster">The member's cluster.</param>
    /// <param name="readModel">The journal's state and entries.</param>
    /// <param name="site">The channels.</param>
    /// <param name="reporter">Makes this member's reports.</param>
    /// <param name="outbox">Where notifications go.</param>
    /// <param name="time">The clock.</param>
    public NotificationCoordinator(
        MemberName self, string cluster, ClusterReadModel readModel, LastKnownSite site, NotificationReporter reporter,
        NotificationOutbox outbox, TimeProvider time)
    {
        (_self, _readModel, _site, _reporter, _outbox, _time) = (self, readModel, site, reporter, outbox, time);
        _scheduler = new NotificationScheduler(cluster, self.Value);
        _copies = new OutboxCopies(self.Value);
        _restored = [.. outbox.Queued.Select(queued => queued.Key())];
        _began = time.GetTimestamp();
    }

    /// <inheritdoc/>
    public IEnumerable<ClusterMessageType> Messages =>
        [ClusterMessageType.Of<NotificationReport>("notices/1"), ClusterMessageType.Of<NotificationsAcknowledged>("notices-heard/1")];

    /// <summary>For how long the sender has not answered this member; zero for the sender itself.</summary>
    public TimeSpan Silence
    {
        get
        {
            lock (_lock) return _senderSince is null ? Now - _heard : TimeSpan.Zero;
        }
    }

    /// <summary>The notifications that were queued, as far as this member knows.</summary>
    public IReadOnlyList<NotifiedItem> Told
    {
        get
        {
            lock (_lock) return _scheduler.Told;
        }
    }

    private TimeSpan Now => _time.GetElapsedTime(_began);

    private MemberName? Deputy => _sender is { } sender && _readModel.Now is { } now ? DeputySender.For(sender, now.State, now.View) : null;

    private bool IsDeputy => Deputy == _self && Now - _heard >= DeputyAfter;

    /// <inheritdoc/>
    public void StartActors(ClusterContext context)
    {
        var system = context.Actors;
        var sender = Props.Create(() => new SenderActor(this));
        system.ActorOf(ClusterSingletonManager.Props(sender, ClusterSingletonManagerSettings.Create(system)), "notices");
        var toIt = ClusterSingletonProxySettings.Create(system).WithBufferSize(0);
        var proxy = system.ActorOf(ClusterSingletonProxy.Props("/user/notices", toIt), "notices-proxy");
        var reporter = system.ActorOf(Props.Create(() => new ReporterActor(this)), ReporterName);
        lock (_lock) _report = Report;

        void Report(NotificationReport report)
        {
            proxy.Tell(report, reporter);
            if (Deputy is { } deputy && deputy != _self) context.Find(deputy, ReporterName)?.Tell(report, reporter);
        }
    }

    /// <summary>Takes over what this member's previous agent knew.</summary>
    public void Restore(IReadOnlyList<NotifiedItem> told)
    {
        lock (_lock)
        {
            _scheduler.Learn(told);
            _isRestored = told.Count > 0;
        }
    }

    /// <summary>Reports and sends until cancelled.</summary>
    /// <param name="afterTurn">Gets <see cref="Told"/> after each turn.</param>
    /// <param name="cancel">Ends it.</param>
    public Task RunAsync(Action<IReadOnlyList<NotifiedItem>> afterTurn, CancellationToken cancel)
    {
        return PeriodicLoop.RunAsync(Every, _time, TurnAndSend, cancel, atOnce: false);

        void TurnAndSend()
        {
            Turn();
            afterTurn(Told);
            // Not awaited: a slow channel would delay the next report.
            _ = SendAsync(cancel);
        }
    }

    /// <summary>Reports once, or queues what is due if this member sends.</summary>
    public void Turn()
    {
        if (_reporter.Report(Told) is not { } own) return;
        lock (_lock)
        {
            var now = Now;
            var report = own with { Told = _scheduler.Told, IsRestored = _isRestored };
            _scheduler.Take(report, now);
            if (_senderSince is null && now - _heard < Unheard && !IsDeputy)
            {
                _scheduler.Watch(now);
                _report?.Invoke(report with { Outboxes = _copies.Share(_outbox.Queued) });
                return;
            }
            var isLearning = now - _senderSince < Learning;
            if (_site.Channels is { Count: > 0 } channels && !isLearning) QueueWhatIsDue(channels, now);
            if (_senderSince is not null) return;
            // This member keeps reporting, or it would never learn that there is a sender again. That one must learn what was just queued.
            _report?.Invoke(
                report with { Told = _scheduler.Told, IsRestored = _isRestored || IsDeputy, Outboxes = _copies.Share(_outbox.Queued) });
        }
    }

    /// <summary>Delivers what is due in the outbox.</summary>
    public async Task SendAsync(CancellationToken cancel)
    {
        // While no channel is known, the outbox would drop everything.
        if (_site.Channels is not { } channels) return;
        lock (_lock)
            if (_restored is not null) return;
        var before = _outbox.Waiting;
        await _outbox.SendAsync(channels, cancel);
        lock (_lock)
            if (_outbox.Waiting != before) Announce();
    }

    private void QueueWhatIsDue(IReadOnlyDictionary<string, NotifyConfig> channels, TimeSpan now)
    {
        DropTakenOver();
        var (orphans, notices) = (_copies.TakeOver(now), _scheduler.Step(now, _time.GetUtcNow(), _reporter.Situation));
        _outbox.Put(orphans);
        _outbox.Put(
        [
            .. from notice in notices
               from channel in channels
               where notice.IsFor(Audiences.Of(channel.Value))
               select new QueuedNotification(channel.Key, notice),
        ]);
        if (orphans.Count + notices.Count > 0) Announce();
    }

    /// <summary>
    /// Drops the restored notifications that another member has taken over. This happens only once, because two members that took over
    /// from each other must not both drop them.
    /// </summary>
    private void DropTakenOver()
    {
        if (_restored is null) return;
        _restored.IntersectWith(_copies.TakenFromSelf);
        _outbox.Drop(_restored);
        _restored = null;
    }

    private NotificationsAcknowledged Answer() =>
        new(_scheduler.Told) { Outboxes = _copies.Share(_outbox.Queued), Sender = _sender?.Value };

    /// <summary>Updates the others' copies at once. If this member died before their next reports, a notification could be lost.</summary>
    private void Announce()
    {
        if (_reporters.Count == 0) return;
        var answer = Answer();
        foreach (var reporter in _reporters.Values) reporter.Tell(answer, ActorRefs.NoSender);
    }

    private void Take(NotificationReport report, IActorRef reporter)
    {
        lock (_lock)
        {
            if (_senderSince is null && !IsDeputy) return;
            // A new member may have become the sender while the others were restarting.
            var isNews = report.IsRestored && !_reporters.ContainsKey(report.Member);
            _reporters[report.Member] = reporter;
            _scheduler.Take(report, Now);
            _copies.Take(report.Member, report.Outboxes, Now);
            // Later, what the others know is older than what this member has sent since.
            if (isNews || Now - _senderSince < Learning) _scheduler.Learn(report.Told);
            // Under the lock, so that nothing counts as told without being delivered or in the copy.
            reporter.Tell(Answer(), ActorRefs.NoSender);
        }
    }

    private void Heard(NotificationsAcknowledged answer)
    {
        lock (_lock)
        {
            // A late answer of the deputy must not replace what this member has sent since it became the sender.
            if (_senderSince is not null) return;
            _reporters.Clear();
            _sender = answer.Sender is { } sender ? new MemberName(sender) : null;
            (_heard, _isRestored) = (Now, false);
            _scheduler.Follow(answer.Told);
            _copies.Follow(answer.Outboxes, Now);
            DropTakenOver();
        }
    }

    private void SetSender(bool isSender)
    {
        lock (_lock)
        {
            (_senderSince, _heard) = (isSender ? Now : null, Now);
            _sender = isSender ? _self : null;
            _reporters.Clear();
        }
    }

    /// <summary>The cluster singleton. The member on which this actor runs sends the notifications.</summary>
    private sealed class SenderActor : ReceiveActor
    {
        private readonly NotificationCoordinator _owner;

        public SenderActor(NotificationCoordinator owner)
        {
            _owner = owner;
            Receive<NotificationReport>(report => owner.Take(report, Sender));
        }

        protected override void PreStart() => _owner.SetSender(true);

        protected override void PostStop() => _owner.SetSender(false);
    }

    /// <summary>Receives the sender's answers and, for a deputy, the others' reports.</summary>
    private sealed class ReporterActor : ReceiveActor
    {
        public ReporterActor(NotificationCoordinator owner)
        {
            Receive<NotificationsAcknowledged>(owner.Heard);
            Receive<NotificationReport>(report => owner.Take(report, Sender));
        }
    }
}
