using System.Globalization;

namespace ActorHa.Cli.Tests.Import;

/// <summary>Configurations of virtual machines as they lie in /etc/pve.</summary>
public sealed class ProxmoxTests : IDisposable
{
    private const string Mail = """
        #Post and lists%0Ado not stop on Mondays
        boot: order=scsi0
        cores: 2
        memory: 4096
        name: mail
        net0: virtio=52:54:00:41:00:10,bridge=vmbr0
        onboot: 1
        scsi0: san:vm-101-disk-0,size=32G
        startup: order=2,up=30,down=120

        [before-upgrade]
        memory: 1024
        hostpci0: 0000:06:00.0
        snaptime: 1700000000
        """;

    private const string Storages = "dir: local\n\tpath /var/lib/vz\n\tcontent iso\n\n"
        + "lvm: san\n\tvgname san\n\tshared 1\n\n"
        + "lvmthin: fast\n\tvgname pve\n\n"
        + "nfs: own\n\tserver 192.0.2.3\n\tnodes celestia\n\n"
        + "nfs: both\n\tserver 192.0.2.3\n\tnodes celestia,luna\n\n"
        + "nfs: others\n\tserver 192.0.2.3\n\tnodes celestia,sombra\n";

    private readonly ImportBench bench = new();

    public void Dispose() => bench.Dispose();

    private string Site(string mail = Mail)
    {
        bench.File("pve/nodes/celestia/qemu-server/101.conf", mail);
        const string lists = "name: Lists.example.org\nmemory: 2048\nscsi0: san:vm-102-disk-0\nstartup: order=1\n";
        bench.File("pve/nodes/luna/qemu-server/102.conf", lists);
        bench.File("pve/nodes/luna/qemu-server/900.conf", "name: debian\ntemplate: 1\nscsi0: san:base-900-disk-0\n");
        bench.File("pve/storage.cfg", Storages);
        return bench.At("pve");
    }

