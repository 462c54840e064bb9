using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a guest does with a volume that its jobs send.</summary>
public enum VolumeRole
{
    /// <summary>The guest writes to it.</summary>
    Written,

    /// <summary>It is a disk that is not attached.</summary>
    Detached,

    /// <summary>It is read-only, has saved memory, or belongs only to snapshots.</summary>
    Other,
}

/// <summary>A volume that a VM's jobs send, as one host has it.</summary>
/// <param name="Name">Its name, which is the same on every host.</param>
/// <param name="Role">What the guest does with it.</param>
/// <param name="Space">The room in its pool; null = this host lacks that pool.</param>
public sealed record ReplicaVolume(string Name, VolumeRole Role, PoolSpace? Space)
{
    /// <summary>The GUID of this host's copy. Receives and rollbacks do not change it. Null = there is no copy.</summary>
    public string? Id { get; init; }

    /// <summary>The GUIDs of the snapshots that jobs have made. A snapshot has the same one on each host that it is sent to.</summary>
    public ImmutableArray<string> Snapshots { get; init; } = [];

    /// <summary>When the newest of them was taken, by the sender's clock; null = there is none.</summary>
    public DateTimeOffset? NewestAt { get; init; }

    /// <summary>Whether the next run would send all of it to this host.</summary>
    public bool IsMissing { get; init; }

    /// <summary>The bytes that a whole replica takes, judged by this host's copy or by its kept ones; 0 = not known.</summary>
    public long WholeBytes { get; init; }

    /// <summary>The bytes that this host's copy takes already.</summary>
    public long UsedBytes { get; init; }
}

/// <summary>The room for a volume on one host.</summary>
/// <param name="Pool">The pool, whose room all its storages share.</param>
/// <param name="Free">The pool's free bytes.</param>
/// <param name="Size">The pool's bytes.</param>
/// <param name="Storage">The volume's storage, which may have a quota.</param>
/// <param name="FreeInStorage">That storage's free bytes.</param>
public sealed record PoolSpace(string Pool, long Free, long Size, string Storage, long FreeInStorage);
