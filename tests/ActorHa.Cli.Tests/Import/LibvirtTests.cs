using System.Text;
using System.Text.RegularExpressions;
using ActorHa.Hocon;

namespace ActorHa.Cli.Tests.Import;

/// <summary>Domains as <c>virsh dumpxml</c> writes them.</summary>
public sealed class LibvirtTests : IDisposable
{
    private const string Mail = """
        <domain type='kvm' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
          <name>mail</name>
          <uuid>6b0c2c9e-6f5b-4a57-9d0e-0d3a0c1e7a11</uuid>
          <description>Post &amp; lists "of" the group</description>
          <memory unit='KiB'>4194304</memory>
          <currentMemory unit='KiB'>2097152</currentMemory>
          <vcpu placement='static'>2</vcpu>
          <os><type arch='x86_64' machine='pc-q35-7.2'>hvm</type></os>
          <devices>
            <disk type='block' device='disk'>
              <driver name='qemu' type='raw' cache='none'/>
              <source dev='/dev/mapper/mail'/>
              <target dev='vda' bus='virtio'/>
            </disk>
            <interface type='bridge'>
              <mac address='52:54:00:41:00:10'/>
              <source bridge='br0'/>
            </interface>
            <graphics type='vnc' port='-1' autoport='yes' passwd='twilight'/>
          </devices>
        </domain>
        """;

    private readonly ImportBench bench = new();

    public void Dispose() => bench.Dispose();

    private static string DefinitionOf(string text, string vm)
    {
        var vms = (HoconObject)((HoconObject)HoconDocument.Parse(text, "result").Whole().Fields["cluster"].Value).Fields["vms"].Value;
        return ((HoconScalar)((HoconObject)vms.Fields[vm].Value).Fields["definition"].Value).Text;
    }

    [Fact]
    public async Task A_domain_is_taken_over_as_one_text_without_its_password()
    {
        var (code, text, error) = await bench.Import("libvirt", bench.File("mail.xml", Mail));
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("""
                # Each of its hosts needs /dev/mapper/mail on shared storage, the bridge br0.
                mail {
                  driver = libvirt
                  # Its memory follows its hypervisor, and was 4208M.
            """.ReplaceLineEndings("\n"), text, StringComparison.Ordinal);
        Assert.Equal(Mail.Replace("twilight", "", StringComparison.Ordinal).ReplaceLineEndings("\n"), DefinitionOf(text, "mail"));
        Assert.DoesNotContain("twilight", text + error, StringComparison.Ordinal);
        Assert.Contains(
            "DIR/mail.xml:19: changed: mail: a secret, left out: --secrets DIR would keep it in a file of its own; the console stays closed",
            error,
            StringComparison.Ordinal);
        Assert.Contains("a dump does not show a saved memory state", error, StringComparison.Ordinal);
        Assert.Equal("OK: ppnrw, 2 hosts, 1 witness, 1 virtual machine", await bench.Check(text));
    }

    [Fact]
    public async Task Screens_passwords_go_into_files_of_their_own()
    {
        const string screen = "<graphics type='spice' passwd='rarity'/>\n    <graphics ";
        var file = bench.File("mail.xml", Mail.Replace("<graphics ", screen, StringComparison.Ordinal));
        var (_, text, error) = await bench.Import("libvirt", file, "--secrets", bench.At("s"));
        Assert.Equal("twilight\n", await File.ReadAllTextAsync(bench.At("s/mail-vnc-password")));
        Assert.Equal("rarity\n", await File.ReadAllTextAsync(bench.At("s/mail-spice-password")));
        Assert.DoesNotContain("rarity", text + error, StringComparison.Ordinal);
    }

