using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// The state machine of a member's decision loop, and its only writer to the journal. It appends one entry at a time, settles an unknown
/// outcome before it decides anything else, and derives all effects from the committed state. <see cref="Receive"/> is one run of the loop.
/// </summary>
public sealed class DecisionEngine
{
    private static readonly TimeSpan BehindAlarmAfter = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(25);

    private readonly Majority _majority = new();
    private readonly LocalReports _localReports = new();
    private readonly RuleRateLimit _ruleLimit = new();
    private readonly DecisionContext _context;
    private readonly PeerTracker _peers;
    private readonly WatchdogOrderPublisher _watchdog;
    private readonly AppliedJournal _journal;
    private readonly JournalReader _reader;
    private readonly CommandQueue _commands;
    private readonly JournalAppender _appender;
    private readonly QuorumProber _prober;
    private readonly OrderPublisher _orders;

    /// <summary>When the loop last ran; null before the first time.</summary>
    private Instant? _lastRun;

    /// <summary>Since when another member has seen a newer entry than this one has read; null while none has.</summary>
    private Instant? _behindSince;

    /// <summary>Whether a command has led to an entry since the rules last had their turn.</summary>
    private bool _areRulesDue;

    /// <summary>An engine that has read nothing yet.</summary>
    /// <param name="view">This member's identity. Messages fill in the rest of the view.</param>
    /// <param name="seen">The highest head that this member ever saw (kept on its disk); null when it never saw one.</param>
    /// <param name="otherAuthority">The <see cref="View.OtherAuthority"/> that earlier agents have kept on this member's disk.</param>
    public DecisionEngine(View view, JournalHead? seen, ImmutableArray<MemberName> otherAuthority)
    {
        _context = new(view with { OtherAuthority = otherAuthority });
        _peers = new(_context);
        _watchdog = new(_context);
        _journal = new(_context, seen, _majority, _peers, _watchdog);
        _reader = new(_context, _journal);
        _commands = new(_context, _journal, _reader);
        _appender = new(_context, _journal, _reader, _commands, _majority, _watchdog);
        _prober = new(_context, _journal, _reader, _majority, _watchdog);
        _orders = new(_context, _journal);
    }

    /// <summary>Newest committed state that is known here.</summary>
    public ClusterState State => _journal.IsHidden ? ClusterState.Empty : _journal.State;

    /// <summary>Newest head that is known here.</summary>
    public JournalHead Head => _journal.Head;

    /// <summary>Position of the newest entry that this member ever saw. After a restore it can be beyond the journal's head.</summary>
    public long Newest => _journal.Newest;

    /// <summary>This member's view.</summary>
    public View View
    {
        get => _context.View;
        private set => _context.View = value;
    }

    /// <summary>Why nothing may be decided on this journal; null when it may.</summary>
    public string? ReadOnly => _journal.WhySuperseded ?? _journal.WhyDistrusted ?? _reader.WhyTooShort ?? _reader.WhyUnsigned;

    /// <summary>Whether a heartbeat has shown that the cluster was recovered, and this member cannot read the new journal.</summary>
    public bool IsSuperseded => _journal.WhySuperseded is not null;

    /// <summary>Whether the journal has been read to its end once. Entries learned after that are new.</summary>
    public bool HasRead => _reader.IsLoaded;

    /// <summary>The current refusals.</summary>
    public ImmutableArray<Refusal> Refusals => _context.Refusals;

    /// <summary>
    /// When the loop must next run even without a message; null before the first run. The interval is short while a fence request is open,
    /// because its challenge and timeouts are running, and while the rules wait for their limit. Any message in between also runs the loop.
    /// </summary>
    public Instant? NextTurn => _lastRun + (IsFenceOpen() || _ruleLimit.IsReached(_context.Now) ? BusyInterval : IdleInterval);

    private Timers Timers => _journal.Timers;

    /// <summary>Processes a message, and returns the effects.</summary>
    /// <param name="message">The message.</param>
    /// <param name="now">This member's monotonic clock.</param>
    /// <param name="wall">Its wall clock.</param>
    /// <param name="waited">How long the message waited in the mailbox.</param>
    public IReadOnlyList<QuorumEffect> Receive(QuorumMessage message, Instant now, DateTimeOffset wall, TimeSpan waited = default)
    {
        var effects = _context.BeginRun(now);
        message = InputSanitizer.Plain(message);
        NoteStall(now, waited);
        NotePublished(now);

        // A newer sign of life alone changes nothing that time would not, so it is stored and left for the next run.
        var canWait = IsOnlyNewerSignOfLife(message) && now < NextTurn;
        Dispatch(message);
        if (canWait) return effects;

        UpdateTimeAndQuorum(now, wall);
        View = OtherAuthorities.Update(_journal.State, View, message);
        PollStore();
        DecideAndOrder();

        // Nothing is known before the journal is read. A watchdog that an earlier agent left running keeps running.
        if (_reader.IsLoaded && View.IsHost) OrderWatchdog();
        _lastRun = now;
        return effects;
    }

