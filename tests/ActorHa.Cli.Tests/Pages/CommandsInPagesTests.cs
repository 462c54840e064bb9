using System.CommandLine;
using System.Reflection;
using System.Text.RegularExpressions;

namespace ActorHa.Cli.Tests.Pages;

/// <summary>What the pages tell people to type is understood, and what is understood is told.</summary>
public sealed partial class CommandsInPagesTests
{
    private static readonly RootCommand Tree = TreeOf(new CommandLine(Terminal.OfProcess()));

    /// <summary>Words that stand for what people fill in, where any text would not do.</summary>
    private static readonly Dictionary<string, string> Examples = new() { ["N"] = "5", ["DURATION"] = "10s", ["WHEN"] = "2026-01-31" };

    [Fact]
    public void Every_command_in_the_pages_is_one()
    {
        var typed = Page.All.Where(p => p.Path != "CHANGELOG.md").SelectMany(p => Typed(p).Select(c => (p.Path, Command: c))).ToList();
        Assert.True(typed.Count > 80);
        Page.None(typed.SelectMany(t => ErrorsOf(t.Command).Select(e => $"{t.Path}: {t.Command}: {e}")));
    }

    [Theory]
    [InlineData("actorha vm dance mail")]
    [InlineData("actorha status --wach")]
    [InlineData("actorha vm start mail applejack")]
    [InlineData("actorha power on HOST [--force]")]
    public void A_command_that_is_none_is_seen(string command) => Assert.NotEmpty(ErrorsOf(command));

    [Fact]
    public void Every_command_and_each_of_its_options_is_in_the_manual()
    {
        var told = File.ReadAllText(Path.Combine(Page.Root, "docs/operate.md"));
        var commands = Leaves(Tree, "actorha").Where(c => !c.Command.Hidden).ToList();
        Page.None(commands.Where(c => !IsTold(told, c.Line, "")).Select(c => c.Line));
        Page.None(commands.SelectMany(c => OptionsOf(c.Command).Where(o => !IsTold(told, c.Line, o)).Select(o => $"{c.Line} {o}")));
    }

    /// <summary>Commands in sentences and in blocks; a comment may follow, or what the shell does with them.</summary>
    private static IEnumerable<string> Typed(Page page) => page.Spans
        .Concat(page.Blocks.SelectMany(b => b.Split('\n')))
        .Select(l => Rest().Replace(l, "").Trim())
        .Where(l => l.StartsWith("actorha ", StringComparison.Ordinal));

    /// <summary>Why the command line does not take it. What is in brackets is typed, too; a bare name only speaks of a command.</summary>
    private static IEnumerable<string> ErrorsOf(string command)
    {
        var words = command.Replace("[", "").Replace("]", "").Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..];
        if (IsName(words)) return [];
        return Tree.Parse([.. words.Select(w => Examples.GetValueOrDefault(w, w))]).Errors.Select(e => e.Message);
    }

    private static bool IsName(IEnumerable<string> words)
    {
        Command? command = Tree;
        foreach (var word in words) command = command?.Subcommands.FirstOrDefault(c => c.Name == word);
        return command is not null;
    }

    private static bool IsTold(string told, string line, string option) =>
        told.Split('\n').Any(l => l.Contains($"`{line}", StringComparison.Ordinal) && l.Contains(option, StringComparison.Ordinal));

    private static IEnumerable<string> OptionsOf(Command command) =>
        command.Options.Select(o => o.Name).Where(o => o.StartsWith("--", StringComparison.Ordinal));

    private static IEnumerable<(string Line, Command Command)> Leaves(Command command, string line) => command.Subcommands.Count == 0
        ? [(line, command)]
        : command.Subcommands.SelectMany(c => Leaves(c, $"{line} {c.Name}"));

    private static RootCommand TreeOf(CommandLine line) =>
        (RootCommand)typeof(CommandLine).GetField("root", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(line)!;

    [GeneratedRegex(@"( +#|[|;&]).*$")]
    private static partial Regex Rest();
}
