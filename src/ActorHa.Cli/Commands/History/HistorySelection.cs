using System.Globalization;
using System.Text;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>The journal entries that <c>actorha history</c> is to show.</summary>
/// <param name="Limit">The number of newest entries; null for all.</param>
/// <param name="Vm">Only about this VM.</param>
/// <param name="Host">Only about this member.</param>
/// <param name="Kind">Only entries with an event whose name contains this word.</param>
/// <param name="Since">Only from then on.</param>
/// <param name="Until">Only before that.</param>
internal sealed record HistorySelection(int? Limit, string? Vm, string? Host, string? Kind, DateTimeOffset? Since, DateTimeOffset? Until)
{
    /// <summary>Whether any filter is set.</summary>
    public bool Chooses => Vm is not null || Host is not null || Kind is not null || Since is not null || Until is not null;

    /// <summary>The path and query that request one page.</summary>
    /// <param name="limit">The page size.</param>
    /// <param name="place">Where to go on, see <see cref="PlaceBehind"/>; empty = the newest.</param>
    public string Question(int limit, string place)
    {
        var question = new StringBuilder($"{ApiContract.History}?{place}limit={limit}");
        foreach (var (name, value) in
            new[] { ("vm", Vm), ("host", Host), ("kind", Kind), ("since", Format(Since)), ("until", Format(Until)) })
            if (value is not null) question.Append(CultureInfo.InvariantCulture, $"&{name}={Uri.EscapeDataString(value)}");
        return question.ToString();
    }

    /// <summary>The query parameter for the next page.</summary>
    public static string PlaceBehind(HistoryDto page) => $"behind={page.Next}&";

    private static string? Format(DateTimeOffset? at) =>
        at?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
