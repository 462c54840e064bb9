using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>Keeps checkpoints beside the journal, and deletes the entries that they replace.</summary>
public interface ICheckpointStore
{
    /// <summary>
    /// Stores a checkpoint. Only when it is complete are the entries and checkpoints before <paramref name="keepFrom"/> deleted, oldest
    /// first. Nothing is changed once the journal no longer holds the checkpoint's entry, as after a restore.
    /// </summary>
    /// <param name="head">The checkpoint's entry.</param>
    /// <param name="state">The serialised state after that entry.</param>
    /// <param name="keepFrom">The index of the oldest entry that is kept.</param>
    /// <param name="cancel">Ends the operation between two writes.</param>
    /// <exception cref="JournalUnavailableException">The operation was not finished.</exception>
    Task StoreAsync(JournalHead head, ReadOnlyMemory<byte> state, long keepFrom, CancellationToken cancel);

    /// <summary>The oldest complete checkpoint whose index is at least <paramref name="first"/>. A damaged one has no state.</summary>
    /// <exception cref="JournalUnavailableException">No member answered in time.</exception>
    Task<CheckpointRead> ReadAsync(long first, CancellationToken cancel);
}
