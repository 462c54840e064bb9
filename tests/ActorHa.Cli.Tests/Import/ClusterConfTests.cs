using System.Text;

namespace ActorHa.Cli.Tests.Import;

/// <summary>Files cluster.conf as administrators have them.</summary>
public sealed class ClusterConfTests : IDisposable
{
    /// <summary>Two blades in one chassis, without services yet.</summary>
    private const string Blades = """
        <?xml version="1.0"?>
        <cluster name="harmony" config_version="12">
          <cman keyfile="/var/lib/pve-cluster/corosync.authkey"/>
          <fencedevices>
            <fencedevice agent="fence_intelmodular" name="chassis" ipaddr="192.0.2.2" login="fencer" passwd="moonlight"
                         snmp_version="3" snmp_auth_prot="SHA" snmp_sec_level="authNoPriv"/>
          </fencedevices>
          <clusternodes>
            <clusternode name="celestia" nodeid="1" votes="1">
              <fence><method name="1"><device name="chassis" port="1"/></method></fence>
            </clusternode>
            <clusternode name="luna" nodeid="2" votes="1">
              <fence><method name="1"><device name="chassis" port="2"/></method></fence>
            </clusternode>
          </clusternodes>
          <rm/>
        </cluster>
        """;

    private readonly ImportBench bench = new();

    public void Dispose() => bench.Dispose();

    [Fact]
    public async Task Two_blades_and_their_chassis_become_a_configuration()
    {
        var (code, text, error) = await bench.Import("cluster-conf", bench.File("cluster.conf", Blades));
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Equal("""
            # Imported from a cluster.conf.
            # FILL_IN marks required values that the input did not contain; actorha config check FILE lists them.
            cluster {
              name = harmony

              devices {
                chassis {
                  driver = modular-server
                  address = 192.0.2.2
                  user = fencer
                  auth = SHA
                  level = authNoPriv
                }
              }

              hosts {
                # memory: the total available to VMs. Reserve about 2G for the host itself, and the limit of ZFS's cache.
                celestia {
                  memory = FILL_IN
                  fencing = [ { device = chassis, plug = 1 } ]
                }
                luna {
                  memory = FILL_IN
                  fencing = [ { device = chassis, plug = 2 } ]
                }
              }

              # A small separate machine that provides quorum when one of two hosts fails.
              witnesses = [ witness ]

              vms {
              }
            }

            # Settings of each member: addresses, certificates and passwords (docs/install-by-hand.md).
            # Each address has one placeholder: sed -i s/FILL_IN_CELESTIA_ADDRESS/192.0.2.1/g FILE fills it in.
            members {
              celestia {
                name = celestia
                cluster = harmony
                heartbeat { listen = "FILL_IN_CELESTIA_ADDRESS:7411" }
                peers {
                  luna { heartbeat = "FILL_IN_LUNA_ADDRESS:7411", etcd = "https://FILL_IN_LUNA_ADDRESS:2379" }
                  witness { heartbeat = "FILL_IN_WITNESS_ADDRESS:7411", etcd = "https://FILL_IN_WITNESS_ADDRESS:2379" }
                }
                etcd {
                  endpoint = "https://FILL_IN_CELESTIA_ADDRESS:2379"
                  ca-file = "/etc/actorha/tls/ca.crt"
                  certificate-file = "/etc/actorha/tls/member.crt"
                  key-file = "/etc/actorha/tls/member.key"
                }
                secrets {
                  chassis-password-file = "/etc/actorha/chassis.password"
                }
              }

              luna {
                name = luna
                cluster = harmony
                heartbeat { listen = "FILL_IN_LUNA_ADDRESS:7411" }
                peers {
                  celestia { heartbeat = "FILL_IN_CELESTIA_ADDRESS:7411", etcd = "https://FILL_IN_CELESTIA_ADDRESS:2379" }
                  witness { heartbeat = "FILL_IN_WITNESS_ADDRESS:7411", etcd = "https://FILL_IN_WITNESS_ADDRESS:2379" }
                }
                etcd {
                  endpoint = "https://FILL_IN_LUNA_ADDRESS:2379"
                  ca-file = "/etc/actorha/tls/ca.crt"
                  certificate-file = "/etc/actorha/tls/member.crt"
                  key-file = "/etc/actorha/tls/member.key"
                }
                secrets {
                  chassis-password-file = "/etc/actorha/chassis.password"
                }
              }

              witness {
                name = witness
                cluster = harmony
                role = witness
                heartbeat { listen = "FILL_IN_WITNESS_ADDRESS:7411" }
                peers {
                  celestia { heartbeat = "FILL_IN_CELESTIA_ADDRESS:7411", etcd = "https://FILL_IN_CELESTIA_ADDRESS:2379" }
                  luna { heartbeat = "FILL_IN_LUNA_ADDRESS:7411", etcd = "https://FILL_IN_LUNA_ADDRESS:2379" }
                }
                etcd {
                  endpoint = "https://FILL_IN_WITNESS_ADDRESS:2379"
                  ca-file = "/etc/actorha/tls/ca.crt"
                  certificate-file = "/etc/actorha/tls/member.crt"
                  key-file = "/etc/actorha/tls/member.key"
                }
                secrets {
                  chassis-password-file = "/etc/actorha/chassis.password"
                }
              }
            }

            """.ReplaceLineEndings("\n"), text);
        Assert.Equal("""
            DIR/cluster.conf:2: imported: the cluster harmony, version 12
            DIR/cluster.conf:5: imported: the chassis chassis, by the driver modular-server
            DIR/cluster.conf:9: imported: the host celestia, fenced by chassis 1
            DIR/cluster.conf:12: imported: the host luna, fenced by chassis 2
            DIR/cluster.conf:5: changed: password of chassis is a secret, left out: --secrets DIR would keep it in a file of its own; each member needs it as chassis-password-file
            DIR/cluster.conf:3: left out: <cman>: heartbeats, keys and votes are set in the member settings
            DIR/cluster.conf:9: left out: the address of celestia: not found in the input, so the members section has FILL_IN there
            DIR/cluster.conf:12: left out: the address of luna: not found in the input, so the members section has FILL_IN there
            actorha: 4 imported, 1 changed, 3 left out, 0 unsafe; to be filled in (FILL_IN): 5

            """.ReplaceLineEndings("\n"), error);
        Assert.Equal("OK: harmony, 2 hosts, 1 witness, 0 virtual machines", await bench.Check(text));
    }

