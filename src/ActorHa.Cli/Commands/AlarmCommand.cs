using ActorHa.Cli.Views;
using ActorHa.Hocon;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha alarm</c> prints an alarm's runbook. It needs no agent.</summary>
internal static class AlarmCommand
{
    public static int Run(CommandContext call, string? name)
    {
        var page = name is null ? null : Named(name);
        if (name is not null && page is null)
        {
            call.Terminal.Error.WriteLine($"actorha: there is no alarm {Terminal.Plain(name)}: {Guess(name)}");
            return ExitCodes.Bad;
        }
        foreach (var line in MarkdownPageRenderer.Of(AlarmPages.Read(page), call.Terminal.Width)) call.Terminal.Out.WriteLine(line);
        return ExitCodes.Ok;
    }

    /// <summary>Finds an alarm by a pasted name, ignoring case, spaces and a trailing colon.</summary>
    private static string? Named(string name) =>
        AlarmPages.Names.FirstOrDefault(n => n.Equals(name.Trim().TrimEnd(':'), StringComparison.OrdinalIgnoreCase));

    private static string Guess(string name)
    {
        var like = AlarmPages.Names.Where(n => n.Contains(name, StringComparison.OrdinalIgnoreCase)).ToList();
        if (like.Count == 0 && NearestName.Of(name, AlarmPages.Names) is { } near) like = [near];
        return like.Count is > 0 and <= 5 ? $"did you mean {string.Join(" or ", like)}?" : "actorha alarm lists them all";
    }
}
