using ActorHa.Configuration.Proxmox;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>Whether each host sees a storage of Proxmox VE, and which VMs are replicated instead.</summary>
internal sealed class ProxmoxStorages
{
    private readonly Dictionary<string, ProxmoxStorage> _storages = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (ProxmoxReplicationJob Job, Origin At)> _replications = new(StringComparer.Ordinal);

    /// <summary>Whether a storage.cfg was read.</summary>
    public bool IsGiven { get; private set; }

    /// <summary>The storages that were read.</summary>
    public IEnumerable<ProxmoxStorage> All => _storages.Values;

    /// <summary>Takes a storage.cfg.</summary>
    public void Read(ImportFile file)
    {
        IsGiven = true;
        foreach (var section in ProxmoxSectionReader.Sections(file)) _storages[section.Id] = new ProxmoxStorage(section);
    }

    /// <summary>Takes a replication.cfg.</summary>
    public void ReadReplications(ImportFile file)
    {
        foreach (var job in ProxmoxSectionReader.Sections(file)) _replications[job.Id] = (new(job), new(file.Name, job.Line, 1));
    }

    /// <summary>The jobs that replicate a VM from its node.</summary>
    public List<(ProxmoxReplicationJob Job, Origin At)> JobsOf(string vmid, string? node) =>
        [.. _replications.Values.Where(each => each.Job.Guest == vmid && each.Job.TargetFrom(node) is not null)];

    /// <summary>Null where no storage.cfg has it.</summary>
    public ProxmoxStorage? Find(string storage) => _storages.GetValueOrDefault(storage);

    /// <summary>The nodes that a storage is restricted to; empty if all have it.</summary>
    public IReadOnlyList<string> NodesOf(string storage) => _storages.GetValueOrDefault(storage)?.Nodes ?? [];

    /// <summary>
    /// Whether a storage is shared; null if unknown. Without an entry, Proxmox VE's default names local and local-* count as not shared.
    /// </summary>
    public bool? IsShared(string storage)
    {
        // A shared storage that is restricted to one node allows no failover either.
        if (_storages.TryGetValue(storage, out var known)) return known.IsShared && known.Nodes.Count != 1;
        return storage == "local" || storage.StartsWith("local-", StringComparison.Ordinal) ? false : null;
    }
}
