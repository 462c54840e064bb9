using System.Text;

namespace ActorHa.Hocon;

/// <summary>Where a key and its value stand in a text.</summary>
internal sealed record KeySpan(string[] Path, int Start, int ValueStart, int End);

/// <summary>
/// Changes keys in a self-contained text, and keeps its comments and layout. Each result is parsed again. If it differs from the intended
/// tree, as when other keys refer to the changed one, the tree is printed instead, without comments.
/// </summary>
public static class HoconEditor
{
    /// <summary>Gives a key a value, which is written in HOCON.</summary>
    /// <exception cref="HoconException">The text or the value is not valid.</exception>
    public static string Set(string text, IReadOnlyList<string> path, string value)
    {
        var member = $"{HoconPrinter.Key(path[^1])} = {value}";
        if (Spans(text).FindAll(span => StartsWith(span.Path, path)) is not [.., var last] || last.Path.Length != path.Count)
            return Add(Remove(text, [path]), [.. path.SkipLast(1)], member);
        var expected = Read(text);
        Merge(Without(expected, path), path.SkipLast(1), Read(member));
        var replaced = string.Concat(text.AsSpan(0, last.ValueStart), value, text.AsSpan(EndOf(text, last)));
        return ParsesTo(replaced, expected) ? replaced : Add(Remove(text, [path]), [.. path.SkipLast(1)], member);
    }

    /// <summary>Adds keys, written in HOCON, to an object, which need not exist yet.</summary>
    /// <exception cref="HoconException">The text or the keys are not valid.</exception>
    public static string Add(string text, IReadOnlyList<string> parent, string members)
    {
        var expected = Read(text);
        Merge(expected, parent, Read(members));
        var around = Spans(text).Where(span => text[span.ValueStart] == '{' && StartsWith(parent, span.Path))
            .OrderBy(span => (span.Path.Length, span.End)).LastOrDefault();
        var added = around is null ? Appended() : Insert(text, around, Nested(parent.Skip(around.Path.Length), members));
        if (ParsesTo(added, expected)) return added;
        return ParsesTo(Appended(), expected) ? Appended() : HoconPrinter.Print(expected);

        string Appended() => $"{text.TrimEnd()}{NewLine(text)}{NewLine(text)}{Indented(Nested(parent, members), "", NewLine(text))}";
    }

    /// <summary>Removes keys, with the comments directly above and behind them.</summary>
    /// <exception cref="HoconException">The text is not valid.</exception>
    public static string Remove(string text, IReadOnlyCollection<IReadOnlyList<string>> paths)
    {
        var expected = paths.Aggregate(Read(text), Without);
        var removed = paths.Select(Joined).ToHashSet();
        var (rest, copied) = (new StringBuilder(), 0);
        foreach (var span in Spans(text).OrderBy(span => span.Start))
        {
            if (span.Start < copied || !span.Path.Index().Any(key => removed.Contains(Joined(span.Path.Take(key.Index + 1))))) continue;
            var (start, end) = WithItsLines(text, span, copied);
            rest.Append(text, copied, start - copied);
            copied = end;
        }
        var result = rest.Append(text, copied, text.Length - copied).ToString();
        return ParsesTo(result, expected) ? result : HoconPrinter.Print(expected);
    }

    private static HoconObject Read(string text) => HoconDocument.Parse(text, "configuration").Whole();

    private static List<KeySpan> Spans(string text)
    {
        var parser = new HoconParser(HoconSources.None, new ErrorList()) { Spans = [] };
        parser.ReadFile(text, "configuration");
        return parser.Spans;
    }

    private static bool StartsWith(IReadOnlyList<string> path, IReadOnlyList<string> start) => path.Take(start.Count).SequenceEqual(start);

    private static string Joined(IEnumerable<string> path) => string.Join('.', path.Select(HoconPrinter.Key));

    private static string NewLine(string text) => text.Contains("\r\n", StringComparison.Ordinal) ? "\r\n" : "\n";