    [Fact]
    public async Task Config_check_names_what_is_to_be_filled_in()
    {
        var site = bench.At("site.conf");
        await bench.Import("cluster-conf", bench.File("cluster.conf", Blades), "--output", site);
        var (code, _, error) = await new Run().Of(["config", "check", site]);
        Assert.Equal(ExitCodes.Bad, code);
        foreach (var key in new[] { "cluster.hosts.celestia.memory", "cluster.hosts.luna.memory" })
            Assert.Contains($"{key}: found FILL_IN, ", error, StringComparison.Ordinal);
        Assert.Matches("found \"FILL_IN_WITNESS_ADDRESS:7411\", .* \\(it appears in several places: fill in all of them\\)", error);
    }

    /// <summary>As editors of other systems save it, with what people write into it.</summary>
    [Theory]
    [InlineData("dos")]
    [InlineData("mac")]
    [InlineData("bom")]
    [InlineData("utf-16")]
    [InlineData("utf-16 without a mark")]
    [InlineData("latin-1")]
    [InlineData("re-saved")]
    [InlineData("windows")]
    [InlineData("namespace")]
    [InlineData("prefix")]
    [InlineData("comments")]
    public async Task Differently_saved_copies_of_a_cluster_conf_give_the_same_result(string how)
    {
        var noted = Blades.Replace("<rm/>", "<!-- für später -->\n  <rm/>", StringComparison.Ordinal);
        var bytes = how switch
        {
            "dos" => Encoding.UTF8.GetBytes(Blades.ReplaceLineEndings("\r\n")),
            "mac" => Encoding.UTF8.GetBytes(Blades.ReplaceLineEndings("\r")),
            "bom" => [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(noted)],
            "utf-16" => [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(noted)],
            "utf-16 without a mark" => Encoding.BigEndianUnicode.GetBytes(noted),
            "latin-1" => Encoding.Latin1.GetBytes(noted.Replace("\"1.0\"", "\"1.0\" encoding=\"ISO-8859-1\"", StringComparison.Ordinal)),
            "re-saved" => Encoding.UTF8.GetBytes(noted.Replace("\"1.0\"", "\"1.0\" encoding=\"ISO-8859-1\"", StringComparison.Ordinal)),
            "windows" => Encoding.Latin1.GetBytes(noted.Replace("\"1.0\"", "\"1.0\" encoding=\"windows-1252\"", StringComparison.Ordinal)),
            "namespace" => Encoding.UTF8.GetBytes(Blades.Replace("<cluster ", "<cluster xmlns=\"urn:example\" ", StringComparison.Ordinal)),
            "prefix" => Encoding.UTF8.GetBytes(Blades
                .Replace("<cluster ", "<c:cluster xmlns:c=\"urn:example\" ", StringComparison.Ordinal)
                .Replace("</cluster>", "</c:cluster>", StringComparison.Ordinal)),
            _ => Encoding.UTF8.GetBytes(
                "<!-- ours -->" + Blades.Replace("<?xml version=\"1.0\"?>", "", StringComparison.Ordinal) + "<!-- end -->"),
        };
        var clean = await bench.Import("cluster-conf", bench.File("cluster.conf", Blades));
        var read = await bench.Import("cluster-conf", bench.File("cluster.conf", bytes));
        Assert.Equal((ExitCodes.Ok, clean.Out), (read.Code, read.Out));
    }

