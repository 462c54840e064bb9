namespace ActorHa.Configuration.Proxmox;

/// <summary>Which volumes Proxmox VE replicates. The driver and the import both judge by this.</summary>
public static class ProxmoxVolume
{
    /// <summary>The last part of a volume's ID or a dataset's name. A linked clone's ID names its base image first.</summary>
    public static string NameOf(string volume) => volume.Split(':', 2)[^1].Split('/')[^1];

    /// <summary>The device of a volume on LINSTOR (<c>get_dev_path</c> in its plugin). Its resource's name lacks the VM's ID.</summary>
    public static string DrbdDeviceOf(string volume) => $"/dev/drbd/by-res/{NameOf(volume).Split('_')[0]}/0";

    /// <summary>The device of a volume such as <c>san:0.0.1.scsi-36001</c> (<c>filesystem_path</c> in ISCSIPlugin.pm).</summary>
    public static string LunOf(string volume) => $"/dev/disk/by-id/{NameOf(volume).Split('.', 4)[^1]}";

    /// <summary>The device of a volume on NVMe over Fabrics (<c>filesystem_path</c> in NVMeOFPlugin.pm).</summary>
    public static string NamespaceOf(string volume) => $"/dev/disk/by-id/{NameOf(volume)}";

    /// <summary>Whether Proxmox takes a volume for this VM's. It goes by the name alone.</summary>
    public static bool BelongsTo(string id, string volume) =>
        NameOf(volume).Split('-') is ["vm" or "subvol", var owner, _, ..] && owner == id;

    /// <summary>Why Proxmox does not migrate a replicated volume, in words that follow the drive's name; null = it does.</summary>
    public static string? WhyNotMigrated(string volume) => volume.Split(':', 2)[^1].Split('/') is [.., var image, _]
        ? $"is a linked clone of {image}, which Proxmox VE does not migrate: make it a full clone"
        : null;

    /// <summary>Why a VM's jobs do not send a local drive, in words that follow the drive's name; null = they do.</summary>
    /// <param name="id">The VM's ID.</param>
    /// <param name="drive">The volume and its options.</param>
    /// <param name="storage">The volume's storage; null = none is known.</param>
    public static string? WhyNotReplicated(string id, ProxmoxValue drive, ProxmoxStorage? storage)
    {
        if (storage?.ZfsPool is null) return "is not on a ZFS pool";
        if (drive["replicate"] is not null && !drive.Is("replicate")) return "has replicate=0";
        return BelongsTo(id, drive.Main("file", "volume")) ? null : "belongs to another VM";
    }
}