    /// <summary>virsh leaves it out where it was not asked for it: what had one would be open.</summary>
    [Theory]
    [InlineData(" listen='0.0.0.0'>", "0.0.0.0")]
    [InlineData("><listen type='address' address='192.0.2.7'/>", "192.0.2.7")]
    [InlineData("><listen type='network' network='lan'/>", "the network lan")]
    [InlineData(" listen='127.0.0.1'>", null)]
    [InlineData("><listen type='address'/>", null)]
    public async Task A_screen_without_a_password_that_others_reach_is_unsafe(string listen, string? who)
    {
        var file = bench.File("mail.xml", Mail.Replace(" passwd='twilight'/>", $"{listen}</graphics>", StringComparison.Ordinal));
        var (_, _, error) = await bench.Import("libvirt", file);
        var warning = $"mail.xml:19: unsafe: mail: no password for its vnc console, open to {who} (";
        Assert.Equal(who is not null, error.Contains(warning, StringComparison.Ordinal));
    }

    /// <summary>Stars are what stands in place of a password in logs and tickets: none to be kept.</summary>
    [Fact]
    public async Task Hidden_passwords_are_not_taken_for_passwords()
    {
        var file = bench.File("mail.xml", Mail.Replace("twilight", "*****", StringComparison.Ordinal));
        var (_, text, error) = await bench.Import("libvirt", file, "--secrets", bench.At("s"));
        Assert.False(Directory.Exists(bench.At("s")));
        Assert.Contains("passwd=''", DefinitionOf(text, "mail"), StringComparison.Ordinal);
        Assert.Contains("was already masked in the input: the console stays closed", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Passwords_among_arguments_and_guest_settings_are_taken_out_too()
    {
        var file = bench.File("mail.xml", Mail.Replace("</domain>", """
              <sysinfo type='smbios'><oemStrings>
                <entry>io.systemd.credential:passwd.hashed-password.root=$6$applebloom</entry>
              </oemStrings></sysinfo>
              <qemu:commandline>
                <qemu:arg value='-object'/><qemu:arg value='secret,id=s0,data=sweetiebelle'/>
                <qemu:arg value='-device'/><qemu:arg value='x,password-secret=s0'/>
                <qemu:env name='SPICE_PASSWORD' value='scootaloo'/>
              </qemu:commandline>
            </domain>
            """, StringComparison.Ordinal));
        var (code, text, error) = await bench.Import("libvirt", file, "--secrets", bench.At("s"));
        Assert.Equal(ExitCodes.Ok, code);
        foreach (var secret in new[] { "applebloom", "sweetiebelle", "scootaloo" })
        {
            Assert.DoesNotContain(secret, text + error, StringComparison.Ordinal);
            Assert.Contains(Directory.EnumerateFiles(bench.At("s")), f => File.ReadAllText(f).Contains(secret, StringComparison.Ordinal));
        }
        Assert.Contains("x,password-secret=s0", text, StringComparison.Ordinal);
        Assert.Equal(3, error.Split("it will not start correctly until you replace FILL_IN in its definition").Length - 1);
    }

    [Theory]
    [InlineData(
        "<disk type='file' device='disk'><driver cache='none'/><source file='/var/lib/libvirt/images/a.qcow2'/></disk>",
        "/var/lib/libvirt/images/a.qcow2 is in libvirt's local image directory")]
    [InlineData("<disk type='file'><driver cache='unsafe'/><source file='/nfs/a.qcow2'/></disk>", "/nfs/a.qcow2 has cache='unsafe'")]
    [InlineData(
        "<disk type='file' device='cdrom'><source file='/root/debian.iso'/></disk>",
        "its cdrom /root/debian.iso must exist on each host")]
    [InlineData(
        "<disk type='block' device='disk'><driver cache='none'/><source dev='/dev/sdc'/></disk>",
        "/dev/sdc may be another disk on the next host, and after a reboot")]
    [InlineData(
        "<disk type='file' device='disk'><driver cache='none'/><source file='/nfs/a.snap'/>"
        + "<backingStore type='file'><source file='/var/lib/libvirt/images/a.qcow2'/><backingStore/></backingStore></disk>",
        "/var/lib/libvirt/images/a.qcow2 is in libvirt's local image directory")]
    [InlineData("<filesystem type='mount'><source dir='/srv/data'/></filesystem>", "its folder /srv/data is local to the host")]
    public async Task Resources_that_another_host_may_lack_are_reported(string device, string danger)
    {
        var domain = Mail.Replace("<devices>", $"<devices>\n{device}", StringComparison.Ordinal);
        var (code, text, error) = await bench.Import("libvirt", bench.File("mail.xml", domain));
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains($"DIR/mail.xml:10: unsafe: mail: {danger}", error, StringComparison.Ordinal);
        Assert.DoesNotContain("failover = no", text, StringComparison.Ordinal);
    }

    /// <summary>libvirt makes their store where the domain starts, and says nothing of it in a fresh definition.</summary>
    [Theory]
    [InlineData("<os firmware='efi'>", true)]
    [InlineData("<os><loader type='pflash' readonly='yes'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader>", true)]
    [InlineData("<os><loader type='pflash' stateless='yes'>/usr/share/OVMF/OVMF.amdsev.fd</loader>", false)]
    [InlineData("<os firmware='bios'>", false)]
    public async Task Uefi_variables_are_among_the_needs(string os, bool isSaid)
    {
        var (_, _, error) = await bench.Import("libvirt", bench.File("mail.xml", Mail.Replace("<os>", os, StringComparison.Ordinal)));
        Assert.Equal(isSaid, error.Contains("the bridge br0, its UEFI variables on shared storage", StringComparison.Ordinal));
        Assert.Equal(os.Contains("/OVMF"), error.Contains(", /usr/share/OVMF/"));
    }

    [Fact]
    public async Task Memory_that_can_be_added_later_is_planned_with_and_said()
    {
        const string most = "<maxMemory slots='16' unit='GiB'>64</maxMemory>\n  <memory ";
        var file = bench.File("mail.xml", Mail.Replace("<memory ", most, StringComparison.Ordinal));
        var (_, text, error) = await bench.Import("libvirt", file);
        Assert.Contains("      # Its memory follows its hypervisor, and was 65888M.\n", text, StringComparison.Ordinal);
        Assert.Contains("mail.xml:5: changed: mail: planned with 65888M, the most it can grow to", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "<hostdev mode='subsystem' type='pci' managed='yes'>"
        + "<source><address domain='0' bus='6' slot='2' function='0'/></source></hostdev>")]
    [InlineData("<hostdev mode='subsystem' type='usb'><source><vendor id='0x1234'/></source></hostdev>")]
    [InlineData("<interface type='hostdev'><mac address='52:54:00:41:00:11'/><source/></interface>")]
    [InlineData("<serial type='dev'><source path='/dev/ttyS0'/></serial>")]
    public async Task A_domain_with_a_host_device_is_bound_to_its_host(string device)
    {
        var domain = Mail.Replace("<devices>", $"<devices>\n{device}", StringComparison.Ordinal);
        var (_, text, error) = await bench.Import("libvirt", bench.File("mail.xml", domain));
        Assert.Contains("failover = no\n      hosts = [ FILL_IN ]\n", text, StringComparison.Ordinal);
        Assert.Contains("is passed through to it: it cannot start on another host", error, StringComparison.Ordinal);
        Assert.Contains("cluster.vms.mail.hosts: found FILL_IN", await bench.Check(text), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("<memory unit='KiB'>4194304</memory>", "4208M")]
    [InlineData("<memory>4194304</memory>", "4208M")]
    [InlineData("<memory unit='GiB'>8</memory>", "8320M")]
    [InlineData("<memory unit='bytes'>1073741825</memory>", "1125M")]
    [InlineData("<memory unit='MB'>1000</memory>", "1053M")]
    public async Task Memory_is_read_in_each_unit(string memory, string taken)
    {
        var domain = Mail.Replace("<memory unit='KiB'>4194304</memory>", memory, StringComparison.Ordinal);
        var (_, text, _) = await bench.Import("libvirt", bench.File("mail.xml", domain));
        Assert.Contains($"      # Its memory follows its hypervisor, and was {taken}.\n", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "<memory unit='KiB'>4194304</memory>",
        "<memory unit='KiB'>a lot</memory>",
        "5:4: found a domain without memory, expected <memory unit='KiB'>4194304</memory>")]
    [InlineData("<name>mail</name>", "", "1:2: found a domain without a name, expected <name> in <domain>")]
    [InlineData("<domain ", "<network/>\n<domain ", "1:2: found <network>, expected <domain>, as virsh dumpxml --inactive NAME writes it")]
    public async Task A_file_that_is_no_domain_is_refused_with_the_position(string right, string wrong, string error)
    {
        var (code, _, said) = await bench.Import("libvirt", bench.File("mail.xml", Mail.Replace(right, wrong, StringComparison.Ordinal)));
        Assert.Equal(ExitCodes.Bad, code);
        Assert.Contains($"DIR/mail.xml:{error}", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task All_bad_files_are_named_at_once()
    {
        string[] files = [bench.File("a.xml", "<a/>"), bench.File("mail.xml", Mail), bench.File("b.xml", "b")];
        var (code, _, error) = await bench.Import(["libvirt", .. files]);
        Assert.Equal(ExitCodes.Bad, code);
        Assert.Contains("DIR/a.xml:1:2: found <a>", error, StringComparison.Ordinal);
        Assert.Contains("DIR/b.xml:1:1: found text", error, StringComparison.Ordinal);
    }

    /// <summary>A loop over all names writes them into one file.</summary>
    [Fact]
    public async Task Imported_names_are_valid_and_unique()
    {
        var names = new[] { "mail", "Mail", "mail.example.org", "Pinkie Pie's blog", "\u30dd\u30cb\u30fc", new string('x', 70) };
        string Domain(string name, int number) => Mail
            .Replace("<name>mail</name>", $"<name>{name}</name>", StringComparison.Ordinal)
            .Replace("/dev/mapper/mail", $"/dev/mapper/{number}", StringComparison.Ordinal)
            .Replace("41:00:10", $"41:00:2{number}", StringComparison.Ordinal);
        var all = string.Join("\n\n", names.Select(Domain));
        var (code, text, error) = await bench.Import("libvirt", bench.File("all.xml", all));
        Assert.Equal(ExitCodes.Ok, code);
        foreach (var name in names.Skip(1)) Assert.Contains($"changed: the domain {name} is called ", error, StringComparison.Ordinal);
        Assert.Equal("OK: ppnrw, 2 hosts, 1 witness, 6 virtual machines", await bench.Check(text));
    }

    /// <summary>Where it runs it is found by its identity, or by its name: a start of the same disks would be a second life.</summary>
    [Fact]
    public async Task A_domain_under_another_name_and_without_an_identity_is_left_out()
    {
        var xml = Regex.Replace(Mail, "<uuid>.*</uuid>", "").Replace("<name>mail</name>", "<name>DC01</name>", StringComparison.Ordinal);
        var file = bench.File("mail.xml", xml);
        var (_, text, error) = await bench.Import("libvirt", file, "--vms-only");
        Assert.Contains("unsafe: DC01: left out; it would be called dc01 here, and without <uuid>", error, StringComparison.Ordinal);
        Assert.DoesNotContain("DC01", text, StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData("6b0c2c9e-6f5b-4a57-9d0e-0d3a0c1e7a11", "left out: mail: this domain was read before, from DIR/a.xml:1:2")]
    [InlineData("7b0c2c9e-6f5b-4a57-9d0e-0d3a0c1e7a11", "unsafe: mail: left out; it differs from the domain in DIR/a.xml:1:2")]
    public async Task Two_domains_of_one_name_are_no_copies_of_one(string uuid, string said)
    {
        var second = Mail.Replace("6b0c2c9e-6f5b-4a57-9d0e-0d3a0c1e7a11", uuid, StringComparison.Ordinal);
        var (code, _, error) = await bench.Import("libvirt", bench.File("a.xml", Mail), bench.File("b.xml", second));
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains($"DIR/b.xml:1: {said}", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Büro-Gerät 2", "buero-geraet-2")]
    [InlineData("Bu\u0308ro", "buero")]
    [InlineData("Café Łódź", "cafe-lodz")]
    [InlineData("Straße", "strasse")]
    public async Task A_letter_with_a_mark_stays_a_letter(string name, string here)
    {
        var domain = Mail.Replace("<name>mail</name>", $"<name>{name}</name>", StringComparison.Ordinal);
        var (_, text, _) = await bench.Import("libvirt", bench.File("mail.xml", domain));
        Assert.Contains($"\n    {here} {{\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Imported_text_cannot_move_the_cursor_or_end_a_comment()
    {
        var domain = Mail.Replace("bridge='br0'", "bridge='a&#10;} # \u202e'", StringComparison.Ordinal)
            .Replace("of\" the", "of\"\"\" the", StringComparison.Ordinal);
        var file = bench.File("mail.xml", domain);
        var (code, text, error) = await bench.Import("libvirt", file);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("the bridge a } #  .\n", text, StringComparison.Ordinal);
        Assert.DoesNotContain("\u202e", error, StringComparison.Ordinal);
        Assert.Contains("of\"\"\" the", DefinitionOf(text, "mail"), StringComparison.Ordinal);
    }

    /// <summary>There stands what no dump says: what is started at boot, and what was put to sleep.</summary>
    [Fact]
    public async Task The_folder_of_libvirt_itself_tells_more()
    {
        bench.File("etc/libvirt/qemu/mail.xml", $"<!--\nWARNING: THIS IS AN AUTO-GENERATED FILE.\n-->\n\n{Mail}");
        bench.File("etc/libvirt/qemu/networks/default.xml", "<network/>");
        bench.File("etc/libvirt/qemu/._mail.xml", [0, 5, 22, 7]);
        bench.File("etc/libvirt/qemu/autostart/mail.xml", "");
        bench.File("var/lib/libvirt/qemu/save/mail.save", "");
        var (code, _, error) = await bench.Import("libvirt", bench.At("etc/libvirt/qemu"));
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains(
            "changed: mail: ActorHa starts it, not libvirt at boot: its autostart will be disabled",
            error,
            StringComparison.Ordinal);
        Assert.Contains("virsh managedsave-remove mail", error, StringComparison.Ordinal);
        Assert.DoesNotContain("a dump does not show", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_conf_tells_the_hosts()
    {
        var cluster = bench.File("cluster.conf", """
            <cluster name="harmony"><clusternodes><clusternode name="celestia"/><clusternode name="luna"/></clusternodes>
              <rm>
                <failoverdomains>
                  <failoverdomain name="d" ordered="1"><failoverdomainnode name="luna" priority="1"/></failoverdomain>
                </failoverdomains>
                <vm name="mail" domain="d"/>
              </rm>
            </cluster>
            """);
        var (code, text, _) = await bench.Import("libvirt", bench.File("mail.xml", Mail), "--cluster-conf", cluster);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains(
            "# Its memory follows its hypervisor, and was 4208M.\n      hosts = [ luna, celestia ]\n"
            + "      definition = \"\"\"<domain ",
            text,
            StringComparison.Ordinal);
        Assert.Equal("OK: harmony, 2 hosts, 1 witness, 1 virtual machine", await bench.Check(text));
    }

    [Fact]
    public async Task Vms_only_output_can_be_included_in_an_existing_cluster()
    {
        await bench.Import("libvirt", bench.File("mail.xml", Mail), "--vms-only", "--output", bench.At("vms.conf"));
        Assert.Equal("OK: ppnrw, 2 hosts, 1 witness, 1 virtual machine", await bench.Check("""
            include "vms.conf"
            cluster { name = ppnrw, hosts { a { memory = 8G, fencing = [] }, b { memory = 8G, fencing = [] } }, witnesses = [ w ] }
            """));
    }

    [Fact]
    public async Task Other_encodings_are_read()
    {
        var bytes = Encoding.Unicode.GetPreamble().Concat(Encoding.Unicode.GetBytes(Mail.ReplaceLineEndings("\r\n"))).ToArray();
        var clean = await bench.Import("libvirt", bench.File("mail.xml", Mail));
        var read = await bench.Import("libvirt", bench.File("mail.xml", bytes));
        Assert.Equal((ExitCodes.Ok, clean.Out), (read.Code, read.Out));
    }
}
