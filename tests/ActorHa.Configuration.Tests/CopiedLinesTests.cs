using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration.Tests;

/// <summary>A line of the reference that is copied into one's own file says there what it says in the reference.</summary>
public sealed class CopiedLinesTests
{
    /// <summary>A site with an entry of each group, which sets nothing that has a default. Of three hosts none needs a witness.</summary>
    private const string Cluster = """
        cluster {
          name = ppnrw
          devices {
            ims { driver = modular-server, address = 192.168.41.2, user = snmpv3user }
            pdu { driver = fence-agent, agent = fence_ipmilan }
            bmcs { driver = ipmi, user = fencer }
            bmc { driver = redfish, address = 192.168.41.3, user = fencer }
            left { driver = shelly, address = 192.168.41.4, mac = a8032ab12345 }
            right { driver = tasmota, address = 192.168.41.5, mac = a8032ab12346 }
          }
          hosts {
            applejack { memory = 2G, fencing = [ { device = ims, plug = 1 } ], watchdog {} }
            rainbowdash { memory = 2G, fencing = [ { device = ims, plug = 2 } ] }
            rarity { memory = 2G, fencing = [ { device = pdu, plug = 7 } ] }
          }
          vms { lists { memory = 96M, definition = [ "-m", "96" ] } }
          vms.mail { memory = 96M, definition = [ "-m", "96" ], health.probes { agent.guest-agent = yes, smtp.tcp = "mail:25" } }
          notify {
            ops { by = mail, server = "mail.example.org:587", from = "actorha@example.org", to = [ "ann@example.org" ] }
            chat { by = webhook, url = "https://chat.example.org/hooks/ops" }
            root { by = local-mail }
            pager { by = command, command = [ /usr/local/bin/page ] }
          }
        }

        """;

    private const string Member = """
        member {
          name = applejack
          cluster = ppnrw
          heartbeat { listen = "192.168.41.11:7411" }
          peers { rainbowdash { heartbeat = "192.168.41.12:7411", etcd = "http://192.168.41.12:2379" } }
          etcd { endpoint = "http://192.168.41.11:2379" }
        }

        """;

    /// <summary>Where an entry of a template stands in that site.</summary>
    private static readonly (string Template, string Entry)[] Entries =
    [
        ("templates.host", "cluster.hosts.rainbowdash"), ("templates.watchdog", "cluster.hosts.applejack.watchdog"),
        ("templates.devices.modular-server", "cluster.devices.ims"), ("templates.devices.fence-agent", "cluster.devices.pdu"),
        ("templates.devices.redfish", "cluster.devices.bmc"), ("templates.devices.shelly", "cluster.devices.left"),
        ("templates.devices.tasmota", "cluster.devices.right"), ("templates.devices.ipmi", "cluster.devices.bmcs"),
        ("templates.health", "cluster.vms.mail.health"), ("templates.probe", "cluster.vms.mail.health.probes.agent"),
        ("templates.vm", "cluster.vms.lists"), ("templates.notify.mail", "cluster.notify.ops"),
        ("templates.notify.webhook", "cluster.notify.chat"), ("templates.notify.command", "cluster.notify.pager"),
        ("templates.notify.local-mail", "cluster.notify.root"),
        ("templates.peer", "member.peers.rainbowdash"), ("templates.secrets", "member.secrets"),
    ];

    /// <summary>Every line with a default, with the place where a file may have it.</summary>
    public static TheoryData<string> Defaults => [.. Lines(ReferenceConfig.Root, "").Where(l => !IsLeftOpen(l))];

    /// <summary>Every line that a file must fill in. A plug stands in a list, which no dotted key reaches.</summary>
    public static TheoryData<string> ToBeFilledIn => [.. Lines(ReferenceConfig.Root, "").Where(l => IsLeftOpen(l) && !IsOfPlug(l))];

    [Fact]
    public void The_site_itself_is_valid_and_no_line_is_forgotten()
    {
        Assert.Equal((0, 0, 0), Count(Read("")));
        Assert.True(ReadMember("").Errors.Count == 0, string.Join("\n", ReadMember("").Errors));
        Assert.True(Defaults.Count > 80);
        Assert.DoesNotContain(Lines(ReferenceConfig.Root, ""), l => l.StartsWith("templates.", StringComparison.Ordinal) && !IsOfPlug(l));
    }

