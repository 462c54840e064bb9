using ActorHa.Core;

namespace ActorHa.Agent.History;

/// <summary>Selects journal entries.</summary>
/// <param name="Most">The maximum number of entries.</param>
public sealed record HistoryQuery(int Most)
{
    /// <summary>Selects events about this VM.</summary>
    public string? Vm { get; init; }

    /// <summary>Selects events about this member, or on it.</summary>
    public string? Host { get; init; }

    /// <summary>Selects events of these types; empty = all.</summary>
    public IReadOnlyList<string> Kinds { get; init; } = [];

    /// <summary>Selects entries written at or after this time, by their writer's clock.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Selects entries written before this time.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Selects the first entries after this <see cref="JournalHead.Position"/>; null = the newest entries.</summary>
    public long? Behind { get; init; }

    /// <summary>Selects entries before this <see cref="JournalHead.Position"/>.</summary>
    public long? Before { get; init; }

    /// <summary>Selects the first entries after this index in the current journal.</summary>
    public long? After { get; init; }

    /// <summary>Archived entries keep their configurations' texts. They are large, so fewer entries fit into an answer.</summary>
    internal bool NeedsTexts { get; init; }

    /// <summary>Whether the oldest matching entries are wanted, rather than the newest.</summary>
    public bool IsForward => Behind is not null || After is not null;

    /// <summary>Whether the query has a filter.</summary>
    public bool Chooses => Vm is not null || Host is not null || Kinds.Count > 0 || Since is not null || Until is not null;

    /// <summary>Whether an entry matches.</summary>
    public bool Wants(JournalEntry entry)
    {
        if (entry.When < Since || entry.When >= Until) return false;
        if (PositionOf(entry) <= Behind || PositionOf(entry) >= Before || entry.Index <= After) return false;
        if (Vm is null && Host is null && Kinds.Count == 0) return true;

        // An event of no guest, such as a proof from before 0.9.0, counts for each guest that its entry names.
        var rows = HistoryEventRow.Of(entry).ToList();
        var namesTheVm = Kinds.Count > 0 && rows.Exists(row => row.Vm == Vm);
        return rows.Exists(row => (Vm is null || row.Vm == Vm || (row.Vm is null && namesTheVm)) && IsOfHostAndKind(row));
    }

    /// <summary>An entry's position among the entries of all journal generations.</summary>
    public static long PositionOf(JournalEntry entry) => new JournalHead(entry.Lineage, entry.Index, "").Position;

    private bool IsOfHostAndKind(HistoryEventRow row) =>
        (Host is null || row.Host == Host) && (Kinds.Count == 0 || Kinds.Contains(row.Kind));
}

/// <summary>An entry that matches a query.</summary>
/// <param name="Entry">The entry.</param>
/// <param name="Learned">When this agent read the entry; null if it comes from the database.</param>
/// <param name="IsLost">The entry was committed, but a restore has removed it from the journal.</param>
public sealed record HistoryMatch(JournalEntry Entry, DateTimeOffset? Learned, bool IsLost);
