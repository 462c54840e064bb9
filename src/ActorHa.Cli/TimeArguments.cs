using System.Globalization;
using ActorHa.Hocon;

namespace ActorHa.Cli;

/// <summary>Parses a date, a time or an age from the command line, in the local time zone.</summary>
internal static class TimeArguments
{
    /// <summary>The accepted forms, for error messages.</summary>
    public const string Form = "a date (2026-01-31), a time (\"2026-01-31 14:00\", 14:00), today, yesterday, or an age (90m, 2h, 3d)";

    private const string Day = "yyyy-MM-dd";
    private static readonly string[] Times =
    [
        "yyyy-MM-dd HH:mm", "yyyy-MM-dd HH:mm:ss", "yyyy-MM-dd HH:mm:ss.FFF",
        "yyyy-MM-dd'T'HH:mm", "yyyy-MM-dd'T'HH:mm:ss", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF",
    ];

    private static readonly string[] Zoned = [.. Times.Select(t => t + "K")];
    private static readonly string[] Clock = ["H:mm", "H:mm:ss"];

    /// <summary>The beginning of the period that a text names.</summary>
    public static DateTimeOffset? Since(string text, TimeProvider clock) => Read(text, clock)?.From;

    /// <summary>The end of the period that a text names. A date includes its whole day.</summary>
    public static DateTimeOffset? Until(string text, TimeProvider clock) => Read(text, clock)?.To;

    private static (DateTimeOffset From, DateTimeOffset To)? Read(string text, TimeProvider clock)
    {
        var (word, now, style) = (text.Trim(), clock.GetLocalNow(), CultureInfo.InvariantCulture);
        DateTimeOffset Here(DateTime at) => new(at, clock.LocalTimeZone.GetUtcOffset(at));
        (DateTimeOffset, DateTimeOffset) Whole(DateTime day) => (Here(day), Here(day.AddDays(1)));
        (DateTimeOffset, DateTimeOffset) Just(DateTimeOffset at) => (at, at);
        if (word == "now") return Just(now);
        if (word == "today") return Whole(now.Date);
        if (word == "yesterday") return Whole(now.Date.AddDays(-1));
        if (DateTime.TryParseExact(word, Day, style, DateTimeStyles.None, out var day)) return Whole(day);
        if (DateTime.TryParseExact(word, Times, style, DateTimeStyles.None, out var time)) return Just(Here(time));
        if (DateTimeOffset.TryParseExact(word, Zoned, style, DateTimeStyles.None, out var zoned)) return Just(zoned);
        if (TimeOnly.TryParseExact(word, Clock, style, DateTimeStyles.None, out var hour)) return Just(Here(now.Date + hour.ToTimeSpan()));
        return Units.TryDuration(Age(word), out var age) ? Just(now - age) : null;
    }

    /// <summary>Accepts both journalctl's "-2h" and "2h ago".</summary>
    private static string Age(string word)
    {
        if (word.EndsWith(" ago", StringComparison.Ordinal)) word = word[..^4];
        return word.StartsWith('-') ? word[1..] : word;
    }
}
