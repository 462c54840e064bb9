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
        [.. known.SelectMany(key => KeyPattern.Find(root, key.Name).Select(found => new SchemaAddition(found.Key, key.Since)))];
}
