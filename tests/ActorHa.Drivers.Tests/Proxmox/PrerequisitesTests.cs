using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Proxmox;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>What Proxmox VE's files say of a VM's disks, and what it would lack on a host. The host is a plain directory.</summary>
public sealed class PrerequisitesTests : IDisposable
{
    private const string Storages = """
        nfs: nas
            path /mnt/pve/nas
        nfs: away
        nfs: off
            disable
        rbd: ceph
        rbd: theirs
            nodes hosta
        drbd: mirror
        nvmeof: fabric
        lvm: san
            vgname shared
            shared 1
        lvm: unmarked
            shared 0
        zfspool: tank
            shared 1
        dir: ocfs
            path /srv/ocfs
            is_mountpoint yes
            shared
        """;

    /// <summary>A complete entry of a PCI mapping. A key that is added to it replaces its value.</summary>
    private const string Graphics = "node=hostb,path=0000:00:02.0,id=8086:1234,iommugroup=7,subsystem-id=8086:0001";

    private static readonly MemberName Self = new("hostb");
    private readonly string _root = Directory.CreateTempSubdirectory("ah-pve-").FullName;
    private readonly ProxmoxClusterFiles _files;

    public PrerequisitesTests()
    {
        _files = new ProxmoxClusterFiles($"{_root}/etc/pve", Self);
        Write("/etc/pve/.vmlist", "{}");
        Write("/etc/pve/storage.cfg", Storages);
        Write("/etc/pve/actorha/hookscripts/101", "local:snippets/mine\n/var/lib/vz/snippets/mine\n");
        Write("/etc/pve/mapping/pci.cfg", "gpu\n\tmap node=hosta,path=0000:01:00\n\tmap node=hostb,path=0000:03:00\n\n"
            + "nic\n\tmap node=hosta,path=0000:03:00\n\npulled\n\tmap node=hostb,path=0000:09:00.0\n");
        Write("/etc/pve/mapping/usb.cfg", "key\n\tmap id=046d:c52b,node=hostb\n");
        Write("/proc/mounts", "192.0.2.20:/vms /mnt/pve/nas nfs4 rw 0 0\n");
        Write("/sys/bus/usb/devices/1-2/idVendor", "046d\n");
        Write("/sys/bus/usb/devices/1-2/idProduct", "c52b\n");
        string[] present =
        [
            "/mnt/pve/nas/images/101/vm-101-disk-0.qcow2", "/mnt/pve/nas/template/iso/a.iso", "/var/lib/vz/snippets/actorha-hook",
            "/var/lib/vz/snippets/user.yaml", "/sys/class/net/vmbr0", "/sys/bus/pci/devices/0000:03:00.0", "/dev/ttyS0",
        ];
        foreach (var path in present) Write(path, "");
    }

    private ProxmoxPrerequisites Prerequisites => new(_files, Self, _root, new(_files, new() { HostRoot = _root }));

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [NeedsFact("sh")]
    public void A_configuration_with_the_same_version_is_read_again_only_after_a_restart_of_the_file_system()
    {
        Write("/etc/pve/.vmlist", """{"ids": {"101": {"node": "hostb", "type": "qemu", "version": 7}}}""");
        var guests = new ProxmoxNodeInventory(_files, new(_files, new(_ => null)), Self);
        Assert.Equal(["mail", "mail", "blog"], new[] { Listed("mail", 100), Listed("lists", 100), Listed("blog", 200) });

        string Listed(string name, int started)
        {
            Write("/etc/pve/nodes/hostb/qemu-server/101.conf", $"name: {name}\n");
            Write("/etc/pve/.version", $$"""{ "starttime": {{started}}, "clinfo": {{name.Length}} }""");
            return Assert.Single(guests.List()).Name;
        }
    }

