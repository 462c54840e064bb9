using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Drivers.Storage;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Inventory;

/// <summary>All guests of this host. A scan says which run; each hypervisor adds its stopped guests, and the details.</summary>
internal sealed class GuestInventory(IReadOnlyList<IGuestInventory> backends)
{
    /// <summary>The driver of a QEMU process that no hypervisor claims.</summary>
    private const string PlainQemu = "qemu";

    /// <summary>Anybody on the host can give a process any arguments, and the list goes into the journal.</summary>
    private const int MaxNameLength = 128, MaxDiskLength = 1024, MaxDisks = 64;

    private readonly ImmutableArray<GuestListCache> _files = [.. backends.Select(backend => new GuestListCache(backend))];
    private readonly GuestDiskIds _diskIds = new(new StorageSystem());

    /// <summary>The guests, sorted by key; null while one hypervisor's have never been read.</summary>
    /// <param name="processes">The processes that a scan has just found.</param>
    /// <param name="managed">The cluster's VMs.</param>
    internal async Task<IReadOnlyList<HostGuest>?> ListAsync(
        List<ScannedGuest> processes, IReadOnlyDictionary<VmName, VmDefinition> managed)
    {
        var unmanaged = processes.Where(process => VmOf(process) is null).ToLookup(process => process.Claimed?.Driver, p => p.Pid);
        var lists = await Task.WhenAll(backends.Zip(_files, (backend, files) => files.AskAsync([.. unmanaged[backend.Driver]])));
        var guests = new SortedDictionary<string, HostGuest>(StringComparer.Ordinal);
        foreach (var (backend, list) in backends.Zip(lists))
        {
            if (list is null) return null;
            foreach (var guest in list) guests[guest.Key] = guest with { Vm = Managed(backend.VmOf(guest)) };
        }

        foreach (var process in processes)
        {
            if (ByArguments(process) is not { } guest) continue;
            var known = guests.GetValueOrDefault(guest.Key);
            // Plain QEMU does not keep names unique.
            if (known is not null && guest.Driver == PlainQemu) guest = guest with { Id = $"{guest.Id}, pid {process.Pid}" };
            else guest = known ?? guest;
            guests[guest.Key] = guest with { Vm = VmOf(process), IsRunning = true };
        }

        return await _diskIds.AddAsync([.. guests.Values]);

        VmName? VmOf(ScannedGuest process) => process.Claimed is { IsUnmanaged: false } claimed ? Managed(claimed.Vm) : null;

        VmName? Managed(VmName? vm) => vm is { } name && managed.ContainsKey(name) ? name : null;
    }

    /// <summary>Null for a process without name and disks, such as libvirt's probe of what QEMU can do.</summary>
    private static HostGuest? ByArguments(ScannedGuest process)
    {
        if (process.Name is null && process.Disks.IsEmpty) return null;
        if (process.Claimed is { IsLauncher: true }) return null;
        var name = Cut(process.Name is { Length: > 0 } given ? given : $"pid {process.Pid}", MaxNameLength);
        return new HostGuest(process.Claimed?.Driver ?? PlainQemu, process.Claimed?.Id ?? name, name)
        {
            Identity = process.Claimed?.Identity ?? "",
            MemoryMb = process.MemoryMb,
            Disks = new(process.Disks.Names.Take(MaxDisks).Select(disk => Cut(disk, MaxDiskLength))),
        };
    }

    private static string Cut(string text, int length) =>
        text.Length <= length ? text : text[..(char.IsHighSurrogate(text[length - 1]) ? length - 1 : length)];
}
