using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Proxmox.Replication;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Says which disks a guest has, and what this host lacks to start it. The calls may block.</summary>
internal sealed class ProxmoxGuestResources(ProxmoxContext pve)
{
    internal IEnumerable<string> DiskPaths(VmName vm, VmConfig config) =>
        pve.Files.Find(config.Definition) is { } file ? ProxmoxDisks.Paths(file, pve.Files.Storages(), pve.Options.HostRoot) : [];

    /// <summary>
    /// Proxmox VE activates its volumes and knows which are shared, and its QEMU locks no files. It breaks no lock on Ceph,
    /// and ends no delegation on NFS.
    /// </summary>
    internal VmStorageParts StorageOf(VmName vm, string definition)
    {
        var storages = pve.Files.Storages();
        if (pve.Files.Find(definition) is not { } file) return VmStorageParts.None;
        var images = file.AllDrives.Where(drive => drive.IsWritable && !drive.MayShare)
            .Select(drive =>
                storages.GetValueOrDefault(drive.Storage ?? "")?.RbdImageOf(drive.Volume.Split(':', 2)[^1], pve.Options.Directory));
        return new([], [.. images.OfType<RbdImage>()])
        {
            OfHypervisor = [.. ProxmoxDisks.OnDevices(file, storages)],
            SharedVolumes = [.. ProxmoxDisks.SharedVolumes(file, storages)],
            UnlockedFiles = [.. ProxmoxDisks.Files(file, storages)],
            Folders = [.. pve.Prerequisites.Folders(file)],
            MountPoints = [.. storages.Values.Select(storage => storage.MountPoint).OfType<string>()],
        };
    }

    internal string Lacks(VmName vm, string definition)
    {
        try
        {
            // A configuration that is missing is missing everywhere, and the VM's description says so.
            if (pve.Files.Find(definition) is not { } file) return "";
            if (!pve.Files.HasOwnNode) return $"a Proxmox node named {pve.Self}";
            pve.Hardware.AskQemu(file);
            return string.Join(", ", pve.Prerequisites.Missing(definition, file).Append(pve.Quorum.Lack(file.Node)).OfType<string>());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"readable configuration files ({e.Message})";
        }
    }

    internal string? WhyNoStart(VmName vm, string definition)
    {
        if (pve.Files.Find(definition) is not { } file) return $"Proxmox has no configuration of VM {definition}";
        if (pve.Starter.WhyOther(definition, file) is { } other) return other.Why;
        if (pve.Starter.WhyNever(definition, file) is { } never) return never;
        if (!pve.Files.HasQuorum) return "Proxmox has no quorum on the target";
        return new ReplicatedVm(definition, file, pve.Files).WhyNotMigrate(pve.Self);
    }
}
