using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Finds the unmanaged guests that have a managed guest's identity or MAC address, as a backup has that was restored beside its guest.
/// A clone gets new ones. A configuration is read again only when it has changed.
/// </summary>
internal sealed class ProxmoxCopies(ProxmoxClusterFiles files, ProxmoxVmIdMap ids)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (string Version, HashSet<string> Marks)> _known = [];
    private string? _startTime;

    /// <summary>The managed VM that each copy on this node was made of, by the copy's ID.</summary>
    /// <exception cref="IOException">The cluster's files cannot be read.</exception>
    internal Dictionary<string, VmName> On(MemberName node)
    {
        var (managed, listed) = (ids.Managed, files.Listed());
        var unmanaged = listed.Where(guest => guest.Value.Node == node && !managed.ContainsKey(guest.Key)).ToList();
        if (unmanaged.Count == 0) return [];

        var started = files.StartTime();
        lock (_gate)
        {
            // The versions begin anew with the cluster file system.
            if (started != _startTime) _known.Clear();
            _startTime = started;
            foreach (var gone in _known.Keys.Except(listed.Keys).ToList()) _known.Remove(gone);
        }

        var originals = managed.Where(vm => listed.ContainsKey(vm.Key))
            .SelectMany(vm => MarksOf(vm.Key, listed[vm.Key].Version), (vm, mark) => (Mark: mark, Vm: vm.Value))
            .ToLookup(each => each.Mark, each => each.Vm);
        var copies =
            from guest in unmanaged
            from original in MarksOf(guest.Key, guest.Value.Version).SelectMany(mark => originals[mark]).Take(1)
            select (guest.Key, original);
        return copies.ToDictionary();
    }

    private static HashSet<string> MarksOf(VmFile? file)
    {
        if (file is null or { IsTemplate: true }) return [];
        // A VM names the address after its card's model, and a container in hwaddr.
        var addresses = file.Now("net").SelectMany(card => MacAddresses.In(file.Value(card.Key)!));
        var isUnique = file.Identity is { } identity && !identity.StartsWith("ctime=", StringComparison.Ordinal);
        return isUnique ? [.. addresses, file.Identity!] : [.. addresses];
    }

    private HashSet<string> MarksOf(string id, string version)
    {
        lock (_gate)
            if (_known.TryGetValue(id, out var known) && known.Version == version) return known.Marks;

        // The file system may block, so it is not read under the lock.
        var marks = MarksOf(files.Find(id));
        lock (_gate) _known[id] = (version, marks);
        return marks;
    }
}
