using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace ActorHa.Configuration;

/// <summary>A member's secrets by name, as their files last had them.</summary>
/// <param name="settings">Has the first values, and the paths.</param>
/// <param name="files">Null = the file system.</param>
[SuppressMessage("Naming", "CA1710", Justification = "It is named by its purpose.")]
public sealed class SecretStore(MemberSettings settings, IMemberFiles? files = null) : IReadOnlyDictionary<string, Secret>
{
    private readonly IMemberFiles _files = files ?? new MemberFiles();
    private volatile ImmutableSortedDictionary<string, Secret> _secrets = settings.Secrets;

    /// <inheritdoc/>
    public int Count => _secrets.Count;

    /// <inheritdoc/>
    public IEnumerable<string> Keys => _secrets.Keys;

    /// <inheritdoc/>
    public IEnumerable<Secret> Values => _secrets.Values;

    /// <inheritdoc/>
    public Secret this[string key] => _secrets[key];

    /// <summary>The file of a secret; null if it comes from the environment.</summary>
    public string? FileOf(string name) => settings.SecretFiles.GetValueOrDefault(name);

    /// <summary>
    /// Reads the files again, and returns the names of the secrets that have changed. A file that is missing, empty or open to others
    /// changes nothing: an editor may be writing it.
    /// </summary>
    public IReadOnlyList<string> Reload()
    {
        List<string> changed = [];
        foreach (var (name, path) in settings.SecretFiles)
        {
            if (Read(path) is not { } secret || secret.Equals(_secrets.GetValueOrDefault(name))) continue;
            _secrets = _secrets.SetItem(name, secret);
            changed.Add(name);
        }

        return changed;
    }

    /// <inheritdoc/>
    public bool ContainsKey(string key) => _secrets.ContainsKey(key);

    /// <inheritdoc/>
    public bool TryGetValue(string key, [MaybeNullWhen(false)] out Secret value) => _secrets.TryGetValue(key, out value);

    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<string, Secret>> GetEnumerator() => _secrets.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private Secret? Read(string path)
    {
        try
        {
            if (!_files.Exists(path) || !SecretReader.IsPrivate(_files.Mode(path))) return null;
            return SecretReader.Decode(_files.Read(path)) is { Length: > 0 } text ? new Secret(text) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
