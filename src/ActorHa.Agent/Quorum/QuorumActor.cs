using ActorHa.Agent.Actors;
using ActorHa.Agent.Observing;
using ActorHa.Agent.Os;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Quorum;

/// <summary>The decision loop: feeds messages to <see cref="DecisionEngine"/> and executes its effects.</summary>
public sealed class QuorumActor(DecisionEngine engine, QuorumParts parts, ILogger log) : StateMachineActor<QuorumMessage>
{
    /// <summary>
    /// Members are asked round within it, so a dead one costs none of it. It is for disks: with a host dead each write waits for the
    /// witness' card. A write that is taken counts from when it was sent, and after quorum-timeout for nothing.
    /// </summary>
    private static readonly TimeSpan JournalPatience = TimeSpan.FromSeconds(5);

    private bool _begins = true;
    private bool _isCurrent;
    private bool _hasStored;
    private int _old;

    /// <inheritdoc/>
    protected override void PreStart() => After(TimeSpan.Zero, new MindTick());

    /// <inheritdoc/>
    protected override void Take(QuorumMessage message)
    {
        var now = Now;
        if (message is MindTick && engine.NextTurn > now && Waited <= View.TooLate)
        {
            After(engine.NextTurn.Value - now, message);
            return;
        }
        // After a search every VM reports. One run for each report would make the work grow with the square of their number.
        if (message is VmStatusReported report)
        {
            engine.Store(report, now);
            if (!_hasStored) Self.Tell(new ReportsStored());
            _hasStored = true;
            return;
        }
        _hasStored = false;
        var effects = engine.Receive(message, now, parts.Wall(), Waited);
        if (message is MindTick) After(engine.NextTurn!.Value - now, message);
        parts.Gate.Follow(engine.View.Self, engine.HasRead ? engine.State : null);
        // A long journal comes in pieces of a thousand entries: the state that each led to would fill the mailboxes of those who are told
        // it, and the last one, the only one that counts, would be lost.
        var newest = effects.LastOrDefault(e => e is StateChanged);
        var snapshot = new Snapshot(engine.State, engine.Head, engine.Newest, engine.View, engine.Refusals, engine.ReadOnly);
        // A driver that executes an order asks the read model what it may do to the storage.
        if (effects.Any(e => e is Obey)) parts.ClusterReadModel.Show(snapshot, hasRead: !_begins);
        foreach (var effect in effects)
            if (effect is not StateChanged || ReferenceEquals(effect, newest)) Perform(effect);
        Begin();
        Confirm(engine.View.Quorate && engine.ReadOnly is null && engine.State.ConfigNumber > 0);
        parts.ClusterReadModel.Show(snapshot, hasRead: !_begins);
        parts.Turned(Now);
    }

    /// <summary>
    /// What was decided before this agent came is one line: told again at each start it would hide, or crowd out, what is new.
    /// </summary>
    private void Begin()
    {
        if (!_begins || !(engine.HasRead || engine.ReadOnly is not null)) return;
        _begins = false;
        if (_old > 0) QuorumLog.HasRead(log, _old, engine.Head.Index);
    }

    private void Confirm(bool isCurrent)
    {
        if (isCurrent != _isCurrent) parts.WorkerActors.Confirm(_isCurrent = isCurrent);
    }

    private void Perform(QuorumEffect effect)
    {
        switch (effect)
        {
            case SendAppend a:
                // Before the commit: from it everybody else counts how long a SET of ours may live.
                foreach (var host in a.Stamps) parts.WorkerActors.Stamp(host);
                Pipe(ct => AppendAsync(a, ct), e => new AppendSettled(AppendFate.Unknown, e.Message));
                break;
            case ReadTail r:
                Pipe(async ct => Read(await parts.Journal.ReadAsync(r.After, JournalPatience, ct)), e => new TailFailed(e.Message));
                break;
            case ReadCheckpoint r:
                Pipe(ct => ReadCheckpointAsync(r.From, ct), e => new TailFailed(e.Message));
                break;
            case StoreCheckpoint c when parts.Checkpoints is { } store:
                Pipe(ct => Task.Run(() => StoreAsync(store, c, ct), ct), e => NotStored(c, e));
                break;
            case SendPulse p:
                Pipe(ct => PulseAsync(p, ct), e => new PulseSettled(p.Sent, false, e.Message));
                break;
            case StartAgentAnew a:
                // Escalated: the agent ends, the init system starts a new run.
                throw new InvalidOperationException(a.Why);
            case HoldWatchdog h:
                parts.WorkerActors.Hold(h.Order);
                break;
            case Obey o:
                parts.WorkerActors.Obey(o.Orders);
                break;
            case StateChanged s:
                parts.WorkerActors.Know(s.State);
                parts.Seen(s.Head);
                break;
            case KeepSeenHead k:
                parts.Seen(k.Head);
                break;
            case EntryLearned e:
                parts.ClusterReadModel.Keep(e.Entry, parts.Wall(), e.Bytes);
                if (_begins) _old++;
                else QuorumLog.Entry(log, e.Entry.Index, e.Entry.Who, e.Entry.Because);
                break;
            case CopyJudged c:
                QuorumLog.Copy(log, c.Believed ? "starts" : "does not start", c.Because);
                if (!c.Believed) parts.ClusterReadModel.Recall([]);
                break;
            case RefusalsChanged r:
                foreach (var refusal in r.Refusals) QuorumLog.Refusal(log, refusal.Subject, refusal.Because);
                break;
            case AnswerCommand a:
                parts.Commands.Answer(a);
                break;
        }
    }

