using System.Text;

namespace ActorHa.Hocon;

/// <summary>Prints a tree as a self-contained text that parses to the same tree.</summary>
public static class HoconPrinter
{
    /// <summary>Writes the named keys of the root (all, when none is named), two blanks for each level.</summary>
    public static string Print(HoconObject root, params ReadOnlySpan<string> keys)
    {
        var text = new StringBuilder();
        foreach (var (key, field) in root.Fields)
            if (keys.IsEmpty || keys.Contains(key)) Field(text, key, field.Value, 0);
        return text.ToString();
    }

    internal static string Key(string key) => NeedsNoQuotes(key) ? key : Escaped(key);

    private static void Field(StringBuilder text, string key, HoconValue value, int level)
    {
        text.Append(' ', 2 * level).Append(Key(key));
        if (value is not HoconObject) text.Append(" =");
        text.Append(' ');
        Value(text, value, level);
        text.Append('\n');
    }

    private static void Value(StringBuilder text, HoconValue value, int level)
    {
        switch (value)
        {
            case HoconObject { Fields.Count: 0 }:
                text.Append("{}");
                break;
            case HoconObject o:
                text.Append("{\n");
                foreach (var (key, field) in o.Fields) Field(text, key, field.Value, level + 1);
                text.Append(' ', 2 * level).Append('}');
                break;
            case HoconList l:
                text.Append('[');
                for (var i = 0; i < l.Items.Length; i++)
                {
                    if (i > 0) text.Append(", ");
                    Value(text, l.Items[i], level + 1);
                }
                text.Append(']');
                break;
            case HoconScalar s:
                text.Append(s.Quoted ? Quoted(s.Text) : s.Text);
                break;
        }
    }

    /// <summary>
    /// Quotes a string. A multi-line string gets triple quotes if they can hold it unchanged; any other is escaped on one line.
    /// </summary>
    public static string Quoted(string text)
    {
        if (text.Contains('\n') && FitsTripleQuotes(text)) return $"\"\"\"{text}\"\"\"";
        return Escaped(text);
    }

    private static bool NeedsNoQuotes(string key) =>
        key.Length > 0
        && key.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')
        // An unquoted "include" would be read as a directive.
        && key != "include";

    private static string Escaped(string text)
    {
        var quoted = new StringBuilder("\"");
        foreach (var c in text)
        {
            if (c is '"' or '\\') quoted.Append('\\').Append(c);
            else if (char.IsControl(c)) quoted.Append($"\\u{(int)c:x4}");
            else quoted.Append(c);
        }
        return quoted.Append('"').ToString();
    }

    private static bool FitsTripleQuotes(string text)
    {
        if (text.Contains("\"\"\"", StringComparison.Ordinal)) return false;
        if (text.EndsWith('"')) return false;
        return !text.Any(c => char.IsControl(c) && c is not ('\n' or '\t'));
    }
}
