using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.World;

namespace ActorHa.Dashboard.Tests;

/// <summary>
/// A configuration of an earlier release, with a secret in each place that takes free text other than a name. The probes' and the
/// channels' tests show the same of their failures, which are what the logs have of them.
/// </summary>
public sealed class PlantedSecretTests : IDisposable
{
    private const string Secret = "Tr0ub4dor";

    private const string Cluster = $$""""
        # {{Secret}}
        cluster {
          name = ppnrw, witnesses = [ witness ]
          hosts.applejack { memory = 8G, fencing = [] }
          hosts.rainbowdash { memory = 8G, fencing = [] }
          policies.nfs-command = [ /usr/bin/sshpass, "-p", {{Secret}}1 ]
          devices.pdu { driver = fence-agent, agent = fence_eaton_snmp, secrets = []
            options { ip = "192.0.2.41", community = {{Secret}}2, hexadecimal_kg = {{Secret}}3, ssh_options = {{Secret}}4 } }
          devices.chassis { driver = modular-server, address = "192.0.2.2", user = {{Secret}}5, serial = {{Secret}}6 }
          devices.bmc { driver = redfish, address = "192.0.2.21", user = {{Secret}}7 }
          notify.chat { by = webhook, format = telegram, chat-id = {{Secret}}8, headers.X-Team = {{Secret}}9
            url = "https://chat.example.org/{{Secret}}10?{{Secret}}11#{{Secret}}12" }
          notify.page { by = command, command = [ /usr/local/bin/page, "-{{Secret}}13" ] }
          notify.mails { by = mail, server = "mail.example.org:587", user = {{Secret}}14
            from = "{{Secret}}15@example.org", to = [ "{{Secret}}16@example.org" ] }
          vms.lists { memory = 64M
            definition = [ "-drive", "file=/srv/vms/lists.img,serial={{Secret}}17", "-nic", "bridge,br=br0"
              "-drive", "file=https://ann:{{Secret}}18@nas.example.org/a.img", "-drive", "file=https://nas.example.org/b.img?{{Secret}}19"
              "-drive", "file=iscsi://ann%{{Secret}}20@192.0.2.9/iqn.2020-01.org.example:nas/1"
              "-drive", "file=rbd:vms/lists:id=admin:key={{Secret}}21", "-blockdev", "{\"driver\":\"https\",\"cookie\":\"{{Secret}}22\"}"
              "-smbios", "type=11,value={{Secret}}23", "-fw_cfg", "name=opt/a,string={{Secret}}24", "-append", "{{Secret}}25"
              "-object", "secret,id=s0,data={{Secret}}26", "-spice", "port=5901,password={{Secret}}27" ]
            health.probes {
              short.command = [ /bin/true, "-u", monitor, "-p", {{Secret}}28 ]
              long.command = [ /bin/true, "--password", {{Secret}}29 ]
              address.command = [ /bin/true, "postgresql://monitor:{{Secret}}30@127.0.0.1/mail" ]
              web.http = "http://127.0.0.1:8080/{{Secret}}31?apikey={{Secret}}32" } }
          vms.box { driver = proxmox-lxc, definition = 200, health.probes.db.exec = [ /bin/check, {{Secret}}33 ] }
          vms.wiki { driver = libvirt, definition = """
            <domain type='kvm' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'><!-- {{Secret}}34 -->
              <name>wiki</name><memory unit='MiB'>64</memory><title>{{Secret}}35</title><description>{{Secret}}36</description>
              <metadata><name>{{Secret}}37</name></metadata><os><cmdline>{{Secret}}38</cmdline></os>
              <sysinfo type='smbios'><oemStrings><entry><![CDATA[{{Secret}}39]]></entry></oemStrings></sysinfo>
              <devices>
                <disk type='file'><source file='/srv/vms/wiki.img'/><target dev='vda'/></disk>
                <disk type='network'><source protocol='https' name='c.img' query='{{Secret}}40'><host name='nas.example.org'/>
                  <cookies><cookie name='login'>{{Secret}}41</cookie></cookies></source><target dev='vdb'/></disk>
                <graphics type='vnc' passwd='{{Secret}}42'/>
              </devices>
              <qemu:commandline><qemu:arg value='{{Secret}}43'/><qemu:env name='A' value='{{Secret}}44'/></qemu:commandline>
            </domain>""" }
        }
        """";

    private const string Member = $$"""
        member { name = applejack # {{Secret}}
          update-command = [ /usr/local/sbin/upgrade, {{Secret}}50 ]
          copy.postgresql = "Host=db.example.org; SSL Password={{Secret}}51"
          secrets { pdu-password = {{Secret}}52, ims-password-file = /etc/actorha/ims.password }
          libvirt.uri = "qemu:///system?{{Secret}}53" }
        akka.remote.anything = {{Secret}}54
        """;

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("actorha-planted-");
    private readonly SimulatedOutage _site = new(SimulatedOutage.First, DeviceKind.Chassis);
    private readonly ClusterConfig _planted = ClusterConfigReader.Parse(Cluster).Whole();

