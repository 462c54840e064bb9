namespace ActorHa.Core;

/// <summary>The two newest checkpoints, by the indices of their entries.</summary>
/// <param name="Index">The newest checkpoint.</param>
/// <param name="Previous">The checkpoint before it; 0 = none. Entries before this index may be deleted.</param>
public sealed record Checkpoint(long Index, long Previous);

/// <summary>
/// The state after this entry is a checkpoint. Like every entry, this one names that state's hash, and its host signs it.
/// </summary>
[Since("0.5.0")]
public sealed record CheckpointTaken : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s with { Checkpoint = new(index, s.Checkpoint?.Index ?? 0) };
}

/// <summary>This member's history database holds the journal up to this position (see <see cref="JournalHead.Position"/>).</summary>
public sealed record HistoryArchived(long Position) : LocalReport;

/// <summary>The answer to <see cref="ReadCheckpoint"/>.</summary>
/// <param name="Head">The checkpoint's entry; null = the store has no such checkpoint.</param>
/// <param name="State">The serialised state. It is not trusted until the entry confirms it.</param>
public sealed record CheckpointRead(JournalHead? Head, ReadOnlyMemory<byte> State) : QuorumMessage;

/// <summary>Read the oldest checkpoint whose index is at least <paramref name="From"/>.</summary>
public sealed record ReadCheckpoint(long From) : QuorumEffect;

/// <summary>
/// Store a checkpoint, and then delete the entries before the previous one. Nothing waits for this: if it fails, nothing is deleted
/// until the next checkpoint.
/// </summary>
public sealed record StoreCheckpoint(JournalHead Head, ClusterState State) : QuorumEffect;

/// <summary>What one member knows about the journal's growth.</summary>
public sealed record JournalGrowth
{
    /// <summary>A checkpoint is due after this many entries.</summary>
    public int MaxEntries { get; init; } = 2000;

    /// <summary>The generation that this member reads.</summary>
    public long Generation { get; init; } = 1;

    /// <summary>The <see cref="ReplayCost"/> of the entries that this process has read since the newest checkpoint.</summary>
    public long Bytes { get; init; }

    /// <summary>See <see cref="HistoryArchived"/>; 0 = this member has no history database, or it has not caught up yet.</summary>
    public long Archived { get; init; }

    /// <summary>The bytes that a reader handles for an entry. A small change of the configuration still makes a whole new text.</summary>
    internal static long ReplayCost(ClusterState before, ClusterState after, int entryBytes) =>
        entryBytes + (after.ConfigNumber == before.ConfigNumber ? 0 : after.ConfigText.Length * sizeof(char));

    /// <summary>The growth after one more entry.</summary>
    internal JournalGrowth After(ClusterState before, ClusterState after, int entryBytes) => this with
    {
        Bytes = after.Checkpoint == before.Checkpoint ? Bytes + ReplayCost(before, after, entryBytes) : 0,
    };
}

/// <summary>Decides when a host takes a checkpoint, which also permits the deletion of old entries.</summary>
internal static class CheckpointRules
{
    private const long MaxBytes = 16 << 20;

    /// <summary>Lets the previous checkpoint be stored, and the other host's history catch up.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(10);

    /// <summary>A fence that cannot be proven may stay open for days, and must not let the journal fill.</summary>
    private static readonly TimeSpan FailoverTime = TimeSpan.FromSeconds(30);

    private static readonly Checkpoint None = new(0, 0);
    private static readonly CheckpointTaken Taken = new();

    /// <summary>This is the last rule, so that every other entry comes first.</summary>
    public static Decision? Take(ClusterState s, View v, Refusals no)
    {
        var last = s.Checkpoint ?? None;
        if (!IsDue(s, v, last) || !s.IsPresentBoot(v)) return null;
        if (v.SinceLearned(last.Index) < MinInterval) return null;
        if (IsFailingOverOrMigrating(s, v)) return null;
        var deletable = new JournalHead(v.Growth.Generation, last.Index, "").Position;
        if (v.Growth.Archived <= deletable) return null;
        if (!HasMajorityRead(s, v, deletable)) return null;
        var deletion = last.Index == 0 ? "" : $"; the entries before {last.Index} are kept only in the hosts' history";
        return Decision.Record("checkpoint", $"{v.Self} takes a checkpoint{deletion}", Taken);
    }

    private static bool IsDue(ClusterState s, View v, Checkpoint last)
    {
        if (s.Index - last.Index >= v.Growth.MaxEntries || v.Growth.Bytes >= MaxBytes) return true;

        // Only the second checkpoint deletes anything. A journal that has grown without checkpoints gets it at once.
        var isOvergrown = last.Index > 2 * v.Growth.MaxEntries || v.NearlyFull.Length > 0;
        return last.Previous == 0 && isOvergrown;
    }

    /// <summary>A failover or a migration must not share etcd's disks with a checkpoint.</summary>
    private static bool IsFailingOverOrMigrating(ClusterState s, View v) =>
        s.Hosts.Values.Any(host => host.Request is { } request && v.SinceLearned(request.Index) < FailoverTime)
        || s.Hosts.Values.Any(host => host.LastFenced > 0 && v.SinceLearned(host.LastFenced) < FailoverTime)
        || s.Vms.Values.Any(vm => vm.Operation is { IsMigrating: true });

    private static bool HasMajorityRead(ClusterState s, View v, long position)
    {
        var members = s.Config.Hosts.Keys.Concat(s.Config.Witnesses).Where(s.Agents.ContainsKey).ToList();
        var readers = members.Count(member => member == v.Self || v.Peer(member).JournalPosition >= position);
        return readers * 2 > members.Count;
    }
}
