using System.Text.Json.Serialization;

namespace ActorHa.Ports.Api;

/// <summary>Something that <c>actorha doctor</c> has found.</summary>
/// <param name="Check">A fixed identifier of the check, such as <c>bond</c>, or the name of an alarm.</param>
/// <param name="Subject">The member, VM or cluster that the finding is about.</param>
/// <param name="IsSerious">A VM is at risk, or would not fail over. Otherwise it is a warning.</param>
/// <param name="Problem">A description of the problem.</param>
/// <param name="Fix">The command or change that fixes it.</param>
public sealed record FindingDto(string Check, string Subject, bool IsSerious, string Problem, string Fix)
{
    /// <summary>The guest that is unprotected for this reason. Left out of the JSON where there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Guest { get; init; }

    /// <summary>The status's <see cref="StatusDto.Situation"/> explains it. Left out of the JSON otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Folded { get; init; }
}