    /// <summary>The simulated site keeps its hosts, and gets everything else.</summary>
    public PlantedSecretTests()
    {
        var before = _site.Views.Agent.State;
        var config = before.Config with
        {
            Vms = before.Config.Vms.AddRange(_planted.Vms),
            Devices = before.Config.Devices.SetItems(_planted.Devices),
            Notify = _planted.Notify,
            Policies = before.Config.Policies with { NfsCommand = _planted.Policies.NfsCommand },
        };
        _site.World[SimulatedOutage.First].Command(new ApplyConfig(Cluster, "planted", config, before.ConfigNumber, "ann"));
        _site.Run(10);
        Assert.Equal(Cluster, _site.Views.Agent.State.ConfigText);
        foreach (var (vm, settings) in _planted.Vms)
            _site.Views.AddToHistory(new VmDisksChanged(vm, new(1), settings.Definition, VmDisks.Of(vm, settings), null, []));
    }

    public void Dispose()
    {
        _site.Dispose();
        _root.Delete(recursive: true);
    }

    [Fact]
    public async Task The_bundle_has_the_disks_networks_and_programs_and_no_secret_and_doctor_says_which_to_change()
    {
        var host = new LocalMachine(_root.FullName, (_, _) => null) { OutputOf = (_, _) => $"a program has logged {Secret}28" };
        var files = new SetupFiles(host);
        SetupFiles.WritePublic(files.Member, Member);
        SetupFiles.WritePublic(files.At("etcd.env"), $"ETCD_NAME=applejack\nETCD_AUTH_TOKEN={Secret}55\n");
        _site.Views.Host = host;

        var (_, printed) = await _site.Views.RunAsync("doctor", "--bundle", host.At("/bundle.tar.gz"));
        await using var archive = new TarReader(new GZipStream(File.OpenRead(host.At("/bundle.tar.gz")), CompressionMode.Decompress));
        var bundle = "";
        while (await archive.GetNextEntryAsync() is { } entry) bundle += await new StreamReader(entry.DataStream!).ReadToEndAsync();

        AssertNoSecret(printed + bundle);
        Assert.Contains("cluster.devices.pdu.options.community has a secret", printed);
        string[] kept =
        [
            "file=/srv/vms/lists.img", "br=br0", "-smbios", "/srv/vms/wiki.img", "/usr/local/bin/page", "https://chat.example.org/",
            "192.0.2.41", "memory = 64M", "ETCD_NAME=applejack", "/etc/actorha/ims.password", "a program has logged",
        ];
        Assert.All(kept, text => Assert.Contains(text, bundle));
    }

    [Theory]
    [InlineData("history --json", nameof(VmDisksChanged))]
    [InlineData("history --evidence", "lists")]
    [InlineData("status --json", "wiki")]
    [InlineData("forecast", "wiki")]
    public async Task No_command_that_reports_has_a_secret(string command, string expected)
    {
        var (_, printed) = await _site.Views.RunAsync(command.Split(' '));

        Assert.Contains(expected, printed);
        AssertNoSecret(printed);
    }

    [Fact]
    public async Task No_page_has_a_secret()
    {
        var lines = (await _site.Views.RunAsync("history", "--json")).Text.Split('\n').Where(line => line.StartsWith('{'));
        await using var server = await TestServer.StartAsync();
        server.History = server.History with
        {
            Entries = [.. lines.Select(line => JsonSerializer.Deserialize<HistoryEntryDto>(line, ApiContract.Json)!)],
        };
        server.Shown = _site.Views.Picture() with { DisksOf = vm => VmDisks.Of(new(vm), _planted.Vms[new(vm)]).Names };
        using var client = server.Client();

        foreach (var path in new[] { "/", "/history", "/metrics", "/guest?vm=lists", "/guest?vm=box", "/guest?vm=wiki" })
            AssertNoSecret(await client.GetStringAsync(path));
        Assert.Contains("/srv/vms/lists.img", await client.GetStringAsync("/guest?vm=lists"));
    }

    [Fact]
    public void The_history_names_each_changed_key_under_its_guest_and_no_secret()
    {
        var changed = ClusterConfigReader.Parse(Cluster.Replace(Secret, $"{Secret}x").Replace("memory = 64M", "memory = 96M")).Whole();
        var lines = ConfigHistory.Between(_planted, changed).ToDictionary(some => $"{some.Vm}", some => some.Changes);

        AssertNoSecret(string.Join('\n', lines.Values.SelectMany(some => some)));
        Assert.Superset(
            new HashSet<string>
            {
                "vms.lists.memory: 64M → 96M", "vms.lists.definition: changed", "vms.lists.health.probes.web: changed",
            },
            lines["lists"].ToHashSet());
        Assert.Contains("notify.chat.url: changed", lines[""]);
    }

    /// <summary>Host names are printed in lowercase.</summary>
    private static void AssertNoSecret(string text) =>
        Assert.DoesNotContain(Secret, text, StringComparison.OrdinalIgnoreCase);
}
