using System.Text;
using Markdig.Syntax.Inlines;

namespace ActorHa.Cli.Views;

/// <summary>Converts inline Markdown to plain text. A link is followed by the command or the path that opens its target.</summary>
internal sealed class MarkdownText
{
    /// <summary>A non-breaking space.</summary>
    internal const char Joined = '\u00a0';

    /// <summary>Longer inline code may be wrapped, because it would otherwise leave lines half empty.</summary>
    private const int MaxJoined = 50;

    private readonly StringBuilder _text = new();
    private readonly string _page;
    private readonly bool _isQuote;

    private MarkdownText(string page, bool isQuote) => (_page, _isQuote) = (page, isQuote);

    /// <summary>Converts the text to a single line.</summary>
    public static string Of(ContainerInline? inlines, string page) => new MarkdownText(page, false).Read(inlines);

    /// <summary>Converts a quoted message. Line breaks are kept, and emphasised placeholders get angle brackets.</summary>
    public static string OfQuote(ContainerInline? inlines, string page) => new MarkdownText(page, true).Read(inlines);

    private string Read(ContainerInline? inlines)
    {
        foreach (var inline in inlines ?? Enumerable.Empty<Inline>()) Add(inline);
        return _text.ToString();
    }

    private void Add(Inline inline)
    {
        switch (inline)
        {
            case LiteralInline literal:
                _text.Append(literal.Content.AsSpan());
                break;
            case CodeInline code:
                _text.Append(code.Content.Length <= MaxJoined ? code.Content.Replace(' ', Joined) : code.Content);
                break;
            case LineBreakInline:
                _text.Append(_isQuote ? '\n' : ' ');
                break;
            case HtmlInline placeholder:
                _text.Append(placeholder.Tag);
                break;
            case HtmlEntityInline entity:
                _text.Append(entity.Transcoded.AsSpan());
                break;
            case AutolinkInline link:
                _text.Append(link.Url);
                break;
            case EmphasisInline { DelimiterCount: 1 } word when _isQuote:
                _text.Append('<').Append(Of(word, _page)).Append('>');
                break;
            case LinkInline link:
                AddLink(Of(link, _page), link.Url ?? "");
                break;
            case ContainerInline others:
                foreach (var inner in others) Add(inner);
                break;
        }
    }

    private void AddLink(string words, string url)
    {
        _text.Append(words);
        var place = ManualLink.Of(_page, url) is { } link ? string.Join(", ", DirectionsTo(link, words)) : url;
        if (place.Length > 0) _text.Append(" (").Append(place).Append(')');
    }

    /// <summary>The page and the section, each unless the reader knows it already.</summary>
    private IEnumerable<string> DirectionsTo(ManualLink link, string words)
    {
        var isNamedRunbook = link.Path == $"{ManualPages.Runbooks}{words}.md";
        if (link.Path != _page && !isNamedRunbook) yield return HowToOpen(link);
        var section = link.Anchor.Replace('-', ' ');
        if (section.Length > 0 && !words.Equals(section, StringComparison.OrdinalIgnoreCase)) yield return $"section \"{section}\"";
    }

    private static string HowToOpen(ManualLink link)
    {
        if (!ManualPages.All.Contains(link.Path)) return link.Location;
        var command = link.Path == ManualPages.Guide ? "actorha alarm" : $"actorha alarm {ManualPages.NameOf(link.Path)}";
        return command.Replace(' ', Joined);
    }
}