    private async Task<QuorumMessage> AppendAsync(SendAppend a, CancellationToken cancel) =>
        await parts.Journal.AppendAsync(a.Expected, a.Next, a.Bytes, JournalPatience, cancel) switch
        {
            AppendCommitted => new AppendSettled(AppendFate.Committed, ""),
            AppendConflict c => new AppendSettled(AppendFate.Conflict, $"head is {c.Head}"),
            AppendUnknown u => new AppendSettled(AppendFate.Unknown, u.Why) { Full = u.Full },
            var other => throw new System.Diagnostics.UnreachableException($"no rule settles {other}"),
        };

    private async Task<QuorumMessage> PulseAsync(SendPulse p, CancellationToken cancel)
    {
        var outcome = await parts.Journal.PulseAsync(p.As, parts.Notes.Write(p.Sent), JournalPatience, cancel);
        parts.Notes.Read(outcome.Pulses);
        return new PulseSettled(p.Sent, outcome.Accepted, outcome.Detail, outcome.Head)
        {
            Pulses = outcome.Pulses.ToDictionary(o => o.Key, o => PeerAlarmExchange.SignOf(o.Value)),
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

    private JournalWoken NotStored(StoreCheckpoint checkpoint, Exception failure)
    {
        QuorumLog.CheckpointFailed(log, checkpoint.Head.Index, failure.Message);
        return new JournalWoken();
    }

    private static TailRead Read(JournalTail tail) => new(tail.Head, [.. tail.Entries.Select(e => new RawEntry(e.Index, e.Bytes))]);

    /// <summary>Comes after the reports that were waiting in the mailbox.</summary>
    private sealed record ReportsStored : QuorumMessage;
}

/// <summary>What Quorum works with.</summary>
/// <param name="Journal">The journal.</param>
/// <param name="WorkerActors">The other actors.</param>
/// <param name="Commands">Operators' commands.</param>
/// <param name="ClusterReadModel">What others may look at.</param>
/// <param name="Seen">Keeps the highest head on disk.</param>
/// <param name="Turned">The mind has turned: its age in the beats.</param>
/// <param name="Wall">The wall clock, for the record.</param>
public sealed record QuorumParts(
    IJournalStore Journal,
    IWorkerActors WorkerActors,
    CommandGateway Commands,
    ClusterReadModel ClusterReadModel,
    Action<JournalHead> Seen,
    Action<Instant> Turned,
    Func<DateTimeOffset> Wall)
{
    /// <summary>Keeps the journal's checkpoints; null = its store has none.</summary>
    public ICheckpointStore? Checkpoints { get; init; }

    /// <summary>Opened when the journal says that the cluster is protected.</summary>
    public ActionGate Gate { get; init; } = new();

    /// <summary>What members tell each other with their pulses.</summary>
    public PeerAlarmExchange Notes { get; init; } = new(new MemberName(""), () => [], TimeProvider.System);

    /// <summary>Why the journal's store has little room left; empty = it has enough.</summary>
    public Func<string> NearlyFull { get; init; } = () => "";
}

/// <summary>The actors that sense and act.</summary>
public interface IWorkerActors
{
    /// <summary>The state has changed: lives, timers, VMs, plugs.</summary>
    void Know(ClusterState state);

    /// <summary>Whether the state last told is the newest, as a majority has confirmed; false at first.</summary>
    void Confirm(bool isCurrent)
    {
    }

    /// <summary>Orders have changed.</summary>
    void Obey(Orders orders);

    /// <summary>What the thread with the watchdog's device is to do from now on. Returns at once.</summary>
    void Hold(WatchdogOrder order);

    /// <summary>Take the stamps that bound the next SETs against the host.</summary>
    void Stamp(MemberName host);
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
