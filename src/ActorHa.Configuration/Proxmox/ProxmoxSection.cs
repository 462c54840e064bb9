namespace ActorHa.Configuration.Proxmox;

/// <summary>
/// One section of a Proxmox VE file such as <c>storage.cfg</c>: a header <c>kind: id</c>, then indented lines <c>key value</c>.
/// </summary>
/// <param name="Kind">The word before the colon; empty where the header has none, as in the files of device mappings.</param>
/// <param name="Id">The rest of the header; empty for indented lines that come before any header.</param>
/// <param name="Line">The header's line number, from 1.</param>
/// <param name="Settings">The indented lines, in order. A key may repeat, and may have no value.</param>
public sealed record ProxmoxSection(string Kind, string Id, int Line, IReadOnlyList<(string Key, string Value)> Settings)
{
    /// <summary>The last value of a key; null where it is not set.</summary>
    public string? this[string key] => Settings.LastOrDefault(s => s.Key == key).Value;

    /// <summary>Whether a flag is set: a key without a value counts as true.</summary>
    public bool Is(string key) => this[key] is { } value && (value.Length == 0 || ProxmoxValue.IsTrue(value));

    /// <summary>The items of a list.</summary>
    public string[] List(string key) => ProxmoxValue.List(this[key] ?? "");

    /// <summary>All sections of a file. Any text is accepted: Proxmox VE also skips what it does not understand.</summary>
    public static IReadOnlyList<ProxmoxSection> Read(string text)
    {
        var sections = new List<ProxmoxSection>();
        var settings = new List<(string, string)>();
        var number = 0;
        foreach (var line in text.Split('\n'))
        {
            number++;
            var content = line.Trim();
            if (content.Length == 0 || content[0] == '#') continue;
            if (!char.IsWhiteSpace(line[0]))
            {
                var header = content.Split(':', 2, StringSplitOptions.TrimEntries);
                sections.Add(new ProxmoxSection(header.Length == 2 ? header[0] : "", header[^1], number, settings = []));
                continue;
            }

            if (sections.Count == 0) sections.Add(new ProxmoxSection("", "", number, settings));
            var words = content.Split([' ', '\t'], 2, StringSplitOptions.TrimEntries);
            settings.Add((words[0], words.ElementAtOrDefault(1) ?? ""));
        }

        return sections;
    }
}
