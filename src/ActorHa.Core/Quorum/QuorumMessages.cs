using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>An input to the decision loop.</summary>
public closed record QuorumMessage;

/// <summary>What one of this member's own actors or monitors has seen. It changes only the view.</summary>
public closed record LocalReport : QuorumMessage;

/// <summary>Makes the engine run once, after the VM reports that were waiting in the mailbox.</summary>
public sealed record ReportsStored : QuorumMessage;

/// <summary>Time has passed.</summary>
public sealed record DecisionTick : QuorumMessage;

/// <summary>A hint that the journal may have grown.</summary>
public sealed record JournalWoken : QuorumMessage;

/// <summary>Head and entries after the index that was asked for.</summary>
public sealed record TailRead(JournalHead? Head, IReadOnlyList<RawEntry> Entries) : QuorumMessage;

/// <summary>The read got no response.</summary>
public sealed record TailFailed(string Why) : QuorumMessage;

/// <summary>
/// A snapshot from the history database: the state after that entry. It is only a hint where to begin reading, until the journal has
/// confirmed the entry.
/// </summary>
public sealed record SnapshotOffered(JournalHead Head, ClusterState State) : QuorumMessage
{
    /// <summary>It comes from the journal's store instead, in place of entries that were deleted.</summary>
    internal bool IsCheckpoint { get; init; }

    /// <summary>The version with which the cluster was founded; null = unknown. See <see cref="View.OldestVersion"/>.</summary>
    public Version? FoundedWith { get; init; }
}

/// <summary>A stored entry.</summary>
public readonly record struct RawEntry(long Index, ReadOnlyMemory<byte> Bytes);

/// <summary>The outcome of an append.</summary>
public sealed record AppendSettled(AppendFate Fate, string Detail) : QuorumMessage
{
    /// <summary>It was refused because the store is full.</summary>
    public bool Full { get; init; }
}

/// <summary>The possible outcomes of an append.</summary>
public enum AppendFate
{
    /// <summary>Committed, and known to be.</summary>
    Committed,

    /// <summary>The head was different, so it will never commit.</summary>
    Conflict,

    /// <summary>Any error means an unknown outcome.</summary>
    Unknown,
}

/// <summary>The outcome of a quorum probe.</summary>
/// <param name="Sent">When it was first sent.</param>
/// <param name="Accepted">A majority accepted it.</param>
/// <param name="Detail">Text for the operator.</param>
/// <param name="Head">The journal's head as the probe's transaction saw it; null when that is not known.</param>
public sealed record QuorumProbeSettled(Instant Sent, bool Accepted, string Detail, JournalHead? Head = null) : QuorumMessage
{
    /// <summary>The value of each member's probe key, as that transaction saw it. It changes with each probe.</summary>
    public IReadOnlyDictionary<MemberName, string> Pulses { get; init; } = ImmutableDictionary<MemberName, string>.Empty;

    /// <summary>It was refused because the store is full.</summary>
    public bool Full { get; init; }

    /// <summary>Why the store has little room left; empty = it has enough.</summary>
    public string NearlyFull { get; init; } = "";
}

/// <summary>A report on this host's watchdog device.</summary>
public sealed record WatchdogReported(WatchdogReport Report) : QuorumMessage;

/// <summary>A failure detector's verdict.</summary>
public sealed record PeerVerdictReported(MemberName Peer, PeerView View) : QuorumMessage;

/// <summary>A fencer's report.</summary>
public sealed record FenceProgressReported(MemberName Host, FencerReport Report) : LocalReport;

/// <summary>The result of a fencer's periodic check.</summary>
public sealed record ProtectionReported(MemberName Host, Protection Protection) : LocalReport;

/// <summary>A VM supervisor's observation.</summary>
public sealed record VmStatusReported(VmName Vm, VmObservation Seen) : LocalReport;

/// <summary>What the hypervisors' own configurations say of the VMs, all of them.</summary>
public sealed record VmsDescribed(ImmutableArray<VmDescription> Vms) : LocalReport;

