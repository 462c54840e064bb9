using System.Text.RegularExpressions;

namespace ActorHa.Cli.Tests.Pages;

/// <summary>Files, scripts and names of the code that the manual tells of are there; its examples are understood.</summary>
public sealed partial class NamesInPagesTests
{
    /// <summary>The manual, and the developers' pages that it leads to.</summary>
    private static readonly Page[] Guides =
    [
        .. Page.Manual,
        .. Page.All.Where(p => p.Path is "src/README.md" or "src/EXTENDING.md" or "tests/ActorHa.Core.Tests/RULES.md"),
    ];

    [Fact]
    public void Every_path_in_the_manual_exists()
    {
        var named = Guides.SelectMany(p => PathsOf(p).Select(n => (p.Path, Name: n))).ToList();
        Assert.True(named.Count > 50);
        Page.None(named.Where(n => !LinkTests.Exists(n.Name)).Select(n => $"{n.Path}: {n.Name}"));
    }

    [Fact]
    public void Every_name_of_the_code_in_the_manual_exists()
    {
        var files = Page.Find(Page.Root, "*.cs").Concat(Page.Find(Page.Root, "*.csproj"));
        var source = files.SelectMany(f => Word().Matches(File.ReadAllText(f)).Select(m => m.Value)).ToHashSet();
        var named = Guides.SelectMany(p => NamesOf(p).Select(n => (p.Path, Name: n))).ToList();
        Assert.True(named.Count > 150);
        Page.None(named.Where(n => !n.Name.Split('.').All(source.Contains)).Select(n => $"{n.Path}: {n.Name}").Distinct());
    }

    [Fact]
    public async Task The_status_example_has_the_columns_of_the_real_status()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well;
        var (_, printed, _) = await Run.Plain(agent, "status");
        var page = Page.Manual.Single(p => p.Path == "docs/operate.md");
        var example = page.Blocks.Single(b => b.Contains("\nMEMBER ", StringComparison.Ordinal));
        Assert.Equal(Columns(printed), Columns(example));

        static IEnumerable<string> Columns(string status) => status.Split('\n')
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(words => words is ["MEMBER" or "VM", ..])
            .SelectMany(words => words);
    }

    /// <summary>Who follows the installation fills both in, side by side.</summary>
    [Fact]
    public void The_examples_are_of_one_site()
    {
        const string key = "ETCD_INITIAL_CLUSTER=";
        var site = File.ReadAllText(Path.Combine(Page.Root, "hocon/two-hosts-and-a-witness.conf"));
        var members = File.ReadLines(Path.Combine(Page.Root, "ops/systemd/etcd.env.example"))
            .Single(l => l.StartsWith(key, StringComparison.Ordinal))[key.Length..].Split(',');
        Assert.Equal(3, members.Length);
        foreach (var member in members.Select(m => m.Replace(":2380", "", StringComparison.Ordinal).Split("=https://")))
            Assert.Contains($"{member[0]} {{ heartbeat = \"{member[1]}:7411\"", site, StringComparison.Ordinal);
    }

    /// <summary>What begins like a folder of the repository; not where a word in capitals stands for something.</summary>
    private static IEnumerable<string> PathsOf(Page page) => page.Spans.Concat(page.Blocks)
        .SelectMany(s => OwnPath().Matches(s).Select(m => m.Value.TrimEnd('.', '/')))
        .Where(p => !Placeholder().IsMatch(p));

    /// <summary>Types and their members: <c>Takeover.Takes</c>. A word alone may be anything, but where it has two humps.</summary>
    private static IEnumerable<string> NamesOf(Page page) => page.Spans.Where(s => CodeName().IsMatch(s));

    [GeneratedRegex(@"(?<![\w./-])(ops|docs|src|tests|hocon)/[\w./-]*")]
    private static partial Regex OwnPath();

    [GeneratedRegex(@"(^|/)[A-Z]+($|/|\.)")]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"^([A-Z][a-z]+){2,}(\.[A-Z][A-Za-z]+)*$|^([A-Z][a-z]+)+(\.[A-Z][A-Za-z]+)+$")]
    private static partial Regex CodeName();

    [GeneratedRegex(@"\b[A-Z]\w+")]
    private static partial Regex Word();
}