    [Theory]
    [MemberData(nameof(Defaults))]
    public void A_default_that_is_written_out_stays_valid_and_changes_nothing(string line)
    {
        if (line.StartsWith("cluster.", StringComparison.Ordinal))
        {
            var read = Read(line);
            Assert.True(Count(read) == (0, 0, 0), string.Join("\n", [.. read.Errors, .. read.Doubts.Faults, .. read.Doubts.Warnings]));
            Assert.Empty(ConfigDiff.Between(Read("").Whole(), read.Whole()));
            // As it is written into the journal, where the file draws on others.
            var printed = HoconPrinter.Print(HoconDocument.Parse(Cluster + line, "c.conf").Root, "cluster");
            Assert.Empty(ClusterConfigReader.Parse(printed).Errors);
            return;
        }
        var (plain, own) = (ReadMember("").Whole(), ReadMember(line));
        Assert.True(own.Errors.Count == 0, string.Join("\n", own.Errors));
        Assert.Equal(Told(plain), Told(own.Whole()));
    }

    [Theory]
    [MemberData(nameof(ToBeFilledIn))]
    [InlineData("cluster.hosts.rarity.fencing = [ { device = pdu, plug = REQUIRED } ]")]
    [InlineData("cluster.hosts.rarity.fencing = [ { device = REQUIRED, plug = 7 } ]")]
    public void What_a_file_must_say_is_asked_for_where_the_line_was_only_copied(string line)
    {
        if (line.StartsWith("member.", StringComparison.Ordinal))
        {
            Assert.NotEmpty(ReadMember(line).Errors);
            return;
        }
        var read = Read(line);
        Assert.Contains([.. read.Errors, .. read.Doubts.Faults], e => e.ToString().Contains("REQUIRED", StringComparison.Ordinal));
    }

    /// <summary>In quotes it is a text as any other.</summary>
    [Fact]
    public void A_user_may_be_named_like_a_placeholder() =>
        Assert.Equal("REQUIRED", Read("cluster.devices.ims.user = \"REQUIRED\"").Whole().Devices["ims"].Options["user"]);

    private static bool IsOfPlug(string line) => line.StartsWith("templates.plug.", StringComparison.Ordinal);

    private static bool IsLeftOpen(string line) => line.EndsWith($"= {Section.Required}", StringComparison.Ordinal);

    private static ClusterConfigResult Read(string line) => ClusterConfigReader.Parse(Cluster + line, "c.conf");

    private static MemberSettingsResult ReadMember(string line) =>
        MemberSettingsReader.Read(HoconDocument.Parse(Member + line, "m.conf"), "", new WellPlaced());

    private static (int Errors, int Faults, int Warnings) Count(ClusterConfigResult read) =>
        (read.Errors.Count, read.Doubts.Faults.Count, read.Doubts.Warnings.Count);

    private static string Told(MemberSettings m) => string.Join(
        "\n", m.Role, m.StateDir, m.ApiSocket, m.BootIdFile, string.Join(",", m.Interfaces), m.Heartbeat.Listen, m.Etcd,
        string.Join(",", m.Secrets.Keys), m.Traps, m.Qemu, m.Log, m.Copy, m.Libvirt, m.Proxmox);

    /// <summary>The lines themselves, behind the key of the object that they stand in.</summary>
    private static IEnumerable<string> Lines(HoconObject node, string path)
    {
        foreach (var (key, field) in node.Fields)
        {
            if (field.Value is HoconObject { Fields.Count: > 0 } inner)
            {
                foreach (var line in Lines(inner, $"{path}{key}.")) yield return line;
                continue;
            }
            var written = ReferenceConfig.Text.Split('\n')[field.KeyOrigin.Line - 1].Trim();
            var entry = Entries.FirstOrDefault(e => path == $"{e.Template}.");
            // A probe sets one of several keys, so the default of that one goes to another probe.
            if (key == "guest-agent") entry.Entry = "cluster.vms.mail.health.probes.smtp";
            yield return $"{(entry.Entry is null ? path : $"{entry.Entry}.")}{written}";
        }
    }

    private sealed class WellPlaced : IMemberFiles
    {
        public bool Exists(string path) => true;

        public byte[] Read(string path) => System.Text.Encoding.ASCII.GetBytes(new string('c', 64));

        public UnixFileMode? Mode(string path) => UnixFileMode.UserRead;
    }
}
