using System.Text;
using ActorHa.Configuration;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// The secrets of the sources. Each goes into a file of its own that only its owner can read, and nowhere else; where no folder is named
/// for them they are forgotten.
/// </summary>
/// <param name="folder">Where to; null = they are left out.</param>
internal sealed class SecretFiles(string? folder)
{
    private const UnixFileMode OwnersFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnersFolder = OwnersFile | UnixFileMode.UserExecute;

    private readonly OrderedDictionary<string, Secret> secrets = [];
    private readonly Dictionary<string, int> next = new(StringComparer.Ordinal);

    /// <summary>How many were taken.</summary>
    public int Count => secrets.Count;

    /// <summary>Takes one, and says in words for the report where it goes.</summary>
    /// <param name="name">Name of its file: of names that fit here, so it leads nowhere else.</param>
    /// <param name="value">The secret.</param>
    public string Keep(string name, string value)
    {
        var secret = new Secret(value);
        if (!secrets.TryAdd(name, secret) && !secrets[name].Equals(secret))
        {
            var number = next[name] = next.GetValueOrDefault(name, 1) + 1;
            return Keep($"{name}-{number}", value);
        }
        return folder is null ? "left out: --secrets DIR would keep it in a file of its own" : $"in {Path.Combine(folder, name)}";
    }

    /// <summary>Writes them all, or none where one of them would replace another secret.</summary>
    /// <exception cref="HoconException">A file is there already and says something else.</exception>
    /// <exception cref="IOException">They cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">They may not be written.</exception>
    public void Write()
    {
        if (folder is null || secrets.Count == 0) return;
        var missing = secrets.Where(s => !IsThere(Path.Combine(folder, s.Key), s.Value)).ToList();
        if (OperatingSystem.IsWindows()) Directory.CreateDirectory(folder);
        else Directory.CreateDirectory(folder, OwnersFolder);
        foreach (var (name, secret) in missing) Write(Path.Combine(folder, name), secret);
    }

    private static bool IsThere(string path, Secret secret)
    {
        if (!Path.Exists(path)) return false;
        // An import that is repeated finds its own files.
        if (File.Exists(path) && secret.Equals(new Secret(File.ReadAllText(path).TrimEnd('\r', '\n')))) return true;
        throw Refusal.Of(path, "a file with another secret", "none", "nothing was written; move it away, or name another folder");
    }

    private static void Write(string path, Secret secret)
    {
        // New, so that it is no link of somebody else's, and private from its first byte on.
        var how = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows()) how.UnixCreateMode = OwnersFile;
        using var file = new StreamWriter(path, new UTF8Encoding(false), how) { NewLine = "\n" };
        file.WriteLine(secret.RevealText());
    }
}
