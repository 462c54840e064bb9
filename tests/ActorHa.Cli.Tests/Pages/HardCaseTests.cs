using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorHa.Cli.Tests.Pages;

/// <summary>CASES.md names the scenarios and tests of each failure case.</summary>
public sealed partial class HardCaseTests
{
    /// <summary>The row that names each case's tests, by its number.</summary>
    private static readonly Dictionary<int, string> Rows = RowsOf("tests/ActorHa.Scenarios/CASES.md");

    [Fact]
    public void No_case_is_missing() => Assert.Equal(Enumerable.Range(1, Rows.Count), Rows.Keys.Order());

    [Fact]
    public void Every_story_stands_in_the_row_of_its_case()
    {
        var told = Page.Find(Path.Combine(Page.Root, "tests/ActorHa.Scenarios/stories"), "*.scenario")
            .SelectMany(f => CasesOf(f).Select(n => (File: Path.GetFileName(f), Case: n))).ToList();
        Assert.True(told.Count > 70);
        Page.None(told.Where(t => !IsIn(t.Case, t.File)).Select(t => $"case {t.Case}: {t.File}"));
    }

    [Fact]
    public void Every_test_on_a_whole_site_stands_in_the_row_of_its_case()
    {
        var tests = Page.Find(Path.Combine(Page.Root, "tests/ActorHa.Site.Tests"), "*.cs")
            .SelectMany(f => TestName().Matches(File.ReadAllText(f))
                .Select(m => (File: Path.GetFileName(f), Case: Number(m.Groups[1].Value))))
            .ToList();
        Assert.True(tests.Count > 25);
        Page.None(tests.Where(t => !IsIn(t.Case, t.File)).Select(t => $"case {t.Case}: {t.File}"));
    }

    private static Dictionary<int, string> RowsOf(string path) => Page.All.Single(p => p.Path == path).Text.Split('\n')
        .Select(l => (Line: l, Number: Row().Match(l).Groups[1].Value)).Where(l => l.Number.Length > 0)
        .ToDictionary(l => Number(l.Number), l => l.Line);

    private static bool IsIn(int number, string file) =>
        Rows.TryGetValue(number, out var row) && row.Contains($"/{file})", StringComparison.Ordinal);

    /// <summary>The numbers in the first lines of a story: "Cases 24 and 28: …".</summary>
    private static IEnumerable<int> CasesOf(string story)
    {
        var head = string.Concat(File.ReadLines(story).TakeWhile(l => l.StartsWith('#')));
        return Cases().Matches(head).SelectMany(m => m.Groups[1].Captures).Select(c => Number(c.Value));
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"^\| (\d+) \|")]
    private static partial Regex Row();

    [GeneratedRegex(@"[Cc]ases? (?:(?:, | and )?(\d+))+")]
    private static partial Regex Cases();

    [GeneratedRegex(@"\bCase_(\d+)_")]
    private static partial Regex TestName();
}
