using System.Xml.Linq;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>Lists all domains of this host from libvirt's files, so it needs no daemon. A file is parsed again when it changes.</summary>
internal sealed class DomainFileInventory(LibvirtOptions options, string driver)
{
    private Dictionary<string, Parsed> _parsed = [];
    private (object Of, ILookup<string, VmName> Owners)? _owners;

    /// <summary>See <see cref="IGuestInventory.ListGuests"/>.</summary>
    /// <param name="managed">The definitions of the managed domains.</param>
    internal IReadOnlyList<HostGuest> List(IReadOnlyDictionary<VmName, string> managed)
    {
        var owners = OwnersOfAddresses(managed);
        var parsed = new Dictionary<string, Parsed>();
        var guests = new Dictionary<string, HostGuest>();
        foreach (var file in FilesIn(options.DefinitionDirectory, "*.xml")) Add(file, isStatus: false);
        // A running domain may have other disks than its definition, or no definition.
        foreach (var file in FilesIn(options.RuntimeDirectory, "*.xml")) Add(file, isStatus: true);
        _parsed = parsed;
        var saved = FilesIn(options.SaveDirectory, "*.save").Select(file => Path.GetFileNameWithoutExtension(file.Name)).ToHashSet();
        return [.. guests.Values.Select(guest => guest with { HasSavedMemory = saved.Contains(guest.Id) })];

        void Add(FileInfo file, bool isStatus)
        {
            var stamp = (file.LastWriteTimeUtc, file.Length);
            var now = _parsed.GetValueOrDefault(file.FullName) is { } known && known.Stamp == stamp ? known : Parse(file, stamp, isStatus);
            if (now is null) return;
            parsed[file.FullName] = now;
            var original = now.Addresses.SelectMany(address => owners[address]).Cast<VmName?>().FirstOrDefault();
            // A daemon that is not running leaves the status file of a process that has ended.
            if (!isStatus || Directory.Exists($"/proc/{now.Pid}")) guests[now.Guest.Id] = now.Guest with { CopyOf = original };
        }
    }

    /// <summary>The persistent definition under a name; null where there is none, or none that can be read.</summary>
    internal static LibvirtDomain? Defined(LibvirtOptions options, string name)
    {
        try
        {
            var file = Path.Combine(options.DefinitionDirectory, $"{name}.xml");
            return File.Exists(file) ? LibvirtDomain.Read(File.ReadAllText(file), out _) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Lists no files if access is denied: that libvirt is not this agent's, and its processes are listed anyway.</summary>
    private static List<FileInfo> FilesIn(string folder, string pattern) => Directory.Exists(folder)
        ? [.. new DirectoryInfo(folder).EnumerateFiles(pattern, new EnumerationOptions { AttributesToSkip = 0 }).Where(file => file.Exists)]
        : [];

    private ILookup<string, VmName> OwnersOfAddresses(IReadOnlyDictionary<VmName, string> managed)
    {
        if (_owners is { } known && ReferenceEquals(known.Of, managed)) return known.Owners;
        var addresses = managed.SelectMany(vm => MacAddresses.In(vm.Value), (vm, address) => (Address: address, Vm: vm.Key));
        _owners = (managed, addresses.ToLookup(each => each.Address, each => each.Vm));
        return _owners.Value.Owners;
    }

    private Parsed? Parse(FileInfo file, (DateTime, long) stamp, bool isStatus)
    {
        var name = Path.GetFileNameWithoutExtension(file.Name);
        var status = isStatus ? DomainStatus.Read(options.RuntimeDirectory, name) : null;
        if ((isStatus ? Running(status?.Domain) : Defined(options, name)) is not { } domain) return null;
        var guest = new HostGuest(driver, name, name)
        {
            Identity = $"{domain.Uuid}",
            Disks = VmDisks.Of(domain),
            MemoryMb = LibvirtDomain.HostMemoryMb(domain.GuestBytes),
        };
        return new Parsed(stamp, guest, status?.Pid ?? 0, [.. domain.MacAddresses]);

        static LibvirtDomain? Running(XElement? element) => element is null ? null : LibvirtDomain.Of(element);
    }

    private sealed record Parsed((DateTime Written, long Length) Stamp, HostGuest Guest, int Pid, string[] Addresses);
}
