using ActorHa.Agent.Quorum;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Actors;

/// <summary>
/// The decision loop. It is the only actor that decides, and the only one that appends to the journal.
/// <list type="bullet">
/// <item>Receives: the other actors' reports, such as <see cref="PeerVerdictReported"/>, <see cref="FenceProgressReported"/> and
/// <see cref="VmStatusReported"/>, operators' commands, the journal's answers, and a timer.</item>
/// <item>Feeds: <see cref="DecisionEngine"/>.</item>
/// <item>Sends: appends, reads and quorum probes to the journal, the committed state and its orders to <see cref="IWorkerActors"/>,
/// answers to <see cref="CommandGateway"/>, and snapshots to <see cref="ClusterReadModel"/>.</item>
/// </list>
/// </summary>
public sealed class QuorumActor(DecisionEngine engine, QuorumActorDependencies parts, ILogger log) : StateMachineActor<QuorumMessage>
{
    /// <summary>
    /// This timeout allows for slow disks: with one host dead, each write waits for the witness's SD card. A dead etcd member does not
    /// use it up, because the others are tried meanwhile. An accepted write proves quorum only for quorum-timeout after it was sent.
    /// </summary>
    private static readonly TimeSpan JournalTimeout = TimeSpan.FromSeconds(5);

    /// <summary>True until this agent has read the journal to its end, or has become read-only.</summary>
    private bool _isReplaying = true;
    private int _replayedEntries;

    /// <summary>The value last passed to <see cref="IWorkerActors.Confirm"/>.</summary>
    private bool _isCurrent;

    /// <summary>True while the engine has VM reports that it has not yet run on. A <see cref="ReportsStored"/> has been sent.</summary>
    private bool _hasStoredReports;

    private IReadOnlyList<Refusal> _loggedRefusals = [];

    /// <inheritdoc/>
    protected override void PreStart() => After(TimeSpan.Zero, new DecisionTick());

    /// <inheritdoc/>
    protected override void OnMessage(QuorumMessage message)
    {
        var now = Now;
        switch (message)
        {
            case DecisionTick when CanPostponeTick(now):
                ScheduleTick(message, now);
                break;
            case VmStatusReported report:
                StoreReport(report, now);
                break;
            default:
                RunEngine(message, now);
                break;
        }
    }

    /// <summary>A tick that has waited too long is never postponed, because the engine must learn of the stall.</summary>
    private bool CanPostponeTick(Instant now) => engine.NextTurn > now && Waited <= View.TooLate;

    private void ScheduleTick(QuorumMessage tick, Instant now) => After(engine.NextTurn!.Value - now, tick);

    /// <summary>Every VM reports after a scan. A run of the engine for each report would take quadratic time.</summary>
    private void StoreReport(VmStatusReported report, Instant now)
    {
        engine.Store(report, now);
        if (!_hasStoredReports) Self.Tell(new ReportsStored());
        _hasStoredReports = true;
    }

    private void RunEngine(QuorumMessage message, Instant now)
    {
        _hasStoredReports = false;
        var effects = engine.Receive(message, now, parts.WallClock(), Waited);
        if (message is DecisionTick) ScheduleTick(message, now);
        parts.Gate.Follow(engine.View.Self, engine.HasRead ? engine.State : null);

        // Publish before any order, because the driver that executes it asks the read model what it may do to the storage.
        var snapshot = new DecisionSnapshot(engine.State, engine.Head, engine.Newest, engine.View, engine.Refusals, engine.ReadOnly)
        {
            IsSuperseded = engine.IsSuperseded,
        };
        if (effects.Any(effect => effect is OrdersChanged)) Publish(snapshot);

        // A long journal is read a thousand entries at a time. Their intermediate states would fill the workers' mailboxes, and the
        // last state, which is the only one that matters, would be dropped.
        var lastState = effects.LastOrDefault(effect => effect is StateChanged);
        foreach (var effect in effects)
        {
            var isSuperseded = effect is StateChanged && !ReferenceEquals(effect, lastState);
            if (!isSuperseded) Execute(effect);
        }

        NoteEndOfReplay();
        ConfirmState();
        Publish(snapshot);
        parts.OnLoopRan(Now);
    }

