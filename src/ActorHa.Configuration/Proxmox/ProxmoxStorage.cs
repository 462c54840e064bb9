namespace ActorHa.Configuration.Proxmox;

/// <summary>A storage in Proxmox VE's <c>storage.cfg</c>. The driver, the hook and the import all judge storage by this.</summary>
public sealed class ProxmoxStorage(ProxmoxSection section)
{
    /// <summary>The storage that every node has.</summary>
    public const string LocalId = "local";

    /// <summary>Types that Proxmox VE mounts by itself on every node.</summary>
    private static readonly string[] Mounted = ["nfs", "cifs", "cephfs", "glusterfs"];

    /// <summary>Types that Proxmox VE treats as shared without being told (pve-storage lists them), and older ones.</summary>
    private static readonly string[] AlwaysShared =
        [.. Mounted, "rbd", "iscsi", "iscsidirect", "nvmeof", "zfs", "drbd", "pbs", "sheepdog", "esxi"];

    /// <summary>Types that only one node can have open. They have no <c>shared</c> option.</summary>
    private static readonly string[] NeverShared = ["zfspool", "lvmthin"];

    /// <summary>The storage's name.</summary>
    public string Id => section.Id;

    /// <summary>The storage's type, such as <c>nfs</c>.</summary>
    public string Type => section.Kind;

    /// <summary>Whether all nodes that have it see the same data.</summary>
    public bool IsShared => AlwaysShared.Contains(Type) || (CanBeMarkedShared && section.Is("shared"));

    /// <summary>Whether <c>shared 1</c> means anything for its type.</summary>
    public bool CanBeMarkedShared => !NeverShared.Contains(Type);

    /// <summary>Whether it is switched off on all nodes.</summary>
    public bool IsDisabled => section.Is("disable");

    /// <summary>The nodes that it is restricted to; empty where all have it. Proxmox VE ignores such a list for <c>local</c>.</summary>
    public IReadOnlyList<string> Nodes => Id == LocalId ? [] : section.List("nodes");

    /// <summary>The kinds of content that it takes.</summary>
    public IReadOnlyList<string> Contents => section.List("content");

    /// <summary>Whether it is enabled, and takes VMs' disks. Without a list of contents, all types do that can hold any.</summary>
    public bool TakesVmDisks => Contents.Count > 0 ? Takes("images", "vm-vol") : !IsDisabled && Type is not ("pbs" or "cephfs" or "esxi");

    /// <summary>Whether it is enabled, and takes the disks of VMs or of containers.</summary>
    public bool TakesDisks => TakesVmDisks || Takes("rootdir", "ct-vol");

    /// <summary>Whether its volumes are plain files below <see cref="Root"/>.</summary>
    public bool HasFiles => Type is "dir" or "btrfs" || Mounted.Contains(Type);

    /// <summary>Whether it can allocate a volume that a node sees as a file or a block device. Unknown types are taken to.</summary>
    public bool AllocatesLocalPaths => Type switch
    {
        "rbd" => section.Is("krbd"),
        "iscsi" or "iscsidirect" or "nvmeof" or "zfs" or "glusterfs" or "sheepdog" or "pbs" or "esxi" => false,
        _ => true,
    };

    /// <summary>The path that must be a mount point while it is active; null where there is none.</summary>
    public string? MountPoint
    {
        get
        {
            if (Mounted.Contains(Type) || section.Is("is_mountpoint")) return Root;
            return section["is_mountpoint"] is ['/', ..] path ? path : null;
        }
    }

    /// <summary>The volume group of an LVM storage; null for other types.</summary>
    public string? VolumeGroup => Type == "lvm" ? section["vgname"] : null;

    /// <summary>The dataset that has the volumes of a local ZFS storage; null for other types.</summary>
    public string? ZfsPool => Type == "zfspool" && section["pool"] is [not '-', ..] pool ? pool : null;

    /// <summary>Whether new ZFS volumes reserve no space.</summary>
    public bool IsSparse => section.Is("sparse");

    private string Root => section["path"] ?? $"/mnt/pve/{Id}";

    /// <summary>The storage's server's name or address, for NFS, SMB and iSCSI; otherwise null.</summary>
    public string? Server => section["server"] ?? section["portal"];

    /// <summary>Whether a path lies in its directory.</summary>
    public bool Holds(string path) =>
        HasFiles && !path.Split('/').Contains("..") && $"{path}/".StartsWith($"{Root.TrimEnd('/')}/", StringComparison.Ordinal);

    /// <summary>Whether a node has it.</summary>
    public bool IsFor(string node) => Nodes.Count == 0 || Nodes.Contains(node);

    /// <summary>The directory for one kind of content: <c>images</c>, <c>iso</c> or <c>snippets</c>.</summary>
    public string FolderOf(string content)
    {
        var usual = content == "iso" ? "template/iso" : content;
        return $"{Root.TrimEnd('/')}/{(new ProxmoxValue(section["content-dirs"] ?? "")[content] ?? usual).Trim('/')}";
    }

    /// <summary>The file of a volume, given without the storage's name; null where it is no plain file.</summary>
    public string? FileOf(string volume)
    {
        if (!HasFiles) return null;
        return volume.Split('/') switch
        {
            [("iso" or "snippets") and var content, .. var rest] => $"{FolderOf(content)}/{string.Join('/', rest)}",
            // A linked clone is named after its base image first. Btrfs keeps each image in a subvolume.
            [.., var owner, var name] when Type != "btrfs" => $"{FolderOf("images")}/{owner}/{name}",
            _ => null,
        };
    }

    /// <summary>A volume on Ceph, with the files by which Proxmox VE logs in (pve-storage, CephConfig.pm); null for other types.</summary>
    /// <param name="volume">Without the storage's name. A linked clone is named after its base image first.</param>
    /// <param name="directory">The cluster's files.</param>
    public RbdImage? RbdImageOf(string volume, string directory)
    {
        if (Type != "rbd") return null;
        string?[] spec = [section["pool"] ?? "rbd", section["namespace"], volume.Split('/')[^1]];
        var monitors = section["monhost"]?.Split([' ', ',', ';'], StringSplitOptions.RemoveEmptyEntries);
        var (own, keyring) = ($"{directory}/priv/ceph/{Id}.conf", $"{directory}/priv/ceph/{Id}.keyring");
        return new(string.Join('/', spec.OfType<string>()), RbdImage.Given(
            ("id", section["username"] ?? "admin"),
            ("keyring", File.Exists(keyring) ? keyring : null),
            ("mon_host", string.Join(',', monitors ?? [])),
            ("conf", monitors is null ? $"{directory}/ceph.conf" : File.Exists(own) ? own : null)));
    }

    private bool Takes(params string[] contents) => !IsDisabled && Contents.Intersect(contents).Any();

    /// <summary>The storages that a <c>storage.cfg</c> lists.</summary>
    public static IReadOnlyList<ProxmoxStorage> Read(string text) =>
        [.. ProxmoxSection.Read(text).Where(s => s.Kind.Length > 0).Select(s => new ProxmoxStorage(s))];

    /// <summary>The same by name, with <c>local</c>, which Proxmox VE always has.</summary>
    public static IReadOnlyDictionary<string, ProxmoxStorage> ByName(string text)
    {
        var all = new Dictionary<string, ProxmoxStorage>(StringComparer.Ordinal);
        foreach (var storage in Read("dir: local\n\tpath /var/lib/vz\n").Concat(Read(text))) all[storage.Id] = storage;
        return all;
    }
}
