using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Extensions.Tables;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;
using Microsoft.AspNetCore.Components;

namespace ActorHa.Dashboard.Pages;

/// <summary>The runbooks, and the operators' pages that they link to, as HTML.</summary>
internal static class ManualHtml
{
    /// <summary>Keeps the IDs of headings apart from those of the dashboard's own elements.</summary>
    private const string AnchorPrefix = "section-";

    private static readonly MarkdownPipeline Pipeline =
        new MarkdownPipelineBuilder().UsePipeTables().UseAutoIdentifiers(AutoIdentifierOptions.GitHub).DisableHtml().Build();

    private static readonly Dictionary<string, string> Routes = ManualPages.All.ToDictionary(RouteOf);

    /// <summary>The path of the page that a route serves; null if there is none.</summary>
    public static string? PageAt(string route) => Routes.GetValueOrDefault(route);

    /// <summary>The route that serves an embedded page.</summary>
    public static string RouteOf(string path)
    {
        var folder = path.StartsWith(ManualPages.Runbooks, StringComparison.Ordinal) ? "/alarms/" : "/manual/";
        var name = ManualPages.NameOf(path);
        return name == "README" ? folder : folder + name;
    }

    /// <summary>Renders an embedded page.</summary>
    public static MarkupString Of(string path)
    {
        var page = Markdown.Parse(ManualPages.Read(path), Pipeline);
        foreach (var link in page.Descendants<LinkInline>().ToList()) Redirect(link, path);
        foreach (var heading in page.Descendants<HeadingBlock>()) heading.GetAttributes().Id = AnchorPrefix + heading.GetAttributes().Id;
        // A wide table scrolls sideways, which needs the keyboard's focus.
        foreach (var table in page.Descendants<Table>()) table.GetAttributes().AddProperty("tabindex", "0");
        // Each line of a quotation is one message.
        foreach (var line in page.Descendants<QuoteBlock>().SelectMany(quote => quote.Descendants<LineBreakInline>())) line.IsHard = true;
        return new(page.ToHtml(Pipeline));
    }

    /// <summary>A link to a file that the dashboard does not serve becomes text that says where the file is.</summary>
    private static void Redirect(LinkInline link, string page)
    {
        if (ManualLink.Of(page, link.Url) is not { } target) return;
        if (ManualPages.All.Contains(target.Path))
        {
            link.Url = RouteOf(target.Path) + (target.Anchor.Length == 0 ? "" : $"#{AnchorPrefix}{target.Anchor}");
            return;
        }
        link.AppendChild(new LiteralInline($" ({target.Location})"));
        link.ReplaceBy(new ContainerInline());
    }
}
