using ActorHa.Configuration.Proxmox;

namespace ActorHa.Hooks;

/// <summary>
/// Where a Proxmox VE host keeps the hook. It belongs on <c>local</c>, which every node has and which needs no other machine. That storage
/// need not allow snippets, nor be enabled: <c>check_hookscript</c> of pve-guest-common looks only at a script's name and file. Versions
/// before 0.7.0 took any storage that allowed snippets, and the hook stays there until a person moves it.
/// </summary>
internal sealed class ProxmoxHookPlaces(LocalMachine host, ProxmoxGuests guests)
{
    /// <summary>The storage on which the hook belongs.</summary>
    public const string LocalId = "local";

    private const string Volume = ":snippets/actorha-hook";

    /// <summary>All storages by name, beginning with <c>local</c>.</summary>
    public IReadOnlyDictionary<string, ProxmoxStorage> Storages() =>
        ProxmoxStorage.ByName(HookFileAccess.Read(host.At("/etc/pve/storage.cfg")) ?? "");

    /// <summary>The storage that has this host's hook, or that would get it. Once <c>local</c> has it, no other is touched.</summary>
    public ProxmoxStorage Present()
    {
        var storages = Storages();
        var local = storages[LocalId];
        if (File.Exists(FileOn(local))) return local;
        var others = storages.Values.Where(storage => storage != local && IsPlaceOfOlderVersions(storage)).ToList();
        // A host that was installed anew has no file yet, while the guests name one.
        return others.Find(IsNamedByAGuest) ?? others.Find(storage => File.Exists(FileOn(storage))) ?? local;
    }

    /// <summary>Whether a guest on any node calls the hook on that storage.</summary>
    public bool IsNamedByAGuest(ProxmoxStorage place) =>
        guests.OfAllNodes().Any(guest => guest.Settings.GetValueOrDefault("hookscript") == VolumeOn(place));

    /// <summary>Whether a version before 0.7.0 would use that storage.</summary>
    private static bool IsPlaceOfOlderVersions(ProxmoxStorage storage) =>
        storage.Contents.Contains("snippets") && storage.Nodes.Count == 0 && !storage.IsDisabled;

    /// <summary>The hook's file on a storage.</summary>
    public string FileOn(ProxmoxStorage place) => host.At(Path.Combine(place.FolderOf("snippets"), Path.GetFileName(Volume)));

    /// <summary>The hook's name in a guest's <c>hookscript</c>.</summary>
    public static string VolumeOn(ProxmoxStorage place) => place.Id + Volume;

    /// <summary>Whether a <c>hookscript</c> is ActorHa's, on any storage.</summary>
    public static bool IsOurs(string? volume) => volume?.EndsWith(Volume, StringComparison.Ordinal) == true;

    /// <summary>The file of any script; null if its storage is unknown.</summary>
    public string? PathOf(string volume)
    {
        if (volume.Split(':', 2) is not [var id, var name] || !name.StartsWith("snippets/", StringComparison.Ordinal)) return null;
        return Storages().GetValueOrDefault(id)?.FileOf(name) is { } file ? host.At(file) : null;
    }
}
