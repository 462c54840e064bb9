using ActorHa.Core;

namespace ActorHa.Configuration.Tests;

/// <summary>A VM's health block.</summary>
public sealed class HealthReaderTests
{
    [Fact]
    public void An_empty_block_has_the_defaults_of_the_core_and_waits_for_members_that_can_read_it()
    {
        var read = Read("");
        Assert.Equal(new HealthConfig(), HealthOf(read));
        Assert.Contains(read.NewKeys, key => key.Name == "cluster.vms.mail.health");
    }

    [Fact]
    public void Each_kind_of_probe_is_read()
    {
        var probes = HealthOf(Read("""
            probes { a.guest-agent = yes, b.tcp = "[2001:db8::1]:25", c { http = "https://mail.example.org/x?y", misses = 2 }
              d.command = [/usr/bin/check, "two words"] }
            """)).Probes.Values;
        ProbeConfig[] expected =
        [
            new(ProbeKind.GuestAgent, ""), new(ProbeKind.Tcp, "[2001:db8::1]:25"),
            new(ProbeKind.Http, "https://mail.example.org/x?y") { Misses = 2 },
            new(ProbeKind.Command, """["/usr/bin/check","two words"]"""),
        ];
        Assert.Equal(expected, probes);
    }

    [Theory]
    [InlineData("probes.x {}", "found none of them, expected exactly one of guest-agent, tcp, http, command and exec")]
    [InlineData("probes.x { guest-agent = yes, tcp = \"a:1\" }", "found guest-agent and tcp")]
    [InlineData("probes.x.tcp = mail.example.org", "expected an address with its port")]
    [InlineData("probes.x.tcp = \"a:25/x:25\"", "expected an address with its port")]
    [InlineData("probes.x.http = \"https://ann:secret@a\"", "without a user or a password")]
    [InlineData("probes.x.command = [ping]", "expected the absolute path of a program")]
    [InlineData("probes.x { guest-agent = yes, missses = 2 }", "missses")]
    [InlineData("storage-fence = yes", "expected a time in storage-move-after")]
    public void What_could_not_work_is_refused_with_its_line(string block, string sentence) =>
        Assert.Contains(Read(block).Errors, e => e.ToString().Contains(sentence, StringComparison.Ordinal) && e.Origin.Line == 3);

    [Fact]
    public void The_difference_names_a_changed_probe() => Assert.StartsWith(
        "vms.mail.health.probes.x: tcp a:1, every 10s, timeout 5s, grace 5m, 12 misses → tcp a:2",
        Assert.Single(ConfigDiff.Between(Read("probes.x.tcp = \"a:1\"").Whole(), Read("probes.x.tcp = \"a:2\"").Whole())));

    [Theory]
    [InlineData(5, true)]
    [InlineData(6, false)]
    public void A_probe_that_fails_within_five_seconds_is_accepted_with_a_warning(int misses, bool warns)
    {
        var read = Read($"probes.x {{ guest-agent = yes, interval = 1s, misses = {misses} }}");
        Assert.Equal(misses, HealthOf(read).Probes["x"].Misses);
        Assert.Equal(warns, read.Doubts.Warnings.Any(warning => warning.Key == "cluster.vms.mail.health.probes.x"));
    }

    private static HealthConfig HealthOf(ClusterConfigResult read) => read.Whole().Vms[new("mail")].Health!;

    private static ClusterConfigResult Read(string health) => ClusterConfigReader.Parse($$"""
        cluster { name = c, witnesses = [ w ]
          hosts { a { memory = 1G, fencing = [] }, b { memory = 1G, fencing = [] } }
          vms.mail { memory = 64M, definition = ["-m", "64"], health { {{health}} } } }
        """);
}
