using ActorHa.Cli.Views;
using ActorHa.Hocon;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha alarm</c> prints an alarm's runbook, or the page on recovery. It needs no agent.</summary>
internal static class AlarmCommand
{
    private static readonly Dictionary<string, string> Pages =
        ManualPages.All.Except([ManualPages.Guide]).ToDictionary(ManualPages.NameOf, StringComparer.OrdinalIgnoreCase);

    /// <summary>The names that the command takes, sorted.</summary>
    public static IReadOnlyList<string> Names { get; } = [.. Pages.Keys.Order(StringComparer.Ordinal)];

    public static int Run(CommandContext call, string? name)
    {
        var page = name is null ? ManualPages.Guide : Named(name);
        if (page is null)
        {
            call.Terminal.Error.WriteLine($"actorha: there is no alarm {Terminal.Plain(name!)}: {Guess(name!)}");
            return ExitCodes.Bad;
        }
        foreach (var line in MarkdownPageRenderer.Of(page, call.Terminal.Width)) call.Terminal.Out.WriteLine(line);
        return ExitCodes.Ok;
    }

    /// <summary>Finds a page by a pasted name, ignoring case, spaces and a trailing colon.</summary>
    private static string? Named(string name) => Pages.GetValueOrDefault(name.Trim().TrimEnd(':'));

    private static string Guess(string name)
    {
        var like = Names.Where(n => n.Contains(name, StringComparison.OrdinalIgnoreCase)).ToList();
        if (like.Count == 0 && NearestName.Of(name, Names) is { } near) like = [near];
        return like.Count is > 0 and <= 5 ? $"did you mean {string.Join(" or ", like)}?" : "actorha alarm lists them all";
    }
}