    [Theory]
    [InlineData("ha: shutdown_policy=migrate", "migrate", "unsafe: with shutdown = migrate, a UPS must run actorha cluster stop")]
    [InlineData("ha:  shutdown_policy=freeze\r", "freeze", "imported: shutdown_policy=freeze")]
    [InlineData("ha: shutdown_policy=failover", "release", "imported: shutdown_policy=failover")]
    [InlineData("ha: shutdown_policy=conditional", null, "left out: shutdown_policy=conditional")]
    [InlineData("crs: ha=static", null, null)]
    public async Task An_explicit_shutdown_policy_is_followed_or_reported(string line, string? policy, string? reported)
    {
        bench.File("pve/datacenter.cfg", $"keyboard: de\n{line}\n");
        var (_, text, error) = await bench.Import("proxmox", Site());
        Assert.Equal(policy, text.Split("policies.shutdown = ").ElementAtOrDefault(1)?.Split('\n')[0]);
        Assert.Equal(reported is not null, error.Contains($"datacenter.cfg:2: {reported}", StringComparison.Ordinal));
        Assert.DoesNotContain("shutdown", (await bench.Import("proxmox", Site(), "--vms-only")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_an_import_into_an_existing_cluster_says_that_a_stopped_guest_will_be_started()
    {
        Assert.DoesNotContain("will start it", (await bench.Import("proxmox", Site())).Error, StringComparison.Ordinal);
        Assert.Contains("will start it", (await bench.Import("proxmox", Site(), "--vms-only")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_whole_site_becomes_a_configuration()
    {
        var (code, text, error) = await bench.Import("proxmox", Site());
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("""
              vms {
                # 101 in Proxmox VE, called mail there.
                mail {
                  driver = proxmox
                  priority = 890
                  # Its memory follows its hypervisor, and was 4208M.
                  hosts = [ celestia, luna ]
                  after = [ lists-example-org ]
                  definition = "101"
                }

                # 102 in Proxmox VE, called Lists.example.org there.
                lists-example-org {
                  driver = proxmox
                  priority = 900
                  # Its memory follows its hypervisor, and was 2152M.
                  hosts = [ luna, celestia ]
                  definition = "102"
                }
              }
            """.ReplaceLineEndings("\n"), text, StringComparison.Ordinal);
        Assert.Contains(
            "DIR/pve/nodes/celestia/qemu-server/101.conf:7: changed: mail: "
            + "ActorHa starts it, not its host at boot: onboot is set to 0 while the VM is managed",
            error, StringComparison.Ordinal);
        Assert.Contains("DIR/pve/nodes/celestia/qemu-server/101.conf:9: left out: up=30 of mail", error, StringComparison.Ordinal);
        Assert.Contains("DIR/pve/nodes/luna/qemu-server/900.conf:2: left out: debian (900) is a template", error, StringComparison.Ordinal);
        Assert.Contains("changed: lists-example-org was not started with its host", error, StringComparison.Ordinal);
        Assert.Equal("OK: ppnrw, 2 hosts, 1 witness, 2 virtual machines", await bench.Check(text));
    }

    /// <summary>An address stands in each member's part, and the cluster's name too: a person fills in each once.</summary>
    [Fact]
    public async Task Config_check_names_each_gap_once_from_the_first_line_to_the_last()
    {
        var (_, _, report) = await bench.Import("proxmox", Site(), "--output", bench.At("site.conf"));
        Assert.EndsWith("to be filled in (FILL_IN): 8\n", report, StringComparison.Ordinal);
        var (code, _, error) = await new Run().Of(["config", "check", bench.At("site.conf")]);
        Assert.Equal(ExitCodes.Bad, code);
        Assert.EndsWith($"actorha: 8 errors in {bench.At("site.conf")}\n", error, StringComparison.Ordinal);
        var lines = error.Split('\n').SkipLast(2)
            .Select(l => int.Parse(l[(bench.At("site.conf").Length + 1)..].Split(':')[0], CultureInfo.InvariantCulture))
            .ToList();
        Assert.Equal(lines.Order(), lines);
    }

    [Theory]
    [InlineData("scsi1: fast:vm-101-disk-1,size=8G", "scsi1 is on fast, which is local to one host")]
    [InlineData("scsi1: own:vm-101-disk-1,size=8G", "scsi1 is on own, which is local to one host")]
    [InlineData("hostpci0: 0000:06:00.0,pcie=1", "a device of the host is passed through to it (hostpci0)")]
    [InlineData("usb0: host=1234:5678", "a device of the host is passed through to it (usb0)")]
    [InlineData("serial0: /dev/ttyS0", "the port /dev/ttyS0 is passed through to it (serial0)")]
    public async Task A_local_resource_binds_a_vm_to_its_host(string line, string why)
    {
        var (_, text, error) = await bench.Import("proxmox", Site($"{line}\n{Mail}"));
        Assert.Contains("failover = no\n      hosts = [ celestia ]\n", text, StringComparison.Ordinal);
        Assert.Contains($"101.conf:1: unsafe: mail: {why}: it cannot start on another host", error, StringComparison.Ordinal);
        Assert.Equal("OK: ppnrw, 2 hosts, 1 witness, 2 virtual machines", await bench.Check(text));
    }

    [Theory]
    [InlineData(
        "ide2: local:iso/debian-12.iso,media=cdrom",
        "ide2 holds local:iso/debian-12.iso, so only one host can start it: qm set 101 --ide2 none,media=cdrom")]
    [InlineData("scsi1: /dev/sdb", "scsi1 is /dev/sdb: it must be the same disk on each host")]
    [InlineData("scsi1: nas:101/disk.qcow2", "scsi1 is on nas, and storage.cfg has no nas: the VM cannot start on any host")]
    [InlineData("scsi1: san:vm-101-disk-1,cache=writeback", "scsi1 has cache=writeback")]
    [InlineData("scsi1: others:101/disk.qcow2", "mail: scsi1 is on others, which storage.cfg does not give to luna")]
    [InlineData("hostpci0: mapping=card", "the device card must be mapped on each host")]
    [InlineData("lock: suspended", "mail: its memory was saved, and is lost when ActorHa starts it: qm start 101 before you apply")]
    [InlineData("lock: backup", "mail is locked (backup): it cannot start until the lock is released, or you run qm unlock 101")]
    public async Task Risky_settings_are_reported(string line, string danger)
    {
        var (_, text, error) = await bench.Import("proxmox", Site($"{line}\n{Mail}"));
        Assert.Contains("hosts = [ celestia, luna ]", text, StringComparison.Ordinal);
        Assert.Contains("101.conf:1: unsafe: ", error, StringComparison.Ordinal);
        Assert.Contains(danger, error, StringComparison.Ordinal);
    }

    /// <summary>The next start may be its recovery: the other host must have room for that.</summary>
    [Theory]
    [InlineData("8192", "8320M")]
    [InlineData("1024", "4208M")]
    public async Task Memory_that_waits_for_the_next_start_is_planned_with(string pending, string planned)
    {
        const string snapshot = "[before-upgrade]";
        var waiting = Mail.Replace(snapshot, $"[PENDING]\ncores: 4\nmemory: {pending}\n\n{snapshot}", StringComparison.Ordinal);
        var (_, text, error) = await bench.Import("proxmox", Site(waiting));
        Assert.Contains($"      # Its memory follows its hypervisor, and was {planned}.\n", text, StringComparison.Ordinal);
        Assert.Contains("101.conf:11: changed: mail: pending changes take effect at its next start", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("usb0: spice")]
    [InlineData("serial0: socket")]
    [InlineData("ide2: none,media=cdrom")]
    [InlineData("# hostpci0: 0000:06:00.0")]
    [InlineData("unused0: fast:vm-101-disk-9")]
    [InlineData("scsi1: both:101/disk.qcow2")]
    public async Task Settings_that_bind_a_vm_to_no_host_are_not_reported_as_unsafe(string line)
    {
        var (_, text, error) = await bench.Import("proxmox", Site($"{line}\n{Mail}"));
        Assert.DoesNotContain("failover = no", text, StringComparison.Ordinal);
        Assert.DoesNotContain("101.conf:1: unsafe", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_vm_under_proxmox_ha_is_reported_with_the_fix()
    {
        var site = Site();
        bench.File("pve/ha/resources.cfg", "vm: 101\n\tgroup nights\n\tmax_restart 2\n\tstate started\n\nct: 200\n\tstate started\n");
        bench.File("pve/ha/groups.cfg", "group: nights\n\tnodes celestia:1,luna:2\n\tnofailback 1\n");
        var (_, text, error) = await bench.Import("proxmox", site);
        Assert.Contains(
            "DIR/pve/ha/resources.cfg:1: unsafe: mail: Proxmox VE's HA also manages it, and only one HA manager may: run "
            + "ha-manager remove vm:101",
            error, StringComparison.Ordinal);
        Assert.Contains(
            "hosts = [ luna, celestia ]\n      after = [ lists-example-org ]\n      max-restarts = 2\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ha_rules_of_newer_versions_set_the_placement()
    {
        var site = Site();
        bench.File("pve/ha/resources.cfg", "vm: 101\n\tstate started\n");
        const string moon = "node-affinity: moon\n\tnodes luna\n\tresources vm:101,vm:102\n\tstrict 1\n";
        const string apart = "resource-affinity: apart\n\taffinity negative\n\tresources vm:101,vm:102\n";
        bench.File("pve/ha/rules.cfg", $"{moon}\n{apart}");
        var (_, text, error) = await bench.Import("proxmox", site);
        Assert.Contains("failover = no\n      hosts = [ luna ]\n", text, StringComparison.Ordinal);
        Assert.Contains("rules.cfg:6: imported: mail, lists-example-org must run apart", error, StringComparison.Ordinal);
    }

    /// <summary>Nothing here needs it: one more copy would be one more that can be found.</summary>
    [Fact]
    public async Task A_cloud_init_password_stays_where_it_is()
    {
        var site = Site($"cipassword: $5$fluttershy\nfluttershy is our password\n{Mail}");
        var (_, text, error) = await bench.Import("proxmox", site, "--secrets", bench.At("s"));
        Assert.DoesNotContain("fluttershy", text + error, StringComparison.Ordinal);
        Assert.Contains("101.conf:1: left out: the cloud-init password of mail: it stays in Proxmox VE", error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(bench.At("s")));
    }

    [Fact]
    public async Task A_cluster_conf_of_its_early_versions_tells_hosts_fencing_and_domains()
    {
        var site = Site();
        bench.File("pve/cluster.conf", """
            <cluster name="harmony" config_version="7">
              <fencedevices>
                <fencedevice agent="fence_intelmodular" name="ims" ipaddr="192.0.2.2" login="u" passwd="starlight" snmp_version="3"/>
              </fencedevices>
              <clusternodes>
                <clusternode name="celestia" nodeid="1"><fence><method name="1"><device name="ims" port="1"/></method></fence></clusternode>
                <clusternode name="luna" nodeid="2"><fence><method name="1"><device name="ims" port="2"/></method></fence></clusternode>
              </clusternodes>
              <rm>
                <failoverdomains><failoverdomain name="d" ordered="1" restricted="1"><failoverdomainnode name="luna" priority="1"/>
                  <failoverdomainnode name="celestia" priority="2"/></failoverdomain></failoverdomains>
                <pvevm vmid="101" domain="d"/>
              </rm>
            </cluster>
            """);
        var (code, text, error) = await bench.Import("proxmox", site);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("fencing = [ { device = ims, plug = 2 } ]", text, StringComparison.Ordinal);
        Assert.Contains("    mail {\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "hosts = [ luna, celestia ]\n      after = [ lists-example-org ]\n      definition = \"101\"",
            text,
            StringComparison.Ordinal);
        Assert.DoesNotContain("vm-101", text, StringComparison.Ordinal);
        Assert.DoesNotContain("starlight", text + error, StringComparison.Ordinal);
        Assert.Equal("OK: harmony, 2 hosts, 1 witness, 2 virtual machines", await bench.Check(text));
    }

    [Fact]
    public async Task The_name_and_members_of_the_proxmox_cluster_are_imported()
    {
        var site = Site();
        bench.File("pve/cluster.conf", "left behind by an upgrade");
        bench.File("pve/nodes/sombra/qemu-server/103.conf", "name: old\nmemory: 512\n");
        bench.File("pve/corosync.conf", """
            nodelist {
              node {
                name: celestia
                nodeid: 1
                ring0_addr: 192.0.2.11
              }
              node {
                ring0_addr: luna.example.org
                ring1_addr: 2001:db8::12
                name: luna
              }
            }
            totem {
              cluster_name: Harmony
              version: 2
            }
            """);
        var (_, text, error) = await bench.Import("proxmox", site);
        Assert.Contains("  name = harmony\n", text, StringComparison.Ordinal);
        Assert.DoesNotContain("sombra {", text, StringComparison.Ordinal);
        Assert.Contains("left out: the node sombra, which is no longer a member of the cluster", error, StringComparison.Ordinal);
        Assert.Contains("celestia { heartbeat = \"192.0.2.11:7411\", etcd = \"https://192.0.2.11:2379\" }", text, StringComparison.Ordinal);
        const string second = "luna { heartbeat = \"[2001:db8::12]:7411\", etcd = \"https://[2001:db8::12]:2379\" }";
        Assert.Contains(second, text, StringComparison.Ordinal);
        Assert.Contains("corosync.conf:7: imported: the address 2001:db8::12 of luna", error, StringComparison.Ordinal);
        Assert.DoesNotContain("the address of", error, StringComparison.Ordinal);
        Assert.Equal("OK: harmony, 2 hosts, 1 witness, 3 virtual machines", await bench.Check(text));
    }

    private const string TwoNodes = """
        totem {
          interface {
            linknumber: 0
          }
          cluster_name: harmony
        }
        nodelist {
          node {
            name: celestia
            ring0_addr: 192.0.2.11
          }
          node {
            name: luna
            ring0_addr: 192.0.2.12
          }
        }
        """;

    /// <summary>A copy of /etc/pve may lack the folder of a node without virtual machines.</summary>
    [Theory]
    [InlineData("pve")]
    [InlineData("pve/nodes/celestia/qemu-server/101.conf", "pve/corosync.conf", "pve/storage.cfg")]
    public async Task A_member_without_virtual_machines_is_a_host_too(params string[] sources)
    {
        bench.File("pve/nodes/celestia/qemu-server/101.conf", Mail);
        bench.File("pve/storage.cfg", Storages);
        bench.File("pve/corosync.conf", TwoNodes);
        var (code, text, _) = await bench.Import(["proxmox", .. sources.Select(bench.At)]);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("hosts = [ celestia, luna ]", text, StringComparison.Ordinal);
        Assert.DoesNotContain("FILL_IN_HOST", text, StringComparison.Ordinal);
        Assert.Equal("OK: harmony, 2 hosts, 1 witness, 1 virtual machine", await bench.Check(text));
    }

    /// <summary>A list of one would keep it from every other host for good.</summary>
    [Fact]
    public async Task Where_one_host_is_known_a_vm_is_not_bound_to_it()
    {
        Site();
        var (_, text, _) = await bench.Import("proxmox", bench.At("pve/nodes/celestia"), bench.At("pve/storage.cfg"));
        Assert.Contains("    celestia {\n", text, StringComparison.Ordinal);
        Assert.DoesNotContain("hosts = [", text, StringComparison.Ordinal);
    }

    /// <summary>Its VMs start only where the member is found as a node.</summary>
    [Fact]
    public async Task A_node_name_may_differ_from_its_host_name_only_in_case()
    {
        const string tooLong = "a-node-with-a-name-of-35-characters";
        bench.File("pve/nodes/PVE1/qemu-server/101.conf", Mail);
        bench.File($"pve/nodes/{tooLong}/qemu-server/102.conf", "name: lists\n");
        var (_, text, error) = await bench.Import("proxmox", bench.At("pve"));
        Assert.Contains("    pve1 {\n", text, StringComparison.Ordinal);
        Assert.Contains("PVE1:1: changed: the node PVE1 is the host pve1", error, StringComparison.Ordinal);
        Assert.Contains($"{tooLong}:1: unsafe: the node {tooLong} is called {tooLong[..32]}, and cannot start VMs", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_single_vm_file_can_be_imported()
    {
        var file = bench.File("101.conf", Mail.ReplaceLineEndings("\r\n"));
        var (code, text, _) = await bench.Import("proxmox", file);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("definition = \"101\"", text, StringComparison.Ordinal);
        Assert.DoesNotContain("hosts = [", text, StringComparison.Ordinal);
        Assert.Equal("OK: ppnrw, 2 hosts, 1 witness, 1 virtual machine", await bench.Check(text));
    }

    [Theory]
    [InlineData("mail.conf", Mail, "found the name mail.conf, expected VMID.conf, as 101.conf")]
    [InlineData("101.conf", "", "found no settings, expected the configuration of a virtual machine")]
    [InlineData("101.conf", "name: a\nmemory: much", "101.conf:2:1: found memory: much, expected a number of MiB")]
    [InlineData("resources.cfg", "\tstate started", "resources.cfg:1:1: found an indented line, expected \"kind: name\"")]
    public async Task A_file_that_is_no_proxmox_configuration_is_refused(string name, string text, string error)
    {
        var (code, _, said) = await bench.Import("proxmox", bench.File(name, text));
        Assert.Equal(ExitCodes.Bad, code);
        Assert.Contains(error, said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_empty_folder_is_refused_with_what_it_may_mean()
    {
        Directory.CreateDirectory(bench.At("pve"));
        var (code, _, error) = await bench.Import("proxmox", bench.At("pve"));
        Assert.Equal(ExitCodes.Bad, code);
        Assert.Contains("without quorum, or with pve-cluster stopped, /etc/pve is empty", error, StringComparison.Ordinal);
    }
}