/// <summary>What each VM that failed here lacks on this host; empty = nothing that can be seen.</summary>
public sealed record MissingResourcesReported(ImmutableSortedDictionary<VmName, string> Missing) : LocalReport;

/// <summary>What this host lacks for each VM that it might have to take over; empty = nothing that can be seen.</summary>
public sealed record FailoverLacksReported(ImmutableSortedDictionary<VmName, string> Missing) : LocalReport;

/// <summary>Whether this host's hypervisor and storage are healthy.</summary>
public sealed record HostHealthReported(bool Well, string Detail) : LocalReport;

/// <summary>An operator's command; the answer repeats the ticket.</summary>
public sealed record CommandReceived(long Ticket, Command Command) : QuorumMessage;

/// <summary>The agent is stopping: nothing new is taken or started.</summary>
public sealed record StopBegun : LocalReport;

/// <summary>An effect for the decision loop's actor to execute.</summary>
public closed record QuorumEffect;

/// <summary>Read head and the tail after this index.</summary>
public sealed record ReadTail(long After) : QuorumEffect
{
    /// <summary>Any etcd member that has newer entries may answer, without a majority. If none has, the read fails.</summary>
    public bool FromAnyMember { get; init; }
}

/// <summary>
/// Append an entry. First take the timestamps of the named hosts' fence devices: a power-off command's timestamp must be older than the
/// commit from which the others count <c>set-lifetime</c>.
/// </summary>
public sealed record SendAppend(
    JournalHead Expected, JournalHead Next, ReadOnlyMemory<byte> Bytes, ImmutableArray<MemberName> Stamps) : QuorumEffect;

/// <summary>Send a quorum probe, which writes the member's own key; answer with <see cref="QuorumProbeSettled"/>.</summary>
public sealed record SendQuorumProbe(Instant Sent) : QuorumEffect
{
    /// <summary>Under which name, see <see cref="Namesakes"/>.</summary>
    public required MemberName As { get; init; }

    /// <summary>The write may be left out, see <see cref="RestingProbes"/>.</summary>
    public bool MayOnlyRead { get; init; }
}

/// <summary>
/// The watchdog thread's order has changed. It precedes all other effects of its run, because an arming must be binding before it is sent.
/// </summary>
public sealed record HoldWatchdog(WatchdogOrder Order) : QuorumEffect;

/// <summary>The agent must exit and be restarted, because its permissions or orders are from a journal that no longer counts.</summary>
public sealed record StartAgentAnew(string Why) : QuorumEffect;

/// <summary>Orders have changed.</summary>
public sealed record OrdersChanged(Orders Orders) : QuorumEffect;

/// <summary>The state has changed: peers' boots, timers, the number of the configuration.</summary>
public sealed record StateChanged(ClusterState State, JournalHead Head) : QuorumEffect;

/// <summary>An entry was applied; <paramref name="Own"/> = this member wrote it.</summary>
public sealed record EntryLearned(JournalEntry Entry, bool Own) : QuorumEffect
{
    /// <summary>The entry's stored size.</summary>
    public int Bytes { get; init; }
}

/// <summary>For the log: whether the snapshot is used, and why.</summary>
public sealed record SnapshotJudged(bool Believed, string Because) : QuorumEffect;

/// <summary>The current refusals have changed.</summary>
public sealed record RefusalsChanged(ImmutableArray<Refusal> Refusals) : QuorumEffect;

/// <summary>Answer to a command.</summary>
public sealed record AnswerCommand(long Ticket, bool Accepted, string Because, long Index) : QuorumEffect
{
    /// <summary>Refused for a reason that applies only to this member. Nothing was recorded, so another member may accept it.</summary>
    public bool Elsewhere { get; init; }

    /// <summary>Refused for something that usually passes within seconds.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>See <see cref="Decision.NeedsRestart"/>.</summary>
    public bool NeedsRestart { get; init; }
}
