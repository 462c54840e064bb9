using ActorHa.Configuration;
using ActorHa.Hocon;

namespace ActorHa.Configuration.Tests;

/// <summary>Contradictions that cost a disk or a recovery are found before that, and what is in force with them goes on.</summary>
public sealed class DoubtsTests
{
    private const string Head = """
        cluster { name = c, witnesses = [ w ], hosts { a { memory = 4G, fencing = [] }, b { memory = 2G, fencing = [] } }

        """;

    [Fact]
    public void Two_blocks_of_one_name_in_one_file_are_a_copy_whose_name_was_not_changed()
    {
        var read = Read("vms {\n mail { memory = 1G, definition = [ x ] }\n mail { memory = 1G, definition = [ y ] }\n} }");
        Assert.Equal(
            "c.conf:4:2: cluster.vms.mail: found the name twice, lines 3 and 4, expected a name for each (the two blocks would be merged)",
            Assert.Single(read.Faults).ToString());
        Assert.Empty(read.Warnings);
    }

    /// <summary>Both are there to add to a block on purpose, and so is a reference.</summary>
    [Fact]
    public void Dotted_keys_references_and_included_files_add_to_a_block()
    {
        const string block = "vms { mail { memory = 1G, definition = [ x ] } } }\n";
        Assert.Empty(Read(block + "cluster.vms.mail.priority = 3\ncluster.vms.mail { priority = 4 }").Faults);
        Assert.Empty(Read(block + "cluster { vms { lists = ${cluster.vms.mail}\n lists { priority = 4 } } }").Faults);
        var sources = new HoconSources(_ => "cluster { vms { mail { priority = 3 } } }", _ => null, true);
        var document = HoconDocument.Parse(Head + block + "include \"more.conf\"", "c.conf", sources);
        Assert.Empty(ClusterConfigReader.Read(document).Doubts.Faults);
    }

