using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>A fencer's report on the order that it was given.</summary>
/// <param name="Switch">The entry that ordered it.</param>
/// <param name="Level">The fencing level it reports on.</param>
/// <param name="Outcome">How far it is.</param>
/// <param name="Sent">Power commands sent so far.</param>
/// <param name="AllAnswered">Every command was acknowledged or refused, so none can take effect later.</param>
/// <param name="Proof">The proof, when proven.</param>
/// <param name="Detail">Text for the operator.</param>
public sealed record FencerReport(long Switch, int Level, FencerOutcome Outcome, int Sent, bool AllAnswered, Proof? Proof, string Detail)
{
    /// <summary>How long after the proof an answered command may still cut the power, because a slow device got several.</summary>
    public TimeSpan StrikesFor { get; init; }

    /// <summary>While it is working with a slow device, or measures one in a drill: by when the next step is due.</summary>
    public Instant? NextStepBy { get; init; }

    /// <summary>The fencer has stood down because the device refused a command.</summary>
    public bool IsRefused { get; init; }

    /// <summary>See <see cref="PowerFinding.Found"/>.</summary>
    public Power Found { get; init; }
}

/// <summary>The result of this member's check of a host's fencing.</summary>
/// <param name="Ready">The credentials and the mapping are verified, and the power state is readable.</param>
/// <param name="Wrong">The mapping is positively wrong: the plug belongs to another host.</param>
/// <param name="Fingerprint">Of the mapping that was checked; see <see cref="Arming.Fingerprint"/>.</param>
/// <param name="Detail">Text for the operator.</param>
/// <param name="At">When it was checked.</param>
public sealed record Protection(bool Ready, bool Wrong, string Fingerprint, string Detail, Instant At)
{
    /// <summary>How long the power reading took.</summary>
    public TimeSpan? RoundTrip { get; init; }

    /// <summary>Settings of its devices that should be changed although fencing works, each with its remedy.</summary>
    public ImmutableArray<string> Warnings { get; init; } = [];

    /// <summary>Each device has shown that its plug is the host's. Otherwise a plug only reads on while the host runs.</summary>
    public bool IdentifiesHost { get; init; }

    /// <summary>The fence levels of which that is true.</summary>
    public ImmutableArray<int> IdentifyingLevels { get; init; } = [];

    /// <summary>The fence levels whose plugs have all answered: "off" if all are off, and otherwise "on".</summary>
    public ImmutableSortedDictionary<int, Power> Readings { get; init; } = ImmutableSortedDictionary<int, Power>.Empty;

    /// <summary>By fence level, the GUID of a BMC that is no member's UUID.</summary>
    public ImmutableSortedDictionary<int, string> ForeignGuids { get; init; } = ImmutableSortedDictionary<int, string>.Empty;

    /// <summary>When the last successful check was made.</summary>
    public Instant? ReadyAt { get; init; }

    /// <summary>Since when no fence level has answered any check; null = one has answered this one.</summary>
    public Instant? UnansweredSince { get; init; }
}

/// <summary>A power-on order without a journal entry.</summary>
/// <param name="Operator">Who gave it.</param>
/// <param name="Number">Takes the place of the entry's index: -1, and one less with each further attempt.</param>
public sealed record UnrecordedOn(string Operator, long Number);

/// <summary>The progress of a fencer's order.</summary>
public enum FencerOutcome
{
    /// <summary>In progress.</summary>
    Working,

    /// <summary>Proven by two "off" readings.</summary>
    Proven,

    /// <summary>The level cannot prove it.</summary>
    LevelFailed,

    /// <summary>The target showed a sign of life before the first command or after unanswered ones; nothing more is sent.</summary>
    StoodDown,
}
