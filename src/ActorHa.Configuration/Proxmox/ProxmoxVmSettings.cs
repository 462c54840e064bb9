namespace ActorHa.Configuration.Proxmox;

/// <summary>The current and the pending settings in a Proxmox VE guest's configuration file, for the driver and the import.</summary>
public sealed class ProxmoxVmSettings
{
    /// <summary>The memory of a guest whose file does not set it, in MiB.</summary>
    public const int DefaultMemoryMb = 512;

    private readonly OrderedDictionary<string, ProxmoxVmLine> _current = [];
    private readonly OrderedDictionary<string, ProxmoxVmLine> _pending = [];

    /// <summary>Collects the settings. Snapshots are ignored, and the last line counts if a key is repeated.</summary>
    public ProxmoxVmSettings(IEnumerable<ProxmoxVmLine> lines)
    {
        Lines = [.. lines.Where(line => line.Section != ProxmoxVmSection.Other)];
        foreach (var line in Lines)
        {
            var isPending = line.Section == ProxmoxVmSection.Pending;
            if (isPending) FirstPendingLine ??= line.Number;
            if (line.Key is { } key) (isPending ? _pending : _current)[key] = line;
        }
    }

    /// <summary>The current and the pending lines, including those with a repeated key.</summary>
    public IReadOnlyList<ProxmoxVmLine> Lines { get; }

    /// <summary>The settings that apply now, in the order of the file.</summary>
    public IReadOnlyDictionary<string, ProxmoxVmLine> Current => _current;

    /// <summary>The changes that take effect at the next start, in the order of the file.</summary>
    public IReadOnlyDictionary<string, ProxmoxVmLine> Pending => _pending;

    /// <summary>The number of the line at which the pending section begins; null if there is none.</summary>
    public int? FirstPendingLine { get; }

    /// <summary>The current value of a setting; null if it is not set.</summary>
    public string? Value(string key) => Current.GetValueOrDefault(key)?.Value;

    /// <summary>The pending value of a setting; null if there is none.</summary>
    public string? PendingValue(string key) => Pending.GetValueOrDefault(key)?.Value;
}
