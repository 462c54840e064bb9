using ActorHa.Configuration.Proxmox;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>Whether each host sees a storage of Proxmox VE, and which VMs are replicated instead.</summary>
internal sealed class ProxmoxStorages
{
    private readonly Dictionary<string, ProxmoxStorage> storages = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (ProxmoxJob Job, Origin At)> replications = new(StringComparer.Ordinal);

    /// <summary>Whether a storage.cfg was read.</summary>
    public bool IsGiven { get; private set; }

    /// <summary>The storages that were read.</summary>
    public IEnumerable<ProxmoxStorage> All => storages.Values;

    /// <summary>Takes a storage.cfg.</summary>
    public void Read(SourceFile file)
    {
        IsGiven = true;
        foreach (var section in SectionConfig.Sections(file)) storages[section.Id] = new ProxmoxStorage(section);
    }

    /// <summary>Takes a replication.cfg.</summary>
    public void ReadReplications(SourceFile file)
    {
        foreach (var job in SectionConfig.Sections(file)) replications[job.Id] = (new(job), new(file.Name, job.Line, 1));
    }

    /// <summary>The jobs that replicate a VM from its node.</summary>
    public List<(ProxmoxJob Job, Origin At)> JobsOf(string vmid, string? node) =>
        [.. replications.Values.Where(each => each.Job.Guest == vmid && each.Job.TargetFrom(node) is not null)];

    /// <summary>Null where no storage.cfg has it.</summary>
    public ProxmoxStorage? Find(string storage) => storages.GetValueOrDefault(storage);

    /// <summary>The nodes that a storage is for; none where it is for all.</summary>
    public IReadOnlyList<string> NodesOf(string storage) => storages.GetValueOrDefault(storage)?.Nodes ?? [];

    /// <summary>Yes or no; null where nobody has said it. Proxmox VE itself calls the storages of one node local….</summary>
    public bool? IsShared(string storage)
    {
        // What is for one node is no better there than its own disk.
        if (storages.TryGetValue(storage, out var known)) return known.IsShared && known.Nodes.Count != 1;
        return storage == "local" || storage.StartsWith("local-", StringComparison.Ordinal) ? false : null;
    }
}
