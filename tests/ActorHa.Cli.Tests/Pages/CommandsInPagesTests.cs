using System.CommandLine;
using System.CommandLine.Parsing;
using System.Reflection;
using System.Text.RegularExpressions;
using ActorHa.Cli.Commands;

namespace ActorHa.Cli.Tests.Pages;

/// <summary>What the pages tell people to type is understood, and what is understood is told.</summary>
public sealed partial class CommandsInPagesTests
{
    internal static readonly RootCommand Tree = TreeOf(new CommandLine(Terminal.OfProcess()));

    /// <summary>Words that stand for what people fill in, where any text would not do.</summary>
    private static readonly Dictionary<string, string> Examples = new() { ["N"] = "5", ["DURATION"] = "10s", ["WHEN"] = "2026-01-31" };

    [Fact]
    public void Every_command_in_the_manual_exists()
    {
        Assert.True(Page.Manual.Sum(p => Typed(p).Count()) > 300);
        Page.None(Page.All.Where(p => p.Path != "CHANGELOG.md").SelectMany(ErrorsOf));
    }

    [Theory]
    [InlineData("Run `actorha vm dance mail`.")]
    [InlineData("Run `actorha status --wach`.")]
    [InlineData("Run `actorha vm start mail\n  applejack`.")]
    [InlineData("| `actorha power on HOST [--force]` |")]
    [InlineData("Run `actorha vm move mail --liv`.")]
    [InlineData("Run `actorha alarm not-protcted`.")]
    [InlineData("```\nactorha join\n```")]
    [InlineData("```\nroot@pve1:~# actorha protct\n```")]
    [InlineData("```\nsudo actorha protct\n```")]
    [InlineData("```\nactorha status && actorha protct\n```")]
    [InlineData("```\nactorha init --name office \\\n  --witnes spike=192.0.2.3\n```")]
    [InlineData("```\nactorha status   # then stop it (actorha vm halt VM)\n```")]
    [InlineData("```\nSHUTDOWNCMD \"/usr/bin/actorha cluster stop --for ever; /bin/systemctl poweroff\"\n```")]
    public void An_unknown_command_in_a_page_is_detected(string text) => Assert.NotEmpty(ErrorsOf(new Page("page.md", text)));

    [Theory]
    [InlineData("Run the `actorha join` that it prints.")]
    [InlineData("```\nactorha history --since \"2026-01-31 14:00\" | less\n```")]
    [InlineData("```\nactorha protect   # also actorha hook on, on each host\n```")]
    public void A_command_is_told_from_the_text_around_it(string text)
    {
        var page = new Page("page.md", text);
        Assert.NotEmpty(Typed(page));
        Page.None(ErrorsOf(page));
    }

    [Fact]
    public void The_reference_of_commands_is_that_of_this_program()
    {
        var (file, reference) = (Path.Combine(Page.Root, "docs/commands.md"), CommandReference.Of(Tree));
        if (Environment.GetEnvironmentVariable("ACTORHA_REWRITE") == "1") File.WriteAllText(file, reference);
        var isCurrent = File.ReadAllText(file).ReplaceLineEndings("\n") == reference;
        Assert.True(isCurrent, "docs/commands.md is outdated: run this test with ACTORHA_REWRITE=1");
    }

    /// <summary>The arguments of each command, wherever it stands in a span or in a line of a block.</summary>
    internal static IEnumerable<(string Arguments, bool IsInBlock)> Typed(Page page)
    {
        var lines = page.Blocks.SelectMany(TypedLines);
        return page.Spans.Select(s => (Text: s, IsInBlock: false)).Concat(lines.Select(l => (Text: l, IsInBlock: true)))
            .SelectMany(code => Invocation().Matches(code.Text).Select(m => (m.Groups[1].Value.Trim(), code.IsInBlock)));
    }

    /// <summary>In a block that has prompts, the other lines are output.</summary>
    private static IEnumerable<string> TypedLines(string block)
    {
        var lines = block.Replace("\\\n", " ", StringComparison.Ordinal).Split('\n');
        return HasPrompt(block) ? lines.Where(HasPrompt) : lines;

        static bool HasPrompt(string text) => text.StartsWith("root@", StringComparison.Ordinal);
    }

    private static IEnumerable<string> ErrorsOf(Page page) => Typed(page)
        .SelectMany(c => ErrorsOf(c.Arguments, c.IsInBlock).Select(error => $"{page.Path}: actorha {c.Arguments}: {error}"));

    /// <summary>Why the command line does not take it. What is in brackets is typed, too; a sentence may only name a command.</summary>
    private static IEnumerable<string> ErrorsOf(string arguments, bool isInBlock)
    {
        var words = CommandLineParser.SplitCommandLine(arguments.Replace("[OPTIONS]", "").Replace("[", "").Replace("]", "")).ToList();
        if (!isInBlock && IsName(words)) return [];
        if (words is ["alarm", not "NAME" and var alarm] && !AlarmCommand.Names.Contains(alarm)) return ["no such runbook"];
        var parsed = Tree.Parse([.. words.Select(w => Examples.GetValueOrDefault(w, w))]);
        // The parser takes an unknown option for an optional argument.
        var unknown = parsed.Tokens.Where(t => t.Type == TokenType.Argument && t.Value.StartsWith("--", StringComparison.Ordinal));
        return parsed.Errors.Select(e => e.Message).Concat(unknown.Select(t => $"no option {t.Value}"));
    }

    private static bool IsName(IEnumerable<string> words)
    {
        Command? command = Tree;
        foreach (var word in words) command = command?.Subcommands.FirstOrDefault(c => c.Name == word);
        return command is not null;
    }

    private static RootCommand TreeOf(CommandLine line) =>
        typeof(CommandLine).GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
            .Select(field => field.GetValue(line)).OfType<RootCommand>().Single();

    /// <summary>A command ends at a shell operator, at a comment, or inside a comment at its punctuation.</summary>
    [GeneratedRegex(@"(?<![\w./-])(?:/usr/bin/)?actorha +(?=[a-z-])(.*?)(?= +#|[|;&>)]|, |$)")]
    private static partial Regex Invocation();
}