    private void Publish(DecisionSnapshot snapshot) =>
        parts.ClusterReadModel.Publish(snapshot, hasRead: !_isReplaying || engine.ReadOnly is not null);

    /// <summary>Logs one line for all replayed entries. Logging each of them at every start would bury the new ones.</summary>
    private void NoteEndOfReplay()
    {
        if (!_isReplaying || !engine.HasRead) return;
        _isReplaying = false;
        if (_replayedEntries > 0) QuorumLog.HasRead(log, _replayedEntries, engine.Head.Index);
    }

    private void ConfirmState()
    {
        var canWrite = engine.View.Quorate && engine.ReadOnly is null;
        var isCurrent = canWrite && engine.State.ConfigNumber > 0;
        if (isCurrent == _isCurrent) return;
        _isCurrent = isCurrent;
        parts.WorkerActors.Confirm(isCurrent);
    }

    private void Execute(QuorumEffect effect)
    {
        Action execute = effect switch
        {
            SendAppend append => () => BeginAppend(append),
            ReadTail read => () => Pipe(cancel => ReadTailAsync(read, cancel), why => new TailFailed(why)),
            ReadCheckpoint read => () => Pipe(cancel => ReadCheckpointAsync(read.From, cancel), why => new TailFailed(why)),
            StoreCheckpoint checkpoint => () => BeginCheckpoint(checkpoint),
            SendQuorumProbe pulse => () => Pipe(cancel => PulseAsync(pulse, cancel), why => new QuorumProbeSettled(pulse.Sent, false, why)),
            HoldWatchdog watchdog => () => parts.WorkerActors.OrderWatchdog(watchdog.Order),
            OrdersChanged obey => () => parts.WorkerActors.Dispatch(obey.Orders),
            StateChanged changed => () => DistributeState(changed),
            KeepSeenHead seen => () => parts.OnNewHead(seen.Head),
            EntryLearned learned => () => RememberEntry(learned),
            SnapshotJudged verdict => () => NoteArchivedState(verdict),
            RefusalsChanged changed => () => LogRefusals(changed),
            AnswerCommand answer => () => parts.Commands.Answer(answer),
            // The exception ends the agent, and the init system starts a new one.
            StartAgentAnew restart => () => throw new InvalidOperationException(restart.Why),
        };
        execute();
    }

    /// <summary>Logs only the new ones. While many VMs wait for their starts, each start changes the list.</summary>
    private void LogRefusals(RefusalsChanged changed)
    {
        foreach (var refusal in changed.Refusals.Except(_loggedRefusals)) QuorumLog.Refusal(log, refusal.Subject, refusal.Because);
        _loggedRefusals = changed.Refusals;
    }

    private void BeginAppend(SendAppend append)
    {
        // The stamps must precede the commit, from which other members count how long our power-off commands can take effect.
        foreach (var host in append.Stamps) parts.WorkerActors.StampPlugs(host);
        Pipe(cancel => AppendAsync(append, cancel), why => new AppendSettled(AppendFate.Unknown, why));
    }

    private void BeginCheckpoint(StoreCheckpoint checkpoint)
    {
        if (parts.Checkpoints is not { } store) return;
        Pipe(cancel => Task.Run(() => StoreAsync(store, checkpoint, cancel), cancel), why => NotStored(checkpoint, why));
    }

    private void DistributeState(StateChanged changed)
    {
        parts.WorkerActors.UpdateState(changed.State);
        parts.OnNewHead(changed.Head);
    }

    private void RememberEntry(EntryLearned learned)
    {
        var entry = learned.Entry;
        parts.ClusterReadModel.Keep(entry, parts.WallClock(), learned.Bytes);
        if (_isReplaying) _replayedEntries++;
        else QuorumLog.Entry(log, entry.Index, entry.Who, entry.Because);
    }

