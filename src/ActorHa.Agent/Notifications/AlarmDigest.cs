using System.Text.RegularExpressions;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Notifications;

/// <summary>The words of one message to people about several alarms.</summary>
/// <param name="Name">The alarms' name if they share one, and otherwise <see cref="NotificationNames.Summary"/>.</param>
/// <param name="Headline">Its subject.</param>
/// <param name="Lines">One for each cause.</param>
internal sealed partial record AlarmDigest(string Name, string Headline, IReadOnlyList<string> Lines)
{
    private const int MaxLines = 20, MaxLine = 500, MaxHeadline = 140;

    /// <summary>For alarms that are open, worst first. The subject is the status's headline if that is about the guests.</summary>
    public static AlarmDigest OfOpen(IReadOnlyList<NotificationItem> alarms, SituationDto? situation)
    {
        var isOfLostMajority = SituationKinds.Named(situation?.Kind) == SituationKind.NoMajority;
        var ofStatus = situation is { AreGuestsDown: true } || isOfLostMajority ? situation!.Headline : null;
        var guests = alarms.Select(alarm => alarm.Guests).OfType<GuestsWithoutMajority>().ToList();
        var headline = guests.MaxBy(some => (some.Stuck.Count, some.Down.Count))?.Headline ?? ofStatus ?? alarms[0].Text;
        var ofOtherMembers = guests.Select(some => some.Headline).OfType<string>().Where(other => other != ofStatus);
        var lines = ofOtherMembers.Select(other => $"{other}.").Concat(alarms.GroupBy(alarm => alarm.Name).SelectMany(LinesOfOneKind));
        return new(NameOf(alarms), PlainText.Short(headline, MaxHeadline), Limit([.. lines]));
    }

    /// <summary>For alarms that have ended. The subject says what is left, and names the message that told of them.</summary>
    public static AlarmDigest OfEnded(IReadOnlyList<NotifiedItem> ended, int stillOpen, SituationDto? situation)
    {
        var first = ended.MinBy(told => told.At)!;
        var left = stillOpen switch
        {
            _ when situation is { AreGuestsDown: true } => $", but {situation.Headline}",
            0 => "",
            1 => ", but 1 other is still open",
            _ => $", but {stillOpen} others are still open",
        };
        var headline = $"the alarm of {first.At.UtcDateTime:yyyy-MM-dd HH:mm} UTC has ended{left} (it said: {first.Item.Headline})";
        var lines = ended.GroupBy(told => told.Item.Name, told => told.Item.Subject)
            .Select(kind => $"{kind.Key} ({UnprotectedGuests.List([.. kind.OfType<string>()])}) has ended.");
        return new(NameOf([.. ended.Select(told => told.Item)]), headline, Limit([.. lines]));
    }

    private static string NameOf(IReadOnlyList<NotificationItem> alarms) =>
        alarms.All(alarm => alarm.Name == alarms[0].Name) ? alarms[0].Name : NotificationNames.Summary;

    /// <summary>Alarms have one cause if their sentences differ only in their subjects and in numbers.</summary>
    private static IEnumerable<string> LinesOfOneKind(IGrouping<string, NotificationItem> alarms)
    {
        var subjects = alarms.SelectMany(alarm => Word().Matches(alarm.Subject ?? "")).Select(word => word.Value).ToHashSet();
        foreach (var same in alarms.GroupBy(alarm => Pattern(alarm.Text)))
        {
            List<string> others = [.. same.Skip(1).Select(alarm => alarm.Subject).OfType<string>()];
            var also = others.Count == 0 ? "" : $" (the same for {UnprotectedGuests.List(others)})";
            yield return $"{alarms.Key}: {PlainText.Short(same.First().Text, MaxLine)}{also}";
        }

        string Pattern(string text) =>
            Word().Replace(text, word => subjects.Contains(word.Value) || IsNumber(word.Value) ? "" : word.Value);

        static bool IsNumber(string word) => word.All(char.IsAsciiDigit);
    }

    private static List<string> Limit(List<string> lines) =>
        lines.Count <= MaxLines ? lines : [.. lines[..MaxLines], $"{lines.Count - MaxLines} more are not listed."];

    [GeneratedRegex(@"[\w-]+")]
    private static partial Regex Word();
}
