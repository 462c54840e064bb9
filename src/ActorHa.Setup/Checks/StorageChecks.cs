using System.Net;
using ActorHa.Configuration.Proxmox;
using ActorHa.Ports.Api;

namespace ActorHa.Setup.Checks;

/// <summary>Checks of where the guests' disks and the member's own data lie.</summary>
internal static class StorageChecks
{
    public static IEnumerable<FindingDto> NfsMounts(CheckedMachine machine)
    {
        foreach (var row in machine.Rows("/proc/mounts"))
        {
            if (row is not [_, var place, "nfs" or "nfs4", var text, ..]) continue;
            var options = text.Split(',');
            var users = machine.Config.Vms.Where(vm => vm.Value.Definition.Contains($"{place}/", StringComparison.Ordinal)).ToList();
            var holdsDisks = users.Count > 0 || place.StartsWith("/mnt/pve/", StringComparison.Ordinal);
            if (holdsDisks && options.Any(option => option is "soft" or "softerr"))
                yield return machine.Serious(
                    "storage", $"{place} is mounted soft, so a slow server gives guests write errors", $"mount {place} with hard");
            // Proxmox VE's QEMU takes no locks.
            if (users.Count > 0 && options.Contains("vers=3") && !options.Contains("nolock") && !options.Contains("local_lock=all"))
                yield return machine.Serious(
                    "storage-locks",
                    $"{place} is NFSv3 with locks: they may keep {users[0].Key} from failing over, and may not stop a second writer",
                    $"mount {place} with nolock, or with vers=4");
        }
    }

    /// <summary>A storage server that is a guest goes down with its host, just when the other host needs the disks.</summary>
    public static IEnumerable<FindingDto> ServerIsGuest(CheckedMachine machine)
    {
        foreach (var (storage, server) in Servers(machine).DistinctBy(each => each.Server))
        {
            if (!IPEndPoint.TryParse(server ?? "", out var at) || machine.MacOf(at.Address) is not { } mac) continue;
            if (machine.GuestWith(mac) is not { } guest) continue;
            yield return machine.Serious(
                "storage-server",
                $"the server of {storage} ({at.Address}) is the guest {guest}: if its host fails, no host has the disks there",
                "move that storage to a machine outside the cluster, or use replicated storage (docs/storage.md)");
        }
    }

    /// <summary>An etcd member that forgets its data at a boot cannot rejoin, or gives its vote twice.</summary>
    public static IEnumerable<FindingDto> DataInMemory(CheckedMachine machine) =>
        from folder in machine.DataFolders.Where(folder => IsInMemory(machine, folder)).Take(1)
        select machine.Serious(
            "data-in-memory",
            $"{folder} is kept in memory, so {machine.Name} loses its part of the journal at each boot",
            "turn the read-only overlay off, or mount a disk there; if the data is lost, run actorha member replace on a host");

    /// <summary>The servers that hold guests' disks. A mount has the address even if its server is configured by name.</summary>
    private static IEnumerable<(string Storage, string? Server)> Servers(CheckedMachine machine)
    {
        var storages = ProxmoxStorage.Read(machine.Read("/etc/pve/storage.cfg")).Where(storage => storage.TakesDisks).ToList();
        foreach (var storage in storages) yield return (storage.Id, storage.Server);
        foreach (var row in machine.Rows("/proc/mounts"))
        {
            if (row is not [_, var place, "nfs" or "nfs4" or "cifs", var options, ..]) continue;
            var isInDefinition = machine.Config.Vms.Values.Any(vm => vm.Definition.Contains($"{place}/", StringComparison.Ordinal));
            if (isInDefinition || storages.Exists(storage => storage.Holds(place))) yield return (place, Option(options, "addr"));
        }

        foreach (var connection in machine.List("/sys/class/iscsi_connection", "*"))
            yield return ("an iSCSI target", machine.Read($"{connection}/persistent_address").Trim());
        foreach (var controller in machine.List("/sys/class/nvme-fabrics/ctl", "nvme*"))
            yield return ("an NVMe subsystem", Option(machine.Read($"{controller}/address"), "traddr"));
    }

    private static bool IsInMemory(CheckedMachine machine, string folder)
    {
        var mount = MountOf(machine, folder);
        if (mount is [_, _, "overlay", var options, ..] && Option(options, "upperdir") is { } upper)
        {
            // Older Raspberry Pi systems mount this tmpfs in the initramfs, so the running system does not list it.
            if (upper == "/upper/data") return true;
            mount = MountOf(machine, upper);
        }

        if (mount is not [var device, _, var type, ..]) return false;
        return type is "tmpfs" or "ramfs" || device.StartsWith("/dev/zram", StringComparison.Ordinal);
    }

    /// <summary>The row of the innermost mount that holds a path. Of two at one place, the later one covers the other.</summary>
    private static string[]? MountOf(CheckedMachine machine, string path) => machine.Rows("/proc/mounts")
        .Where(row => row is [_, var place, ..] && $"{path}/".StartsWith($"{place.TrimEnd('/')}/", StringComparison.Ordinal))
        .OrderBy(row => row[1].Length)
        .LastOrDefault();

    private static string? Option(string options, string name) => new ProxmoxValue(options)[name];
}
