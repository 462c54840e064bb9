using ActorHa.Configuration.Proxmox;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>One section of a Proxmox VE file such as storage.cfg.</summary>
/// <param name="Kind">The word before the colon.</param>
/// <param name="Id">The text after the colon.</param>
/// <param name="At">Where it begins.</param>
/// <param name="Keys">The indented lines. A key without a value counts as set.</param>
internal sealed record ProxmoxSectionEntry(string Kind, string Id, Origin At, Dictionary<string, string> Keys)
{
    /// <summary>A key is set, and not to 0.</summary>
    public bool Is(string key) => Keys.TryGetValue(key, out var value) && value != "0";
}

/// <summary>
/// The form of storage.cfg and of the files in /etc/pve/ha: <c>kind: id</c> at the beginning of a line, below it indented lines <c>key
/// value</c>.
/// </summary>
internal static class ProxmoxSectionReader
{
    /// <summary>The words of a value that lists several.</summary>
    public static string[] Words(string list) => ProxmoxValue.List(list);

    /// <exception cref="HoconException">The file has another format.</exception>
    public static List<ProxmoxSectionEntry> Read(ImportFile file) => [.. Sections(file).Select(section => Entry(file, section))];

    /// <summary>The sections, where each has a kind.</summary>
    /// <exception cref="HoconException">The file has another format.</exception>
    public static IReadOnlyList<ProxmoxSection> Sections(ImportFile file)
    {
        var sections = ProxmoxSection.Read(file.ReadText());
        if (sections.FirstOrDefault(s => s.Kind.Length == 0) is not { } wrong) return sections;
        var found = wrong.Id.Length == 0 ? "an indented line" : "a line without a colon";
        throw ImportError.Of(new Origin(file.Name, wrong.Line, 1), found, "\"kind: name\" at the beginning of a line");
    }

    private static ProxmoxSectionEntry Entry(ImportFile file, ProxmoxSection section)
    {
        var keys = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in section.Settings) keys[key] = value;
        return new(section.Kind, section.Id, new Origin(file.Name, section.Line, 1), keys);
    }
}