    [Theory]
    [InlineData(
        "memory = 1G\n memory = 2G, definition = [ x ]",
        "cluster.vms.mail.memory: found the key twice, lines 2 and 3, expected it once (only the later one is used)")]
    [InlineData("memory = 1G, definition = [ \"-m\", \"2G\" ]", "found -m 2G, memory = 1G, expected memory that holds the whole guest")]
    [InlineData(
        "memory = 3G, definition = [ x ]",
        "cluster.vms.mail.memory: found 3G, which only a has, expected a second host, or failover = no")]
    [InlineData(
        "memory = 1G, hosts = [ b ], definition = [ x ]",
        "cluster.vms.mail.hosts: found only b, expected a second host, or failover = no")]
    [InlineData("memory = 1G, definition = [ \"-m 512\" ]", "found \"-m 512\", expected the option and its value as separate strings")]
    [InlineData("memory = 1G, definition = [ /usr/bin/kvm, \"-m\", \"512\" ]", "found /usr/bin/kvm, expected only the program's arguments")]
    [InlineData("memory = 1G, definition = [ \"-append\", \"-v quiet\", \"-hda\", \"/srv/my disk\" ]", null)]
    [InlineData("memory = 1G, definition = [ \"-vnc\", \":1\" ]", "found -vnc :1, which lists has too")]
    [InlineData("memory = 1G, definition = [ \"-nic\", \"user,hostfwd=tcp::2222-:22\" ]", "found hostfwd=tcp::2222, which lists has too")]
    [InlineData("memory = 1G, definition = [ \"-qmp\", \"unix:/tmp/qmp,server=on,wait=off\" ]", "found unix:/tmp/qmp, which lists has too")]
    [InlineData(
        "memory = 3G, failover = no, hosts = [ a ], definition = [ \"-m\", \"3G\", \"-vnc\", \":2\", \"-qmp\", \"unix:{run}/qmp,server\" ]",
        null)]
    public void What_may_be_meant_is_a_warning(string mail, string? warning)
    {
        const string lists = "lists { memory = 1G, definition = [ \"-vnc\", \":1\", "
            + "\"-nic\", \"user,hostfwd=tcp::2222-:23\", \"-qmp\", \"unix:/tmp/qmp,server=on\" ] }";
        var read = Read($"vms {{ {lists}, mail {{ {mail} }} }} }}");
        Assert.Empty(read.Faults);
        if (warning is null) Assert.Empty(read.Warnings);
        else Assert.Contains(warning, Assert.Single(read.Warnings).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("memory = 4096, definition = [ \"-m\", \"4096\" ]")]
    [InlineData("memory = 1G, hosts = [ a, d ], definition = [ x ]")]
    public void An_invalid_value_gets_no_additional_warning(string mail)
    {
        var read = ClusterConfigReader.Parse($"{Head} vms {{ mail {{ {mail} }} }} }}", "c.conf");
        Assert.Single(read.Errors);
        Assert.Empty(read.Doubts.Warnings);
    }

    /// <summary>The name server is mostly one of the virtual machines that are to be recovered.</summary>
    [Theory]
    [InlineData("pdu.example.org", true)]
    [InlineData("192.0.2.7", false)]
    public void A_fence_device_that_needs_a_name_server_is_a_warning(string address, bool warns)
    {
        var read = Read($"devices {{ pdu {{ driver = fence-agent, agent = fence_apc_snmp, options {{ ip = \"{address}\" }} }} }} }}");
        const string warning = "cluster.devices.pdu.options.ip: found pdu.example.org";
        Assert.Equal(warns, read.Warnings.Any(w => w.ToString().Contains(warning, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("[fd00:41::2]:1161", true)]
    [InlineData("[fd00:41::2]:161", false)]
    [InlineData("fd00:41::2:1161", false)]
    public void A_port_behind_the_address_of_a_chassis_is_not_dropped_silently(string address, bool warns)
    {
        var read = Read($"devices {{ ims {{ driver = modular-server, user = u, address = \"{address}\" }} }} }}");
        Assert.Equal(warns, read.Warnings.Any(w => w.ToString().Contains("the chassis is contacted on port 161", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("-nic bridge,br=vmbr0,model=virtio-net-pci", "QEMU's default MAC address 52:54:00:12:34:56 on vmbr0, which lists has too")]
    [InlineData("-device virtio-net-pci,netdev=n -netdev bridge,id=n,br=vmbr0", "default MAC address 52:54:00:12:34:56 on vmbr0")]
    [InlineData("-net nic -net bridge,br=vmbr0", "default MAC address 52:54:00:12:34:56 on vmbr0")]
    [InlineData("-nic user -nic bridge", "default MAC address 52:54:00:12:34:57 on br0")]
    [InlineData("-nic bridge,br=vmbr0,mac=52:54:00:00:00:0a", null)]
    [InlineData("-nic bridge,br=vmbr1", null)]
    [InlineData("-nic user -nic bridge,br=vmbr0", null)]
    public void Two_vms_with_the_default_mac_address_on_a_bridge_are_a_warning(string mail, string? warning)
    {
        static string Vm(string name, string arguments) =>
            $"{name} {{ memory = 1G, definition = [ {string.Join(", ", arguments.Split(' ').Select(a => $"\"{a}\""))} ] }}";
        var read = Read($"vms {{ {Vm("lists", "-nic bridge,br=vmbr0 -nic bridge,br=br0")}, {Vm("mail", mail)} }} }}");
        Assert.Empty(read.Faults);
        if (warning is null) Assert.Empty(read.Warnings);
        else Assert.Contains(warning, Assert.Single(read.Warnings).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("https://192.168.41.21:2379", "https://192.168.41.12:2379", true)]
    [InlineData("https://192.168.41.12:2380", "https://192.168.41.12:2379", true)]
    [InlineData("http://192.168.41.12:2379", "https://192.168.41.12:2379", true)]
    [InlineData("https://192.168.41.21:2379", "https://127.0.0.1:2379", true)]
    [InlineData("https://192.168.41.12:2379", "https://127.0.0.1:2379", false)]
    public void A_peers_etcd_that_is_not_where_that_peer_has_it_is_a_warning(string peer, string own, bool warns)
    {
        var example = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "hocon", "two-hosts-and-a-witness.conf"));
        var changes = $"members.applejack.peers.rainbowdash.etcd = \"{peer}\"\nmembers.rainbowdash.etcd.endpoint = \"{own}\"";
        var document = HoconDocument.Parse($"{example}\n{changes}\n", "site.conf");
        var doubts = new ConfigWarnings();
        Assert.Empty(SiteFileCheck.Of(document, ClusterConfigReader.Read(document).Config, doubts));
        string[] expected = warns ? ["members.applejack.peers.rainbowdash.etcd https://192.168.41.12:2379"] : [];
        Assert.Equal(expected, doubts.Warnings.Select(w => $"{w.Key} {w.Expected}"));
    }

    [Fact]
    public void Every_example_is_valid()
    {
        var examples = Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "hocon"))
            .Where(f => Path.GetFileName(f) != "reference.conf");
        Assert.NotEmpty(examples);
        Assert.All(examples.Select(file => HoconDocument.Load(file)), document =>
        {
            var read = ClusterConfigReader.Read(document);
            Assert.Empty(read.Errors.Concat(SiteFileCheck.Of(document, read.Config, read.Doubts)));
            Assert.Empty(read.Doubts.Faults.Concat(read.Doubts.Warnings));
        });
    }

    private static ConfigWarnings Read(string rest)
    {
        var read = ClusterConfigReader.Parse(Head + rest, "c.conf");
        Assert.Empty(read.Errors);
        return read.Doubts;
    }
}
