using ActorHa.Configuration.Proxmox;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>A disk or CD drive that is attached to a VM, or a container's mount point.</summary>
internal sealed class ProxmoxDrive(VmSetting setting)
{
    /// <summary>The keys of drives, without their numbers.</summary>
    internal static readonly string[] Kinds = ["ide", "sata", "scsi", "virtio", "efidisk", "tpmstate", "rootfs", "mp"];

    /// <summary>The volume and its options.</summary>
    internal ProxmoxValue Value => setting.Value;

    /// <summary>A key that is equal for a drive and its pending change, unless the change affects who may write to which volume.</summary>
    internal (string, string, bool, bool) Identity => (setting.Key, Volume, IsWritable, Value.Is("shared"));

    /// <summary>A volume id (<c>STORAGE:NAME</c>), an absolute path, <c>cdrom</c> for the host's own drive, or <c>none</c>.</summary>
    internal string Volume => Value.Main("file", "volume");

    /// <summary>The storage of its volume; null where it has none.</summary>
    internal string? Storage => !IsPath && Volume.Split(':', 2) is [var storage, _] ? storage : null;

    /// <summary>A file or device that no storage manages.</summary>
    internal bool IsPath => Volume.StartsWith('/');

    /// <summary>Whether its host mounts it for a container.</summary>
    internal bool IsMountPoint => setting.Key is "rootfs" or ['m', 'p', ..];

    /// <summary>A folder of the host. Any number of containers may mount the same one, so it is no disk.</summary>
    internal bool IsBindMount => IsMountPoint && IsPath && !Volume.StartsWith("/dev/", StringComparison.Ordinal);

    /// <summary>A bind mount, or a volume that is a folder or a dataset and no image.</summary>
    internal bool IsFolder => IsBindMount || ProxmoxVolume.NameOf(Volume).StartsWith("subvol-", StringComparison.Ordinal);

    /// <summary>Whether it is declared to have several writers. A file system that a host mounts never may.</summary>
    internal bool MayShare => !IsMountPoint && Value.Is("shared");

    /// <summary>The cloud-init image, which Proxmox VE writes again at each ordinary start.</summary>
    internal bool IsCloudInit => Path.GetFileNameWithoutExtension(Volume).EndsWith("-cloudinit", StringComparison.Ordinal);

    /// <summary>
    /// Whether it is opened through the page cache. Proxmox VE does that for EFI variables, the TPM's state and the cloud-init image.
    /// </summary>
    internal bool IsCached =>
        setting.Key is "efidisk0" or "tpmstate0" || IsCloudInit || Value["cache"] is not (null or "none" or "directsync");

    /// <summary>Whether it is a disk that the guest can write to.</summary>
    internal bool IsWritable
    {
        get
        {
            if (Value["media"] == "cdrom" || IsCloudInit) return false;
            if (Value.Is("ro") || IsBindMount) return false;
            return IsPath || Storage is not null;
        }
    }

    /// <summary>The drive's name in messages.</summary>
    internal string Label => setting.Label;
}
