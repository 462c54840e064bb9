using Akka.Actor;
using Akka.Persistence;

namespace ActorHa.Agent.History;

/// <summary>
/// Keeps the entries of one line of the journal, each under its own index, in the journal's own bytes, and the state that they have led
/// to. It knows nothing of what they say. A write that fails ends it, as Akka has it: <see cref="JournalArchiver"/> begins another.
/// </summary>
internal sealed class ArchiveWriter : UntypedPersistentActor
{
    private readonly TaskCompletionSource<long> _begun;
    private IActorRef _asker = ActorRefs.Nobody;
    private long _saving;

    /// <param name="line">The journal's line.</param>
    /// <param name="begun">Told the index of the newest entry that is there.</param>
    public ArchiveWriter(long line, TaskCompletionSource<long> begun)
    {
        (PersistenceId, _begun) = (IdOf(line), begun);
        (JournalPluginId, SnapshotPluginId) = (PersistenceConfig.Journal, PersistenceConfig.Snapshots);
    }

    /// <inheritdoc/>
    public override string PersistenceId { get; }

    /// <summary>It needs no more than the next number: who wants what is kept reads it there.</summary>
    public override Recovery Recovery => Recovery.None;

    /// <summary>The name under which the entries of a line stand.</summary>
    public static string IdOf(long line) => $"journal-{line}";

    /// <inheritdoc/>
    protected override void OnRecover(object message)
    {
        if (message is RecoveryCompleted) _begun.TrySetResult(LastSequenceNr);
    }

    /// <inheritdoc/>
    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case KeepEntries keep:
                _asker = Sender;
                var left = keep.Entries.Count;
                PersistAll(keep.Entries, _ =>
                {
                    if (--left == 0) Answer(Status.Success.Instance);
                });
                break;
            case KeepState keep:
                (_asker, _saving) = (Sender, LastSequenceNr);
                SaveSnapshot(keep.Bytes);
                break;
            case SaveSnapshotSuccess saved when saved.Metadata.SequenceNr == _saving:
                // Who begins from a state wants the newest.
                DeleteSnapshots(new SnapshotSelectionCriteria(_saving - 1));
                Answer(Status.Success.Instance);
                break;
            case SaveSnapshotFailure failed:
                Answer(new Status.Failure(failed.Cause));
                break;
        }
    }

    /// <inheritdoc/>
    protected override void OnRecoveryFailure(Exception reason, object? message = null) => _begun.TrySetException(reason);

    /// <inheritdoc/>
    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Answer(new Status.Failure(cause));

    /// <inheritdoc/>
    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => Answer(new Status.Failure(cause));

    private void Answer(Status answer)
    {
        _asker.Tell(answer);
        _asker = ActorRefs.Nobody;
    }
}

/// <summary>Keep these, the next ones: all or none.</summary>
internal sealed record KeepEntries(IReadOnlyList<byte[]> Entries);

/// <summary>Keep the state that they have led to.</summary>
internal sealed record KeepState(byte[] Bytes);