    /// <summary>Stores a VM's report for the next run of the loop, so that many reports can share one run.</summary>
    public void Store(VmStatusReported report, Instant now) =>
        View = _localReports.Apply((LocalReport)InputSanitizer.Plain(report), _journal.State, View, now);

    private bool IsFenceOpen()
    {
        foreach (var (_, host) in Trial.Of(_journal.State).EachHost())
            if (host is { IsClosed: true, IsLiving: true }) return true;
        return false;
    }

    private void NoteStall(Instant now, TimeSpan waited)
    {
        // Ticks come several times a second, so such a gap means a stall, whichever message ends it.
        var hasStalled = now - View.Now > View.TooLate;
        if (hasStalled || waited > View.TooLate) View = View with { LateAt = now };

        // Heartbeats that were sent during the stall may be lost.
        if (hasStalled && View.HearsSince is not null) View = View with { HearsSince = now };
    }

    /// <summary>The previous run has ended, so the heartbeats that are filled from now on have its journal position.</summary>
    private void NotePublished(Instant now)
    {
        var published = View.Published.Add(_journal.State.Index, now);
        if (!ReferenceEquals(published, View.Published)) View = View with { Published = published };
    }

    private void OrderWatchdog()
    {
        if (ReadOnly is null) _watchdog.NoteEchoes(_journal.State, _journal.Head);
        _watchdog.Publish(_journal.State, _appender.PendingEntry);
    }

    private bool IsOnlyNewerSignOfLife(QuorumMessage message) =>
        message is PeerVerdictReported report && report.View.DiffersOnlyInTimes(View.Peer(report.Peer));

    private void Dispatch(QuorumMessage message)
    {
        Action? handle = message switch
        {
            PeerVerdictReported report => () => OnPeerVerdict(report),
            WatchdogReported report => () => _watchdog.OnReport(report.Report),
            CommandReceived command => () => _commands.Add(command),
            GenerationHeard heard => () => OnGenerationHeard(heard.Generation),
            QuorumProbeSettled probe => () => _prober.OnSettled(probe),
            JournalWoken => () => _reader.RequestRead(),
            SnapshotOffered snapshot => () => _reader.OnSnapshot(snapshot, isAppending: !_appender.IsIdle),
            CheckpointRead checkpoint => () => _reader.OnCheckpointRead(checkpoint),
            TailFailed => () => _reader.OnTailFailed(_peers.NewestPosition),
            TailRead tail => () => _reader.OnTailRead(tail, afterApplying: _appender.SettleUnknown),
            AppendSettled outcome => () => _appender.OnSettled(outcome),
            LocalReport report => () => View = _localReports.Apply(report, _journal.State, View, _context.Now),
            // It counts only once the time and the quorum are up to date.
            OtherAuthoritySeen => null,
            // These only make the rules run.
            DecisionTick or ReportsStored => null,
        };
        handle?.Invoke();
    }

    private void OnPeerVerdict(PeerVerdictReported report)
    {
        // A failure detector that has not learned of the newest join yet reports on the previous boot.
        var isOfPreviousBoot = report.View.Boot is { } boot && boot != BootKeys.Of(_journal.State.Host(report.Peer).Boot);
        if (isOfPreviousBoot) return;

        _peers.Update(report.Peer, report.View, _journal.State);
        if (report.View.IsHeard) _prober.NoteGeneration(JournalHead.GenerationOf(report.View.JournalPosition), _context.Now);
    }

    /// <summary>
    /// Rule 27: a member that hears of a recovery stops for good, also across a reboot. An operator has confirmed it as disconnected, so a
    /// host kills its VMs, like one that finds itself fenced. A replacement that is just starting goes on when it has read that generation.
    /// </summary>
    private void OnGenerationHeard(long generation)
    {
        if (!Generations.WasRecoveredSince(JournalHead.GenerationOf(Newest), generation)) return;
        _journal.RememberGeneration(generation);
        if (!_reader.IsLoaded) return;

        _journal.Distrust(LostMembers.Superseded(View.Self));
        View = View with { Replaced = View.IsHost };
        _orders.Invalidate();
    }

    private void UpdateTimeAndQuorum(Instant now, DateTimeOffset wall)
    {
        var isQuorate = _majority.IsQuorate(now, Timers);
        var hasQuorumReturned = isQuorate && !View.Quorate;
        if (hasQuorumReturned)
        {
            if (_context.MustListen(Timers)) View = View with { DeafEntries = View.OwnEntries };
            _peers.OnQuorumReturned(Timers);
        }

        View = View with { Now = now, Wall = wall, Quorate = isQuorate, NotQuorateSince = NotQuorateSince(now) };
    }

