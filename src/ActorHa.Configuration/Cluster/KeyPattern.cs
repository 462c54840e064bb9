using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>Finds keys by a dotted path in which <c>*</c> stands for any name.</summary>
internal static class KeyPattern
{
    /// <summary>The values that the file sets, with their full keys.</summary>
    public static IEnumerable<(string Key, HoconValue Value)> Find(HoconObject root, string pattern) => Find(root, pattern.Split('.'), "");

    private static IEnumerable<(string, HoconValue)> Find(HoconValue value, ReadOnlyMemory<string> rest, string path)
    {
        if (rest.IsEmpty) return [(path, value)];
        if (value is not HoconObject { Fields: var fields }) return [];
        var key = rest.Span[0];
        var inside = key == "*" ? fields : fields.Where(f => f.Key == key);
        return inside.SelectMany(f => Find(f.Value.Value, rest[1..], path.Length > 0 ? $"{path}.{f.Key}" : f.Key));
    }
}
