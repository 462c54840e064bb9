namespace ActorHa.Configuration.Proxmox;

/// <summary>A container's <c>lxc.mount.entry</c> that mounts a path of its host. It has the format of a line of fstab.</summary>
/// <param name="Source">The host's path.</param>
/// <param name="IsOptional">The container also starts without it.</param>
/// <param name="IsReadOnly">The container cannot write to it.</param>
public sealed record LxcMountEntry(string Source, bool IsOptional, bool IsReadOnly)
{
    /// <summary>Whether it is below <c>/dev</c>.</summary>
    public bool IsDevice => Source.StartsWith("/dev/", StringComparison.Ordinal);

    /// <summary>Whether the container can keep data in it.</summary>
    public bool IsWritableFolder => !IsDevice && !IsReadOnly;

    /// <summary>Null for any other line.</summary>
    public static LxcMountEntry? Of(ProxmoxVmLine line)
    {
        if (line is not { Key: "lxc.mount.entry", Section: not ProxmoxVmSection.Other, Value: ['/', ..] }) return null;
        var fields = line.Value.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
        var options = fields.ElementAtOrDefault(3)?.Split(',') ?? [];
        return new(fields[0].Replace("\\040", " ", StringComparison.Ordinal), options.Contains("optional"), options.Contains("ro"));
    }

    /// <summary>Whether it lies in one of these storages that all nodes share.</summary>
    public bool IsShared(IEnumerable<ProxmoxStorage> storages) => storages.Any(storage => storage.IsShared && storage.Holds(Source));
}
