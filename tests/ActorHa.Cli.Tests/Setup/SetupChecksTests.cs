using System.Net;
using ActorHa.Configuration;
using ActorHa.Ports.Api;
using ActorHa.Setup.Checks;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>The checks that init, join and doctor share. Each finding goes away with its fix.</summary>
public sealed class SetupChecksTests : IDisposable
{
    private const string ClusterFile = "/etc/pve/firewall/cluster.fw", Enabled = "[OPTIONS]\nenable: 1\n\n[RULES]\n";

    private const string Config = """
        cluster {
          name = office, witnesses = [ witness ]
          devices.ims { driver = modular-server, address = 192.0.2.2, user = fencer }
          hosts.applejack { memory = 8G, fencing = [ { device = ims, plug = 1 } ] }
          hosts.rainbowdash { memory = 8G, fencing = [ { device = ims, plug = 2 } ] }
        }
        """;

    private readonly TestMachine _machine = new();

    public void Dispose() => _machine.Dispose();

    [Fact]
    public void The_rules_that_are_printed_for_Proxmox_VE_end_its_finding()
    {
        _machine.With(ClusterFile, $"{Enabled}IN ACCEPT -source 192.0.2.0/24 -p tcp -dport 8006\n");
        var rules = Assert.Single(Find()).Fix.Split('\n')[1..];
        Assert.Equal("IN ACCEPT -source 192.0.2.12,192.0.2.13,192.0.2.11 -p tcp -dport 2379,2380,7411,7412", rules[0]);
        _machine.With(ClusterFile, Enabled + string.Join('\n', rules));
        Assert.Empty(Find());
    }

    [Theory]
    [InlineData("[OPTIONS]\nenable: 0\n", "", false)]
    [InlineData(Enabled, "[OPTIONS]\nenable: 0\n", false)]
    [InlineData("[OPTIONS]\nenable: 1\npolicy_in: ACCEPT\n", "", false)]
    [InlineData(Enabled, "[RULES]\nIN ACCEPT -source +members -log nolog # ours\n", false)]
    [InlineData($"{Enabled}GROUP ha\n[group ha]\nIN ACCEPT -p tcp -dport 2379:7412\nIN ACCEPT -p udp -dport 7411\n", "", false)]
    [InlineData($"{Enabled}IN ACCEPT -p tcp\n", "", true)]
    [InlineData($"{Enabled}|IN ACCEPT\nIN SSH(ACCEPT)\nOUT ACCEPT\n[group unused]\nIN ACCEPT\n", "", true)]
    [InlineData($"{Enabled}IN ACCEPT -source 192.0.2.12\n", "", true)]
    public void Proxmox_VE_must_accept_each_peer_on_each_port(string cluster, string host, bool isFound)
    {
        _machine.With(ClusterFile, cluster).With("/etc/pve/local/host.fw", host);
        Assert.Equal(isFound, Find().Count > 0);
    }

    [Theory]
    [InlineData("+nodes", "[IPSET nodes] # the hypervisors\n192.0.2.11\n192.0.2.12", true)]
    [InlineData("+dc/Nodes", "[IPSET nodes]\n192.0.2.12\ndc/witness\n[ALIASES]\nWitness 192.0.2.13 # small", false)]
    [InlineData("+nodes", "[IPSET nodes]\n192.0.2.11/24\n!192.0.2.13", true)]
    [InlineData("+nodes", "[IPSET nodes]\n192.0.2.11/24", false)]
    [InlineData("+nodes", "[IPSET nodes]", true)]
    [InlineData("+management", "[IPSET management]\n198.51.100.7", false)]
    [InlineData("+sdn/office-all", "", false)]
    [InlineData("dc/admins", "[ALIASES]\nadmins 198.51.100.0/24", true)]
    [InlineData("lan", "[ALIASES]\nlan 192.0.2.0/24", false)]
    [InlineData("192.0.2.10-192.0.2.12", "", true)]
    [InlineData("192.0.2.10-192.0.2.13", "", false)]
    public void Proxmox_VEs_sets_aliases_and_ranges_are_resolved(string source, string sections, bool isFound)
    {
        _machine.With(ClusterFile, $"{Enabled}IN ACCEPT -source {source} -log nolog\n{sections}\n");
        Assert.Equal(isFound, Find().Count > 0);
    }

    [Fact]
    public void Ufw_is_checked_on_the_witness_too()
    {
        _machine.With("/etc/ufw/ufw.conf", "# ENABLED=no\nENABLED=yes\n");
        _machine.With("/etc/ufw/user.rules", "### tuple ### allow tcp 2379,2380,7411,7412 0.0.0.0/0 any 192.0.2.0/24 in\n");
        Assert.Contains("ufw allow proto udp from 192.0.2.12 to any port 7411", Assert.Single(Find(name: "witness")).Fix);
        File.AppendAllText(_machine.Host.At("/etc/ufw/user.rules"), "### tuple ### allow any 7411 0.0.0.0/0 any 0.0.0.0/0 in\n");
        Assert.Empty(Find(name: "witness"));
    }

