using System.Text.Json;

namespace ActorHa.Cli.Recovery;

/// <summary>The lists that a backup holds beside the cluster's configuration.</summary>
internal static class BackupFile
{
    /// <summary>The dashboard's users with the hashes of their passwords. A backup before 0.6.0 has none.</summary>
    public const string Users = "users.json";

    private const int MaxBytes = 4 << 20;
    private static readonly JsonSerializerOptions Json = new(CliJson.Default) { WriteIndented = true, RespectNullableAnnotations = true };

    public static string Print<T>(IReadOnlyList<T> items) => JsonSerializer.Serialize(items, Json) + "\n";

    /// <summary>The list in the file of that name beside a configuration; null if there is no such file.</summary>
    /// <exception cref="BadRequestException">The file is damaged.</exception>
    public static List<T>? Read<T>(string configuration, string name)
    {
        var file = new FileInfo(Path.Combine(Path.GetDirectoryName(Path.GetFullPath(configuration))!, name));
        if (!file.Exists) return null;
        if (file.Length > MaxBytes) throw new BadRequestException(Terminal.Plain($"{file} is larger than {MaxBytes >> 20} MiB"));
        try
        {
            return JsonSerializer.Deserialize<List<T?>>(File.ReadAllText(file.FullName), Json)?.OfType<T>().ToList();
        }
        catch (JsonException e)
        {
            var content = Path.GetFileNameWithoutExtension(name);
            throw new BadRequestException(Terminal.Plain($"{file}:{e.LineNumber + 1}: expected the {content} of a backup: {e.Message}"));
        }
    }
}