    [NeedsFact("sh")]
    public void A_vm_whose_host_has_everything_lacks_nothing() => Assert.Empty(Missing(
        "scsi0: nas:101/vm-101-disk-0.qcow2,size=20G", "scsi1: file=ceph:vm-101-disk-1", "scsi2: san:vm-101-disk-2", "scsihw: lsi",
        "scsi3: nas:100/base-100-disk-0.qcow2/101/vm-101-disk-0.qcow2", "ide0: nas:iso/a.iso,media=cdrom", "ide1: none,media=cdrom",
        "ide2: local:101/vm-101-cloudinit.qcow2,media=cdrom", "unused0: gone:vm-101-disk-9", "cicustom: user=local:snippets/user.yaml",
        "net0: virtio=BC:24:11:00:00:01,bridge=vmbr0", "net1: virtio=BC:24:11:00:00:02,bridge=old", "net2: e1000=BC:24:11:00:00:03",
        "hostpci0: 03:00,pcie=1", "hostpci1: mapping=gpu", "usb0: spice", "usb1: host=1-2", "usb2: host=046D:c52b", "usb3: mapping=key",
        "serial0: socket", "serial1: /dev/ttyS0", "[PENDING]", "delete: net1", "[before]", "scsi5: gone:vm-101-disk-5"));

    [Theory]
    [InlineData("nas:101/vm-101-disk-7.qcow2 (scsi0)", "scsi0: nas:101/vm-101-disk-7.qcow2")]
    [InlineData("local:iso/b.iso (ide2)", "ide2: local:iso/b.iso,media=cdrom")]
    [InlineData("storage gone (not in storage.cfg)", "ide2: gone:iso/b.iso,media=cdrom")]
    [InlineData("storage off (disabled)", "scsi0: off:101/a.raw", "scsi1: off:101/b.raw")]
    [InlineData("storage theirs (not enabled for this node)", "efidisk0: theirs:vm-101-disk-0")]
    [InlineData("storage away (not mounted on /mnt/pve/away)", "scsi0: away:101/a.raw")]
    [InlineData("storage ocfs (not mounted on /srv/ocfs)", "scsi0: ocfs:101/a.raw")]
    [InlineData("/dev/mapper/lun (scsi0)", "scsi0: /dev/mapper/lun,shared=1")]
    [InlineData("bridge vmbr7 (net0)", "net0: virtio=BC:24:11:00:00:01,bridge=vmbr7")]
    [InlineData("local:snippets/net.yaml (cicustom)", "cicustom: user=local:snippets/user.yaml,network=local:snippets/net.yaml")]
    [InlineData("local:snippets/other (hookscript)", "hookscript: local:snippets/other")]
    [InlineData("local:snippets/mine (hookscript)", "hookscript: local:snippets/actorha-hook")]
    [InlineData("PCI device 0000:04:00.0 (pending hostpci0)", "[PENDING]", "hostpci0: 0000:04:00.0")]
    [InlineData("pci mapping nic for this node (hostpci0)", "hostpci0: mapping=nic")]
    [InlineData("what pci mapping pulled points to (hostpci0)", "hostpci0: mapping=pulled")]
    [InlineData("USB device 1234:5678 (usb0)", "usb0: host=1234:5678")]
    [InlineData("directory mapping share for this node (virtiofs0)", "virtiofs0: share")]
    [InlineData("/dev/ttyUSB0 (serial0)", "serial0: /dev/ttyUSB0")]
    public void Each_missing_prerequisite_is_named(string expected, params string[] lines) => Assert.Equal([expected], Missing(lines));

    [Theory]
    [InlineData("sub check_hookscript {\n    activate_storage();\n}\n", "storage local (disabled)")]
    [InlineData("sub check_hookscript {\n}\n\nsub other {\n    activate_storage();\n}\n", null)]
    [InlineData("", "storage local (disabled)")]
    public void A_hookscript_needs_an_enabled_storage_unless_Proxmox_VE_is_known_to_be_older(string code, string? missing)
    {
        Write("/usr/share/perl5/PVE/GuestHelpers.pm", code);
        Write("/etc/pve/storage.cfg", "dir: local\n\tpath /var/lib/vz\n\tdisable\n");
        Assert.Equal(missing, Missing("hookscript: local:snippets/user.yaml").SingleOrDefault());
    }

