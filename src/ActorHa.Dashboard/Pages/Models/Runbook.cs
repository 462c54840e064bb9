using Markdig;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;
using Microsoft.AspNetCore.Components;

namespace ActorHa.Dashboard.Pages;

/// <summary>The manual's pages about alarms, as HTML.</summary>
internal static class Runbook
{
    private static readonly MarkdownPipeline Pipeline =
        new MarkdownPipelineBuilder().UsePipeTables().DisableHtml().Build();

    /// <summary>An alarm's runbook; null = the troubleshooting guide.</summary>
    public static MarkupString Html(string? name)
    {
        var page = Markdown.Parse(AlarmPages.Read(name), Pipeline);
        foreach (var link in page.Descendants<LinkInline>().ToList())
        {
            var target = (link.Url ?? "").Split('#')[0].Replace(".md", "", StringComparison.Ordinal);
            // The rest of the manual is not served.
            if (AlarmPages.Names.Contains(target)) link.Url = $"/alarms/{target}";
            else link.ReplaceBy(new ContainerInline());
        }
        // Each line of a quotation is one message.
        foreach (var line in page.Descendants<QuoteBlock>().SelectMany(quote => quote.Descendants<LineBreakInline>())) line.IsHard = true;
        return new(page.ToHtml(Pipeline));
    }
}
