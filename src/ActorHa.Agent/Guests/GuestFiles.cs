using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Guests;

/// <summary>Reads the files from which <c>actorha vm add</c> imports one of this host's unmanaged guests.</summary>
/// <param name="proxmox">Proxmox's cluster file system.</param>
/// <param name="libvirt">The folder of libvirt's persistent definitions.</param>
public sealed class GuestFiles(string proxmox, string libvirt)
{
    private static readonly string[] OfProxmoxCluster = ["storage.cfg", "replication.cfg", "ha/resources.cfg", "ha/rules.cfg"];

    /// <summary>An answer without files.</summary>
    public static GuestFilesDto Refused(string why) => new(new Dictionary<string, string>(), why);

    /// <summary>Only a guest in the host's inventory is read, so a request cannot name other files. It may block.</summary>
    public GuestFilesDto Read(ClusterState s, MemberName self, string key)
    {
        var guest = HostInventory.Unmanaged(s, self).FirstOrDefault(guest => NewGuests.IgnoreEntry(guest) == key);
        if (guest is null || Path.GetFileName(guest.Id) != guest.Id) return Refused($"{self} does not have it");
        if (NewGuests.WhyNotAdd(s, self, guest) is { } why) return Refused(why);
        try
        {
            return guest.Driver switch
            {
                _ when ProxmoxGuestKind.Of(guest.Driver) is { } kind => OfProxmox(kind, guest.Id),
                "libvirt" when File.Exists(Path.Combine(libvirt, $"{guest.Id}.xml")) => From(libvirt, [$"{guest.Id}.xml"]),
                "libvirt" => Refused("it has no persistent definition: run virsh define for it first"),
                _ => Refused("it is a QEMU process without a hypervisor: describe it with actorha config edit"),
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Refused($"its configuration cannot be read on {self}: {e.Message}");
        }
    }

    private GuestFilesDto OfProxmox(ProxmoxGuestKind kind, string id)
    {
        var vm = Directory.EnumerateDirectories(Path.Combine(proxmox, "nodes"))
            .Select(node => $"nodes/{Path.GetFileName(node)}/{kind.Folder}/{id}.conf").FirstOrDefault(Exists);
        return vm is null ? Refused("Proxmox no longer has it") : From(proxmox, [vm, .. OfProxmoxCluster.Where(Exists)]);

        bool Exists(string file) => File.Exists(Path.Combine(proxmox, file));
    }

    private static GuestFilesDto From(string folder, string[] files) =>
        new(files.ToDictionary(file => file, file => File.ReadAllText(Path.Combine(folder, file))), null);
}
