namespace ActorHa.Configuration.Proxmox;

/// <summary>The folders and devices of its host that a container uses. The driver and the import both judge by this.</summary>
public static class ContainerHostDependencies
{
    /// <summary>Devices that hold no data, and do the same on every host that has them.</summary>
    private static readonly string[] Interchangeable = ["net", "fuse", "kvm", "ppp", "dri", "vhost-net", "null", "zero"];

    /// <summary>The folders of <c>/dev</c> that have no disks. Any other may be a volume group.</summary>
    private static readonly string[] FoldersWithoutDisks = ["serial", "bus", "usb", "input", "snd", "dvb", "v4l", "accel", "nvidia-caps"];

    /// <summary>How the names of disks, and of folders with data, begin in <c>/dev</c>.</summary>
    private static readonly string[] Disks =
        ["sd", "vd", "xvd", "nvme", "mmcblk", "md", "dm-", "zd", "rbd", "drbd", "nbd", "disk", "mapper", "zvol", "shm"];

    /// <summary>Why a setting ties the container to its host; null = it does not.</summary>
    public static string? Of(ProxmoxVmLine line, IEnumerable<ProxmoxStorage> storages)
    {
        if (PathOf(line) is not { } path) return null;
        if (path.Split('/') is ["", "dev", var device, ..] && Interchangeable.Contains(device)) return null;
        if (LxcMountEntry.Of(line) is { } entry && (IsOptionalDevice(entry) || entry.IsShared(storages))) return null;
        if (KindOf(line) is not ("rootfs" or "mp")) return $"{path} of the host is passed through to it ({line.Key})";
        return new ProxmoxValue(line.Value).Is("shared")
            ? null
            : $"{line.Key} mounts {path} of the host (if every host has the same data there, add shared=1)";
    }

    /// <summary>An optional disk does not count: another host may have a disk of that name, with other data.</summary>
    private static bool IsOptionalDevice(LxcMountEntry entry) => entry.IsOptional && entry.Source.TrimEnd('/').Split('/') switch
    {
        ["", "dev", var device] => !Disks.Any(disk => device.StartsWith(disk, StringComparison.Ordinal)),
        ["", "dev", var folder, ..] => FoldersWithoutDisks.Contains(folder),
        _ => false,
    };

    /// <summary>The host's path that a setting passes to the container; null = none.</summary>
    private static string? PathOf(ProxmoxVmLine line)
    {
        var path = KindOf(line) switch
        {
            "rootfs" or "mp" => new ProxmoxValue(line.Value).Main("volume"),
            "dev" => new ProxmoxValue(line.Value).Main("path"),
            "lxc.mount.entry" => LxcMountEntry.Of(line)?.Source ?? "",
            _ => "",
        };
        return line.Section != ProxmoxVmSection.Other && path.StartsWith('/') ? path : null;
    }

    private static string? KindOf(ProxmoxVmLine line) => line.Key?.TrimEnd([.. "0123456789"]);
}