    private Instant? NotQuorateSince(Instant now)
    {
        if (_majority.IsThere(now, Timers)) return null;
        return View.NotQuorateSince is { } noticed ? _majority.MissingSince(noticed, Timers) : now;
    }

    /// <summary>Quorum probes and periodic reads continue whatever else happens, because etcd's watch may stay silent forever.</summary>
    private void PollStore()
    {
        _prober.SendIfDue();
        _reader.ReadIfDue();
        if (_appender.IsOutcomeUnknown) _reader.RequestRead();
    }

    private void DecideAndOrder()
    {
        if (_appender.IsIdle && _commands.TakeJournalAccept() is var (decision, command))
        {
            if (decision.Acts) _appender.Append(decision, command);
            else _commands.Refuse(command, decision.Because);
            return;
        }

        if (ReadOnly is { } why) RefuseEverything(why, _journal.DistrustAlarm);
        else if (!_reader.IsLoaded) _context.Refuse("the journal has not been read yet");
        else Decide();

        if (_reader.IsLoaded && !_journal.IsHidden) _orders.Publish();
    }

    private void Decide()
    {
        var isBehind = View.Quorate && (AwaitsFirstHeartbeats() || CheckWhetherBehind());
        if (_appender.IsIdle && !isBehind) AppendNextDecision();
        else if (!View.Quorate) ContinueWithoutQuorum();
    }

    /// <summary>Commands and rules take turns. Commands that keep coming cannot stop a failover, nor a faulty rule an operator.</summary>
    private void AppendNextDecision()
    {
        if (_areRulesDue)
        {
            AppendByRule();
            if (_appender.IsIdle) TryAppendCommand();
        }
        else if (!TryAppendCommand()) AppendByRule();
    }

    private bool TryAppendCommand()
    {
        if (_commands.TakeNext() is not var (decision, command)) return false;
        _areRulesDue = true;
        _appender.Append(decision, command);
        return true;
    }

    private void AppendByRule()
    {
        _areRulesDue = false;
        if (_ruleLimit.IsReached(View.Now))
        {
            _context.Refuse(_ruleLimit.Alarm, AlarmKind.ManyEntries);
            return;
        }

        // An evaluation that acts stops at its rule, so only one without an action has all refusals.
        var findings = ClusterDecider.Decide(_journal.State, View);
        if (findings.Next is { } decision)
        {
            _ruleLimit.Count(decision, View.Now);
            _appender.Append(decision, command: null);
        }
        else if (_reader.LostEntriesAlarm() is { } lostEntries) _context.SetRefusals(findings.Refusals.Add(lostEntries));
        else _context.SetRefusals(findings.Refusals);
    }

    /// <summary>The pending append may never be answered without quorum, so the loop goes on with what needs no append.</summary>
    private void ContinueWithoutQuorum()
    {
        if (_commands.TakeNext() is var (_, command)) _commands.PutBack(command);
        _context.SetRefusals(ClusterDecider.Decide(_journal.State, View).Refusals);
    }

    /// <summary>An agent that has just started waits for the others' heartbeats, which tell it whether it is behind.</summary>
    private bool AwaitsFirstHeartbeats()
    {
        var hasJustStarted = _context.Now - View.Started < Timers.Beat * 3;
        if (!hasJustStarted) return false;

        var config = _journal.State.Config;
        var members = config.Hosts.Keys.Concat(config.Witnesses);
        return members.Any(member => member != View.Self && !View.Peer(member).EverHeard);
    }

    /// <summary>
    /// Returns whether a member that is heard has seen a newer entry, and raises an alarm if that lasts. An append would then lose the
    /// race. If it would not, the journal was restored while this member was away, and a VM may be running under an entry that it lacks.
    /// </summary>
    private bool CheckWhetherBehind()
    {
        if (_peers.NewestPosition <= Head.Position)
        {
            _behindSince = null;
            return false;
        }

        if (_behindSince is null) _reader.RequestRead();
        _behindSince ??= _context.Now;
        if (_context.Now - _behindSince < BehindAlarmAfter) return true;

        var why = $"{_peers.MemberWithNewestPosition} has seen entry {JournalHead.Name(_peers.NewestPosition)}, "
            + $"the journal as {View.Self} reads it ends at {JournalHead.Name(Head.Position)}: nothing is decided on it";
        RefuseEverything(why, AlarmKind.ReadOnly);
        return true;
    }

    private void RefuseEverything(string why, AlarmKind alarm)
    {
        var refusal = $"read-only: {why}";
        _context.Refuse(refusal, alarm);
        _commands.RefuseAll(refusal);
    }
}
