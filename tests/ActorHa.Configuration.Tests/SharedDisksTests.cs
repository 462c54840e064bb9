using System.Text.Json;
using ActorHa.Configuration;

namespace ActorHa.Configuration.Tests;

/// <summary>A copied block whose disk was not changed is found before it costs the disk.</summary>
public sealed class SharedDisksTests
{
    [Theory]
    [InlineData(
        "\"-drive\", \"file=/dev/mapper/mail,if=virtio\"",
        "found /dev/mapper/mail, which is mail's disk, expected a disk of its own")]
    [InlineData("\"-nic\", \"bridge,br=vmbr0,mac=52:54:00:00:00:0A\"", "found 52:54:00:00:00:0a, which is mail's network address")]
    [InlineData("\"-drive\", \"file=/dev/mapper/mail,if=virtio,readonly=on\"", null)]
    [InlineData("\"-drive\", \"file=/iso/debian.iso,media=cdrom\"", null)]
    [InlineData("\"-drive\", \"file=/dev/mapper/mail,if=none,id=d\", \"-device\", \"virtio-blk,drive=d,share-rw=on\"", null)]
    [InlineData("\"-drive\", \"file=/disks/{vm}.img\"", null)]
    [InlineData("\"-hda\", \"/dev//mapper/mail\"", "found /dev/mapper/mail, which is mail's disk")]
    [InlineData("\"-drive\", \"file=rbd:pool/mail\"", "found rbd:pool/mail, which is mail's disk")]
    [InlineData(
        "\"-blockdev\", \"{\\\"file\\\":{\\\"filename\\\":\\\"/dev/mapper/mail\\\"}}\"",
        "found /dev/mapper/mail, which is mail's disk")]
    [InlineData("\"-drive\", \"file=/dev/mapper/lists\"", null)]
    public void Two_vms_share_only_what_may_be_shared(string arguments, string? refusal)
    {
        var read = ClusterConfigReader.Parse($$"""
            cluster { name = c, witnesses = [ w ], hosts { a { memory = 1G, fencing = [] }, b { memory = 1G, fencing = [] } }
              vms {
                lists { memory = 1M, definition = [ {{arguments}} ] }
                mail { memory = 1M, definition = [ "-drive", "file=/dev/mapper/mail,if=virtio",
                  "-drive", "file=/iso/debian.iso,media=cdrom", "-drive", "file=/disks/{vm}.img",
                  "-drive", "file=rbd:pool/mail", "-nic", "bridge,br=vmbr0,mac=52:54:00:00:00:0a" ] } } }
            """);
        // An agent that finds it in force goes on; nobody puts it in force anew.
        Assert.NotNull(read.Config);
        if (refusal is null) Assert.Empty(read.Doubts.Faults);
        else Assert.Contains(
            refusal.Replace("mail's", "lists's", StringComparison.Ordinal),
            Assert.Single(read.Doubts.Faults).ToString(),
            StringComparison.Ordinal);
    }

    /// <summary>On the next host that name may be another virtual machine's disk, or the host's own.</summary>
    [Theory]
    [InlineData("/dev/sdb", true)]
    [InlineData("/dev/nvme1n1p2", true)]
    [InlineData("/dev/dm-7", true)]
    [InlineData("/dev/disk/by-id/wwn-0x5000c500a1b2c3d4", false)]
    [InlineData("/dev/mapper/sdb", false)]
    [InlineData("/srv/dev/sdb", false)]
    public void A_disk_by_a_name_that_does_not_last_is_a_warning(string disk, bool warns)
    {
        string[] definitions =
        [
            $"definition = [ \"-drive\", \"file={disk},format=raw\" ]",
            $"driver = libvirt, definition = \"<domain><memory>4</memory><devices><disk><source dev='{disk}'/></disk></devices></domain>\"",
        ];
        foreach (var definition in definitions)
        {
            var read = ClusterConfigReader.Parse($$"""
                cluster { name = c, witnesses = [ w ], hosts { a { memory = 1G, fencing = [] }, b { memory = 1G, fencing = [] } }
                  vms { mail { memory = 128M, {{definition}} } } }
                """);
            Assert.NotNull(read.Config);
            Assert.Empty(read.Doubts.Faults);
            var warning = $"cluster.vms.mail.definition: found {disk}, expected a persistent name such as /dev/disk/by-id/";
            Assert.Equal(warns, read.Doubts.Warnings.Any(w => w.ToString().Contains(warning, StringComparison.Ordinal)));
        }
    }

