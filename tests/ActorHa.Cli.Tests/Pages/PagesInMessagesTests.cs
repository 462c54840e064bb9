using System.Text.RegularExpressions;

namespace ActorHa.Cli.Tests.Pages;

/// <summary>Each page and runbook that a message, a script, a unit or a comment names is there.</summary>
public sealed partial class PagesInMessagesTests
{
    [Fact]
    public void Every_page_that_the_product_names_exists()
    {
        var named = (
            from folder in (string[])["src", "ops", "hocon", ".github"]
            from file in Page.Find(Path.Combine(Page.Root, folder), "*")
            where !file.EndsWith(".md", StringComparison.Ordinal)
            from page in PagesIn(File.ReadAllText(file))
            select (File: Path.GetRelativePath(Page.Root, file), Page: page)).ToList();

        Assert.True(named.Count > 50);
        Page.None(named.Where(each => !Exists(each.Page)).Select(each => $"{each.File}: {each.Page}"));
    }

    [Theory]
    [InlineData("set it (docs/nowhere.md)")]
    [InlineData("see docs/storage.md#no-such-heading.")]
    [InlineData("rotate them first (SAFETY.md)")]
    [InlineData("see actorha alarm not-protcted")]
    public void A_missing_page_is_detected(string message) => Assert.False(Exists(Assert.Single(PagesIn(message))));

    private static IEnumerable<string> PagesIn(string text) => PagePath().Matches(text).Select(page => page.Value)
        .Concat(RunbookName().Matches(text).Select(alarm => $"docs/alarms/{alarm.Value}.md"));

    private static bool Exists(string page) => LinkTests.Leads(new Page("README.md", ""), page);

    /// <summary>Comments cite the scenarios' CASES.md without its folder.</summary>
    [GeneratedRegex(@"(?<![\w/])((docs|tests|src|ops)/[\w./-]+|(?!CASES)[A-Z]+)\.md(#[\w-]+)?")]
    private static partial Regex PagePath();

    /// <summary>Only a name with a hyphen can be told from the rest of a sentence.</summary>
    [GeneratedRegex("(?<=actorha alarm )[a-z]+(-[a-z]+)+")]
    private static partial Regex RunbookName();
}
