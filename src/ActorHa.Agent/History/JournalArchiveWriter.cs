using Akka.Actor;
using Akka.Persistence;

namespace ActorHa.Agent.History;

/// <summary>
/// Stores the entries of one journal generation as opaque bytes under their indexes, and snapshots of the state. Akka stops this actor
/// when a write fails, and <see cref="JournalArchiver"/> starts another.
/// </summary>
internal sealed class JournalArchiveWriter : UntypedPersistentActor
{
    private readonly TaskCompletionSource<long> _begun;
    private IActorRef _asker = ActorRefs.Nobody;
    private long _saving;

    /// <param name="generation">The journal generation.</param>
    /// <param name="begun">Completed with the index of the newest archived entry.</param>
    public JournalArchiveWriter(long generation, TaskCompletionSource<long> begun)
    {
        (PersistenceId, _begun) = (IdOf(generation), begun);
        (JournalPluginId, SnapshotPluginId) = (PersistenceConfig.Journal, PersistenceConfig.Snapshots);
    }

    /// <inheritdoc/>
    public override string PersistenceId { get; }

    /// <summary>Nothing is replayed, because the writer needs only the last sequence number.</summary>
    public override Recovery Recovery => Recovery.None;

    /// <summary>The persistence ID of a journal generation.</summary>
    public static string IdOf(long generation) => $"journal-{generation}";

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
            case ArchiveJournalEntries keep:
                _asker = Sender;
                var left = keep.Entries.Count;
                PersistAll(keep.Entries, _ =>
                {
                    if (--left == 0) Answer(Status.Success.Instance);
                });
                break;
            case ArchiveStateSnapshot keep:
                (_asker, _saving) = (Sender, LastSequenceNr);
                SaveSnapshot(keep.Bytes);
                break;
            case SaveSnapshotSuccess saved when saved.Metadata.SequenceNr == _saving:
                // Only the newest snapshot is ever loaded.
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

/// <summary>Asks the writer to store the next entries atomically.</summary>
internal sealed record ArchiveJournalEntries(IReadOnlyList<byte[]> Entries);

/// <summary>Asks the writer to store the state after the last entry.</summary>
internal sealed record ArchiveStateSnapshot(byte[] Bytes);
