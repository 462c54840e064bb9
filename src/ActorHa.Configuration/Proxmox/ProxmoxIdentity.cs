namespace ActorHa.Configuration.Proxmox;

/// <summary>
/// Tells a Proxmox VM from a later one with the same ID. Proxmox gives each new VM and each clone a new SMBIOS UUID, and a restore keeps
/// the backup's unless it is told to make the VM unique.
/// </summary>
public static class ProxmoxIdentity
{
    /// <summary>The SMBIOS UUID, or else the creation time; null with neither, as while the VM is being created or restored.</summary>
    /// <param name="smbios">The setting <c>smbios1</c>, or QEMU's argument that is made of it.</param>
    /// <param name="meta">The setting <c>meta</c>.</param>
    public static string? Of(string? smbios, string? meta)
    {
        if (Guid.TryParse(new ProxmoxValue(smbios ?? "")["uuid"], out var uuid)) return uuid.ToString();
        return long.TryParse(new ProxmoxValue(meta ?? "")["ctime"], out var created) ? $"ctime={created}" : null;
    }

    /// <summary>Whether both are known, and are those of two guests.</summary>
    public static bool Differ(string? one, string? other) => !string.IsNullOrEmpty(one) && !string.IsNullOrEmpty(other) && one != other;
}
