using System.Text.RegularExpressions;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Watching;

/// <summary>Identifies an alarm while the numbers and timestamps in its text change.</summary>
public static partial class AlarmIdentity
{
    /// <summary>Only so much of a subject counts, and is passed on to other members.</summary>
    public const int MaxSubjectLength = 100;

    /// <summary>The same text for as long as the alarm lasts, on every member.</summary>
    public static string KeyOf(AlarmDto alarm) =>
        $"{alarm.Name}/{(alarm.Subject is { } subject ? PlainText.Short(subject, MaxSubjectLength) : Of(alarm.Because))}";

    /// <summary>Masks the numbers and timestamps in an alarm's text. Names keep their digits, so pve1 differs from pve2.</summary>
    public static string Of(string because) => Figures().Replace(because, "#");

    [GeneratedRegex(@"(?<![\w.-])(\d{4}-\d\d-\d\d \d\d:\d\dZ|\d+(\.\d+)?(?![\w-]|\.\d))")]
    private static partial Regex Figures();
}
