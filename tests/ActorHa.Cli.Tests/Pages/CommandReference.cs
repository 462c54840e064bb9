using System.CommandLine;
using System.CommandLine.Help;

namespace ActorHa.Cli.Tests.Pages;

/// <summary>Makes docs/commands.md from the command tree.</summary>
internal static class CommandReference
{
    /// <summary>A parameter that means the same for this many commands is explained only once.</summary>
    private const int MinUsesOfCommon = 4;

    public static string Of(RootCommand root)
    {
        var commands = ManPage.Commands(root).ToList();
        var common = commands.SelectMany(each => Parameters(each.Command)).CountBy(line => line)
            .Where(line => line.Value >= MinUsesOfCommon)
            .Select(line => line.Key)
            .DistinctBy(line => line.Split(':')[0])
            .ToList();
        string[] paragraphs =
        [
            "# Commands",
            "This page is generated from `actorha --help`, as is `man actorha`. [Operating a cluster](operate.md) has the procedures.",
            "## Common options",
            string.Join('\n', Parameters(root)),
            "Where a command takes one of these and does not explain it:",
            string.Join('\n', common),
            "## Exit codes",
            $"```\n{ExitCodes.Help.ReplaceLineEndings("\n").Split('\n', 2)[1]}\n```",
            .. commands.SelectMany(each => Section(each.Name, each.Command, common)),
        ];
        return string.Join("\n\n", paragraphs.Where(paragraph => paragraph.Length > 0)) + "\n";
    }

    private static IEnumerable<string> Section(string name, Command command, List<string> common)
    {
        var arguments = Arguments(command).Select(ManPage.Usage);
        var commonOptions = Options(command).Where(option => common.Contains(Line(option))).Select(option => $"[{Usage(option)}]");
        var usage = string.Join(' ', arguments.Concat(commonOptions));
        yield return $"## `{$"{name} {usage}".TrimEnd()}`";
        yield return Sentence(command);
        yield return string.Join('\n', Parameters(command).Except(common));
    }

    private static IEnumerable<string> Parameters(Command command) =>
        Arguments(command).Select(argument => $"- `{argument.Name}`: {Sentence(argument)}").Concat(Options(command).Select(Line));

    private static IEnumerable<Argument> Arguments(Command command) => command.Arguments.Where(argument => !argument.Hidden);

    private static IEnumerable<Option> Options(Command command) => command.Options.Where(o => !o.Hidden && o is not HelpOption);

    private static string Line(Option option) => $"- `{Usage(option)}`: {Sentence(option)}";

    private static string Usage(Option option) => $"{option.Name} {option.HelpName}".TrimEnd();

    private static string Sentence(Symbol symbol) =>
        symbol.Description!.ReplaceLineEndings(" ").Replace("*", "\\*").Replace("<", "&lt;").TrimEnd('.') + ".";
}
