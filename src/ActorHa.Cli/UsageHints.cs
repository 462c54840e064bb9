using System.CommandLine;
using ActorHa.Hocon;

namespace ActorHa.Cli;

/// <summary>Suggests what an invalid command line was meant to be.</summary>
internal static class UsageHints
{
    private const int MaxGuesses = 3;

    /// <summary>Returns a hint, or null if the parser's own message is good enough.</summary>
    public static string? Explain(ParseResult parsed, Command root)
    {
        var command = parsed.CommandResult.Command;
        var path = PathTo(root, command) ?? "actorha";
        if (command.Subcommands.Count == 0) return ExplainOption(parsed, root, command, path) ?? ExplainArguments(parsed, command, path);
        // The caller prefixes the message with "actorha".
        var before = command == root ? "" : $"{path}: ";
        if (parsed.UnmatchedTokens.FirstOrDefault(t => !t.StartsWith('-')) is not { } word) return $"{before}expected {Words(command)}";
        if (command.Name == "vm" && word is "remove" or "rm" or "delete" or "destroy" or "undefine" or "rename")
            return $"there is no {path} {word}: run {path} release, then delete or rename the guest in its hypervisor";
        if (NearestName.Of(word, Names(command)) is { } near) return $"there is no {path} {word}: did you mean {path} {near}?";
        var guesses = Elsewhere(root, word);
        if (guesses.Count > 0) return $"there is no {path} {word}: did you mean {OneOf(guesses)}?";
        return $"{before}found {word}, expected {Words(command)}";
    }

    /// <summary>Explains a missing or extra argument, with the command's usage.</summary>
    private static string? ExplainArguments(ParseResult parsed, Command command, string path)
    {
        var whole = $"{path} {string.Join(' ', command.Arguments.Select(Form))}".TrimEnd();
        if (parsed.UnmatchedTokens is [var word, ..]) return $"found {word}, expected {whole}";
        var needed = command.Arguments.Where(a => a.Arity.MinimumNumberOfValues > 0);
        return needed.FirstOrDefault(a => parsed.GetResult(a) is null or { Tokens.Count: 0 }) is { } missing
            ? $"found no {missing.Name}, expected {whole}"
            : null;
    }

    private static string Form(Argument argument)
    {
        var name = argument.Arity.MaximumNumberOfValues > 1 ? $"{argument.Name}..." : argument.Name;
        return argument.Arity.MinimumNumberOfValues > 0 ? name : $"[{name}]";
    }

    private static string? ExplainOption(ParseResult parsed, Command root, Command command, string path)
    {
        if (parsed.UnmatchedTokens.FirstOrDefault(t => t.StartsWith('-')) is not { } word) return null;
        var options = command.Options.Concat(root.Options).Select(o => o.Name).ToList();
        return NearestName.Of(word, options) is { } near
            ? $"{path} has no {word}: did you mean {near}?"
            : $"{path} has no {word}: its options are {OneOf(options, " and ")}";
    }

    /// <summary>Finds commands with this or a similar name in the whole tree, such as <c>vm stop</c> for <c>stop</c>.</summary>
    private static List<string> Elsewhere(Command root, string word)
    {
        var all = All(root).ToList();
        var name = all.Exists(c => c.Name == word) ? word : NearestName.Of(word, all.Select(c => c.Name));
        return [.. all.Where(c => c.Name == name).Select(c => PathTo(root, c)!).Take(MaxGuesses)];
    }

    private static IEnumerable<Command> All(Command command) => command.Subcommands.SelectMany(c => All(c).Prepend(c));

    private static IEnumerable<string> Names(Command command) => command.Subcommands.Select(c => c.Name);

    private static string Words(Command command) => OneOf([.. Names(command)]);

    private static string OneOf(IReadOnlyList<string> names, string last = " or ") =>
        names.Count < 2 ? string.Join("", names) : $"{string.Join(", ", names.SkipLast(1))}{last}{names[^1]}";

    private static string? PathTo(Command from, Command to)
    {
        if (from == to) return from is RootCommand ? "actorha" : from.Name;
        var inside = from.Subcommands.Select(c => PathTo(c, to)).FirstOrDefault(p => p is not null);
        return inside is null ? null : $"{(from is RootCommand ? "actorha" : from.Name)} {inside}";
    }
}
