using System.Text.RegularExpressions;
using ActorHa.Cli.Tests.Pages;
using ActorHa.Cli.Views;

namespace ActorHa.Cli.Tests;

/// <summary>The pages of alarms in a terminal.</summary>
public sealed partial class AlarmTests
{
    /// <summary>The pages that the command prints, by their names.</summary>
    private static readonly Dictionary<string, Page> Pages = Page.All
        .Where(p => p.Path.StartsWith("docs/alarms/", StringComparison.Ordinal) || p.Path == "docs/recover.md")
        .ToDictionary(p => Path.GetFileNameWithoutExtension(p.Path));

    [Fact]
    public async Task A_page_is_printed_as_people_read_it()
    {
        var (code, text, error) = await new Run().Of(["alarm", "disk-full"]);
        Assert.Equal((ExitCodes.Ok, ""), (code, error));
        Assert.StartsWith("""
            disk-full: a member's disk is nearly full

            Guests keep running, and still fail over while there is room.

              <mount> of <member> (<what is kept there>) has <n> of <m> MiB left: <what
                makes room>

            Meaning. A file system that the member needs has less than 10 % free, or is
            """.ReplaceLineEndings("\n"), text, StringComparison.Ordinal);
        Assert.Contains("\n    df -h; df -i\n    du -xm --max-depth=3 MOUNT | sort -n | tail\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_page_has_marks_or_long_lines_and_each_command_is_whole()
    {
        Assert.True(Pages.Count > 40);
        foreach (var (name, page) in Pages)
        {
            var (code, text, _) = await new Run().Of(name == "README" ? ["alarm"] : ["alarm", name]);
            Assert.Equal(ExitCodes.Ok, code);
            var commands = page.Blocks.SelectMany(b => b.Split('\n')).Select(l => l.Trim()).Where(l => l.Length > 0).ToHashSet();
            var lines = text.Split('\n').Select(l => l.Trim()).ToHashSet();
            Assert.Subset(lines, commands);
            foreach (var line in text.Split('\n').Where(l => !commands.Contains(l.Trim())))
            {
                Assert.False(Marks().IsMatch(line), $"{name}: {line}");
                // A path or an address may be longer than any line.
                Assert.True(line.Length <= 80 || !line.Trim().Contains(' '), $"{name}: {line}");
            }
        }
    }

    [Fact]
    public async Task Without_a_name_it_says_what_to_look_at_first_and_which_alarms_there_are()
    {
        var (code, text, _) = await new Run().Of(["alarm"]);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("\nWhat to look at first\n", text, StringComparison.Ordinal);
        Assert.Matches(@"might not decide a failover:\s+not-quorate,", text);
    }

    [Theory]
    [InlineData("[the last host](../recover.md#the-last-host)", "the last host (actorha alarm recover)")]
    [InlineData("[confirm it](../recover.md#confirm-a-fence)", "confirm it (actorha alarm recover, section \"confirm a fence\")")]
    [InlineData("[drill it](../fencing.md#drills)", "drill it (/usr/share/doc/actorha/docs/fencing.md, section \"drills\")")]
    [InlineData("[watchdog](../watchdog.md)", "watchdog (/usr/share/doc/actorha/docs/watchdog.md)")]
    [InlineData("[watchdog](watchdog.md)", "watchdog")]
    [InlineData("[the guide](README.md)", "the guide (actorha alarm)")]
    [InlineData("[a key](../../hocon/reference.conf)", "a key (/usr/share/doc/actorha/hocon/reference.conf)")]
    [InlineData("[etcd](https://etcd.io/docs/)", "etcd (https://etcd.io/docs/)")]
    public void A_link_says_how_to_open_its_target(string markdown, string printed)
    {
        var paragraph = (Markdig.Syntax.LeafBlock)Markdig.Markdown.Parse(markdown)[0];
        Assert.Equal(printed, MarkdownText.Of(paragraph.Inline, "docs/alarms/brake.md").Replace(MarkdownText.Joined, ' '));
    }

    [Theory]
    [InlineData("not-protcted", "did you mean not-protected?")]
    [InlineData("etcd", "did you mean etcd-full or etcd-silent?")]
    [InlineData("weather", "actorha alarm lists them all")]
    public async Task An_unknown_alarm_name_gets_a_suggestion(string typed, string guess)
    {
        var (code, text, error) = await new Run().Of(["alarm", typed]);
        Assert.Equal((ExitCodes.Bad, "", $"actorha: there is no alarm {typed}: {guess}\n"), (code, text, error));
    }

    [Fact]
    public async Task A_shell_completes_a_name()
    {
        var (_, text, _) = await new Run().Of(["[suggest:11]", "alarm not-p"]);
        Assert.Equal("not-protected\nnot-proven-off\n", text);
    }

    [GeneratedRegex(@"\*\*|`|\]\(|\| ?---|^\s*#+ |^\s*>|\u00a0")]
    private static partial Regex Marks();
}
