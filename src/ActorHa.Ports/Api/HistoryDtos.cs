using System.Text.Json.Serialization;
using ActorHa.Core;

namespace ActorHa.Ports.Api;

/// <summary>A part of the journal, in rising order.</summary>
/// <param name="Entries">The entries.</param>
/// <param name="LastIndex">Newest entry that the member has seen: more may follow behind the last one given.</param>
/// <param name="Next">The value of <c>behind</c> that requests the next page.</param>
/// <param name="More">More entries fit: older ones, or, where <c>behind</c> or <c>after</c> was given, later ones.</param>
/// <param name="Missing">The part of the history that could not be looked at, and why; null = nothing.</param>
/// <param name="Chosen">
/// True if the entries are filtered by <c>vm</c>, <c>host</c>, <c>kind</c>, <c>since</c> or <c>until</c>.
/// </param>
public sealed record HistoryDto(
    IReadOnlyList<HistoryEntryDto> Entries,
    long LastIndex,
    long? Next = null,
    bool More = false,
    string? Missing = null,
    bool Chosen = false);

/// <summary>One entry of the journal.</summary>
/// <param name="Index">The entry's number.</param>
/// <param name="When">When the entry was written, by its writer's clock.</param>
/// <param name="Who">The member; with an operator's command <c>member (operator)</c>.</param>
/// <param name="Command">The command or observation that led to the entry.</param>
/// <param name="Because">Why the entry was decided.</param>
/// <param name="Evidence">On what grounds, one line each.</param>
/// <param name="Events">The recorded events, one line each.</param>
/// <param name="Learned">
/// When the answering member learned of the commit, by its own clock; null if that was in an earlier agent run.
/// </param>
/// <param name="Lost">
/// The entry belongs to a journal generation that was abandoned in a restore. It happened, but no longer affects the state.
/// </param>
public sealed record HistoryEntryDto(
    long Index,
    DateTimeOffset When,
    string Who,
    string Command,
    string Because,
    IReadOnlyList<string> Evidence,
    IReadOnlyList<string> Events,
    DateTimeOffset? Learned = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Lost = false)
{
    /// <summary>Its place among the entries of all journal generations, as <c>behind</c> takes it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Position { get; init; }

    /// <summary>What its configuration has changed, one line for each key. A query for a guest gives only that guest's lines.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Changes { get; init; }

    /// <summary>The result, if this entry ends a fence drill.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DrillResultDto? Drill { get; init; }

    /// <summary>The entry's part in an incident or a move, if it can have one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HistoryStepDto? Step { get; init; }

    /// <summary>
    /// If a guest goes on with a replica in this entry: at most the writes of so many seconds are lost. Null if that is not known.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? LossSeconds { get; init; }
}

/// <summary>How a fence drill ended.</summary>
/// <param name="Host">The host that was drilled.</param>
/// <param name="Grade"><c>good</c>, <c>slow</c> or <c>failed</c>.</param>
public sealed record DrillResultDto(string Host, string Grade);

/// <summary>The configuration in force.</summary>
/// <param name="Number">The configuration's number; 0 = none was applied yet, and <paramref name="Text"/> is empty.</param>
/// <param name="Sha256">Hash of the text's UTF-8, lower-case hexadecimal.</param>
/// <param name="Text">Self-contained HOCON.</param>
public sealed record ConfigDto(long Number, string Sha256, [property: JsonConverter(typeof(LongTextConverter))] string Text);

/// <summary>The facts that a person should know before confirming that a host has no power.</summary>
/// <param name="Host">The host.</param>
/// <param name="Open">A fence request is open; without one nothing can be confirmed.</param>
/// <param name="Because">Why the request was made, or why nothing can be confirmed now.</param>
/// <param name="Request">Number of the request; null = none.</param>
/// <param name="Since">When the request was made.</param>
/// <param name="PowerReads">The power state that the device reports: <c>on</c>, <c>off</c>, <c>unknown: no answer for 40 s</c>.</param>
/// <param name="LastSignOfLifeMs">Age of the last sign of life, ms; null = none known.</param>
/// <param name="Evidence">Further evidence, one line each.</param>
/// <param name="Vms">VMs that will start elsewhere at once; they run twice, and their disks are lost, if the host is running.</param>
public sealed record FenceConfirmationDto(
    string Host,
    bool Open,
    string Because,
    long? Request,
    DateTimeOffset? Since,
    string PowerReads,
    long? LastSignOfLifeMs,
    IReadOnlyList<string> Evidence,
    IReadOnlyList<string> Vms);
