using ActorHa.Configuration.Proxmox;

namespace ActorHa.Hooks;

/// <summary>
/// Where a Proxmox VE host keeps the hook. It belongs on an enabled storage that every node has on its root file system, so that a start
/// needs no other machine or disk. That storage need not allow snippets. Versions before 0.7.0 took any storage that allowed snippets, and
/// the hook stays there until a person moves it.
/// </summary>
internal sealed class ProxmoxHookPlaces(LocalMachine host, ProxmoxGuests guests)
{
    /// <summary>The hook's name, after that of its storage.</summary>
    public const string Volume = ":snippets/actorha-hook";

    /// <summary>All storages by name, beginning with <c>local</c>.</summary>
    public IReadOnlyDictionary<string, ProxmoxStorage> Storages() =>
        ProxmoxStorage.ByName(HookFileAccess.Read(host.At("/etc/pve/storage.cfg")) ?? "");

    /// <summary>The storage on which the hook belongs. It is a disabled <c>local</c> if there is no other.</summary>
    public ProxmoxStorage Home()
    {
        var own = OnRootFileSystem();
        return own.Find(storage => !storage.IsDisabled) ?? own[0];
    }

    /// <summary>The storage that has this host's hook, or that would get it. Once a host has it itself, no other is touched.</summary>
    public ProxmoxStorage Present()
    {
        var home = Home();
        if (OnRootFileSystem().Exists(storage => File.Exists(FileOn(storage)))) return home;
        var others = Storages().Values.Where(storage => storage.Id != home.Id && IsPlaceOfOlderVersions(storage)).ToList();
        // A host that was installed anew has no file yet, while the guests name one.
        return others.Find(IsNamedByAGuest) ?? others.Find(storage => File.Exists(FileOn(storage))) ?? home;
    }

    /// <summary>
    /// <c>local</c>, then the other storages on the root file system, in the same order on all hosts. On Btrfs, Proxmox VE's installer
    /// disables <c>local</c> and adds <c>local-btrfs</c>.
    /// </summary>
    public List<ProxmoxStorage> OnRootFileSystem()
    {
        var storages = Storages();
        var others = storages.Values
            .Where(storage => storage.Id != ProxmoxStorage.LocalId && IsOnRootFileSystem(storage))
            .OrderBy(storage => storage.Type != "btrfs")
            .ThenBy(storage => storage.Id, StringComparer.Ordinal);
        return [storages[ProxmoxStorage.LocalId], .. others];
    }

    /// <summary>Whether every node can activate the storage of a script.</summary>
    public bool IsAvailable(string script) =>
        Storages().GetValueOrDefault(ProxmoxHookscripts.StorageOf(script)) is { IsDisabled: false, Nodes: [] };

    private bool IsOnRootFileSystem(ProxmoxStorage storage)
    {
        if (storage is not { Type: "dir" or "btrfs", IsShared: false, MountPoint: null, Nodes: [] }) return false;
        var folder = $"{storage.FolderOf("snippets")}/".Replace(" ", "\\040", StringComparison.Ordinal);
        var mount = (HookFileAccess.Read(host.At("/proc/mounts")) ?? "").Split('\n')
            .Select(line => line.Split(' '))
            .Where(row => row is [_, var place, _, ..] && folder.StartsWith($"{place.TrimEnd('/')}/", StringComparison.Ordinal))
            .OrderBy(row => row[1].Length)
            .LastOrDefault();
        // Proxmox VE activates a Btrfs storage only on a node that has that file system there.
        return mount is [_, "/", var type, ..] && (storage.Type == "dir" || type == "btrfs");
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

    /// <summary>The file of any script; null if its storage is unknown.</summary>
    public string? PathOf(string volume)
    {
        if (volume.Split(':', 2) is not [var id, var name] || !name.StartsWith("snippets/", StringComparison.Ordinal)) return null;
        return Storages().GetValueOrDefault(id)?.FileOf(name) is { } file ? host.At(file) : null;
    }
}
