using System.Text.RegularExpressions;
using ActorHa.Configuration.Proxmox;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// A Proxmox VE guest's settings, with their positions for the import's report. Pending changes are checked too, because the next start may
/// be a failover.
/// </summary>
internal sealed partial class ImportedProxmoxGuest
{
    private readonly ImportFile _file;
    private readonly ProxmoxVmSettings _settings;

    /// <exception cref="HoconException">The file has no settings.</exception>
    public ImportedProxmoxGuest(ImportFile file, ImportReport report)
    {
        _file = file;
        var lines = ProxmoxVmLine.Read(file.ReadText()).TakeWhile(line => line.Section != ProxmoxVmSection.Other);
        _settings = new(lines.Select(line => SettingKey().IsMatch(line.Key ?? "") ? line : line with { Key = null }));
        // Proxmox VE also skips a malformed line. The report does not quote the line, because it may hold a password.
        foreach (var line in _settings.Lines.Where(line => line is { Key: null, Section: ProxmoxVmSection.Current }))
            report.LeftOut(At(line.Number), "a line that is not a setting");
        if (_settings.Current.Count == 0)
            throw ImportError.Of(file.Start, "no settings", "the configuration of a virtual machine: lines such as \"memory: 4096\"");
    }

    /// <summary>A copy of a container's file may lie in any folder.</summary>
    public ProxmoxGuestKind Kind =>
        this["rootfs"] is not null || Path.GetFileName(Path.GetDirectoryName(_file.Name)) == ProxmoxGuestKind.Container.Folder
            ? ProxmoxGuestKind.Container
            : ProxmoxGuestKind.Vm;

    /// <summary>See <see cref="ContainerHostDependencies"/>.</summary>
    public IEnumerable<(string Why, Origin At)> Ties(ProxmoxStorages storages) =>
        from line in ProxmoxVmLine.Read(_file.ReadText())
        let why = ContainerHostDependencies.Of(line, storages.All)
        where why is not null
        select (why, At(line.Number));

    /// <summary>The position of the pending changes; null if there are none.</summary>
    public Origin? Pending => _settings.FirstPendingLine is { } line ? At(line) : null;

    /// <summary>The pending change of the memory; null if there is none.</summary>
    public (string Value, Origin At)? PendingMemory =>
        _settings.Pending.TryGetValue("memory", out var memory) ? (memory.Value, At(memory.Number)) : null;

    /// <summary>
    /// All settings whose key is this word with a number: scsi0, scsi1, …. Those of the next start follow, as "pending scsi0".
    /// </summary>
    public IEnumerable<(string Key, string Value, Origin At)> Numbered(params string[] words) =>
        Where(key => char.IsAsciiDigit(key[^1]) && words.Contains(key.TrimEnd([.. "0123456789"]), StringComparer.Ordinal));

    /// <summary>A setting as it is now, and as it is from the next start on.</summary>
    public IEnumerable<(string Key, string Value, Origin At)> Named(string name) => Where(key => key == name);

    private IEnumerable<(string Key, string Value, Origin At)> Where(Func<string, bool> isWanted) =>
    [
        .. _settings.Current.Where(s => isWanted(s.Key)).Select(s => (s.Key, s.Value.Value, At(s.Value.Number))),
        .. _settings.Pending.Where(s => isWanted(s.Key)).Select(s => ($"pending {s.Key}", s.Value.Value, At(s.Value.Number))),
    ];

    /// <summary>A setting; null where it is not there.</summary>
    public string? this[string key] => _settings.Value(key);

    /// <summary>The position of a setting, or the file's beginning if it is not set.</summary>
    public Origin AtOf(string key) => _settings.Current.TryGetValue(key, out var setting) ? At(setting.Number) : _file.Start;

    /// <summary>Splits a value such as "local:vm-1-disk-0,size=32G" into its unnamed first part and its named options.</summary>
    public static (string First, Dictionary<string, string> Others) Parts(string value)
    {
        var parts = value.Split(',');
        var others = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var part in parts)
            if (part.Split('=', 2) is [var key, var said]) others[key.Trim()] = said.Trim();
        return (parts[0].Contains('=') ? "" : parts[0].Trim(), others);
    }

    private Origin At(int line) => new(_file.Name, line, 1);

    [GeneratedRegex(@"^([a-z][a-z0-9_-]*|lxc\.[a-z0-9_.-]+)$")]
    private static partial Regex SettingKey();
}
