using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Finds the keys that earlier versions refuse regardless of their value. They matter because every member's <c>actorha</c> parses the
/// text.
/// </summary>
public static class NewConfigKeys
{
    /// <summary>The new keys that the file sets, with their full paths.</summary>
    /// <param name="root">The file.</param>
    /// <param name="known">All new keys, see <see cref="SchemaAdditions.ConfigurationKeys"/>.</param>
    public static IReadOnlyList<SchemaAddition> In(HoconObject root, IEnumerable<SchemaAddition> known) =>
        [.. known.SelectMany(key => Find(root, key.Name.Split('.'), "").Select(path => new SchemaAddition(path, key.Since)))];

    private static IEnumerable<string> Find(HoconValue value, ReadOnlyMemory<string> rest, string path)
    {
        if (rest.IsEmpty) return [path];
        if (value is not HoconObject { Fields: var fields }) return [];
        var key = rest.Span[0];
        var inside = key == "*" ? fields : fields.Where(f => f.Key == key);
        return inside.SelectMany(f => Find(f.Value.Value, rest[1..], path.Length > 0 ? $"{path}.{f.Key}" : f.Key));
    }
}
