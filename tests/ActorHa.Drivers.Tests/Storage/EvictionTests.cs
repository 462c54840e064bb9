using System.Diagnostics;
using System.Net;
using System.Xml.Linq;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Storage;
using ActorHa.Drivers.Storage.Ceph;
using ActorHa.Drivers.Storage.Nfs;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>The clients of NFS and Ceph servers: how they are found, and that only allowed ones are evicted.</summary>
public sealed class EvictionTests
{
    private const string Image = "/srv/vms/mail.img";

    private readonly ScriptedHost _host = new() { Policies = new() { NfsCommand = """["ssh", "root@{server}"]""" } };

    public EvictionTests()
    {
        _host.Paths[Image] = Image;
        _host.Files["/proc/self/mountinfo"] = "2 1 0:9 / /srv/vms rw - nfs4 nas:/vms rw,vers=4.0,addr=192.0.2.9";
        _host.Files["/proc/self/mountstats"] = "device nas:/vms mounted on /srv/vms with fstype nfs4\n\tnfsv4: lease_time=20";
    }

    [Theory]
    [InlineData("0x1a\n", "0x1a", null)]
    [InlineData("", null, 22)]
    [InlineData("0x1a; reboot\n", null, 22)]
    [InlineData(null, null, 22)]
    public async Task A_host_that_could_not_be_evicted_states_the_lease(string? listed, string? id, int? seconds)
    {
        _host.Outputs["ssh root@192.0.2.9 list"] = listed;
        var facts = await _host.LookAsync(Image);
        Assert.Equal((id, seconds), (facts.Clients.SingleOrDefault()?.Id, (int?)facts.Delay?.Length.TotalSeconds));
    }