    [Fact]
    public void A_script_that_our_hook_calls_may_lie_on_a_disabled_storage()
    {
        Write("/etc/pve/storage.cfg", "dir: local\n\tpath /var/lib/vz\n\tdisable\n\ndir: own\n\tpath /var/lib/vz\n");
        Write("/var/lib/vz/snippets/mine", "");
        Assert.Empty(Missing("hookscript: own:snippets/actorha-hook"));
    }

    [Theory]
    [InlineData("scsi0: nas:101/a.raw", "scsi1: ceph:a", "scsi2: mirror:pm-0a1b2c3d_101", "scsi3: san:a", "scsi4: /dev/sdx,shared=1")]
    [InlineData("ide2: local:iso/a.iso,media=cdrom", "ide0: tank:vm-101-cloudinit,media=cdrom", "scsi1: tank:a,ro=1", "unused0: tank:b")]
    [InlineData("scsi0: nas:101/a.raw", "[before]", "scsi0: tank:a")]
    public void Shared_read_only_and_detached_disks_do_not_bind_a_vm(params string[] lines) => Assert.Equal("", WhyLocal(lines));

    [Theory]
    [InlineData("scsi0 (unmarked:a) is on storage unmarked", true, "scsi0: unmarked:a")]
    [InlineData("efidisk0 (local:1/a) and tpmstate0 (local:1/b) are", true, "efidisk0: local:1/a", "tpmstate0: local:1/b")]
    [InlineData("pending scsi1 (tank:a) is on storage tank (zfspool)", false, "[PENDING]", "scsi1: tank:a,shared=1")]
    [InlineData("scsi0 (gone:a) is on storage gone, which is not in storage.cfg", false, "scsi0: gone:a")]
    [InlineData("virtio0 (/dev/sdx) is a path on one node", false, "virtio0: /dev/sdx")]
    public void A_writable_disk_that_is_not_shared_is_named(string beginning, bool canBeMarked, params string[] lines)
    {
        Assert.StartsWith(beginning, WhyLocal(lines), StringComparison.Ordinal);
        Assert.Equal(canBeMarked, WhyLocal(lines).Contains("shared 1", StringComparison.Ordinal));
    }

    [Fact]
    public void Nobody_is_told_to_mark_a_replica_as_shared()
    {
        Write("/etc/pve/replication.cfg", "local: 101-0\n\ttarget hostb\n");
        var why = WhyLocal("scsi0: tank:a", "scsi1: unmarked:b");
        Assert.Contains("scsi0 (tank:a) is on storage tank, which is replicated", why, StringComparison.Ordinal);
        Assert.DoesNotContain("shared 1", why, StringComparison.Ordinal);
    }

    [Fact]
    public void A_vm_claims_the_disks_that_it_writes_to_however_they_are_spelled()
    {
        var file = Read(
            "scsi0: nas:100/base-100-disk-0.qcow2/101/vm-101-disk-0.qcow2", "scsi1: ceph:base-100-disk-1/vm-101-disk-1",
            "scsi2: /dev//./sdx", "scsi3: san:both,shared=1", "scsi4: san:old,ro=1",
            "ide2: nas:iso/a.iso,media=cdrom", "[PENDING]", "scsi0: san:new");
        string[] expected = ["/dev/sdx", "ceph:vm-101-disk-1", "nas:101/vm-101-disk-0.qcow2", "san:new"];
        Assert.Equal(expected, ProxmoxDisks.Exclusive(file).Names.ToArray());
    }

    [Theory]
    [InlineData("net0: virtio=BC:24:11:00:00:01,bridge=vmbr0", "")]
    [InlineData("net0: virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=20,mtu=9000", "VLAN 20 on the switch, its bridge's MTU")]
    [InlineData("args: -device mine", "what its args name")]
    [InlineData("numa0: cpus=0-1,hostnodes=1,memory=512", "NUMA nodes")]
    public void A_need_that_cannot_be_checked_is_named(string line, string needs) =>
        Assert.Equal(needs, string.Join(", ", Hypervisors.UncheckedNeeds.Of(Read(line))));

