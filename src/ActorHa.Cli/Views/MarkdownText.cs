using System.Text;
using Markdig.Syntax.Inlines;

namespace ActorHa.Cli.Views;

/// <summary>Converts inline Markdown to plain text. A link's target is shown if it can be opened from here.</summary>
internal sealed class MarkdownText
{
    /// <summary>A blank at which no line is broken.</summary>
    internal const char Joined = '\u00a0';

    /// <summary>Longer commands are broken like sentences: else half of the page would be empty.</summary>
    private const int MostJoined = 50;

    private readonly StringBuilder text = new();
    private readonly bool isQuote;

    private MarkdownText(bool isQuote) => this.isQuote = isQuote;

    /// <summary>As one line.</summary>
    public static string Of(ContainerInline? inlines) => new MarkdownText(false).Read(inlines);

    /// <summary>With its line ends, and in brackets what stands for something else.</summary>
    public static string OfQuote(ContainerInline? inlines) => new MarkdownText(true).Read(inlines);

    private string Read(ContainerInline? inlines)
    {
        foreach (var inline in inlines ?? Enumerable.Empty<Inline>()) Add(inline);
        return text.ToString();
    }

    private void Add(Inline inline)
    {
        switch (inline)
        {
            case LiteralInline literal:
                text.Append(literal.Content.AsSpan());
                break;
            case CodeInline code:
                text.Append(code.Content.Length <= MostJoined ? code.Content.Replace(' ', Joined) : code.Content);
                break;
            case LineBreakInline:
                text.Append(isQuote ? '\n' : ' ');
                break;
            case HtmlInline placeholder:
                text.Append(placeholder.Tag);
                break;
            case HtmlEntityInline letter:
                text.Append(letter.Transcoded.AsSpan());
                break;
            case AutolinkInline link:
                text.Append(link.Url);
                break;
            case EmphasisInline { DelimiterCount: 1 } word when isQuote:
                text.Append('<').Append(Of(word)).Append('>');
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
        text.Append(words);
        var path = url.Split('#')[0];
        var isAlarm = !path.Contains('/') && path.EndsWith(".md", StringComparison.Ordinal);
        var alarm = isAlarm ? path[..^".md".Length] : "";
        // The page itself, or a name that says all.
        if (path.Length == 0 || alarm == words) return;
        if (alarm == "README") path = "actorha alarm";
        else if (isAlarm) path = $"actorha alarm {alarm}";
        else if (path.StartsWith("../../", StringComparison.Ordinal)) path = path["../../".Length..];
        else if (path.StartsWith("../", StringComparison.Ordinal)) path = $"docs/{path["../".Length..]}";
        text.Append(" (").Append(path.Replace(' ', Joined)).Append(')');
    }
}
