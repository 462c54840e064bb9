using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// The checkpoints in the journal's store. The world keeps every entry for its checks, and hides the deleted ones from the members. A
/// checkpoint and its deletion count only while the store holds its entry, so a restored or stale store is consistent.
/// </summary>
public sealed class SimCheckpoints
{
    private readonly List<(JournalHead Head, byte[] State, long KeepFrom)> _stored = [];

    /// <summary>How often a member has asked for one.</summary>
    public int Reads { get; private set; }

    internal void Add(JournalHead head, ClusterState state) => _stored.Add((head, JournalCodec.Encode(state), state.Checkpoint!.Previous));

    internal void AddAll(SimCheckpoints other) => _stored.AddRange(other._stored);

    /// <summary>The oldest entry that is not deleted.</summary>
    internal long FirstEntry(Func<JournalHead, bool> isHeld) =>
        _stored.Where(checkpoint => isHeld(checkpoint.Head)).Select(checkpoint => checkpoint.KeepFrom).Append(1).Max();

    internal CheckpointRead Read(long from, Func<JournalHead, bool> isHeld)
    {
        Reads++;
        var oldest = _stored.Where(checkpoint => checkpoint.Head.Index >= from && isHeld(checkpoint.Head))
            .OrderBy(checkpoint => checkpoint.Head.Index)
            .FirstOrDefault();
        return new(oldest.Head, oldest.State);
    }
}