    [Theory]
    [InlineData("102", null)]
    [InlineData("101", "found VM 101, which is lists's VM, expected a VM of its own")]
    [InlineData("0101", "found VM 101, which is lists's VM, expected a VM of its own")]
    public void Two_vms_cannot_have_the_same_proxmox_id(string number, string? refusal)
    {
        var read = ClusterConfigReader.Parse($$"""
            cluster { name = c, witnesses = [ w ], hosts { a { memory = 1G, fencing = [] }, b { memory = 1G, fencing = [] } }
              vms { lists { driver = proxmox, definition = 101 }, mail { driver = proxmox, definition = {{number}} } } }
            """);
        if (refusal is null) Assert.Empty(read.Doubts.Faults);
        else Assert.Contains(refusal, Assert.Single(read.Doubts.Faults).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/disks/{vm}.img", null)]
    [InlineData("/disks/mail.img", "found /disks/mail.img, which is lists's disk, expected a disk of its own")]
    public void Domains_share_no_disk_either(string file, string? refusal)
    {
        var domain = $"<domain><memory>4096</memory><devices><disk><source file='{file}'/></disk></devices></domain>";
        var read = ClusterConfigReader.Parse($$"""
            cluster { name = c, witnesses = [ w ], hosts { a { memory = 1G, fencing = [] }, b { memory = 1G, fencing = [] } }
              vms { lists { driver = libvirt, definition = "{{domain}}" }, mail { driver = libvirt, definition = "{{domain}}" } } }
            """);
        if (refusal is null) Assert.Empty(read.Doubts.Faults);
        else Assert.Contains(refusal, Assert.Single(read.Doubts.Faults).ToString(), StringComparison.Ordinal);
    }

    /// <summary>Both VMs have the same arguments, as after a copy. Files are held against QEMU in <c>DiskLockTests</c>.</summary>
    [Theory]
    [InlineData("-blockdev driver=rbd,node-name=d,pool=vms,image=mail", "rbd:image=mail,pool=vms")]
    [InlineData("-blockdev driver=rbd,node-name=d,pool=vms,image={vm}", null)]
    [InlineData("-drive file.driver=iscsi,file.portal=san,file.target=iqn.x,file.lun=1", "iscsi:lun=1,portal=san,target=iqn.x")]
    [InlineData("""-blockdev {"driver":"nbd","server":{"host":"san","port":"10809"}}""", "nbd:server.host=san,server.port=10809")]
    [InlineData("-drive file=nfs://nas/vms/mail.img", "nfs://nas/vms/mail.img")]
    [InlineData("-drive file=mail.img", "mail.img")]
    [InlineData("-drive file={run}/scratch.img", null)]
    [InlineData("-drive file=null-co://", null)]
    [InlineData("-drive if=none,id=empty,file=", null)]
    [InlineData("""-device {"driver":"e1000","mac":"52:54:00:00:00:01"}""", "52:54:00:00:00:01")]
    [InlineData("-net nic,macaddr=52-54-00-00-00-01", "52:54:00:00:00:01")]
    [InlineData("-kernel /boot/vmlinuz -initrd /boot/initrd", null)]
    [InlineData("""-blockdev {"filename":"\ud800"}""", null)]
    public void A_copied_block_is_found_however_it_is_spelt(string arguments, string? twice) =>
        AssertTwice(twice, $"definition = {JsonSerializer.Serialize(arguments.Split(' '))}");

    [Theory]
    [InlineData("<devices><disk><source pool='vms' volume='mail'/></disk></devices>", "mail in the pool vms")]
    [InlineData(
        "<devices><disk><source protocol='rbd' name='vms/mail'><host name='mon' port='6789'/></source></disk></devices>",
        "rbd://mon:6789/vms/mail")]
    [InlineData("<devices><disk><source protocol='rbd' name='vms/{vm}'/></disk></devices>", null)]
    [InlineData("<devices><disk><source dev='/dev//mapper/mail'/></disk></devices>", "/dev/mapper/mail")]
    [InlineData("<devices><disk><source file='/srv/base.img'/><transient/></disk></devices>", null)]
    [InlineData("<devices><disk><source pool='vms' volume='quorum'/><shareable/></disk></devices>", null)]
    [InlineData("<os><loader readonly='yes'>/usr/CODE.fd</loader><nvram>/srv/mail_VARS.fd</nvram></os>", "/srv/mail_VARS.fd")]
    [InlineData("<os><nvram template='/usr/VARS.fd'/></os>", null)]
    [InlineData(
        "<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><arg value='-hda'/><arg value='/srv/mail.img'/></commandline>",
        "/srv/mail.img")]
    public void A_resource_shared_by_a_copied_libvirt_domain_is_found(string part, string? twice) =>
        AssertTwice(twice, $"driver = libvirt, definition = \"<domain><memory>4096</memory>{part}</domain>\"");

    /// <summary>One of them says that it shares, or only reads; the other knows nothing of it.</summary>
    [Theory]
    [InlineData("lists", "mail")]
    [InlineData("mail", "lists")]
    public void A_disk_that_only_one_calls_common_is_a_warning(string sharing, string alone)
    {
        var doubts = DoubtsOf($$"""
            {{sharing}} { memory = 1M, definition = [ "-drive", "file=/srv/d,if=none,id=d", "-device", "virtio-blk,drive=d,share-rw=on" ] }
            {{alone}} { memory = 1M, definition = [ "-drive", "file=/srv/d" ] }
            """);
        Assert.Empty(doubts.Faults);
        var warning = Assert.Single(doubts.Warnings);
        Assert.Equal(($"cluster.vms.{sharing}.definition", $"/srv/d, which is {alone}'s disk"), (warning.Key, warning.Found));
    }

    [Fact]
    public void A_program_that_was_copied_with_its_arguments_is_no_common_disk() => Assert.Empty(
        DoubtsOf("lists { memory = 1M, definition = [ /usr/bin/kvm ] }, mail { memory = 1M, definition = [ /usr/bin/kvm ] }").Faults);

    [Fact]
    public void Arguments_thrown_together_are_read_to_their_end()
    {
        string[] options = ["-drive", "--blockdev", "-device", "-global", "-hda", "-snapshot", "-", "--", ""];
        string[] parts = ["file=a", "file=b", "node-name=a", "id=b", "drive=a", "backing=b", "share-rw", "driver=rbd", "x.driver=nbd",
            "pool=p", "readonly=y", "filename=/", "file=file:", "=", ",", "{", "{\"file\":[{}],\"\":1}", "{\"a\":\"\\udc00\"}"];
        var random = new Random(16);
        for (var round = 0; round < 5000; round++)
        {
            var arguments = Enumerable.Range(0, random.Next(12))
                .Select(i => i % 2 == 0 ? options[random.Next(options.Length)] : string.Join(',', random.GetItems(parts, random.Next(4))))
                .ToList();
            Assert.All(QemuDisks.Of(arguments), disk => Assert.InRange(disk.Argument, 0, arguments.Count - 1));
        }
    }

    private static void AssertTwice(string? twice, string definition)
    {
        var doubts = DoubtsOf($"lists {{ memory = 128M, {definition} }}, mail {{ memory = 128M, {definition} }}");
        Assert.Empty(doubts.Warnings);
        if (twice is null) Assert.Empty(doubts.Faults);
        else Assert.StartsWith($"{twice}, which is lists's ", Assert.Single(doubts.Faults).Found, StringComparison.Ordinal);
    }

    private static ConfigWarnings DoubtsOf(string vms)
    {
        var read = ClusterConfigReader.Parse($$"""
            cluster { name = c, witnesses = [ w ], hosts { a { memory = 1G, fencing = [] }, b { memory = 1G, fencing = [] } }
              vms { {{vms}} } }
            """);
        Assert.Empty(read.Errors);
        return read.Doubts;
    }
}