    /// <summary>A value without quotes is read with the blanks behind it.</summary>
    private static int EndOf(string text, KeySpan span) => text.AsSpan(0, span.End).TrimEnd().Length;

    private static int LineStart(string text, int at) => text.AsSpan(0, at).LastIndexOf('\n') + 1;

    private static bool IsComment(ReadOnlySpan<char> text) => text.TrimStart() is ['#', ..] or ['/', '/', ..];

    private static (int Start, int End) WithItsLines(string text, KeySpan span, int least)
    {
        var end = EndOf(text, span);
        if (text.AsSpan(end).TrimStart(" \t") is [',', .. var behind]) end = text.Length - behind.Length;
        var (start, lineEnd) = (LineStart(text, span.Start), text.IndexOf('\n', end) is >= 0 and var found ? found + 1 : text.Length);
        var isLast = text.AsSpan(end..lineEnd).IsWhiteSpace() || IsComment(text.AsSpan(end..lineEnd));
        if (!isLast || !text.AsSpan(start..span.Start).IsWhiteSpace()) return (span.Start, end);
        while (start > least && LineStart(text, start - 1) is var above && above >= least && IsComment(text.AsSpan(above..start)))
            start = above;
        return (start, lineEnd);
    }

    private static string Nested(IEnumerable<string> path, string members) =>
        Joined(path) is [_, ..] key ? $"{key} {{\n{Indented(members, "  ", "\n")}}}" : members;

    private static string Insert(string text, KeySpan around, string members)
    {
        var line = text.AsSpan(LineStart(text, around.Start));
        var (indent, newLine) = (line[..^line.TrimStart(" \t").Length].ToString(), NewLine(text));
        var before = text.AsSpan(0, around.End - 1).TrimEnd();
        return $"{before}{newLine}{Indented(members, $"{indent}  ", newLine)}{indent}{text.AsSpan(around.End - 1)}";
    }

    /// <summary>Lines inside triple quotes are part of a value, and stay as they are.</summary>
    private static string Indented(string members, string indent, string newLine)
    {
        var (lines, isQuoted) = (new StringBuilder(), false);
        foreach (var line in members.TrimEnd().Split('\n'))
        {
            lines.Append(isQuoted || line.Length == 0 ? "" : indent).Append(line).Append(newLine);
            isQuoted ^= line.AsSpan().Count("\"\"\"") % 2 == 1;
        }
        return lines.ToString();
    }

    private static HoconObject Without(HoconObject root, IReadOnlyList<string> path)
    {
        Open(root, path.SkipLast(1)).Fields.Remove(path[^1]);
        return root;
    }

    /// <summary>The object at a path, to be changed. It is a copy, because a reference shares the object that it names.</summary>
    private static HoconObject Open(HoconObject root, IEnumerable<string> path)
    {
        foreach (var key in path)
        {
            var child = root.Fields.GetValueOrDefault(key)?.Value is HoconObject known
                ? known with { Fields = new(known.Fields) }
                : HoconObject.Empty(root.Origin);
            root.Fields[key] = new(root.Origin, child);
            root = child;
        }
        return root;
    }

    private static void Merge(HoconObject root, IEnumerable<string> path, HoconObject added)
    {
        var parent = Open(root, path);
        foreach (var (key, field) in added.Fields)
        {
            if (field.Value is HoconObject inner) Merge(parent, [key], inner);
            else parent.Fields[key] = field;
        }
    }

    private static bool ParsesTo(string text, HoconObject expected) =>
        HoconDocument.Parse(text, "configuration") is { Errors.Count: 0 } read && Values(read.Root).ToHashSet().SetEquals(Values(expected));

    /// <summary>
    /// Lists the leaf values. Empty objects are ignored, because an object made by dotted keys disappears with its last key.
    /// </summary>
    private static IEnumerable<string> Values(HoconObject root) => root.Fields.SelectMany(field => field.Value.Value is HoconObject inner
        ? Values(inner).Select(value => $"{HoconPrinter.Key(field.Key)}.{value}")
        : [HoconPrinter.Print(root with { Fields = new() { [field.Key] = field.Value } })]);
}
