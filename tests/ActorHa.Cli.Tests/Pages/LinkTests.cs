namespace ActorHa.Cli.Tests.Pages;

/// <summary>Every link in every page leads somewhere.</summary>
public sealed class LinkTests
{
    private static readonly Dictionary<string, Page> Pages = Page.All.ToDictionary(p => p.Path);

    [Fact]
    public void Every_link_leads_to_a_file_and_to_a_heading_in_it()
    {
        Assert.True(Page.All.Sum(p => p.Links.Count()) > 200);
        Page.None(Page.All.SelectMany(p => p.Links.Where(l => !Leads(p, l)).Select(l => $"{p.Path}: {l}")));
    }

    [Theory]
    [InlineData("docs/nowhere.md")]
    [InlineData("docs/operate.md#no-such-heading")]
    [InlineData("DOCS/operate.md")]
    [InlineData("../README.md")]
    public void A_link_that_leads_nowhere_is_seen(string link) => Assert.False(Leads(Pages["README.md"], link));

    [Fact]
    public void Every_page_of_the_manual_is_reached_from_the_README()
    {
        var reached = new HashSet<string>();
        var open = new Stack<string>(["README.md"]);
        while (open.TryPop(out var path))
        {
            if (!reached.Add(path)) continue;
            foreach (var link in Pages[path].Links.Where(l => !IsOfTheWeb(l)))
                if (Pages.ContainsKey(Target(path, link).Path)) open.Push(Target(path, link).Path);
        }
        Page.None(Page.Manual.Select(p => p.Path).Except(reached));
    }

    internal static bool Leads(Page from, string link)
    {
        if (IsOfTheWeb(link)) return true;
        var (path, anchor) = Target(from.Path, link);
        if (anchor.Length > 0) return Pages.TryGetValue(path, out var page) && page.Anchors.Contains(anchor);
        return Exists(path);
    }

    private static bool IsOfTheWeb(string link) => link.StartsWith("https://", StringComparison.Ordinal);

    private static (string Path, string Anchor) Target(string from, string link)
    {
        var parts = link.Split('#', 2);
        var folder = Path.GetDirectoryName(Path.Combine(Page.Root, from))!;
        var full = parts[0].Length == 0 ? Path.Combine(Page.Root, from) : Path.GetFullPath(Path.Combine(folder, parts[0]));
        return (Path.GetRelativePath(Page.Root, full).Replace('\\', '/'), parts.Length > 1 ? parts[1] : "");
    }

    /// <summary>By the very letters, also where the file system does not care: the next one does.</summary>
    internal static bool Exists(string path)
    {
        var folder = Page.Root;
        foreach (var name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (!Directory.Exists(folder)) return false;
            if (!Directory.EnumerateFileSystemEntries(folder).Any(e => Path.GetFileName(e) == name)) return false;
            folder = Path.Combine(folder, name);
        }
        return true;
    }
}
