namespace ActorHa.Hooks;

/// <summary>What Proxmox VE demands of a guest's <c>hookscript</c>.</summary>
public static class ProxmoxHookscripts
{
    /// <summary>
    /// Whether a host activates a script's storage before it calls the script, and so starts no guest if that storage is disabled.
    /// <c>check_hookscript</c> does that from pve-guest-common 6.0.7 on. A host whose code cannot be read is taken to do it.
    /// </summary>
    /// <param name="root">The root of the host's file system; empty except in tests.</param>
    public static bool NeedEnabledStorage(string root)
    {
        var code = HookFileAccess.Read($"{root}/usr/share/perl5/PVE/GuestHelpers.pm") ?? "";
        if (code.Split("sub check_hookscript", 2) is not [_, var rest]) return true;
        return rest.Split("\nsub ", 2)[0].Contains("activate_storage", StringComparison.Ordinal);
    }

    /// <summary>The storage in a <c>hookscript</c>.</summary>
    public static string StorageOf(string script) => script.Split(':', 2)[0];

    /// <summary>Whether a <c>hookscript</c> is ActorHa's, on any storage.</summary>
    public static bool IsOurs(string? script) => script?.EndsWith(ProxmoxHookPlaces.Volume, StringComparison.Ordinal) == true;

    /// <summary>The command that enables a storage.</summary>
    public static string CommandToEnable(string storage) => $"pvesm set {storage} --disable 0";
}