    [Theory]
    [InlineData("debian", "support for its distribution")]
    [InlineData("unmanaged", "")]
    public void A_containers_distribution_is_named_if_proxmox_sets_it_up(string type, string needs)
    {
        var file = new VmFile(new MemberName("hosta"), $"ostype: {type}") { Kind = ProxmoxGuestKind.Container };
        Assert.Equal(needs, string.Join(", ", Hypervisors.UncheckedNeeds.Of(file)));
    }

    [Fact]
    public void Each_shared_volume_of_one_writer_is_identified()
    {
        var file = Read(
            "scsi0: nas:100/base-100-disk-0.qcow2/101/vm-101-disk-0.qcow2", "scsi1: ocfs:101/vm-101-disk-1.raw", "scsi2: san:vm-101-disk-2",
            "scsi3: san:both,shared=1", "scsi4: tank:vm-101-disk-4", "scsi5: ceph:vm-101-disk-5");
        ActorHa.Drivers.Storage.HypervisorVolume[] expected =
        [
            new("nas:101/vm-101-disk-0.qcow2", "/mnt/pve/nas/images/101/vm-101-disk-0.qcow2", IsMountedAtStart: true),
            new("ocfs:101/vm-101-disk-1.raw", "/srv/ocfs/images/101/vm-101-disk-1.raw"),
            new("san:vm-101-disk-2", "/dev/shared/vm-101-disk-2"),
        ];
        Assert.Equal(expected, ProxmoxDisks.SharedVolumes(file, _files.Storages()).OrderBy(volume => volume.Name, StringComparer.Ordinal));
    }

    [Fact]
    public void Files_that_are_away_with_their_file_system_are_not_taken_for_empty()
    {
        Directory.Delete($"{_root}/etc/pve", recursive: true);
        Assert.Throws<IOException>(() => WhyLocal("scsi0: nas:101/a.raw"));
    }

    [Fact]
    public void A_node_counts_whether_the_configuration_or_the_running_corosync_has_it()
    {
        Write("/etc/pve/corosync.conf", "nodelist {\n node {\n  name: hostb\n }\n node {\n  ring0_addr: old\n }\n}\n");
        Write("/etc/pve/.members", """{ "nodename": "hostb", "nodelist": { "hostb": { "id": 1 }, "third": { "id": 3 } } }""");
        Assert.Equal(["hostb", "old", "third"], _files.ClusterNodes().Select(n => n.Value));
    }

    /// <summary>Damaged files throw nothing, and a disk that counts as shared is on a storage that the file has.</summary>
    [NeedsFact("sh")]
    public void Damaged_files_are_read_without_an_exception()
    {
        const string Vm = "scsi0: nas:101/a.raw,ro=0\nide2: local:iso/a.iso,media=cdrom\nnet0: e1000=x,bridge=vmbr0\n"
            + "hostpci0: mapping=gpu\nusb0: host=1:2\ncicustom: user=local:snippets/a\nhookscript: a:b\nserial0: /dev/x\n"
            + "[PENDING]\ndelete: !net0\nscsi1: /dev/y\n";
        const string Corosync = "nodelist {\n node {\n  name: a\n  ring0_addr: b\n }\n}\nquorum {\n device {\n }\n two_node: 1\n}\n";
        const string Letters = ":,=/[]{}\n\t #;!.-01a";
        var random = new Random(7);
        string Damage(string text) => Enumerable.Range(0, random.Next(1, 12)).Aggregate(text, (now, _) =>
        {
            var at = random.Next(now.Length - 3);
            return now.Remove(at, random.Next(3)).Insert(at, $"{Letters[random.Next(Letters.Length)]}");
        });
        for (var round = 0; round < 1000; round++)
        {
            var storages = Damage(Storages);
            Write("/etc/pve/storage.cfg", storages);
            var file = new VmFile(new MemberName("hosta"), Damage(Vm));
            Assert.All(Prerequisites.Missing("101", file), missing => Assert.NotEqual("", missing));
            Assert.All(ProxmoxDisks.Exclusive(file).Names, name => Assert.NotEqual("", name));
            var unknown = file.AllDrives.Any(d => d is { IsWritable: true, Storage: { } name } && !storages.Contains(name));
            Assert.True(ProxmoxDisks.WhyLocal("101", file, _files).Length > 0 || !unknown);
            var corosync = Damage(Corosync);
            Assert.All(new CorosyncFile(corosync).Nodes, node => Assert.Contains(node.Name, corosync, StringComparison.Ordinal));
            Assert.False(ProxmoxVmNetwork.IsEnabled(Damage("[RULES]\nenable: 1\n")));
            Assert.False(ProxmoxVmNetwork.DisablesLearning(Damage("iface vmbr9 inet manual\n\tbridge-disable-mac-learning 1\n"), "vmbr7"));
        }
    }