    [Theory]
    [InlineData("""["nas-cli", "-p", "hunter2"]""")]
    [InlineData("""["nas-cli", "--password=hunter2"]""")]
    public async Task The_error_of_the_command_does_not_repeat_its_arguments(string command)
    {
        _host.Policies = new() { NfsCommand = command };
        _host.Outputs["nas-cli"] = null;
        _host.Error = "the login with hunter2 has failed";
        var delay = (await _host.LookAsync(Image)).Delay;
        Assert.Contains("the login with *** has failed", $"{delay}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2, "0x1a", "ssh root@192.0.2.9 expire 0x1a, claim")]
    [InlineData(1, "0x1a", "claim")]
    [InlineData(2, "0x1a; reboot", "claim")]
    public async Task The_cluster_is_asked_again_just_before_the_eviction(int allowedAnswers, string id, string steps)
    {
        _host.Dead = () => allowedAnswers-- > 0 ? [new("nfs-command", "192.0.2.9:2049", id)] : [];
        Assert.Null(await _host.PrepareAsync(Image));
        Assert.Equal(steps, string.Join(", ", _host.Steps));
    }

    [Theory]
    [InlineData(true, "0x1a", 1, null)]
    [InlineData(false, "0x1a", 1, null)]
    [InlineData(true, null, 0, 22)]
    [InlineData(false, null, 0, null)]
    public async Task A_file_without_a_lock_waits_for_the_lease_only_if_it_is_cached(bool isCached, string? id, int clients, int? seconds)
    {
        _host.Outputs["ssh root@192.0.2.9 list"] = id;
        var facts = await _host.LookAsync(VmStorageParts.None with { UnlockedFiles = [(Image, isCached)] });
        Assert.Equal((clients, seconds), (facts.Clients.Length, (int?)facts.Delay?.Length.TotalSeconds));
    }

    [Theory]
    [InlineData("/srv/none", 2, "2", null, null)]
    [InlineData("/var/lib/ceph/osd/ceph-0", 2, "2", 900, "run ceph config set mon mon_osd_min_down_reporters 1")]
    [InlineData("/var/lib/ceph/osd/ceph-0", 2, "1", 20, "")]
    [InlineData("/var/lib/ceph/2a5b08e4-3dca-4ff9-bdb8-0123456789ab/osd.3", 3, "2", 20, "")]
    public async Task The_osds_of_a_host_delay_its_failover(string folder, int hosts, string reporters, int? seconds, string? remedy)
    {
        var nodes = Enumerable.Repeat("""{"type": "host", "children": [0]}""", hosts).Append("""{"type": "host", "children": []}""");
        _host.Files[folder] = "";
        _host.Outputs["rbd status"] = "{}";
        _host.Outputs["ceph-conf"] = null;
        _host.Outputs["ceph osd tree"] = $$"""{"nodes": [{{string.Join(',', nodes)}}]}""";
        _host.Outputs["ceph config get mon mon_osd_min_down_reporters"] = $"{reporters}\n";
        _host.Outputs["ceph config get mon osd_heartbeat_grace"] = "20\n";
        _host.Outputs["ceph config get mon mon_osd_report_timeout"] = "900\n";
        var delay = (await _host.LookAsync(new VmStorageParts([], [new("rbd/mail", RbdImage.Given())]))).Delay;
        Assert.Equal((seconds, remedy), ((int?)delay?.Length.TotalSeconds, delay?.Remedy));
    }

    [Theory]
    [InlineData("bootstrap-osd", "ceph", false)]
    [InlineData("osd/ceph-0 osd/ceph-4 mon/ceph-pve-1", "nothing", false)]
    [InlineData("osd/ceph-0 osd/ceph-4", "ceph osd ok-to-stop 0 4", true)]
    [InlineData("osd/ceph-0 mon/ceph-pve-1", "ceph mon ok-to-stop pve-1", true)]
    [InlineData("2a5b08e4-3dca-4ff9-bdb8-0123456789ab/osd.3", "ceph osd ok-to-stop 3", true)]
    public void A_host_is_needed_until_Ceph_can_do_without_its_daemons(string folders, string fails, bool isNeeded)
    {
        foreach (var folder in folders.Split(' ')) _host.Files[$"/var/lib/ceph/{folder}"] = "";
        _host.Outputs[fails] = null;
        Assert.Equal(isNeeded, _host.Storage.CephDaemons.WhyNeeded() is not null);
    }

    [Fact]
    public void The_folder_of_a_monitor_counts_only_while_one_runs_and_is_then_named()
    {
        _host.Files["/var/lib/ceph/mon/ceph-pve1"] = "";
        _host.Files["/proc/1/comm"] = "systemd";
        _host.Outputs["ceph"] = null;
        Assert.Null(_host.Storage.CephDaemons.WhyNeeded());

        _host.Files["/proc/812/comm"] = "ceph-mon";
        _host.Forget();
        Assert.Contains("/var/lib/ceph/mon/ceph-pve1", _host.Storage.CephDaemons.WhyNeeded());
    }

    [Fact]
    public void A_random_NFS_reply_is_read_or_refused()
    {
        var (random, refused) = (new Random(1), 0);
        var good = NfsConnection.Numbers([5, 1, 0, 0, 0, 0, 0, 0, 1, 42, 0, 99]);
        Assert.Equal(NfsConnection.Numbers([99]), NfsConnection.Parse(good, 5).Bytes(4));
        for (var i = 0; i < 2000; i++)
        {
            var reply = good[..random.Next(1, good.Length + 1)];
            reply[random.Next(reply.Length)] = (byte)random.Next(256);
            if (Record.Exception(() => NfsConnection.Parse(reply, 5)) is not { } error) continue;
            Assert.IsType<IOException>(error);
            refused++;
        }
        Assert.InRange(refused, 1, 1999);
    }

    [NeedsFact("sh")]
    public void The_servers_script_touches_only_the_named_client_of_a_listed_host()
    {
        var clients = Directory.CreateTempSubdirectory("nfsd").FullName;
        foreach (var n in new[] { 1, 2, 3 })
            File.WriteAllText(
                $"{Directory.CreateDirectory($"{clients}/{n}")}/info", $"clientid: 0x{n}\naddress: \"192.0.2.{n}:700\"\nname: \"x\"\n");
        Assert.Equal((0, "0x1\n"), Ask("list"));
        Assert.Equal((1, ""), Ask("id"));
        foreach (var request in new[] { "expire 0x3", "expire 0x*", "expire 0x1; id", "expire 0x2" }) Assert.Equal((0, ""), Ask(request));
        Assert.Equal([$"{clients}/2/ctl"], Directory.GetFiles(clients, "ctl", SearchOption.AllDirectories));
        Directory.Delete(clients, recursive: true);

        (int, string) Ask(string request)
        {
            using var script = Process.Start(
                new ProcessStartInfo("sh", [Journal.Programs.InRepository("ops/nfs-clients"), "192.0.2.1", "192.0.2.2"])
                {
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                    Environment = { ["NFSD_CLIENTS"] = clients, ["SSH_ORIGINAL_COMMAND"] = request, ["SSH_CONNECTION"] = "192.0.2.1 9" },
                })!;
            var output = script.StandardOutput.ReadToEnd();
            script.WaitForExit();
            return (script.ExitCode, output);
        }
    }

    [Theory]
    [InlineData("-drive", @"file=rbd:vms/mail:id=vm:mon_host=a\:6789\;b,format=raw")]
    [InlineData("-blockdev", "driver=rbd,node-name=d,pool=vms,image=mail,user=vm,server.0.host=a,server.0.port=6789,server.1.host=b")]
    public void A_Ceph_image_is_read_from_each_form_of_QEMUs_arguments(string option, string value)
    {
        var image = Assert.Single(RbdImage.InArguments([option, value]));
        Assert.Equal(("vms/mail", "vm", "a:6789,b"), (image.Spec, image.Options["id"], image.Options["mon_host"]));
    }

    [Fact]
    public void A_Ceph_image_that_a_domain_hands_straight_to_QEMU_is_one_of_its_images()
    {
        var site = new TwoHosts();
        site.HasDefinition("""
            <domain><commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'>
              <arg value='-drive'/><arg value='file=rbd:vms/mail'/>
            </commandline></domain>
            """);
        Assert.Equal("vms/mail", Assert.Single(site.Disks(site.Owner).Images).Spec);
    }

    [Fact]
    public async Task A_dead_hosts_Ceph_lock_is_removed_with_a_key_that_is_no_argument()
    {
        const string status = """
            {"watchers":[{"address":"192.0.2.1:0/7","client":41,"cookie":9},{"address":"192.0.2.2:0/8","client":42,"cookie":10}]}
            """;
        var domain = XElement.Parse(
            "<domain><devices><disk><auth username='vm'/><source protocol='rbd' name='vms/mail'/></disk></devices></domain>");
        _host.Dead = () => CephStorage.Watchers(status, "vms/mail", IPAddress.Parse("192.0.2.1").Equals);
        await _host.Storage.PrepareAsync(
            ScriptedHost.Vm, () => new([], [.. RbdImage.InDomain(domain)]) { KeyOf = _ => "secret" }, CancellationToken.None);
        Assert.Equal(["rbd lock remove -- vms/mail auto 9 client.41", "claim"], _host.Steps);
        Assert.Equal("CEPH_ARGS=--id=vm --key=secret", _host.Variables);
    }

    [Fact]
    public async Task A_Ceph_client_is_found_though_its_process_was_first_seen_before_it_opened_the_image()
    {
        var parts = new VmStorageParts([], [.. RbdImage.InArguments(["-drive", "file=rbd:vms/mail"])]) { Pid = 7 };
        Task<DiskFacts> LookAsync() => _host.Storage.LookAsync(ScriptedHost.Vm, () => parts, CancellationToken.None);
        _host.Outputs["rbd status"] = """{"watchers":[]}""";
        Assert.Empty((await LookAsync()).Clients);
        _host.Outputs["rbd status"] = """{"watchers":[{"address":"127.0.0.1:0/7","client":41,"cookie":9}]}""";
        Assert.Equal("client.41 9", Assert.Single((await LookAsync()).Clients).Id);
    }
}
