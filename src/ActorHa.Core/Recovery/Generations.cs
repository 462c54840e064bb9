namespace ActorHa.Core;

/// <summary>
/// The numbers of the journal's generations. A restore adds one, and a recovery goes on to the next hundred. A heartbeat thus shows that
/// its sender has recovered the cluster, and the recovery also outranks restores that the last host has missed.
/// </summary>
public static class Generations
{
    private const long PerRecovery = 100;

    /// <summary>The generation that a recovery begins.</summary>
    public static long AfterRecovery(long newestKnown) => ((newestKnown / PerRecovery) + 1) * PerRecovery;

    /// <summary>Whether a recovery lies between a generation and a later one.</summary>
    public static bool WasRecoveredSince(long own, long other) => other / PerRecovery > own / PerRecovery;

    /// <summary>Whether the head that a member keeps on its disk is only a generation that it has heard of, and never read.</summary>
    public static bool IsOnlyHeardOf(JournalHead? seen) => seen is { Index: 0, Lineage: >= PerRecovery };
}

/// <summary>An authentic heartbeat has named this generation. It counts from any boot of any member.</summary>
public sealed record GenerationHeard(long Generation) : QuorumMessage;

/// <summary>Keep this head on the member's disk as the highest that it has seen.</summary>
public sealed record KeepSeenHead(JournalHead Head) : QuorumEffect;