    [NeedsFact("sh")]
    public void A_logical_volume_that_is_not_active_here_is_checked_through_another_one_of_its_group()
    {
        var file =
            Read("scsi0: nas:101/vm-101-disk-0.qcow2", "scsi1: san:vm-101-disk-1", "scsi2: ceph:vm-101-disk-2", "ide2: cdrom,media=cdrom");
        IEnumerable<string> Paths() => ProxmoxDisks.Paths(file, _files.Storages(), _root).Select(path => path.Replace(_root, ""));
        Assert.Equal(["/mnt/pve/nas/images/101/vm-101-disk-0.qcow2", "san:vm-101-disk-1", "ceph:vm-101-disk-2"], Paths());
        Write("/dev/shared/vm-100-disk-0", "");
        Assert.Contains("/dev/shared/vm-100-disk-0", Paths());
        Write("/dev/shared/vm-101-disk-1", "");
        Assert.Contains("/dev/shared/vm-101-disk-1", Paths());
    }

    [Fact]
    public void A_vms_huge_page_size_and_one_of_its_pinned_processors_must_exist()
    {
        Write("/sys/kernel/mm/hugepages/hugepages-2048kB/free_hugepages", "0");
        Write("/sys/devices/system/cpu/online", "0-3");
        Assert.Empty(Missing("hugepages: any", "affinity: 3-9"));
        Assert.Equal(
            ["huge pages of 1024 MiB (hugepages)", "the pinned processors 4,8-9 (affinity)"],
            Missing("hugepages: 1024", "affinity: 4,8-9"));
    }

    [Fact]
    public void The_devices_of_shared_disks_and_the_hosts_folders_are_given_to_the_storage_drivers()
    {
        Write("/etc/pve/mapping/directory.cfg", "papers\n\tmap node=hosta,path=/srv/a\n\tmap node=hostb,path=/srv/b\n");
        var file = Read(
            "scsi0: mirror:pm-0a1b2c3d_101", "scsi1: san:a", "scsi2: ocfs:101/a.raw", "scsi3: /dev/drbd0,shared=1", "scsi4: nas:101/a.raw",
            "scsi5: unmarked:a", "virtiofs0: papers", "mp0: /mnt/pve/away,mp=/out,shared=1", "mp1: /srv/own,mp=/own",
            "scsi6: fabric:nvme-uuid.5ab0");
        Assert.Equal(
            ["/dev/drbd/by-res/pm-0a1b2c3d/0", "/dev/shared/a", "/srv/ocfs/images", "/dev/drbd0", "/dev/disk/by-id/nvme-uuid.5ab0"],
            ProxmoxDisks.OnDevices(file, _files.Storages()).Select(disk => disk.Path));
        Assert.Equal([new("/mnt/pve/away"), new("/srv/own", false), new("/srv/b")], Prerequisites.Folders(file));
    }

