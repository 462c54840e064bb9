namespace ActorHa.Configuration.Proxmox;

/// <summary>The section of a VM's configuration file that a line is in.</summary>
public enum ProxmoxVmSection
{
    /// <summary>Before the first header: the settings that apply now.</summary>
    Current,

    /// <summary>Changes that take effect at the next start.</summary>
    Pending,

    /// <summary>A snapshot, or a section that Proxmox VE keeps for itself.</summary>
    Other,
}

/// <summary>One line of a Proxmox VE VM's configuration file, such as <c>101.conf</c>.</summary>
/// <param name="Section">The section that it is in, or that it begins.</param>
/// <param name="Number">The line number, from 1.</param>
/// <param name="Key">The text before the first colon; null for a header and for a line without a colon.</param>
/// <param name="Value">The text after that colon.</param>
public sealed record ProxmoxVmLine(ProxmoxVmSection Section, int Number, string? Key, string Value)
{
    /// <summary>The snapshot whose section it is in, or begins; null = none.</summary>
    public string? Snapshot { get; init; }

    /// <summary>All lines except empty ones and comments. Any text is accepted: Proxmox VE also skips what it cannot parse.</summary>
    public static IEnumerable<ProxmoxVmLine> Read(string text)
    {
        var section = ProxmoxVmSection.Current;
        var number = 0;
        string? snapshot = null;
        foreach (var line in text.Split('\n', StringSplitOptions.TrimEntries))
        {
            number++;
            if (line.Length == 0 || line[0] == '#') continue;
            var isHeader = line[0] == '[';
            if (isHeader)
                section = line.ToLowerInvariant() is "[pending]" or "[pve:pending]" ? ProxmoxVmSection.Pending : ProxmoxVmSection.Other;
            // The sections that Proxmox VE keeps for itself have a colon, as in [special:cloudinit].
            if (isHeader) snapshot = section == ProxmoxVmSection.Other && !line.Contains(':') ? line.Trim('[', ']') : null;
            // A container's raw LXC settings may also be written with an equals sign.
            char[] separators = line.StartsWith("lxc.", StringComparison.Ordinal) ? [':', '='] : [':'];
            yield return !isHeader && line.Split(separators, 2, StringSplitOptions.TrimEntries) is [var key, var value]
                ? new(section, number, key, value) { Snapshot = snapshot }
                : new(section, number, null, "") { Snapshot = snapshot };
        }
    }
}
