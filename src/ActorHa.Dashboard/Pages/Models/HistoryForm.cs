using System.Globalization;
using ActorHa.Core;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Dashboard.Pages;

/// <summary>The filters of the history page, as its address has them. An empty one, or one that is not understood, means any.</summary>
/// <param name="Vm">A VM's name.</param>
/// <param name="Host">A member's name.</param>
/// <param name="Kind">A key of <see cref="Kinds"/>.</param>
/// <param name="Period">A key of <see cref="Periods"/>.</param>
/// <param name="Before">Only entries before this time: an older page.</param>
public sealed record HistoryForm(string Vm, string Host, string Kind, string Period, DateTimeOffset? Before)
{
    /// <summary>Words of <c>actorha history --kind</c>, with their labels.</summary>
    public static readonly IReadOnlyList<(string Key, string Label)> Kinds =
    [
        ("fence", "Fencing"), ("vm", "VMs"), ("failed", "Failures"), ("migration", "Migrations"), ("host", "Hosts"),
        ("config", "Configuration"), ("maintenance", "Maintenance"),
    ];

    /// <summary>Periods in hours, with their labels.</summary>
    public static readonly IReadOnlyList<(string Key, string Label)> Periods =
        [("1", "Last hour"), ("24", "Last 24 hours"), ("168", "Last 7 days"), ("720", "Last 30 days")];

    /// <summary>Reads a request's query.</summary>
    public static HistoryForm Of(IQueryCollection query)
    {
        var isTime = DateTimeOffset.TryParse(Text("before"), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var before);
        return new(Text("vm"), Text("host"), OneOf(Kinds, "kind"), OneOf(Periods, "hours"), isTime ? before : null);

        string Text(string key) => PlainText.Short(query[key].FirstOrDefault(), 100).Trim();

        string OneOf(IReadOnlyList<(string Key, string Label)> choices, string key) =>
            choices.Any(c => c.Key == Text(key)) ? Text(key) : "";
    }

    /// <summary>Builds the filter for the history query to the agent.</summary>
    public HistoryFilter Filter(DateTimeOffset now) =>
        new(OrNull(Vm), OrNull(Host), OrNull(Kind), Period.Length > 0 ? now.AddHours(-int.Parse(Period)) : null, Before);

    /// <summary>The address of the page with the entries before that time.</summary>
    public string Older(DateTimeOffset than)
    {
        Dictionary<string, string?> query = new()
        {
            ["vm"] = Vm,
            ["host"] = Host,
            ["kind"] = Kind,
            ["hours"] = Period,
            ["before"] = than.UtcDateTime.ToString("O"),
        };
        return $"/history{QueryString.Create(query.Where(part => part.Value!.Length > 0))}";
    }

    private static string? OrNull(string text) => text.Length > 0 ? text : null;
}