    [Theory]
    [InlineData("/dev/ttyUSB0 dev/ttyUSB0 none bind,optional,create=file", false)]
    [InlineData("/dev/serial/by-id\tdev/serial/by-id none bind,optional,create=dir", false)]
    [InlineData("/dev/null sys/module/apparmor/parameters/enabled none bind 0 0", false)]
    [InlineData("/mnt/pve/nas/scans srv none bind,create=dir", false)]
    [InlineData("/dev/ttyUSB0 dev/ttyUSB0 none bind,create=file", true)]
    [InlineData("/dev/sdb1 dev/sdb1 none bind,optional,create=file", true)]
    [InlineData("/dev/data/photos dev/photos none bind,optional,create=file", true)]
    [InlineData("/srv/photos srv none bind,optional", true)]
    [InlineData("/mnt/pve/nas2/scans srv none bind", true)]
    [InlineData("/mnt/pve/nas/../../../srv srv none bind", true)]
    [InlineData("/var/lib/vz/scans srv none bind", true)]
    public void A_raw_mount_ties_a_container_unless_it_is_an_optional_device_or_on_shared_storage(string entry, bool ties) =>
        Assert.Equal(ties, WhyLocal($"lxc.mount.entry: {entry}").Length > 0);

    [Theory]
    [InlineData("lxc.idmap: u 0 100000 70000", null)]
    [InlineData("lxc.idmap: u 0 100000 70001", "the line root:100000:70001 in /etc/subuid (lxc.idmap)")]
    [InlineData("lxc.idmap = u 1000 1000 1", "the line root:1000:1 in /etc/subuid (lxc.idmap)")]
    [InlineData("lxc.idmap: g 44 44 1", "the line root:44:1 in /etc/subgid (lxc.idmap)")]
    [InlineData("lxc.hook.pre-start: /opt/prepare now", "/opt/prepare (lxc.hook.pre-start)")]
    [InlineData("lxc.hook.start: /inside", null)]
    [InlineData("lxc.hook.autodev: sh -c true", null)]
    [InlineData("lxc.net.1.link: wlan7", "network card wlan7 (lxc.net.1.link)")]
    [InlineData("lxc.mount.entry: /dev/dri/card7 dev/card none bind", "/dev/dri/card7 (lxc.mount.entry)")]
    [InlineData("lxc.mount.entry: /dev/dri/card7 dev/card none bind,optional", null)]
    public void The_needs_of_raw_lxc_settings_are_checked_on_this_host(string line, string? missing)
    {
        Write("/etc/subuid", "root:165536:4464\nann:1000:1\n0:100000:65536\n");
        Assert.Equal(missing, Missing(line).SingleOrDefault());
    }

    [Fact]
    public void The_efi_disk_and_disks_with_a_cache_count_as_cached_files()
    {
        var file = Read("efidisk0: nas:101/a.raw", "scsi0: nas:101/b.raw", "scsi1: nas:101/c.raw,cache=writeback", "scsi2: san:d");
        var files = ProxmoxDisks.Files(file, _files.Storages()).Select(one => (Path.GetFileName(one.Path), one.IsCached));
        Assert.Equal([("a.raw", true), ("b.raw", false), ("c.raw", true)], files);
    }

    [Theory]
    [InlineData("1", "tag=20", null)]
    [InlineData("1", "tag=1", null)]
    [InlineData("1", "tag=105", null)]
    [InlineData("1", "tag=30", "VLAN 30 in bridge-vids of vmbr1 (net0)")]
    [InlineData("1", "trunks=10;30;40-50", "VLAN 30, 40-50 in bridge-vids of vmbr1 (net0)")]
    [InlineData("1", "trunks=2-4094", null)]
    [InlineData("0", "tag=30", null)]
    [InlineData("0", "trunks=10", "a VLAN-aware bridge vmbr1 (net0)")]
    public void A_bridge_must_carry_the_vlans_of_a_card(string isAware, string vlans, string? missing)
    {
        Write("/sys/class/net/vmbr1/bridge/vlan_filtering", $"{isAware}\n");
        Write("/etc/network/interfaces", "iface vmbr1 inet manual\n\tbridge-vids 10 20 100-110\n\niface vmbr2\n\tbridge-vids 30\n");
        Assert.Equal(missing, Missing($"net0: virtio=02:00:00:00:01:01,bridge=vmbr1,{vlans}").SingleOrDefault());
    }

