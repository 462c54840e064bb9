using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Proxmox.Replication;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Finds the settings of a VM that rule out a live migration. Proxmox finds other obstacles itself, before it copies anything.
/// </summary>
internal static class MigrationObstacles
{
    /// <summary>Storage types whose clients keep their caches coherent, or do not use the host's page cache.</summary>
    private static readonly string[] Coherent = ["rbd", "cephfs", "glusterfs", "iscsidirect", "zfs"];

    /// <summary>The first obstacle, as a clause; null if there is none.</summary>
    /// <exception cref="IOException">The cluster's files cannot be read.</exception>
    internal static string? Of(string id, VmFile file, ProxmoxClusterFiles files, MemberName target)
    {
        if (file.Now("hostpci", "usb", "serial", "parallel", "virtiofs").FirstOrDefault(s => IsHostDevice(s, files)) is { } device)
            return $"it uses a host device ({device.Key})";
        if (file.Value("ivshmem") is not null) return "it shares memory with its host (ivshmem)";
        if (new ReplicatedVm(id, file, files).WhyNotMigrate(target) is { } local) return local;
        var storages = files.Storages();
        return file.Now(ProxmoxDrive.Kinds).Select(s => new ProxmoxDrive(s))
            .FirstOrDefault(drive => IsCached(drive, storages)) is { } cached
            ? $"its disk {cached.Label} uses this host's page cache, which the target does not share: set cache=none"
            : null;
    }

    /// <summary>Whether the guest sees the host's own processor.</summary>
    internal static bool UsesHostProcessor(VmFile file) => new ProxmoxValue(file.Value("cpu") ?? "").Main("cputype") is "host" or "max";

    private static bool IsHostDevice(VmSetting setting, ProxmoxClusterFiles files)
    {
        if (setting.Value.Main("host").ToLowerInvariant() is "socket" or "spice") return false;
        if (!setting.Key.StartsWith("hostpci", StringComparison.Ordinal) || setting.Value["mapping"] is not { } name) return true;
        return !files.Sections("mapping/pci.cfg").Any(mapping => mapping.Id == name && mapping.Is("live-migration-capable"));
    }

    private static bool IsCached(ProxmoxDrive drive, IReadOnlyDictionary<string, ProxmoxStorage> storages)
    {
        if (!drive.IsWritable || drive.Value["cache"] is null or "none" or "directsync") return false;
        // A replicated disk is written by the target's own process.
        if (!ProxmoxDisks.IsShared(drive, storages)) return false;
        return !Coherent.Contains(storages.GetValueOrDefault(drive.Storage ?? "")?.Type);
    }
}
