using System.Collections.Immutable;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Clustering;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports.Api;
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
    private const int MaxOutages = 100;
    private const int MaxAlarm = 1000;
    private readonly MemberName _self;
    private readonly ClusterReadModel _readModel;
    private readonly Func<IEnumerable<AlarmDto>> _alarms;
    private readonly NotificationOutbox _outbox;
    private readonly TimeProvider _time;
    private readonly NotificationScheduler _scheduler;
    private readonly OutboxCopies _copies;
    private readonly List<NotificationItem> _outages = [];
    private readonly Dictionary<string, IActorRef> _reporters = [];
    private readonly Lock _lock = new();
    private readonly long _began;
    private FailoverReporter? _failovers;
    private long _read;
    private Action<NotificationReport>? _report;
    private MemberName? _sender;
    private TimeSpan _heard;
    private TimeSpan? _senderSince;
    private bool _senderKeepsCopies = true;
    private bool _isRestored;

    /// <summary>Keys of what the agent found in its outbox at its start, until it knows what others have taken over meanwhile.</summary>
    private HashSet<string>? _restored;

    /// <param name="self">This member.</param>
    /// <param name="cluster">The member's cluster.</param>
    /// <param name="readModel">The journal's state and entries.</param>
    /// <param name="alarms">This member's alarms.</param>
    /// <param name="outbox">Where notifications go.</param>
    /// <param name="time">The clock.</param>
    public NotificationCoordinator(
        MemberName self, string cluster, ClusterReadModel readModel, Func<IEnumerable<AlarmDto>> alarms, NotificationOutbox outbox,
        TimeProvider time)
    {
        (_self, _readModel, _alarms, _outbox, _time) = (self, readModel, alarms, outbox, time);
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

    private ImmutableSortedDictionary<string, NotifyConfig> ConfiguredChannels =>
        _readModel.Now?.State.Config.Notify ?? ImmutableSortedDictionary<string, NotifyConfig>.Empty;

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
    public Task RunAsync(CancellationToken cancel)
    {
        return PeriodicLoop.RunAsync(Every, _time, TurnAndSend, cancel, atOnce: false);

        void TurnAndSend()
        {
            Turn();
            // Not awaited: a slow channel would delay the next report.
            _ = SendAsync(cancel);
        }
    }

    /// <summary>Reports once, or queues what is due if this member sends.</summary>
    public void Turn()
    {
        if (_readModel.Now is null) return;
        var outages = ReadJournal();
        var channels = ConfiguredChannels;
        lock (_lock)
        {
            var (now, told) = (Now, _scheduler.Told);
            _outages.AddRange(outages);
            _outages.RemoveAll(outage => channels.IsEmpty || told.Any(one => one.Item.Key == outage.Key));
            _outages.RemoveRange(0, Math.Max(0, _outages.Count - MaxOutages));
            var report = new NotificationReport(_self.Value, [.. Alarms(told), .. _outages], told) { IsRestored = _isRestored };
            if (_senderSince is null && now - _heard < Unheard && !IsDeputy)
            {
                if (!_senderKeepsCopies) _outbox.Put(_copies.TakeOver(now));
                _report?.Invoke(report with { Outboxes = _copies.Share(_outbox.Queued) });
                return;
            }
            _scheduler.Take(report, now);
            var isLearning = now - _senderSince < Learning;
            if (!channels.IsEmpty && !isLearning) QueueWhatIsDue(channels.Keys, now);
            if (_senderSince is not null) return;
            // This member keeps reporting, or it would never learn that there is a sender again. That one must learn what was just queued.
            _report?.Invoke(
                report with { Told = _scheduler.Told, IsRestored = _isRestored || IsDeputy, Outboxes = _copies.Share(_outbox.Queued) });
        }
    }

    /// <summary>Gives the status's headline during an outage.</summary>
    public Func<SituationDto?> Situation { get; set; } = () => null;

    /// <summary>Delivers what is due in the outbox.</summary>
    public async Task SendAsync(CancellationToken cancel)
    {
        // Until the journal is read, no channel is known, and the outbox would drop everything.
        if (_readModel.First is null) return;
        lock (_lock)
            if (_restored is not null) return;
        var before = _outbox.Waiting;
        await _outbox.SendAsync(ConfiguredChannels, cancel);
        lock (_lock)
            if (_outbox.Waiting != before) Announce();
    }

    private void QueueWhatIsDue(IEnumerable<string> channels, TimeSpan now)
    {
        DropTakenOver();
        var (orphans, notices) = (_copies.TakeOver(now), _scheduler.Step(now, _time.GetUtcNow()));
        _outbox.Put(orphans);
        var situation = notices.Count > 0 ? Situation()?.Text : null;
        _outbox.Put([.. notices.Select(notice => notice with { Situation = situation })], channels);
        if (orphans.Count + notices.Count > 0) Announce();
    }

    private IReadOnlyList<NotificationItem> ReadJournal()
    {
        if (_readModel.First is not { ReadOnly: null } first) return [];
        // Other members have reported what happened before this agent started.
        if (_failovers is null) (_failovers, _read) = (new FailoverReporter(first.State), first.Head.Index);
        var now = _readModel.Now!;
        var entries = _readModel.Entries(_read, ClusterReadModel.EntriesKept).Select(learned => learned.Entry);
        _read = now.Head.Index;
        var seen = new OutageView(
            DownGuests.NeedingAPerson(now.State, now.View, now.Refusals),
            host => now.View.Peer(host).IsHeard,
            key => Told.Any(told => told.Item.Key == key));
        return _failovers.Read([.. entries.Where(entry => entry.Index <= _read)], now.State, _time.GetUtcNow(), seen);
    }

    /// <summary>An alarm that was notified before a procedure began is still reported, or it would be called resolved.</summary>
    private IEnumerable<NotificationItem> Alarms(IReadOnlyList<NotifiedItem> told)
    {
        var now = _readModel.Now!;
        var expected = new ExpectedAlarms(now.State, now.View, _readModel);
        // The status is built only while there is an alarm.
        var situation = new Lazy<SituationDto?>(Situation);
        return
            from alarm in _alarms()
            let key = $"alarm/{AlarmIdentity.KeyOf(alarm)}"
            where !expected.Has(alarm) || told.Any(one => one.Item.Key == key)
            let text = PlainText.Short(alarm.Because, MaxAlarm)
            select new NotificationItem(key, alarm.Name, text, Lasts: true)
            {
                Subject = alarm.Subject,
                FollowsFrom = FoldedAlarms.CauseOf(alarm, situation.Value),
            };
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
            _copies.Take(report.Member, report.Outboxes ?? [], Now);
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
            (_heard, _senderKeepsCopies, _isRestored) = (Now, answer.Outboxes is not null, false);
            _scheduler.Follow(answer.Told);
            _copies.Follow(answer.Outboxes ?? [], Now);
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
