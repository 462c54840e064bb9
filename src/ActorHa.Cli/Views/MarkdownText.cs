using System.Text;
using Markdig.Syntax.Inlines;

namespace ActorHa.Cli.Views;

/// <summary>Converts inline Markdown to plain text. A link's target is shown if it can be opened from here.</summary>
internal sealed class MarkdownText
{
    /// <summary>A non-breaking space.</summary>
    internal const char Joined = '\u00a0';

    /// <summary>Longer inline code may be wrapped, because it would otherwise leave lines half empty.</summary>
    private const int MaxJoined = 50;

    private readonly StringBuilder _text = new();
    private readonly bool _isQuote;

    private MarkdownText(bool isQuote) => _isQuote = isQuote;

    /// <summary>Converts the text to a single line.</summary>
    public static string Of(ContainerInline? inlines) => new MarkdownText(false).Read(inlines);

    /// <summary>Converts a quoted message. Line breaks are kept, and emphasised placeholders get angle brackets.</summary>
    public static string OfQuote(ContainerInline? inlines) => new MarkdownText(true).Read(inlines);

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
                _text.Append('<').Append(Of(word)).Append('>');
                break;
            case LinkInline link:
                AddLink(Of(link), link.Url ?? "");
                break;
            case ContainerInline others:
                foreach (var inner in others) Add(inner);
                break;
        }
    }

    private void AddLink(string words, string url)
    {
        _text.Append(words);
        var path = url.Split('#')[0];
        var isAlarm = !path.Contains('/') && path.EndsWith(".md", StringComparison.Ordinal);
        var alarm = isAlarm ? path[..^".md".Length] : "";
        // The target is left out for a link within the page, and if the link's text is the alarm's name.
        if (path.Length == 0 || alarm == words) return;
        if (alarm == "README") path = "actorha alarm";
        else if (isAlarm) path = $"actorha alarm {alarm}";
        else if (path.StartsWith("../../", StringComparison.Ordinal)) path = path["../../".Length..];
        else if (path.StartsWith("../", StringComparison.Ordinal)) path = $"docs/{path["../".Length..]}";
        _text.Append(" (").Append(path.Replace(' ', Joined)).Append(')');
    }
}
