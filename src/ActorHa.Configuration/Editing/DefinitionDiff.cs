using System.Text.Json;

namespace ActorHa.Configuration;

/// <summary>
/// Compares two definitions of a VM, which can be thousands of characters long. Each change is shown with its option: <c>-m 3840 →
/// 4096</c>.
/// </summary>
internal static class DefinitionDiff
{
    /// <summary>
    /// Limits the pairs of arguments to compare. Above it, everything from the first to the last difference counts as one change.
    /// </summary>
    private const int MaxPairs = 1 << 20;

    /// <summary>The changes; null unless both are lists of arguments, or both are XML.</summary>
    public static IReadOnlyList<string>? Between(string before, string after)
    {
        if (Arguments(before) is { } old && Arguments(after) is { } now) return [.. Changes(old, now)];
        if (XmlLines(before) is not { } oldLines || XmlLines(after) is not { } lines) return null;
        return [.. ChangedLines(oldLines, lines).DefaultIfEmpty("only its layout changes")];
    }

    /// <summary>Splits XML into one element a line, however the text was laid out.</summary>
    private static string[]? XmlLines(string definition) => definition.AsSpan().TrimStart() is ['<', ..]
        ? definition.Replace("><", ">\n<", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        : null;

    private static IEnumerable<string> ChangedLines(string[] old, string[] now)
    {
        var (a, b) = (0, 0);
        foreach (var (inOld, inNow) in Kept(old, now).Append((old.Length, now.Length)))
        {
            foreach (var line in old[a..inOld]) yield return $"- {line}";
            foreach (var line in now[b..inNow]) yield return $"+ {line}";
            (a, b) = (inOld + 1, inNow + 1);
        }
    }
    private static string[]? Arguments(string definition)
    {
        try
        {
            return JsonSerializer.Deserialize<string[]>(definition);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static IEnumerable<string> Changes(string[] old, string[] now)
    {
        var (a, b, option) = (0, 0, "");
        foreach (var (inOld, inNow) in Kept(old, now).Append((old.Length, now.Length)))
        {
            if (inOld > a || inNow > b)
                foreach (var change in Change(option, old[a..inOld], now[b..inNow])) yield return change;
            foreach (var argument in now[b..Math.Min(inNow + 1, now.Length)])
                if (argument.StartsWith('-')) option = argument;
            (a, b) = (inOld + 1, inNow + 1);
        }
    }

    private static IEnumerable<string> Change(string option, string[] removed, string[] added)
    {
        if (removed.Length != added.Length)
        {
            var of = removed.FirstOrDefault() is ['-', ..] || added.FirstOrDefault() is ['-', ..] ? "" : $"{option} ";
            if (removed.Length > 0) yield return $"without {of}{string.Join(' ', removed)}";
            if (added.Length > 0) yield return $"with {of}{string.Join(' ', added)}";
            yield break;
        }
        for (var i = 0; i < added.Length; i++)
        {
            if (added[i].StartsWith('-')) option = added[i];
            if (removed[i] == added[i]) continue;
            var (from, to) = Parts(removed[i], added[i]);
            yield return option == added[i] || option.Length == 0 ? $"{from} → {to}" : $"{option} {from} → {to}";
        }
    }

    /// <summary>Reduces two comma-separated values to the parts that differ.</summary>
    private static (string From, string To) Parts(string removed, string added)
    {
        var (from, to) = (removed.Split(','), added.Split(','));
        if (from.Length < 2 || to.Length < 2) return (removed, added);
        return (Left(from.Except(to)), Left(to.Except(from)));

        static string Left(IEnumerable<string> parts) => string.Join(',', parts) is { Length: > 0 } text ? text : "(nothing)";
    }

    /// <summary>The indexes of the longest common subsequence of both lists, in ascending order.</summary>
    private static IEnumerable<(int InOld, int InNow)> Kept(string[] old, string[] now)
    {
        var first = 0;
        while (first < old.Length && first < now.Length && old[first] == now[first]) yield return (first, first++);
        var last = 0;
        while (last < old.Length - first && last < now.Length - first && old[^(last + 1)] == now[^(last + 1)]) last++;
        var (rows, columns) = (old.Length - first - last, now.Length - first - last);
        if ((long)rows * columns <= MaxPairs)
            foreach (var (i, j) in Common(old.AsMemory(first, rows), now.AsMemory(first, columns))) yield return (first + i, first + j);
        for (; last > 0; last--) yield return (old.Length - last, now.Length - last);
    }

    private static IEnumerable<(int, int)> Common(ReadOnlyMemory<string> old, ReadOnlyMemory<string> now)
    {
        var length = new int[old.Length + 1, now.Length + 1];
        for (var i = old.Length - 1; i >= 0; i--)
            for (var j = now.Length - 1; j >= 0; j--)
                length[i, j] = old.Span[i] == now.Span[j] ? length[i + 1, j + 1] + 1 : Math.Max(length[i + 1, j], length[i, j + 1]);
        for (int i = 0, j = 0; i < old.Length && j < now.Length;)
        {
            if (old.Span[i] == now.Span[j]) yield return (i++, j++);
            else if (length[i + 1, j] >= length[i, j + 1]) i++;
            else j++;
        }
    }
}