    private void NoteArchivedState(SnapshotJudged verdict)
    {
        QuorumLog.Copy(log, verdict.Believed ? "starts" : "does not start", verdict.Because);
        if (!verdict.Believed) parts.ClusterReadModel.Recall([]);
    }

    private async Task<QuorumMessage> ReadTailAsync(ReadTail read, CancellationToken cancel)
    {
        var tail = read.FromAnyMember
            ? await parts.Journal.ReadFromAnyMemberAsync(read.After, JournalTimeout, cancel)
            : await parts.Journal.ReadAsync(read.After, JournalTimeout, cancel);
        return new TailRead(tail.Head, [.. tail.Entries.Select(entry => new RawEntry(entry.Index, entry.Bytes))]);
    }

    private async Task<QuorumMessage> AppendAsync(SendAppend append, CancellationToken cancel) =>
        await parts.Journal.AppendAsync(append.Expected, append.Next, append.Bytes, JournalTimeout, cancel) switch
        {
            AppendCommitted => new AppendSettled(AppendFate.Committed, ""),
            AppendConflict conflict => new AppendSettled(AppendFate.Conflict, $"head is {conflict.Head}"),
            AppendUnknown unknown => new AppendSettled(AppendFate.Unknown, unknown.Why) { Full = unknown.Full },
        };

    private async Task<QuorumMessage> PulseAsync(SendQuorumProbe pulse, CancellationToken cancel)
    {
        var payload = parts.PeerAlarms.Write(pulse.Sent, onlyIfChanged: pulse.MayOnlyRead);
        var outcome = await parts.Journal.PulseAsync(pulse.As, payload, JournalTimeout, cancel);
        parts.PeerAlarms.Read(outcome.Pulses);
        return new QuorumProbeSettled(pulse.Sent, outcome.Accepted, outcome.Detail, outcome.Head)
        {
            Pulses = outcome.Pulses.ToDictionary(member => member.Key, member => PeerAlarmExchange.SignOf(member.Value)),
            Full = outcome.Full,
            NearlyFull = parts.NearlyFull(),
        };
    }

    private async Task<QuorumMessage> ReadCheckpointAsync(long first, CancellationToken cancel) =>
        parts.Checkpoints is { } store ? await store.ReadAsync(first, cancel) : new CheckpointRead(null, default);

    private static async Task<QuorumMessage> StoreAsync(ICheckpointStore store, StoreCheckpoint checkpoint, CancellationToken cancel)
    {
        await store.StoreAsync(checkpoint.Head, JournalCodec.Encode(checkpoint.State), checkpoint.State.Checkpoint!.Previous, cancel);
        return new JournalWoken();
    }

    private JournalWoken NotStored(StoreCheckpoint checkpoint, string why)
    {
        QuorumLog.CheckpointFailed(log, checkpoint.Head.Index, why);
        return new JournalWoken();
    }
}

internal static partial class QuorumLog
{
    [LoggerMessage(100, LogLevel.Information, "#{Index} {Who}: {Because}")]
    public static partial void Entry(ILogger log, long index, MemberName who, string because);

    [LoggerMessage(103, LogLevel.Information, "{Count} journal entries read, up to #{Index}: actorha history shows the newest")]
    public static partial void HasRead(ILogger log, int count, long index);

    [LoggerMessage(104, LogLevel.Warning, "checkpoint #{Index} was not finished, so old entries stay until the next one: {Why}")]
    public static partial void CheckpointFailed(ILogger log, long index, string why);

    [LoggerMessage(101, LogLevel.Warning, "{Subject}: {Because}")]
    public static partial void Refusal(ILogger log, string subject, string because);

    [LoggerMessage(102, LogLevel.Information, "the decision loop {Begins} from the snapshot in the history database: {Because}")]
    public static partial void Copy(ILogger log, string begins, string because);
}
