using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Proxmox;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>A backup that is restored beside its guest is a copy, and a clone is not. The cluster's files are a plain directory.</summary>
public sealed class CopiesTests : IDisposable
{
    private const string Uuid = "smbios1: uuid=5ab0c2e4-1111-4222-8333-444455556666", Card = "net0: virtio=BC:24:11:00:01:01,bridge=vmbr0";
    private const string NewUuid = "smbios1: uuid=5ab0c2e4-1111-4222-8333-777777777777", NewCard = "net0: virtio=BC:24:11:00:09:02";

    private static readonly MemberName Self = new("hostb");
    private static readonly VmName Mail = new("mail");
    private readonly string _root = Directory.CreateTempSubdirectory("ah-pve-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(Uuid, Card, true)]
    [InlineData(Uuid, NewCard, true)]
    [InlineData(NewUuid, "net1: e1000=bc:24:11:00:01:01", true)]
    [InlineData(NewUuid, NewCard, false)]
    public void A_guest_with_the_identity_or_an_address_of_a_managed_one_is_not_added_and_loses_the_tag(
        string identity, string card, bool isCopy)
    {
        Write("nodes/hosta/qemu-server/101.conf", $"{Uuid}\n{Card}\ntags: actorha\n");
        Write("nodes/hostb/qemu-server/902.conf", $"{identity}\n{card}\ntags: actorha;test\n");
        Write(".vmlist", """
            {"ids": {"101": {"node": "hosta", "type": "qemu", "version": 1}, "902": {"node": "hostb", "type": "qemu", "version": 2}}}
            """);
        var (files, ids) = (new ProxmoxClusterFiles(_root, Self), new ProxmoxVmIdMap(_ => null));
        ids.Know(new Dictionary<VmName, string> { [Mail] = "101" });
        ids.Confirm(isCurrent: true);
        var copies = new ProxmoxCopies(files, ids);
        List<string> calls = [];

        var guest = Assert.Single(new ProxmoxNodeInventory(files, copies, Self).List());
        new ManagedGuestTag(files, ids, Set).RemoveFrom(copies.On(Self).Keys, files.Find);

        Assert.Equal(isCopy ? Mail : (VmName?)null, guest.CopyOf);
        Assert.Equal(!isCopy, guest.IsTagged);
        var protectsAll = ClusterConfig.None with { Policies = new() { NewGuests = NewGuestPolicy.Protect } };
        Assert.Equal(!isCopy, NewGuests.IsToAdd(protectsAll, guest));
        Assert.Equal(isCopy ? ["902 --tags test"] : [], calls);

        string? Set(string id, string[] words)
        {
            calls.Add($"{id} {string.Join(' ', words)}");
            return null;
        }
    }

    [Fact]
    public void A_domain_with_the_address_of_a_managed_one_is_a_copy()
    {
        static string Domain(string name) => $"""
            <domain type='kvm'><name>{name}</name><memory unit='MiB'>64</memory>
              <devices><interface type='bridge'><mac address='52:54:00:AA:00:01'/></interface></devices>
            </domain>
            """;
        Write("restored.xml", Domain("restored"));
        var options = new Hypervisors.Libvirt.LibvirtOptions { DefinitionDirectory = _root, RuntimeDirectory = $"{_root}/run" };

        var guests = new Hypervisors.Libvirt.DomainFileInventory(options, "libvirt")
            .List(new Dictionary<VmName, string> { [Mail] = Domain("mail") });

        Assert.Equal(Mail, Assert.Single(guests).CopyOf);
    }

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{_root}/{path}")!);
        File.WriteAllText($"{_root}/{path}", text);
    }
}
