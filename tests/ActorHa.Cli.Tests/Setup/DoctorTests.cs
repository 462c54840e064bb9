using System.Formats.Tar;
using System.IO.Compression;
using ActorHa.Cli.Doctor;
using ActorHa.Configuration;
using ActorHa.Ports.Api;
using ActorHa.Setup.Checks;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Cli.Tests.Setup;

public sealed class DoctorTests : IDisposable
{
    internal const string TwoNodes = """
        nodelist {
          node {
            name: pve1
            ring0_addr: 192.0.2.11
          }
          node {
            name: pve2
            ring0_addr: 192.0.2.12
          }
        }
        totem {
          cluster_name: office
        }
        """;

    private const string Config = """
        cluster {
          name = ppnrw, witnesses = [ witness ]
          devices.ims { driver = modular-server, address = 192.0.2.2, user = fencer }
          hosts.applejack { memory = 8G, fencing = [ { device = ims, plug = 1 } ] }
          hosts.rainbowdash { memory = 8G, fencing = [ { device = ims, plug = 2 } ] }
          vms.mail { driver = proxmox, definition = 101 }
          vms.lists { memory = 1G, definition = [ "-drive", "file=/srv/vms/lists.img", "-spice", "x509-dir=console-word,port=5901" ] }
          notify.chat { by = webhook, url = "https://chat.example.org/hooks/hidden-path", headers.X-Team = header-word } # comment-word
        }
        """;

    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);
    private static readonly OwnWordDto Healthy = new("0.3.0", 1, [], [], null, Noon.AddYears(1), []) { Findings = [], Clock = Noon };

    private static readonly StatusDto Drilled = Samples.Well with
    {
        Members = [.. Samples.Well.Members.Select(m => m with { Protection = m.Protection is { } p ? p with { Drill = "good" } : null })],
    };

    private readonly TestMachine _machine = new();

    public void Dispose() => _machine.Dispose();

    [Theory]
    [InlineData("/etc/pve/corosync.conf", TwoNodes, "proxmox-quorum")]
    [InlineData("/etc/pve/ha/resources.cfg", "vm: 101\n\tstate started\n", "proxmox-ha")]
    [InlineData("/etc/pve/ha/resources.cfg", "vm: 1010\n", "")]
    [InlineData("/etc/pve/local/qemu-server/101.conf", "name: another-guest-with-this-id\nonboot: 1\n", "")]
    [InlineData("/etc/pve/local/qemu-server/200.conf", "net0: virtio=BC:24:11:00:00:13,bridge=vmbr0\n", "witness-on-host")]
    [InlineData("/proc/mounts", "nas:/vms /srv/vms nfs rw,vers=3,hard 0 0\n", "storage-locks")]
    [InlineData("/proc/mounts", "nas:/vms /srv/vms nfs rw,vers=3,hard,nolock 0 0\nnas:/iso /srv/iso nfs rw,vers=3,soft 0 0\n", "")]
    [InlineData("/proc/mounts", "nas:/vms /mnt/pve/nas nfs4 rw,vers=4.2,soft 0 0\n", "storage")]
    [InlineData("/proc/meminfo", "MemTotal:        4000000 kB\n", "memory")]
    [InlineData("/sys/class/net/bond0/bonding/mode", "802.3ad 4\n", "bond")]
    [InlineData("/sys/class/net/bond0/bonding/mode", "active-backup 1\n", "")]
    [InlineData("/sys/class/net/bond1/bonding/mode", "802.3ad 4\n", "")]
    public void Doctor_finds_the_faults_of_a_hosts_own_machine(string file, string text, string check) =>
        Assert.Equal(check, string.Join(' ', OnMachine(file, text, Config)));

    [Theory]
    [InlineData("slow 0", "bond")]
    [InlineData("fast 1", "")]
    public void A_fast_LACP_bond_is_accepted_with_a_longer_timer(string rate, string check)
    {
        _machine.With("/sys/class/net/bond0/bonding/lacp_rate", rate);
        var config = $"{Config}\ncluster.timers.suspect-after = 5s";
        Assert.Equal(check, string.Join(' ', OnMachine("/sys/class/net/bond0/bonding/mode", "802.3ad 4", config)));
    }

    [Theory]
    [InlineData("vmbr0", "", "bond")]
    [InlineData("vmbr1", "", "")]
    [InlineData("vmbr0", "cluster.links.direct.applejack = 198.51.100.1", "")]
    public void A_bond_of_Open_vSwitch_is_known_and_a_second_link_makes_up_for_it(string bridge, string keys, string check)
    {
        var text = $"iface bond7 inet manual\n\tovs_type OVSBond\n\tovs_bridge {bridge}\n\tovs_options bond_mode=balance-tcp lacp=active\n";
        Assert.Equal(check, string.Join(' ', OnMachine("/etc/network/interfaces", text, $"{Config}\n{keys}")));
    }

    [Theory]
    [InlineData("203.0.113.5", "path-through-guest")]
    [InlineData("192.0.2.5", "")]
    public void A_fence_device_behind_a_managed_router_is_named(string address, string check)
    {
        _machine.With("/etc/pve/nodes/rainbowdash/qemu-server/107.conf", "net0: virtio=BC:24:11:00:00:13\n");
        var routes = "Iface\nvmbr0 00000000 0D0200C0 0003 0 0 0 00000000\nvmbr0 000200C0 00000000 0001 0 0 0 00FFFFFF\n";
        var config = $$"""
            {{Config}}
            cluster.devices.bmc { driver = redfish, address = {{address}}, user = u }
            cluster.vms.router { driver = proxmox, definition = 107 }
            """;
        Assert.Equal(check, string.Join(' ', OnMachine("/proc/net/route", routes, config)));
    }

    [Theory]
    [InlineData("qemu-server", "driver = redfish, address = 203.0.113.5", "-", true)]
    [InlineData("lxc", "driver = ipmi", "203.0.113.5", true)]
    [InlineData("lxc", "driver = ipmi", "192.0.2.5", false)]
    [InlineData("lxc", "driver = modular-server, address = 192.0.2.5", "3", false)]
    public void A_router_is_also_found_if_it_is_unmanaged_or_leads_to_a_plug(string folder, string device, string plug, bool isNamed)
    {
        _machine.With($"/etc/pve/nodes/rainbowdash/{folder}/107.conf", "net0: virtio=BC:24:11:00:00:13\n");
        var routes = "Iface\nvmbr0 00000000 0D0200C0 0003 0 0 0 00000000\nvmbr0 000200C0 00000000 0001 0 0 0 00FFFFFF\n";
        var config = $$"""
            {{Config}}
            cluster.devices.bmc { {{device}}, user = u }
            cluster.hosts.rainbowdash.fencing = [ { device = bmc, plug = "{{plug}}" } ]
            """;
        Assert.Equal(isNamed, OnMachine("/proc/net/route", routes, config).Contains("path-through-guest"));
    }

    [Fact]
    public void Each_fault_of_the_cluster_is_one_finding_and_the_serious_ones_come_first()
    {
        Assert.Equal("", Find(Drilled, Healthy));
        Assert.Equal("drill drill", Find(Samples.Well, Healthy));
        Assert.Equal("", Find(Samples.Well with { Observing = true }, Healthy));
        Assert.Equal(
            "fencing", Find(Samples.Well with { Observing = true }, Healthy with { Checks = [new("applejack", false, "", 1, 1)] }));
        Assert.Equal("member", Find(Drilled, null));
        Assert.Equal("clock", Find(Drilled, Healthy with { Clock = Noon.AddMinutes(-1) }));
        Assert.Equal("certificate", Find(Drilled, Healthy with { CertificateEnds = Noon.AddDays(60) }));
        Assert.Equal("versions", Find(Drilled, Healthy with { Version = "0.2.0" }));
        Assert.Equal("hook", Find(Drilled, Healthy with { Hooks = new("", "", null, [new("proxmox", false, false, 1, "")]) }));
        Assert.Equal("failover", Find(Drilled, Healthy, $"{Config}\ncluster.vms.mail.hosts = [ applejack ]"));
        Assert.Equal("notify", Find(Drilled, Healthy, Config.Replace("notify.chat", "# ")));
        var ipmi = Config.Replace("modular-server, address = 192.0.2.2, user = fencer", "fence-agent, agent = fence_ipmilan");
        Assert.Equal("bmc bmc", Find(Drilled, Healthy, ipmi));
        var shelly = $$"""
            {{Config}}
            cluster.devices.plug { driver = shelly, address = 192.0.2.31, mac = a8032ab12345 }
            cluster.hosts.applejack.fencing = [ { device = plug, plug = 0 } ]
            """;
        Assert.Equal("plug", Find(Drilled, Healthy, shelly));
        Assert.Equal("", Find(Drilled, Healthy, $"{shelly}\ncluster.devices.plug.https = yes"));
        Assert.Equal("disk-full slow-disk", Find(Drilled with { Alarms = [new("slow-disk", ""), new("disk-full", "")] }, Healthy));
    }

    [Fact]
    public async Task The_exit_code_says_whether_there_are_findings_and_the_bundle_has_no_secret()
    {
        _machine.Found();
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /site"] = Site(Healthy);
        agent.Answers["GET /config"] = new ConfigDto(7, "", Config);
        agent.Answers["GET /history"] = Samples.History;
        agent.Answers["GET /status"] = Drilled;
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "doctor")).Code);

        agent.Answers["GET /status"] = Drilled with { Alarms = [new("other", $"{TestMachine.Password} at /hooks/hidden-path")] };
        var file = _machine.Host.At("/bundle.tar.gz");
        var (code, printed, _) = await new Run { Host = _machine.Host }.Of(["doctor", "--bundle", file, "--socket", agent.Socket]);
        Assert.Equal(ExitCodes.NeedsAttention, code);
        Assert.Contains("fix: actorha alarm other", printed);
        await using var archive = new TarReader(new GZipStream(File.OpenRead(file), CompressionMode.Decompress));
        var all = "";
        while (await archive.GetNextEntryAsync() is { } entry) all += await new StreamReader(entry.DataStream!).ReadToEndAsync();
        Assert.All(["lists.img", "port=5901", "192.0.2.13:7411", "fence requested"], kept => Assert.Contains(kept, all));
        string[] secrets = [TestMachine.Password, TestMachine.HeartbeatKey, "hidden-path", "console-word", "comment-word", "PRIVATE KEY"];
        Assert.All([.. secrets, "header-word"], secret => Assert.DoesNotContain(secret, all));
    }

    [Theory]
    [InlineData(null, "")]
    [InlineData("its watchdog counts only after a drill", "watchdog-drill")]
    public void A_host_with_a_watchdog_alone_needs_a_drill_and_no_fence_device(string? whyNot, string found)
    {
        var protection = new ProtectionDto(whyNot is null, "", null) { Watchdog = new(true, "/dev/watchdog0", 38, whyNot, null) };
        var members = Drilled.Members.Select(m => m.Name == "applejack" ? m with { Protection = protection } : m);
        var config = $"{Config}\ncluster.hosts.applejack {{ fencing = [], watchdog.timeout = 10s }}";
        Assert.Equal(found, Find(Drilled with { Members = [.. members] }, Healthy, config));
    }

    [Theory]
    [InlineData(false, "watchdog-drill")]
    [InlineData(true, "")]
    public void A_watchdog_that_is_suspended_on_purpose_needs_no_drill(bool isSuspended, string found)
    {
        var watchdog = new WatchdogDto(false, "/dev/watchdog0", 36, "its watchdog is not armed", null) { IsSuspended = isSuspended };
        var members = Drilled.Members
            .Select(m => m.Name == "applejack" ? m with { Protection = m.Protection! with { Watchdog = watchdog } } : m);
        Assert.Equal(found, Find(Drilled with { Members = [.. members] }, Healthy, Config));
    }

    [Fact]
    public async Task A_running_member_that_answers_late_is_asked_again_and_is_never_serious()
    {
        await using var agent = await FakeAgent.StartAsync();
        var asked = 0;
        agent.Answers["GET /site"] = new Func<HttpContext, Task>(
            context => context.Response.WriteAsJsonAsync(Site(++asked < 3 ? null : Healthy), ApiContract.Json));
        agent.Answers["GET /config"] = new ConfigDto(7, "", Config);
        agent.Answers["GET /status"] = Drilled;
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "doctor")).Code);

        var silent = Drilled with { Members = [.. Drilled.Members.Select(m => m with { Verdict = "silent" })] };
        var cluster = new CheckedCluster(Drilled, Site(null), ClusterConfigReader.Parse(Config).Whole(), Noon);
        Assert.False(Assert.Single(ClusterChecks.Run(cluster)).IsSerious);
        Assert.True(Assert.Single(ClusterChecks.Run(cluster with { Status = silent })).IsSerious);
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("timers.suspect-after = 2s", null)]
    [InlineData("accepted-risks = [short-timers]", "timers.suspect-after=800ms timers.mind-timeout=800ms")]
    public async Task A_shorter_timer_is_proposed_only_to_a_site_that_asks_for_it(string keys, string? proposed)
    {
        var printed = await NotesAsync(keys, Drilled with { ProposedSuspectAfterMs = 800 });
        var command = printed.Split('\n').SingleOrDefault(line => line.Contains("suspect-after=", StringComparison.Ordinal));
        Assert.Equal(proposed, command?["  actorha config set ".Length..]);
    }

    [Fact]
    public async Task A_silence_that_would_have_fenced_a_host_is_named_and_no_shorter_timer_is_proposed()
    {
        var status = Drilled with { ProposedSuspectAfterMs = 800, SilenceWarning = "applejack was silent for 4 s" };
        var printed = await NotesAsync("accepted-risks = [short-timers]", status);
        Assert.Contains(status.SilenceWarning, printed);
        Assert.DoesNotContain("800", printed);
    }

    private static async Task<string> NotesAsync(string keys, StatusDto status)
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /site"] = Site(Healthy);
        agent.Answers["GET /config"] = new ConfigDto(7, "", $"{Config}\ncluster {{ {keys} }}");
        agent.Answers["GET /status"] = status;
        var (code, printed, _) = await Run.Plain(agent, "doctor");
        Assert.Equal(ExitCodes.Ok, code);
        return printed;
    }

    private static SiteDto Site(OwnWordDto? second) =>
        new(true, "", [new("applejack", "0.3.0", "", Healthy), new("rainbowdash", "0.3.0", "", second)], []);

    private static string Find(StatusDto status, OwnWordDto? second, string config = Config) => string.Join(
        ' ', ClusterChecks.Run(new(status, Site(second), ClusterConfigReader.Parse(config).Whole(), Noon)).Select(f => f.Check));

    private IEnumerable<string> OnMachine(string file, string text, string config)
    {
        _machine
            .With("/proc/net/arp", "IP address HW type Flags HW address Mask Device\n192.0.2.13 0x1 0x2 bc:24:11:00:00:13 * vmbr0\n")
            .With("/sys/class/net/vmbr0/lower_bond0", "")
            .With(file, text);
        var machine = new CheckedMachine(_machine.Host, new("applejack"), ClusterConfigReader.Parse(config).Whole())
        {
            Interface = "vmbr0",
            Peers = [TestMachine.Member("witness", 13)],
        };
        return MachineChecks.Run(machine).Select(finding => finding.Check);
    }
}
