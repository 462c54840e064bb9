using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Lists the VMs whose configuration is on this node. One file tells which have changed, and only those are read again.</summary>
internal sealed class ProxmoxNodeInventory(ProxmoxClusterFiles files, ProxmoxCopies copies, MemberName self)
{
    private Dictionary<string, (string Version, HostGuest? Guest)> _known = [];
    private string? _startTime;

    /// <summary>See <see cref="IGuestInventory.ListGuests"/>.</summary>
    internal IReadOnlyList<HostGuest> List()
    {
        if (!files.IsInstalled) return [];
        if (files.StartTime() is var started && started != _startTime) (_known, _startTime) = ([], started);
        var noted = ManagedGuestTag.Noted(files);
        _known = files.Listed().Where(vm => vm.Value.Node == self).ToDictionary(vm => vm.Key, vm => Current(vm.Key, vm.Value.Version));
        var guests = _known.Values.Select(vm => vm.Guest).OfType<HostGuest>();
        var originals = copies.On(self);
        return [.. guests.Select(Marked)];

        // A tag that ActorHa has set is no request, also where Proxmox VE has copied it.
        HostGuest Marked(HostGuest guest)
        {
            if (originals.TryGetValue(guest.Id, out var original)) return guest with { IsTagged = false, CopyOf = original };
            return noted.Contains(guest.Id) ? guest with { IsTagged = false } : guest;
        }
    }

    private (string Version, HostGuest? Guest) Current(string id, string version) =>
        _known.TryGetValue(id, out var known) && known.Version == version ? known : (version, Read(id));

    private HostGuest? Read(string id)
    {
        if (files.Find(id, self) is not { IsTemplate: false } file || file.Node != self) return null;
        return new HostGuest(file.Kind.Driver, id, file.Value(file.Kind.NameKey) ?? "")
        {
            Identity = file.Identity ?? "",
            Disks = ProxmoxDisks.Exclusive(file),
            SharedDisks = ProxmoxDisks.MarkedShared(file),
            MemoryMb = file.MemoryMb,
            HasSavedMemory = file.HasSavedMemory,
            IsTagged = file.HasTag(ManagedGuestTag.Name),
        };
    }
}
