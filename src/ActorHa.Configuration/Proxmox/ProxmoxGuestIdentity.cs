namespace ActorHa.Configuration.Proxmox;

/// <summary>
/// Tells a Proxmox VM from a later one with the same ID. Proxmox gives each new VM and each clone a new SMBIOS UUID, and a restore keeps
/// the backup's unless it is told to make the VM unique.
/// </summary>
public static class ProxmoxGuestIdentity
{
    /// <summary>The SMBIOS UUID, or else the creation time; null with neither, as while the VM is being created or restored.</summary>
    /// <param name="smbios">The setting <c>smbios1</c>, or QEMU's argument that is made of it.</param>
    /// <param name="meta">The setting <c>meta</c>.</param>
    public static string? Of(string? smbios, string? meta)
    {
        if (Guid.TryParse(new ProxmoxValue(smbios ?? "")["uuid"], out var uuid)) return uuid.ToString();
        return long.TryParse(new ProxmoxValue(meta ?? "")["ctime"], out var created) ? $"ctime={created}" : null;
    }

    /// <summary>
    /// The identity of a VM or a container. A container has no UUID or creation time, so its host name and first MAC address are used.
    /// </summary>
    /// <param name="setting">Reads one of its settings.</param>
    public static string? Of(Func<string, string?> setting)
    {
        if (setting("rootfs") is null) return Of(setting("smbios1"), setting("meta"));
        // A restore writes the settings in several steps.
        if (setting("lock") == "create") return null;
        string?[] parts = [setting("hostname"), new ProxmoxValue(setting("net0") ?? "")["hwaddr"]];
        return string.Join(',', parts.OfType<string>()).ToLowerInvariant() is { Length: > 0 } identity ? identity : null;
    }

    /// <summary>
    /// Whether both are known, and are those of two guests. People rename containers and replace their network cards, so one part in
    /// common is enough.
    /// </summary>
    public static bool Differ(string? one, string? other) =>
        Parts(one) is [_, ..] these && Parts(other) is [_, ..] those && !these.Intersect(those).Any();

    /// <summary>A container's default host name is CT and its ID, which the next container with that ID has too.</summary>
    private static List<string> Parts(string? identity) =>
        [.. (identity ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries).Where(part => !IsDefaultName(part))];

    private static bool IsDefaultName(string part) => part is ['c', 't', _, _, _, ..] && part[2..].All(char.IsAsciiDigit);
}
