using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.Setup.Checks;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>What <c>actorha doctor</c> finds in a machine's memory, mounts, links and bridges.</summary>
public sealed class SiteChecksTests : IDisposable
{
    private const string Config = """
        cluster {
          name = office, witnesses = [ witness ]
          hosts { applejack { memory = 8G, fencing = [] }, rainbowdash { memory = 8G, fencing = [] } }
          links.sync { applejack = 198.51.100.1, rainbowdash = 198.51.100.2 }
          vms.nas { driver = proxmox, definition = 101, memory = 1G }
          vms.wiki { driver = proxmox-lxc, definition = 102, memory = 1G }
        }
        """;

    private readonly TestMachine _files = new TestMachine()
        .With("/etc/pve/nodes/rainbowdash/qemu-server/101.conf", "net0: virtio=BC:24:11:00:00:09,bridge=vmbr1\n");

    private CheckedMachine Machine => new(_files.Host, new("applejack"), ClusterConfigReader.Parse(Config).Whole())
    {
        Interface = "vmbr0",
        LinkInterfaces = new Dictionary<string, string> { ["sync"] = "vlan20" },
    };

    private string Found => string.Join(' ', MachineChecks.Run(Machine).Select(finding => finding.Check));

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("/dev/sda1 / ext4 rw", "")]
    [InlineData("/dev/sda1 / ext4 rw\ntmpfs /var/lib/actor tmpfs rw", "")]
    [InlineData("/dev/sda1 / ext4 rw\ntmpfs /var/lib tmpfs rw", "data-in-memory")]
    [InlineData("root / overlay rw,upperdir=/media/rw/overlay\ntmpfs /media/rw tmpfs rw", "data-in-memory")]
    [InlineData("root / overlay rw,upperdir=/media/rw/overlay\n/dev/sda1 /media/rw ext4 rw", "")]
    [InlineData("overlay / overlay rw,upperdir=/upper/data", "data-in-memory")]
    [InlineData("overlay / overlay rw,upperdir=/upper/data\n/dev/sda1 /var/lib ext4 rw", "")]
    public void A_member_whose_data_is_in_memory_is_named(string mounts, string checks)
    {
        _files.With("/proc/mounts", mounts);
        Assert.Equal(checks, Found);
    }

    [Theory]
    [InlineData("bond0", "802.3ad 4", "bond links")]
    [InlineData("bond0", "active-backup 1", "links")]
    [InlineData("eno3", "802.3ad 4", "")]
    public void A_second_link_on_the_same_bond_does_not_make_up_for_it(string below, string mode, string checks)
    {
        _files.With("/sys/class/net/vmbr0/lower_bond0", "").With("/sys/class/net/bond0/bonding/mode", mode);
        _files.With($"/sys/class/net/vlan20/lower_{below}", "");
        Assert.Equal(checks, Found);
    }

    [Theory]
    [InlineData("192.0.2.9", "images", "", "storage-server")]
    [InlineData("nas.example.org", "rootdir", "nas:/vms /mnt/pve/vms nfs4 rw,addr=192.0.2.9", "storage-server")]
    [InlineData("192.0.2.9", "vm-vol", "", "storage-server")]
    [InlineData("192.0.2.9", "backup,iso", "", "")]
    [InlineData("192.0.2.8", "images", "", "")]
    public void A_guest_that_serves_the_disks_of_others_is_named(string server, string content, string mounts, string checks)
    {
        _files.With("/proc/net/arp", "192.0.2.9 0x1 0x2 bc:24:11:00:00:09 * vmbr0\n192.0.2.8 0x1 0x2 bc:24:11:00:00:08 * vmbr0\n");
        _files.With("/etc/pve/storage.cfg", $"nfs: vms\n\tserver {server}\n\tcontent {content}\n").With("/proc/mounts", mounts);
        Assert.Equal(checks, Found);
    }

    [Theory]
    [InlineData("/etc/pve/storage.cfg", "nfs: vms\n\tserver 192.0.2.8\n")]
    [InlineData("/sys/class/nvme-fabrics/ctl/nvme1/address", "traddr=192.0.2.8,trsvcid=4420\n")]
    public void An_unmanaged_storage_server_on_another_node_is_named(string file, string text)
    {
        _files.With("/proc/net/arp", "192.0.2.8 0x1 0x2 bc:24:11:00:00:08 * vmbr0\n").With(file, text);
        _files.With("/etc/pve/nodes/rainbowdash/qemu-server/108.conf", "net0: virtio=BC:24:11:00:00:08,bridge=vmbr1\n");
        Assert.Contains("is the guest 108 on rainbowdash", Assert.Single(MachineChecks.Run(Machine)).Problem);
    }

    [Theory]
    [InlineData("local:snippets/actorha-hook", "", null)]
    [InlineData("local:snippets/actorha-hook", "\tdisable\n", "pvesm set local --disable 0")]
    [InlineData("local:snippets/own", "\tdisable\n", "pvesm set local --disable 0")]
    [InlineData("local-btrfs:snippets/actorha-hook", "\tdisable\n", null)]
    [InlineData("nas:snippets/own", "", null)]
    [InlineData("nas:snippets/actorha-hook", "\tdisable\n", "run actorha hook on, on each host: it moves the hook to local-btrfs")]
    public void A_hookscript_on_a_storage_that_may_keep_its_guest_from_starting_is_named(string script, string ofLocal, string? fix)
    {
        _files.With("/etc/pve/storage.cfg", $"dir: local\n{ofLocal}btrfs: local-btrfs\n\tpath /var/lib/pve/local-btrfs\nnfs: nas\n");
        _files.With("/proc/mounts", "/dev/sda3 / btrfs rw").With("/etc/pve/nodes/rainbowdash/lxc/102.conf", $"hookscript: {script}\n");
        Assert.Equal(fix, MachineChecks.Run(Machine).SingleOrDefault()?.Fix);
    }

    [Theory]
    [InlineData("tank/state", 3, "memory")]
    [InlineData("tank/state", 2, "")]
    [InlineData("dbgmsg", 3, "")]
    public void The_cache_of_an_imported_zfs_pool_takes_memory(string entry, long cacheGb, string checks)
    {
        _files.With("/proc/meminfo", $"MemTotal: {10 << 20} kB\n").With($"/proc/spl/kstat/zfs/{entry}", "");
        _files.With("/proc/spl/kstat/zfs/arcstats", $"c_max 4 {cacheGb << 30}\n");
        Assert.Equal(checks, Found);
    }

    [Fact]
    public void A_vm_that_has_outgrown_its_memory_is_named_and_a_container_is_not()
    {
        var found = MemoryChecks.GrownVms(Machine.Config, [new(new("nas"), 2048, null, ""), new(new("wiki"), 2048, null, "")]);
        Assert.Equal("nas", Assert.Single(found).Subject);
    }

    [Fact]
    public void A_bridge_without_a_port_is_named_only_if_another_host_has_one()
    {
        _files.With("/sys/class/net/vmbr1/brif/tap105i0", "").With("/sys/class/net/unused/brif/tap106i0", "");
        var without = Report();
        _files.With("/sys/class/net/vmbr1/brif/eno2", "").With("/sys/class/net/unused/brif/eno3", "");
        Assert.Empty(GuestBridges.Compare([("applejack", without), ("rainbowdash", without)]));
        Assert.Equal("rainbowdash", Assert.Single(GuestBridges.Compare([("applejack", Report()), ("rainbowdash", without)])).Subject);

        OwnWordDto Report() => new("0.5.0", 1, [], [], null, null, []) { Bridges = GuestBridges.Of(Machine) };
    }
}
