namespace ActorHa.ProxmoxStandIn.Replication;

/// <summary>A section of <c>storage.cfg</c> or <c>replication.cfg</c>. The stand-in shares no parser with what it tests.</summary>
internal sealed record Section(string Kind, string Id, Dictionary<string, string> Settings)
{
    internal static List<Section> Read(StandInNode node, string name)
    {
        var (file, sections) = (Path.Combine(node.Tree, name), new List<Section>());
        foreach (var line in File.Exists(file) ? File.ReadAllLines(file).Where(l => l.Trim().Length > 0) : [])
        {
            var words = line.Trim().Split(' ', 2);
            if (char.IsWhiteSpace(line[0])) sections[^1].Settings[words[0]] = words.ElementAtOrDefault(1) ?? "1";
            else sections.Add(new(words[0].TrimEnd(':'), words[1], []));
        }
        return sections;
    }

    public override string ToString() => $"{Kind}: {Id}\n{string.Concat(Settings.Select(s => $"\t{s.Key} {s.Value}\n"))}\n";
}
