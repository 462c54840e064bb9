using ActorHa.Core;

namespace ActorHa.Agent.History;

/// <summary>Which entries somebody wants to see.</summary>
/// <param name="Most">How many at most.</param>
public sealed record HistoryQuery(int Most)
{
    /// <summary>Only what became a fact about this VM.</summary>
    public string? Vm { get; init; }

    /// <summary>Only what became a fact about this member, or on it.</summary>
    public string? Host { get; init; }

    /// <summary>Only facts of these kinds; empty = of any.</summary>
    public IReadOnlyList<string> Kinds { get; init; } = [];

    /// <summary>Written then or later, by its writer's clock.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Written before that.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>The first ones behind this place (see <see cref="JournalHead.Position"/>); null = the newest.</summary>
    public long? Behind { get; init; }

    /// <summary>The same by the index alone, among those that stand in the journal now: how followers of an older version ask.</summary>
    public long? After { get; init; }

    /// <summary>Archived entries keep their configurations' texts. They are large, so fewer entries fit into an answer.</summary>
    internal bool NeedsTexts { get; init; }

    /// <summary>From the oldest to the newest; else the newest are wanted.</summary>
    public bool IsForward => Behind is not null || After is not null;

    /// <summary>Not everything is wanted.</summary>
    public bool Chooses => Vm is not null || Host is not null || Kinds.Count > 0 || Since is not null || Until is not null;

    /// <summary>Whether an entry is wanted.</summary>
    public bool Wants(JournalEntry entry)
    {
        if (entry.When < Since || entry.When >= Until) return false;
        if (PositionOf(entry) <= Behind || entry.Index <= After) return false;
        return Vm is null && Host is null && Kinds.Count == 0 || HistoryFact.Of(entry).Any(Wants);
    }

    /// <summary>Its place among all entries, also those of lines that were given up.</summary>
    public static long PositionOf(JournalEntry entry) => new JournalHead(entry.Lineage, entry.Index, "").Position;

    private bool Wants(HistoryFact fact) =>
        (Vm is null || fact.Vm == Vm) && (Host is null || fact.Host == Host) && (Kinds.Count == 0 || Kinds.Contains(fact.Kind));
}

/// <summary>An entry that was asked for.</summary>
/// <param name="Entry">The entry.</param>
/// <param name="Learned">When this member learned of it; null where that was another agent.</param>
/// <param name="IsLost">It stood in a line that was given up: it happened, and the journal knows it no more.</param>
public sealed record FoundEntry(JournalEntry Entry, DateTimeOffset? Learned, bool IsLost);
