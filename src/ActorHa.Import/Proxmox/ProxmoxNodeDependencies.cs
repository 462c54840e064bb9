using ActorHa.Configuration.Proxmox;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>The resources of its node that a Proxmox VE VM depends on.</summary>
internal sealed class ProxmoxNodeDependencies
{
    private readonly ProxmoxStorages _storages;
    private readonly string _vmid;
    private readonly ClusterDraft _draft;
    private readonly ProxmoxReplication _replication;

    public ProxmoxNodeDependencies(
        ImportedProxmoxGuest config, ProxmoxStorages storages, string vmid, ClusterDraft draft, ProxmoxReplication replication)
    {
        (_storages, _vmid, _draft, _replication) = (storages, vmid, draft, replication);
        foreach (var (key, value, at) in config.Numbered("ide", "sata", "scsi", "virtio", "efidisk", "tpmstate")) Disk(key, value, at);
        foreach (var (key, value, at) in config.Named("rootfs").Concat(config.Numbered("mp")))
        {
            HasClearableMmp |= IsSharedImage(First(value, "volume"));
            if (!First(value, "volume").StartsWith('/')) Disk(key, value, at);
            else HasSharedDisks |= new ProxmoxValue(value) is var options && options.Is("shared") && !options.Is("ro");
        }
        foreach (var (why, at) in config.Ties(storages)) Bind(at, why);
        foreach (var (key, value, at) in config.Numbered("hostpci", "usb")) PassedThrough(key, value, at);
        foreach (var (key, value, at) in config.Numbered("serial", "parallel"))
            if (value.StartsWith("/dev/", StringComparison.Ordinal)) Bind(at, $"the port {value} is passed through to it ({key})");
        foreach (var (_, value, at) in config.Numbered("virtiofs"))
            Warnings.Add((at, $"the folder {First(value, "dirid")} must be mapped on each host, with the same files"));
        foreach (var (key, _, at) in config.Named("args"))
            Warnings.Add((at, $"it has arguments of its own for QEMU ({key}): what they name must be on each host"));
        foreach (var (key, value, at) in config.Named("hookscript")) Snippet(key, value, at);
        foreach (var (key, value, at) in config.Named("cicustom"))
            foreach (var snippet in ImportedProxmoxGuest.Parts(value).Others.Values) Snippet(key, snippet, at);
    }

    /// <summary>The reasons why the guest cannot start on another host.</summary>
    public List<string> HostBindings { get; } = [];

    /// <summary>Warnings for the operator, each with its position in the source file.</summary>
    public List<(Origin At, string Text)> Warnings { get; } = [];

    /// <summary>Whether a job copies any of its disks to another node.</summary>
    public bool HasReplicatedDisks { get; private set; }

    /// <summary>Whether it writes to a disk on shared storage.</summary>
    public bool HasSharedDisks { get; private set; }

    /// <summary>Whether it is a container with an ext4 volume to which <c>clear-mmp</c> applies.</summary>
    public bool HasClearableMmp { get; }

    /// <summary>Whether a container's volume is a file or a logical volume on shared storage.</summary>
    private bool IsSharedImage(string volume)
    {
        if (_storages.Find(volume.Split(':')[0]) is not { IsShared: true } storage) return false;
        return storage.VolumeGroup is not null || (storage.HasFiles && volume.EndsWith(".raw", StringComparison.Ordinal));
    }

    private void Disk(string key, string value, Origin at)
    {
        var (first, others) = ImportedProxmoxGuest.Parts(value);
        var volume = first.Length > 0 ? first : others.GetValueOrDefault("file") ?? others.GetValueOrDefault("volume") ?? "";
        if (volume is "" or "none" or "cdrom") return;
        if (volume.StartsWith('/'))
        {
            // The driver moves no VM that writes to a path which is not marked so.
            var isFree = others.GetValueOrDefault("shared") == "1" || others.GetValueOrDefault("media") == "cdrom";
            var mark = isFree ? "" : ", and the VM is not moved until the drive has shared=1";
            Warnings.Add((at, $"{key} is {volume}: it must be the same disk on each host, also after a reboot{mark}"));
            return;
        }
        var storage = volume.Split(':')[0];
        var isMedium = others.GetValueOrDefault("media") == "cdrom";
        // Proxmox VE writes a cloud-init drive again at each start, so the host only needs a storage of that name.
        var isCloudInit = Path.GetFileNameWithoutExtension(volume).EndsWith("-cloudinit", StringComparison.Ordinal);
        switch (_storages.IsShared(storage) is { } isShared ? isShared || isCloudInit : (bool?)null)
        {
            case true:
                HasSharedDisks |= !isMedium && !isCloudInit && others.GetValueOrDefault("ro") != "1";
                if (_storages.NodesOf(storage) is { Count: > 0 } nodes && HostsNotAmong(nodes) is { Length: > 0 } without)
                    Warnings.Add((at, $"{key} is on {storage}, which storage.cfg does not give to {without}: it cannot start there"));
                if (others.GetValueOrDefault("cache") is "writeback" or "unsafe" or "writethrough")
                    Warnings.Add((at, $"{key} has cache={others["cache"]}: after a failover the new host may read stale cached data"));
                return;
            case false when isMedium:
                var drive = key.Split(' ')[^1];
                Warnings.Add((at, $"{key} holds {volume}, so only one host can start it: qm set {_vmid} --{drive} none,media=cdrom"));
                return;
            case false when _replication.Sends(value, storage):
                HasReplicatedDisks = true;
                if (ProxmoxVolume.WhyNotMigrated(volume) is { } clone) Warnings.Add((at, $"{key} {clone}"));
                return;
            case false:
                Bind(at, $"{key} is on {storage}, which is local to one host");
                return;
            case null when _storages.IsGiven:
                Warnings.Add((at, $"{key} is on {storage}, and storage.cfg has no {storage}: the VM cannot start on any host"));
                return;
            default:
                Warnings.Add((at, $"{key} is on {storage}: without storage.cfg it is unknown whether that is shared"));
                return;
        }
    }

    private void Snippet(string key, string volume, Origin at)
    {
        // Our own hook is named only once every host has it.
        if (Hooks.ProxmoxHookscripts.IsOurs(volume)) return;
        if (_storages.IsShared(volume.Split(':')[0]) == true) return;
        Warnings.Add((at, $"the snippet {volume} ({key}) must be on each host: the VM does not start where it is missing"));
    }

    /// <summary>The hosts that are not among a storage's nodes.</summary>
    private string HostsNotAmong(IReadOnlyList<string> nodes) =>
        string.Join(", ", _draft.Hosts.Except(nodes.Select(_draft.FindHost).OfType<HostDraft>()).Select(h => h.Name));

    private void PassedThrough(string key, string value, Origin at)
    {
        var (first, others) = ImportedProxmoxGuest.Parts(value);
        if (first == "spice" || others.GetValueOrDefault("host") == "spice") return;
        if (others.TryGetValue("mapping", out var mapping)) Warnings.Add((at, $"the device {mapping} must be mapped on each host ({key})"));
        else Bind(at, $"a device of the host is passed through to it ({key})");
    }

    private void Bind(Origin at, string why)
    {
        HostBindings.Add(why);
        Warnings.Add((at, $"{why}: it cannot start on another host"));
    }

    private static string First(string value, string name)
    {
        var (first, others) = ImportedProxmoxGuest.Parts(value);
        return first.Length > 0 ? first : others.GetValueOrDefault(name, "");
    }
}