    [Theory]
    [InlineData(Graphics, null)]
    [InlineData($"{Graphics},iommugroup=0", "its iommugroup is 7, not 0")]
    [InlineData($"{Graphics},id=10de:1234", "its id is 8086:1234, not 10de:1234")]
    [InlineData($"{Graphics},subsystem-id=8086:0002", "its subsystem-id is 8086:0001, not 8086:0002")]
    [InlineData("node=hostb,path=0000:00:02.0,id=8086:1234,subsystem-id=8086:0001", "the mapping lacks iommugroup=7")]
    [InlineData("node=hostb,path=0000:00:02.0,id=8086:1234,iommugroup=7", "the mapping lacks subsystem-id=8086:0001")]
    [InlineData($"{Graphics},path=0000:00:02.1", "it has no iommugroup")]
    [InlineData($"{Graphics},path=0000:00:02.0;0000:00:02.1", null)]
    [InlineData($"{Graphics},path=0000:00:02.0;0000:00:02.2", "its id is 8086:5678, not 8086:1234")]
    [InlineData($"{Graphics}\n\tmap {Graphics},path=0000:00:02.2", "its id is 8086:5678, not 8086:1234")]
    [InlineData($"{Graphics}\n\tmdev 1", "it has no mediated devices")]
    [InlineData($"{Graphics},path=0000:00:02.0;0000:00:02.3", "the mapping lacks mdev")]
    public void Each_mapped_pci_device_must_be_the_one_that_was_mapped(string map, string? difference)
    {
        if (OperatingSystem.IsWindows()) return;
        const string Slot = "/sys/bus/pci/devices/0000:00:02";
        Write("/etc/pve/mapping/pci.cfg", $"graphics\n\tmap {map}\n");
        foreach (var (function, device) in ((string[])["1234", "1234", "5678", "1234"]).Index())
        {
            (string, string)[] ids = [("vendor", "8086"), ("device", device), ("subsystem_vendor", "8086"), ("subsystem_device", "0001")];
            foreach (var (name, id) in ids) Write($"{Slot}.{function}/{name}", $"0x{id}\n");
        }
        File.CreateSymbolicLink($"{_root}{Slot}.0/iommu_group", "../../../kernel/iommu_groups/7");
        Directory.CreateDirectory($"{_root}{Slot}.3/mdev_supported_types");

        var expected = difference is null ? null : $"the device of pci mapping graphics (hostpci0: {difference})";
        Assert.Equal(expected, Missing("hostpci0: mapping=graphics").SingleOrDefault());
    }

    [Fact]
    public void Another_usb_device_in_the_mapped_port_does_not_count()
    {
        Write("/etc/pve/mapping/usb.cfg", "key\n\tmap id=1050:0407,node=hostb,path=1-2\n");
        Assert.Equal(["the device of usb mapping key (usb0: its id is 046d:c52b, not 1050:0407)"], Missing("usb0: mapping=key"));
    }

    private static VmFile Read(params string[] lines) => new(new MemberName("hosta"), string.Join('\n', lines));

    private List<string> Missing(params string[] lines) => [.. Prerequisites.Missing("101", Read(lines))];

    private string WhyLocal(params string[] lines) => ProxmoxDisks.WhyLocal("101", Read(lines), _files);

    private void Write(string path, string text)
    {
        // Windows has no colons in file names.
        if (OperatingSystem.IsWindows() && path.Contains(':')) return;
        Directory.CreateDirectory(Path.GetDirectoryName(_root + path)!);
        File.WriteAllText(_root + path, text);
    }
}
