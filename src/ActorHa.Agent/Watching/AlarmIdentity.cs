using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Watching;

/// <summary>Identifies an alarm by its name and subject, because its text may change.</summary>
public static class AlarmIdentity
{
    /// <summary>Only so much of a subject counts, and is passed on to other members.</summary>
    public const int MaxSubjectLength = 100;

    /// <summary>The same text for as long as the alarm lasts, on every member.</summary>
    public static string KeyOf(AlarmDto alarm) => $"{alarm.Name}/{PlainText.Short(alarm.Subject ?? "", MaxSubjectLength)}";
}
