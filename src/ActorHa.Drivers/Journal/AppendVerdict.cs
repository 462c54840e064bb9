using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Journal;

/// <summary>
/// Interprets a failed compare-and-append, from the head and the entry that the same transaction has read. All journal stores share this
/// rule.
/// </summary>
internal static class AppendVerdict
{
    /// <param name="expected">The head that was compared.</param>
    /// <param name="next">The head that would have been put.</param>
    /// <param name="entry">The bytes that would have been put.</param>
    /// <param name="head">Head as seen; null = absent.</param>
    /// <param name="stored">The entry that is stored at <paramref name="next"/>'s index; null = nothing.</param>
    public static AppendOutcome OfFailure(
        JournalHead expected, JournalHead next, ReadOnlySpan<byte> entry, JournalHead? head, ReadOnlyMemory<byte>? stored)
    {
        var hasHeadReachedIt = head is not null && head.Index >= next.Index;
        var isOurEntry = stored is { } bytes && bytes.Span.SequenceEqual(entry);
        if ((head ?? JournalHead.Empty) == expected)
            return new AppendUnknown($"the journal is damaged: head is {expected}, yet entry {next.Index} exists");
        if (isOurEntry && !hasHeadReachedIt)
            return new AppendUnknown($"the journal is damaged: our entry {next.Index} exists, yet head is {head?.ToString() ?? "absent"}");
        // An earlier attempt of this append has succeeded, and its answer was lost.
        if (isOurEntry) return new AppendCommitted();
        // The entry was deleted after a checkpoint, so the store no longer shows whether it was ours.
        if (stored is null && hasHeadReachedIt)
            return new AppendUnknown($"entry {next.Index} is no longer in the store, head is {head}: read the journal again");
        return new AppendConflict(head);
    }

    /// <summary>Checks that the new head follows the expected one. A failure is a bug in the caller.</summary>
    /// <exception cref="ArgumentException"><paramref name="next"/> does not follow <paramref name="expected"/>.</exception>
    public static void CheckFollows(JournalHead expected, JournalHead next)
    {
        if (next.Index != expected.Index + 1 || next.Index < 1)
            throw new ArgumentException($"{next} does not follow {expected}", nameof(next));
    }
}
