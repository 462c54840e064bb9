using System.Text;
using Microsoft.CodeAnalysis;

namespace ActorHa.Mutants;

/// <summary>
/// Source text as it is compared: without blanks and line breaks, but for one blank between two words. It knows where each of its
/// characters came from.
/// </summary>
public sealed class Squeezed
{
    private readonly StringBuilder _text = new();
    private readonly List<int> _from = [];
    private bool _blank;

    /// <summary>The text.</summary>
    public override string ToString() => _text.ToString();

    /// <summary>A piece of source that stands by itself.</summary>
    public static Squeezed Of(string source)
    {
        var squeezed = new Squeezed();
        squeezed.Add(source, 0);
        return squeezed;
    }

    /// <summary>Code without its comments.</summary>
    public static Squeezed Of(IEnumerable<SyntaxToken> code)
    {
        var squeezed = new Squeezed();
        squeezed.Add(code);
        return squeezed;
    }

    /// <summary>Adds code without its comments.</summary>
    private void Add(IEnumerable<SyntaxToken> code)
    {
        foreach (var token in code)
        {
            if (token.HasLeadingTrivia) Part();
            Add(token.Text, token.SpanStart);
            if (token.HasTrailingTrivia) Part();
        }
    }

    /// <summary>Adds text that begins at this place of its file.</summary>
    private void Add(string text, int from)
    {
        for (var i = 0; i < text.Length; i++) Add(text[i], from + i);
    }

    /// <summary>Whatever comes next does not touch what was there: a blank, a line break, a comment.</summary>
    private void Part() => _blank = true;

    /// <summary>Where this stands in the file, each time: from its first character to behind its last one.</summary>
    public IEnumerable<(int Start, int End)> All(Squeezed part)
    {
        var (text, wanted) = (ToString(), part.ToString());
        if (wanted.Length == 0) yield break;
        for (var at = text.IndexOf(wanted, StringComparison.Ordinal); at >= 0; at = text.IndexOf(wanted, at + 1, StringComparison.Ordinal))
        {
            var last = at + wanted.Length - 1;
            if (!IsInWord(text, at) && !IsInWord(text, last + 1)) yield return (_from[at], _from[last] + 1);
        }
    }

    private void Add(char c, int from)
    {
        if (char.IsWhiteSpace(c))
        {
            Part();
            return;
        }
        if (_blank && _text.Length > 0 && IsWord(_text[^1]) && IsWord(c)) Append(' ', from);
        _blank = false;
        Append(c, from);
    }

    private void Append(char c, int from)
    {
        _text.Append(c);
        _from.Add(from);
    }

    private static bool IsInWord(string text, int at) => at > 0 && at < text.Length && IsWord(text[at - 1]) && IsWord(text[at]);

    private static bool IsWord(char c) => char.IsLetterOrDigit(c) || c == '_';
}
