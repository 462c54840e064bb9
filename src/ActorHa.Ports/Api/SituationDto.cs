using System.Text.Json.Serialization;
using ActorHa.Core;

namespace ActorHa.Ports.Api;

/// <summary>The sentences with which the status, the doctor, the dashboard and a notification begin during an outage.</summary>
/// <param name="Host">The affected host, or this member if it has no majority.</param>
/// <param name="Headline">A summary of what is down or back, without a full stop.</param>
/// <param name="Detail">Why, and whether waiting will help. It leads up to the command.</param>
/// <param name="Command">The command to type next; null if there is nothing to do but wait.</param>
/// <param name="AreGuestsDown">A guest that should run does not, or may not.</param>
public sealed record SituationDto(string Host, string Headline, string Detail, string? Command, bool AreGuestsDown)
{
    /// <summary>The name of its <see cref="SituationKind"/>. A later version may add names.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Kind { get; init; }

    /// <summary>The members that are missing, and the guests that wait for this cause.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Subjects { get; init; }

    /// <summary>The headline, detail and command in one paragraph.</summary>
    public string Text => $"{Headline}. {Detail} {Command}".TrimEnd();

    /// <summary>Whether a member or a guest is one of its subjects.</summary>
    public bool IsAbout(string? subject) => subject is not null && (Subjects ?? [Host]).Contains(subject);

    /// <summary>Whether an alarm is folded under this headline. See <see cref="AlarmFolding"/>.</summary>
    public bool Explains(AlarmDto alarm)
    {
        if (alarm.Folded) return true;
        if (SituationKinds.Named(Kind) is not { } cause) return false;
        return AlarmFolding.Explains(cause, AlarmKinds.Named(alarm.Name), IsAbout(alarm.Subject));
    }
}
