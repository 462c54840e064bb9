using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>One entry of the journal: one decision with its events, its explanation and its evidence.</summary>
/// <param name="Lineage">The journal's generation.</param>
/// <param name="Index">1, 2, 3, … without a gap.</param>
/// <param name="Id">Unique: member, agent run and a counter; settles unknown outcomes.</param>
/// <param name="Who">The member that decided.</param>
/// <param name="When">Its wall clock time, for display only.</param>
/// <param name="Command">What it was about: a rule's name, or the operator's command.</param>
/// <param name="Because">The explanation for the operator.</param>
/// <param name="Evidence">What was heard and read.</param>
/// <param name="Previous">Hash of the entry before; empty for the first.</param>
/// <param name="StateAfter">Hash of the resulting state, which reveals members with different rules.</param>
/// <param name="Events">The facts.</param>
public sealed record JournalEntry(
    long Lineage,
    long Index,
    string Id,
    MemberName Who,
    DateTimeOffset When,
    string Command,
    string Because,
    ImmutableArray<string> Evidence,
    string Previous,
    string StateAfter,
    ImmutableArray<Event> Events)
{
    /// <summary>A host's signature; null = none. See <see cref="Signatures"/>.</summary>
    [Since("0.4.0")]
    public string? Signature { get; init; }
}