    [Theory]
    [InlineData("", "1:1: found text that is not XML, expected <cluster> of a cluster.conf")]
    [InlineData("hello", "1:1: found text, expected XML, which begins with <")]
    [InlineData("<domain/>", "1:2: found <domain>, expected <cluster> of a cluster.conf")]
    [InlineData("<cluster name='a'/>", "1:2: found no <clusternode>, expected the hosts of the cluster in <clusternodes>")]
    [InlineData("<cluster/>\n<cluster/>", "2:2: found content after the root element, expected <cluster> of a cluster.conf")]
    [InlineData(
        "<cluster>\n<a></cluster>",
        "2:6: found XML that cannot be read: The 'a' start tag on line 2 position 2 does not match the end tag of 'cluster', "
        + "expected well-formed XML")]
    [InlineData("<!DOCTYPE cluster [<!ENTITY a 'b'>]>\n<cluster name='&a;'/>", "found a document type (<!DOCTYPE), expected none")]
    [InlineData("<!DOCTYPE cluster SYSTEM 'file:///etc/hostname'><cluster/>", "found a document type (<!DOCTYPE), expected none")]
    [InlineData("<cluster name='&own;'/>", "found XML that cannot be read: Reference to undeclared entity '…', expected well-formed XML")]
    public async Task A_file_that_is_no_cluster_conf_is_refused_with_the_position(string text, string error)
    {
        var (code, output, said) = await bench.Import("cluster-conf", bench.File("cluster.conf", text));
        Assert.Equal((ExitCodes.Bad, ""), (code, output));
        Assert.StartsWith("DIR/cluster.conf:", said, StringComparison.Ordinal);
        Assert.Contains(error, said, StringComparison.Ordinal);
        Assert.EndsWith("actorha: nothing was imported\n", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_corosync_conf_is_sent_to_where_it_is_read()
    {
        var (code, _, error) = await bench.Import("cluster-conf", bench.File("corosync.conf", "totem {\n}\n"));
        Assert.Equal(ExitCodes.Bad, code);
        Assert.Contains("found a corosync.conf, expected a cluster.conf (actorha import proxmox reads", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_older_code_page_that_is_not_named_is_not_guessed()
    {
        var bytes = Encoding.Latin1.GetBytes("<?xml version=\"1.0\"?>\n<!-- für -->" + Blades);
        var (code, _, error) = await bench.Import("cluster-conf", bench.File("cluster.conf", bytes));
        Assert.Equal(ExitCodes.Bad, code);
        Assert.StartsWith(
            "DIR/cluster.conf:2:7: found XML that cannot be read: Invalid character in the given encoding",
            error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_empty_line_before_the_declaration_is_refused_with_its_place_and_cause()
    {
        var (code, _, error) = await bench.Import("cluster-conf", bench.File("cluster.conf", $"\n{Blades}"));
        Assert.Equal(ExitCodes.Bad, code);
        Assert.Matches("^DIR/cluster.conf:2:.*declaration must be the first", error);
    }

    [Fact]
    public async Task Too_deep_and_too_long_is_refused_quickly()
    {
        var deep = await bench.Import("cluster-conf", bench.File("deep", string.Concat(Enumerable.Repeat("<a>", 100_000))));
        Assert.Contains("expected at most 256 elements inside each other", deep.Error, StringComparison.Ordinal);
        var attributes = string.Join(' ', Enumerable.Range(0, 1001).Select(i => $"a{i}=''"));
        var wide = await bench.Import("cluster-conf", bench.File("wide", $"<a {attributes}/>"));
        Assert.Contains("found 1001 attributes, expected at most 1000 for one element", wide.Error, StringComparison.Ordinal);
        var large = await bench.Import("cluster-conf", bench.File("long", new string(' ', (4 << 20) + 1)));
        Assert.Contains("found a file of more than 4 MiB, expected a smaller one", large.Error, StringComparison.Ordinal);
    }

    /// <summary>Two controllers, then two power strips for two supplies each: off, off, on, on.</summary>
    [Fact]
    public async Task Several_methods_are_levels_and_what_proves_nothing_is_named()
    {
        var file = bench.File("cluster.conf", """
            <cluster name="Our Cluster" config_version="3">
              <cman two_node="1" expected_votes="1"/>
              <fence_daemon post_join_delay="6"/>
              <clusternodes>
                <clusternode name="node1.example.org" nodeid="1"><fence>
                  <method name="ipmi"><device name="ipmi" ipaddr="192.0.2.21" delay="15"/></method>
                  <method name="power">
                    <device name="strip-a" port="3" action="off"/><device name="strip-b" port="3" action="off"/>
                    <device name="strip-a" port="3" action="on"/><device name="strip-b" port="3" action="on"/>
                  </method>
                  <method name="person"><device name="human" nodename="node1"/></method>
                </fence></clusternode>
                <clusternode name="node2.example.org" nodeid="2"><fence>
                  <method name="ipmi"><device name="ipmi" ipaddr="192.0.2.22"/></method>
                </fence></clusternode>
              </clusternodes>
              <fencedevices>
                <fencedevice agent="fence_ipmilan" name="ipmi" login="admin" passwd="sun&quot;set" lanplus="1" privlvl="OPERATOR"/>
                <fencedevice agent="fence_apc" name="strip-a" ipaddr="192.0.2.31" login="apc" passwd_script="/root/say"/>
                <fencedevice agent="fence_apc" name="strip-b" ipaddr="192.0.2.32" login="apc" passwd="daybreak"/>
                <fencedevice agent="fence_manual" name="human"/>
              </fencedevices>
            </cluster>
            """);
        var (code, text, error) = await bench.Import("cluster-conf", file);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("  name = our-cluster\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "fencing = [ { device = ipmi-node1, plug = \"-\" }, [ { device = strip-a, plug = 3 }, { device = strip-b, plug = 3 } ] ]",
            text,
            StringComparison.Ordinal);
        Assert.Contains("options { ip = 192.0.2.21, lanplus = 1, privlvl = OPERATOR, username = admin }", text, StringComparison.Ordinal);
        Assert.DoesNotContain("daybreak", text + error, StringComparison.Ordinal);
        var unquoted = (text + error).Replace("\"", "", StringComparison.Ordinal).Replace("\\", "", StringComparison.Ordinal);
        Assert.DoesNotContain("sunset", unquoted, StringComparison.Ordinal);
        Assert.Contains(
            "changed: two_node: it let both halves of a split cluster continue; ActorHa uses a witness to break the tie",
            error,
            StringComparison.Ordinal);
        Assert.Contains("left out: of ipmi-node1: delay (the journal already decides who fences", error, StringComparison.Ordinal);
        Assert.Contains(
            "unsafe: human (fence_manual) is left out of the fencing of node1: it is a manual confirmation",
            error,
            StringComparison.Ordinal);
        Assert.Contains("unsafe: strip-a: fence_apc reports off for a powered outlet", error, StringComparison.Ordinal);

        // What proves nothing stands there, and is refused until a person trusts it.
        Assert.Contains("strip-a, whose report of power off is not trusted", await bench.Check(text), StringComparison.Ordinal);
        var trusted = text.Replace("agent = fence_apc", "agent = fence_apc, trust-off = yes", StringComparison.Ordinal);
        Assert.Equal("OK: our-cluster, 2 hosts, 1 witness, 0 virtual machines", await bench.Check(trusted));
    }

    /// <summary>One of two power supplies that is left out would have a running host called off.</summary>
    [Fact]
    public async Task A_device_that_is_not_there_keeps_its_place_in_the_level()
    {
        var file = bench.File("cluster.conf", Blades.Replace("<device name=\"chassis\" port=\"1\"/>", """
            <device name="chassis" port="1"/><device name="strip" port="7"/>
            """, StringComparison.Ordinal));
        var (_, text, error) = await bench.Import("cluster-conf", file);
        Assert.Contains("fencing = [ [ { device = chassis, plug = 1 }, { device = FILL_IN, plug = 7 } ] ]", text, StringComparison.Ordinal);
        Assert.Contains("unsafe: celestia is fenced by strip, which <fencedevices> does not have", error, StringComparison.Ordinal);
        Assert.Contains("device: found FILL_IN, expected one of chassis", await bench.Check(text), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failover_domains_become_lists_of_hosts()
    {
        var file = bench.File("cluster.conf", Blades.Replace("<rm/>", """
            <rm>
                <failoverdomains>
                  <failoverdomain name="by-the-moon" ordered="1" restricted="0" nofailback="1">
                    <failoverdomainnode name="celestia" priority="2"/><failoverdomainnode name="luna" priority="1"/>
                  </failoverdomain>
                  <failoverdomain name="gone" restricted="1"><failoverdomainnode name="sombra" priority="1"/></failoverdomain>
                  <failoverdomain name="sun-only" restricted="1"><failoverdomainnode name="celestia" priority="1"/></failoverdomain>
                </failoverdomains>
                <resources><vm name="night" domain="by-the-moon" recovery="relocate"/></resources>
                <pvevm vmid="101" autostart="1" domain="by-the-moon" max_restarts="2" restart_expire_time="600"/>
                <pvevm vmid="103" domain="gone"/>
                <pvevm vmid="102" autostart="0" domain="sun-only" depend="pvevm:101"/>
                <service name="evening"><vm ref="night"/></service>
                <vm name="old" hypervisor="xen" path="/etc/xen"/>
                <service name="web"><ip address="192.0.2.80"/><script name="httpd" file="/etc/init.d/httpd"/></service>
              </rm>
            """, StringComparison.Ordinal));
        var (code, text, error) = await bench.Import("cluster-conf", file);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("""
                vm-101 {
                  driver = proxmox
                  hosts = [ luna, celestia ]
                  max-restarts = 2
                  steady-after = 10m
                  definition = "101"
                }
            """.ReplaceLineEndings("\n"), text, StringComparison.Ordinal);
        Assert.Contains("failover = no\n      hosts = [ celestia ]\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "driver = libvirt\n      hosts = [ luna, celestia ]\n      max-restarts = 0\n    }",
            text,
            StringComparison.Ordinal);
        Assert.Contains("vm-103 {\n      driver = proxmox\n      hosts = [ FILL_IN ]\n", text, StringComparison.Ordinal);
        Assert.Contains("left out: sombra, which is not a host of this cluster", error, StringComparison.Ordinal);
        Assert.Contains("changed: sun-only: VMs do not fail back automatically", error, StringComparison.Ordinal);
        Assert.DoesNotContain("by-the-moon: VMs do not fail back", error, StringComparison.Ordinal);
        Assert.Contains("left out: depend = pvevm:101 of vm-102", error, StringComparison.Ordinal);
        Assert.Contains("changed: vm-102 was only started manually", error, StringComparison.Ordinal);
        Assert.Contains("left out: old: a virtual machine of Xen", error, StringComparison.Ordinal);
        Assert.Contains("left out: <service> web: ActorHa runs virtual machines", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Secrets_go_into_files_of_their_own()
    {
        var file = bench.File("cluster.conf", Blades);
        var folder = bench.At("secrets");
        var (code, text, error) = await bench.Import("cluster-conf", file, "--secrets", folder);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Equal("moonlight\n", await File.ReadAllTextAsync(Path.Combine(folder, "chassis-password")));
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Combine(folder, "chassis-password")));
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(folder));
        }
        Assert.DoesNotContain("moonlight", text + error, StringComparison.Ordinal);
        Assert.Contains(
            "is a secret, in DIR/secrets/chassis-password; each member needs it as chassis-password-file",
            error,
            StringComparison.Ordinal);

        // Again: the same file is its own. Another secret is nobody's to replace, and nothing else is written then.
        Assert.Equal(ExitCodes.Ok, (await bench.Import("cluster-conf", file, "--secrets", folder)).Code);
        await File.WriteAllTextAsync(Path.Combine(folder, "chassis-password"), "another");
        var refused = await bench.Import("cluster-conf", file, "--secrets", folder, "--output", bench.At("site.conf"));
        Assert.Equal(ExitCodes.Bad, refused.Code);
        Assert.Contains(
            "DIR/secrets/chassis-password:1:1: found a file with another secret, expected none",
            refused.Error,
            StringComparison.Ordinal);
        Assert.False(File.Exists(bench.At("site.conf")));
    }

    [Fact]
    public async Task A_file_that_is_there_is_not_written_over()
    {
        var file = bench.File("cluster.conf", Blades);
        var (code, _, error) = await bench.Import("cluster-conf", file, "--output", file);
        Assert.Equal(ExitCodes.Bad, code);
        Assert.Contains("found an existing file, expected a new one", error, StringComparison.Ordinal);
        Assert.Equal(Blades, await File.ReadAllTextAsync(file));
    }

    [Fact]
    public async Task An_output_that_cannot_be_written_is_reported()
    {
        var file = bench.File("cluster.conf", Blades);
        var (code, _, error) = await bench.Import("cluster-conf", file, "--output", bench.At("no/such/folder"));
        Assert.Equal(ExitCodes.NoAnswer, code);
        Assert.StartsWith("actorha: the result cannot be written: ", error, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Bad, (await bench.Import("cluster-conf", file, "--output", "")).Code);
    }

    /// <summary>Where a quotation mark is missing, the parser stumbles over the password itself.</summary>
    [Fact]
    public async Task An_error_beside_a_password_does_not_tell_it()
    {
        string[] all =
        [
            "passwd=moonlight",
            "passwd=\"moonlight",
            "passwd=\"a\"moonlight\"",
            "passwd=\"a&moonlight;\"",
            "passwd=\"a\" moonlight=",
        ];
        foreach (var broken in all)
        {
            var (code, _, error) = await bench.Import(
                "cluster-conf",
                bench.File("cluster.conf", Blades.Replace("passwd=\"moonlight\"", broken, StringComparison.Ordinal)));
            Assert.Equal(ExitCodes.Bad, code);
            Assert.DoesNotContain("moonlight", error, StringComparison.Ordinal);
        }
    }
}
