using System.Text;

namespace ActorHa.Hocon;

/// <summary>A cursor over the text that tracks its line and column.</summary>
internal sealed class HoconScanner(string text, string file)
{
    private int _offset = text.StartsWith('\uFEFF') ? 1 : 0;
    private int _line = 1;
    private int _column = 1;

    public Origin Here => new(file, _line, _column);

    /// <summary>How many characters have been read.</summary>
    public int Offset => _offset;

    public bool End => _offset >= text.Length;

    public char Current => At(0);

    public char At(int ahead) => _offset + ahead < text.Length ? text[_offset + ahead] : '\0';

    public bool LineEnd => End || Current == '\n';

    public bool Comment => Current == '#' || (Current == '/' && At(1) == '/');

    public void Next()
    {
        if (End) return;
        if (text[_offset++] == '\n') (_line, _column) = (_line + 1, 1);
        else _column++;
    }

    public bool Take(char expected)
    {
        if (End || Current != expected) return false;
        Next();
        return true;
    }

    public bool TakeWord(string word)
    {
        if (string.CompareOrdinal(text, _offset, word, 0, word.Length) != 0) return false;
        foreach (var _ in word) Next();
        return true;
    }

    /// <summary>Blanks and a comment, up to the end of the line.</summary>
    public void SkipBlanks()
    {
        while (!LineEnd && char.IsWhiteSpace(Current)) Next();
        if (!End && Comment)
            while (!LineEnd) Next();
    }

    /// <summary>Blanks, comments and line ends. True when a line ended.</summary>
    public bool SkipLines()
    {
        var before = _line;
        for (SkipBlanks(); !End && Current == '\n'; SkipBlanks()) Next();
        return _line != before;
    }

    /// <summary>Describes the current character, for "found X".</summary>
    public string Describe() => End ? "the end of the file"
        : Current == '\n' ? "the end of the line"
        : char.IsControl(Current) || char.IsSurrogate(Current) ? $"the character U+{(int)Current:X4}"
        : $"'{Current}'";

    /// <summary>The run of characters that <paramref name="belongs"/>, stopping before line end and comment.</summary>
    public string TakeWhile(Func<char, bool> belongs)
    {
        var start = _offset;
        while (!LineEnd && !Comment && belongs(Current)) Next();
        return text[start.._offset];
    }

    /// <summary>A quoted text from the opening quote on; null and a reason when it does not end or escapes wrongly.</summary>
    public string? TakeQuoted(out string problem)
    {
        var result = new StringBuilder();
        Next();
        for (problem = ""; ; Next())
        {
            if (LineEnd || Current == '\r' && At(1) is '\n' or '\0')
            {
                problem = "a text whose closing quote is missing";
                return null;
            }
            if (Current == '"')
            {
                Next();
                return result.ToString();
            }
            if (Current != '\\') result.Append(Current);
            else if (Escape() is { } escaped) result.Append(escaped);
            else
            {
                problem = $"the escape \\{(char.IsControl(Current) || End ? '?' : Current)}";
                return null;
            }
        }
    }

    /// <summary>
    /// A text in triple quotes, as it stands: over several lines, without escapes. Quotes before the last three belong to it. Null where it
    /// does not end.
    /// </summary>
    public string? TakeTripleQuoted()
    {
        const string quotes = "\"\"\"";
        var start = _offset + quotes.Length;
        var end = text.IndexOf(quotes, start, StringComparison.Ordinal);
        if (end < 0)
        {
            // The rest of the file belongs to the unterminated string.
            while (!End) Next();
            return null;
        }
        while (end + quotes.Length < text.Length && text[end + quotes.Length] == '"') end++;
        while (_offset < end + quotes.Length) Next();
        // Windows line ends must give the same value.
        return text[start..end].Replace("\r\n", "\n", StringComparison.Ordinal);
    }

    // Leaves the cursor on the last character of the escape.
    private char? Escape()
    {
        Next();
        switch (Current)
        {
            case 'n': return '\n';
            case 't': return '\t';
            case 'r': return '\r';
            case 'b': return '\b';
            case 'f': return '\f';
            case '"' or '\\' or '/': return Current;
            case 'u' when _offset + 4 < text.Length
                && ushort.TryParse(text.AsSpan(_offset + 1, 4), System.Globalization.NumberStyles.AllowHexSpecifier, null, out var code):
                for (var i = 0; i < 4; i++) Next();
                return (char)code;
            default: return null;
        }
    }
}
