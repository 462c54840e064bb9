using System.Globalization;
using ActorHa.Core;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Dashboard.Pages;

/// <summary>The filters of the history page, as its address has them. An empty one means any.</summary>
/// <param name="Vm">A VM's name.</param>
/// <param name="Host">A member's name.</param>
/// <param name="Kind">A key of <see cref="Kinds"/>.</param>
/// <param name="Period">A key of <see cref="Periods"/>.</param>
public sealed record HistoryForm(string Vm, string Host, string Kind, string Period)
{
    /// <summary>The kinds, with their labels.</summary>
    public static readonly IReadOnlyList<(string Key, string Label)> Kinds =
    [
        ("fence", "Fencing"), ("vm", "VMs"), ("failed", "Failures"), ("migration", "Moves and migrations"), ("host", "Hosts"),
        ("config", "Configuration"), ("maintenance", "Maintenance"),
    ];

    /// <summary>Periods in hours, with their labels.</summary>
    public static readonly IReadOnlyList<(string Key, string Label)> Periods =
        [("1", "Last hour"), ("24", "Last 24 hours"), ("168", "Last 7 days"), ("720", "Last 30 days")];

    private static readonly string[] Keys = ["vm", "host", "kind", "hours", "from", "to", "older-than", "newer-than"];

    /// <summary>Only entries from this time on.</summary>
    public DateTimeOffset? From { get; init; }

    /// <summary>Only entries before this time.</summary>
    public DateTimeOffset? To { get; init; }

    /// <summary>See <see cref="HistoryFilter.Before"/>.</summary>
    public long? OlderThan { get; init; }

    /// <summary>See <see cref="HistoryFilter.Behind"/>.</summary>
    public long? NewerThan { get; init; }

    /// <summary>Whether it may leave out the first steps of an incident or a move, so that two of them could not be told apart.</summary>
    public bool SplitsGroups => Kind.Length > 0 || Host.Length > 0;

    /// <summary>Reads a request's query. A time without an offset is in UTC.</summary>
    /// <exception cref="BadFilterException">A part of it is not understood.</exception>
    public static HistoryForm Of(IQueryCollection query)
    {
        if (query.Keys.Except(Keys).FirstOrDefault() is { } unknown) throw new BadFilterException("filter", unknown, OneOf(Keys));
        var form = new HistoryForm(Text("vm"), Text("host"), Choice(Kinds, "kind"), Choice(Periods, "hours"))
        {
            From = Time("from"),
            To = Time("to"),
            OlderThan = Position("older-than"),
            NewerThan = Position("newer-than"),
        };
        return form.To <= form.From ? throw new BadFilterException("to", Text("to"), "a time after \"from\"") : form;

        string Text(string key) => query[key].Count > 1
            ? throw new BadFilterException(key, $"{query[key]}", "one value")
            : PlainText.Short(query[key], 100).Trim();

        string Choice(IReadOnlyList<(string Key, string Label)> choices, string key) =>
            Text(key).Length == 0 || choices.Any(choice => choice.Key == Text(key))
                ? Text(key)
                : throw new BadFilterException(key, Text(key), OneOf(choices.Select(choice => choice.Key)));

        DateTimeOffset? Time(string key)
        {
            if (Text(key).Length == 0) return null;
            string[] formats = ["yyyy-MM-dd", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK"];
            var culture = CultureInfo.InvariantCulture;
            return DateTimeOffset.TryParseExact(Text(key), formats, culture, DateTimeStyles.AssumeUniversal, out var at)
                ? at
                : throw new BadFilterException(key, Text(key), "a time such as 2027-03-01T14:30Z");
        }

        long? Position(string key)
        {
            if (Text(key).Length == 0) return null;
            return long.TryParse(Text(key), NumberStyles.None, CultureInfo.InvariantCulture, out var position)
                ? position
                : throw new BadFilterException(key, Text(key), "a number");
        }

        static string OneOf(IEnumerable<string> words) => $"one of {string.Join(", ", words)}";
    }

    /// <summary>A time as an address and a form have it.</summary>
    public static string? TextOf(DateTimeOffset? at) => at?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss", CultureInfo.InvariantCulture);

    /// <summary>Builds the filter for the history query to the agent.</summary>
    public HistoryFilter Filter(DateTimeOffset now)
    {
        DateTimeOffset?[] starts = [From, Period.Length > 0 ? now.AddHours(-int.Parse(Period, CultureInfo.InvariantCulture)) : null];
        string[] words = Kind switch
        {
            "" => [],
            "migration" => [Kind, "vm-move", "handed-over"],
            _ => [Kind],
        };
        return new(OrNull(Vm), OrNull(Host), words, starts.Max(), To) { Before = OlderThan, Behind = NewerThan };
    }

    /// <summary>The address of the page with the entries before this position.</summary>
    public string Older(long than) => Address("older-than", than);

    /// <summary>The address of the page with the entries after this position.</summary>
    public string Newer(long than) => Address("newer-than", than);

    private string Address(string direction, long position)
    {
        Dictionary<string, string?> query = new()
        {
            ["vm"] = Vm,
            ["host"] = Host,
            ["kind"] = Kind,
            ["hours"] = Period,
            ["from"] = TextOf(From),
            ["to"] = TextOf(To),
            [direction] = position.ToString(CultureInfo.InvariantCulture),
        };
        return $"/history{QueryString.Create(query.Where(part => !string.IsNullOrEmpty(part.Value)))}";
    }

    private static string? OrNull(string text) => text.Length > 0 ? text : null;
}

/// <summary>The history's address has a filter that is not understood. Showing all entries instead would mislead.</summary>
public sealed class BadFilterException(string key, string found, string expected)
    : Exception($"{key}: found \"{PlainText.Short(found, 100)}\", expected {expected}.");
