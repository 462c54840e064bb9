namespace ActorHa.Configuration.Proxmox;

/// <summary>The folders and devices of its host that a container uses. The driver and the import both judge by this.</summary>
public static class ContainerTies
{
    /// <summary>Devices that hold no data, and do the same on every host that has them.</summary>
    private static readonly string[] Interchangeable = ["net", "fuse", "kvm", "ppp", "dri", "vhost-net"];

    /// <summary>Why a setting ties the container to its host; null = it does not.</summary>
    public static string? Of(ProxmoxVmLine line)
    {
        if (PathOf(line) is not { } path) return null;
        if (path.Split('/') is ["", "dev", var device, ..] && Interchangeable.Contains(device)) return null;
        if (KindOf(line) is not ("rootfs" or "mp")) return $"{path} of the host is passed through to it ({line.Key})";
        return new ProxmoxValue(line.Value).Is("shared")
            ? null
            : $"{line.Key} mounts {path} of the host (if every host has the same data there, add shared=1)";
    }

    /// <summary>The host's path that a setting passes to the container; null = none.</summary>
    private static string? PathOf(ProxmoxVmLine line)
    {
        var path = KindOf(line) switch
        {
            "rootfs" or "mp" => new ProxmoxValue(line.Value).Main("volume"),
            "dev" => new ProxmoxValue(line.Value).Main("path"),
            "lxc.mount.entry" => line.Value.Split(' ', '\t')[0],
            _ => "",
        };
        return line.Section != ProxmoxVmSection.Other && path.StartsWith('/') ? path : null;
    }

    private static string? KindOf(ProxmoxVmLine line) => line.Key?.TrimEnd([.. "0123456789"]);
}
