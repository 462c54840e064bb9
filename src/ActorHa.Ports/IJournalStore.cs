using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>
/// The journal as bytes: compare-and-append, read, wake-up. It knows no events. Implementations: etcd, memory.
/// </summary>
public interface IJournalStore : IAsyncDisposable
{
    /// <summary>
    /// Attempts one append: <i>if head is <paramref name="expected"/> and journal/&lt;next.Index&gt; does not exist, put both</i>.
    /// Repeats the identical attempt round the members until <paramref name="patience"/> is over.
    /// </summary>
    /// <param name="expected">The head decided on; <see cref="JournalHead.Empty"/> = the key must not exist.</param>
    /// <param name="next">The head afterwards; its index is <paramref name="expected"/>'s plus one.</param>
    /// <param name="entry">The entry's bytes; unique by the id inside, so equal bytes mean "ours".</param>
    /// <param name="patience">How long to try in all before the outcome is called unknown.</param>
    /// <param name="cancel">Ends the attempts; the outcome is then unknown.</param>
    /// <returns>The outcome. A network or store fault is returned as <see cref="AppendUnknown"/>, never thrown.</returns>
    Task<AppendOutcome> AppendAsync(JournalHead expected, JournalHead next, ReadOnlyMemory<byte> entry, TimeSpan patience,
        CancellationToken cancel);

    /// <summary>Head and all entries after <paramref name="after"/> (in order), read in one transaction.</summary>
    /// <exception cref="JournalUnavailableException">No member answered in time.</exception>
    Task<JournalTail> ReadAsync(long after, TimeSpan patience, CancellationToken cancel);

    /// <summary>A few entries after <paramref name="after"/>, from any member. They are committed, but may not be the last.</summary>
    /// <exception cref="JournalUnavailableException">No member with such entries answered in time.</exception>
    Task<JournalTail> ReadFromAnyMemberAsync(long after, TimeSpan patience, CancellationToken cancel);

    /// <summary>
    /// Sends a quorum probe ("pulse"): writes the member's own key outside the journal, to learn whether a majority still accepts writes,
    /// and what the journal's head is. With an empty payload it writes nothing, and a majority confirms the read.
    /// </summary>
    Task<PulseOutcome> PulseAsync(MemberName member, ReadOnlyMemory<byte> payload, TimeSpan patience, CancellationToken cancel);

    /// <summary>
    /// Calls <paramref name="wake"/> whenever head changes. A hint only: it may be silent, repeat or miss, and it
    /// reconnects by itself, round the members, until cancelled.
    /// </summary>
    Task WatchAsync(Action wake, CancellationToken cancel);
}

/// <summary>The outcome of an append.</summary>
public closed record AppendOutcome;

/// <summary>The entry is in the journal, known from a transaction that went through Raft.</summary>
public sealed record AppendCommitted : AppendOutcome;

/// <summary>The head was not the expected one, so the entry is not in the journal and never will be.</summary>
/// <param name="Head">Head as the failed transaction saw it; null = the key does not exist.</param>
public sealed record AppendConflict(JournalHead? Head) : AppendOutcome;

/// <summary>The outcome is unknown. The entry may be in the journal, or may still arrive until the head changes.</summary>
public sealed record AppendUnknown(string Why) : AppendOutcome
{
    /// <summary>The store is full, and accepts no writes at all.</summary>
    public bool Full { get; init; }
}

/// <summary>Head and the entries after a point.</summary>
public sealed record JournalTail(JournalHead? Head, IReadOnlyList<StoredEntry> Entries);

/// <summary>One stored entry.</summary>
public sealed record StoredEntry(long Index, ReadOnlyMemory<byte> Bytes);

/// <summary>The outcome of a quorum probe.</summary>
/// <param name="Accepted">A majority accepted the write.</param>
/// <param name="Detail">Member that answered, or the fault.</param>
/// <param name="Head">Head as the very transaction of the write saw it; null = unknown, or no entry yet.</param>
public sealed record PulseOutcome(bool Accepted, string Detail, JournalHead? Head = null)
{
    /// <summary>Each member's newest quorum probe, as this probe's transaction saw it; empty = unknown.</summary>
    public IReadOnlyDictionary<MemberName, ReadOnlyMemory<byte>> Pulses { get; init; } = new Dictionary<MemberName, ReadOnlyMemory<byte>>();

    /// <summary>The probe was refused because the store is full and accepts no writes.</summary>
    public bool Full { get; init; }
}

/// <summary>No member of the journal answered in time.</summary>
public sealed class JournalUnavailableException(string message, Exception? inner = null) : Exception(message, inner);
