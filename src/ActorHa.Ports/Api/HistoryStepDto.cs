using System.Text.Json.Serialization;

namespace ActorHa.Ports.Api;

/// <summary>The part that a journal entry has in an incident or a move.</summary>
/// <param name="Kind">One of this record's constants. A later version may add others.</param>
/// <param name="Subject">The host for <see cref="FenceRequested"/> and <see cref="Fence"/>, otherwise the VM.</param>
[method: JsonConstructor]
public sealed record HistoryStepDto(string Kind, string Subject)
{
    /// <summary>If the entry proves a host off, the VMs that it places or leaves waiting; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Vms { get; init; }

    /// <summary>A step that belongs to a move if one is under way or has just ended, such as a search for the VM's processes.</summary>
    public const string AroundMove = "around-move";

    /// <summary>A host is to be fenced.</summary>
    public const string FenceRequested = "fence-requested";

    /// <summary>A later step of a fence.</summary>
    public const string Fence = "fence";

    /// <summary>A VM is to move.</summary>
    public const string MoveOrdered = "move-ordered";

    /// <summary>A later step of a move.</summary>
    public const string Move = "move";

    /// <summary>A step on the way to a running VM.</summary>
    public const string Start = "start";

    /// <summary>The VM runs.</summary>
    public const string Running = "running";

    /// <summary>The VM's guest answers.</summary>
    public const string Answers = "answers";
}
