using System.Text;
using ActorHa.Configuration;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>Collects the secrets found in source files, and writes each to a file that only its owner can read.</summary>
/// <param name="folder">The folder for the files. If null, the secrets are discarded.</param>
internal sealed class ImportedSecretFiles(string? folder)
{
    private const UnixFileMode OwnersFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnersFolder = OwnersFile | UnixFileMode.UserExecute;

    private readonly OrderedDictionary<string, Secret> _secrets = [];
    private readonly Dictionary<string, int> _next = new(StringComparer.Ordinal);

    public int Count => _secrets.Count;

    /// <summary>Adds a secret, and returns a phrase for the report that says where it goes.</summary>
    /// <param name="name">The file's name. The caller builds it from valid names, so it cannot lead out of the folder.</param>
    /// <param name="value">The secret.</param>
    public string Keep(string name, string value)
    {
        var secret = new Secret(value);
        if (!_secrets.TryAdd(name, secret) && !_secrets[name].Equals(secret))
        {
            var number = _next[name] = _next.GetValueOrDefault(name, 1) + 1;
            return Keep($"{name}-{number}", value);
        }
        return folder is null ? "left out: --secrets DIR would keep it in a file of its own" : $"in {Path.Combine(folder, name)}";
    }

    /// <summary>Writes all secrets, or none if one of them would replace a different secret.</summary>
    /// <exception cref="HoconException">A file exists with different content.</exception>
    /// <exception cref="IOException">They cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">They may not be written.</exception>
    public void Write()
    {
        if (folder is null || _secrets.Count == 0) return;
        var missing = _secrets.Where(s => !IsThere(Path.Combine(folder, s.Key), s.Value)).ToList();
        if (OperatingSystem.IsWindows()) Directory.CreateDirectory(folder);
        else Directory.CreateDirectory(folder, OwnersFolder);
        foreach (var (name, secret) in missing) Write(Path.Combine(folder, name), secret);
    }

    private static bool IsThere(string path, Secret secret)
    {
        if (!Path.Exists(path)) return false;
        // An import that is repeated finds its own files.
        if (File.Exists(path) && secret.Equals(new Secret(File.ReadAllText(path).TrimEnd('\r', '\n')))) return true;
        throw ImportError.Of(path, "a file with another secret", "none", "nothing was written; move it away, or name another folder");
    }

    private static void Write(string path, Secret secret)
    {
        // CreateNew does not follow a link that somebody else has placed there, and the file is private from the start.
        var how = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows()) how.UnixCreateMode = OwnersFile;
        using var file = new StreamWriter(path, new UTF8Encoding(false), how) { NewLine = "\n" };
        file.WriteLine(secret.RevealText());
    }
}