    [Theory]
    [InlineData("<zone target=\"ACCEPT\"><source address=\"192.0.2.12\"/><source address=\"192.0.2.13\"/></zone>")]
    [InlineData("<zone><port port=\"2379-7411\" protocol=\"tcp\"/><port protocol=\"udp\" port=\"7411\"/></zone>")]
    public void Firewalld_must_trust_the_members_or_open_the_ports(string zone)
    {
        _machine.With("/etc/systemd/system/multi-user.target.wants/firewalld.service", "");
        _machine.With("/etc/firewalld/zones/public.xml", "<zone><source address=\"192.0.2.0/24\"/><service name=\"ssh\"/></zone>");
        Assert.Contains("firewall-cmd --permanent --zone=trusted --add-source=192.0.2.13", Assert.Single(Find()).Fix);
        _machine.With("/etc/firewalld/zones/other.xml", zone);
        Assert.Empty(Find());
    }

    [Theory]
    [InlineData("12.7", "apt-get install fence-agents")]
    [InlineData("13.1", "apt-get install fence-agents-ipmilan")]
    public void A_missing_fence_agent_is_named_with_its_package(string release, string fix)
    {
        var config = Config.Replace("modular-server, address = 192.0.2.2, user = fencer", "fence-agent, agent = fence_ipmilan");
        config += "\ncluster.policies.witness-fences = yes\n";
        _machine.With("/etc/debian_version", release);
        Assert.Equal(fix, Assert.Single(Find(config, "witness")).Fix);
        _machine.With("/usr/sbin/fence_ipmilan", "");
        Assert.Empty(Find(config, "witness"));
    }

    [Fact]
    public void The_masks_are_all_that_a_host_needs_against_suspend_and_hibernation()
    {
        _machine.With("/sys/power/state", "freeze mem disk\n");
        Assert.Empty(Find(name: "witness"));
        foreach (var target in Assert.Single(Find()).Fix.Split(' ')[2..]) _machine.With($"/etc/systemd/system/{target}", "");
        Assert.Empty(Find());
    }

    [Fact]
    public void A_battery_is_named_only_behind_a_smart_plug()
    {
        const string plug = """
            cluster.devices.plug { driver = shelly, address = 192.0.2.21, mac = "02:50:4c:55:47:01" }
            cluster.hosts.applejack.fencing = [ { device = plug, plug = 0 } ]
            """;
        Assert.Empty(Find($"{Config}\n{plug}"));
        _machine.With("/sys/class/power_supply/BAT0/type", "Battery\n");
        Assert.Empty(Find());
        Assert.Equal(FenceChecks.BatteryName, Assert.Single(Find($"{Config}\n{plug}")).Check);
    }

    [Fact]
    public void The_file_of_an_odd_password_is_named_while_its_device_fails()
    {
        var secrets = new SecretStore(_machine.Found());
        File.WriteAllText(_machine.Files.PasswordFile("ims-password"), "password \n");
        secrets.Reload();
        var machine = Machine(Config, "applejack") with { Secrets = secrets };
        Assert.Empty(MachineChecks.Run(machine));
        var finding = Assert.Single(MachineChecks.Run(machine with { Unfenced = [new("rainbowdash")] }));
        Assert.EndsWith("ims.password looks wrong: it ends with a space", finding.Problem);
    }

    [Fact]
    public async Task A_member_file_with_which_the_agent_would_not_start_ends_with_that()
    {
        _machine.Found();
        File.WriteAllText(_machine.Files.PasswordFile("ims-password"), "");
        File.AppendAllText(_machine.Files.Member, Config);
        var (code, printed, warned) = await new Run { Host = _machine.Host }.Of(["config", "check", _machine.Files.Member]);
        Assert.Contains("the agent will not start", warned);
        Assert.Equal((ExitCodes.Ok, true), (code, printed.Contains(": the member section is wrong")));
    }

    private IReadOnlyList<FindingDto> Find(string config = Config, string name = "applejack") => MachineChecks.Run(Machine(config, name));

    private CheckedMachine Machine(string config, string name) => new(_machine.Host, new(name), ClusterConfigReader.Parse(config).Whole())
    {
        Address = IPAddress.Parse("192.0.2.11"),
        Peers = [TestMachine.Member("rainbowdash", 12), TestMachine.Member("witness", 13)],
    };
}
