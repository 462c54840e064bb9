using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Hooks;
using ActorHa.Setup.Watchdogs;

namespace ActorHa.Cli.Tests.Setup;

public sealed class WatchdogStepTests
{
    private const string Usual = "watchdog.timeout = 10s";

    [Fact]
    public void The_watchdog_is_set_up_once_and_without_a_question()
    {
        using var node = new SimulatedProxmoxNode();
        Assert.Equal((true, "The watchdog /dev/watchdog0 (iTCO_wdt) is set up. actorha watchdog release undoes that.\n"), Run(node.Host));
        Assert.Equal(3, node.Masked.Count());
        Assert.Equal((false, ""), Run(node.Host));
    }

    [Theory]
    [InlineData("/etc/pve/ha/resources.cfg", "vm: 100\n", "ha-manager remove vm:100")]
    [InlineData("/run/watchdog-mux.active/.keep", "", "still uses the watchdog")]
    [InlineData("/proc/cpuinfo", "", "--driver")]
    [InlineData("/proc/cpuinfo", "vendor_id\t: AuthenticAMD\n", "finds no watchdog")]
    public void An_obstacle_is_said_in_one_line_and_changes_nothing(string file, string text, string why)
    {
        using var node = new SimulatedProxmoxNode().With(file, text);
        Assert.Matches($@"\AThe watchdog is not set up: .*{why}.*\. actorha watchdog setup does it later\.\n\z", Run(node.Host).Said);
        Assert.False(new WatchdogSetup(node.Host).IsSetUp);
    }

    [Fact]
    public void A_set_up_that_has_failed_halfway_is_finished_by_the_next_run()
    {
        using var node = new SimulatedProxmoxNode().With("/usr/sbin/update-initramfs", "");
        var withFullDisk = node.Host with { RunLong = (_, _) => "gzip:\nno space left" };
        Assert.Matches(@"\A.*gzip: no space left.* does it later\.\n\z", Run(withFullDisk).Said);
        Assert.True(Run(node.Host with { RunLong = (_, _) => null }).IsUsable);
    }

    [Fact]
    public void A_reboot_that_is_needed_is_said()
    {
        using var node = new SimulatedProxmoxNode("iTCO_wdt", nowayout: true);
        var (isUsable, said) = Run(node.Host);
        Assert.Contains("only after a reboot", said);
        Assert.False(isUsable || node.IsReset);
    }

    [Theory]
    [InlineData("", "pve1")]
    [InlineData(Usual, "witness")]
    [InlineData($"{Usual}, watchdog.device = \"/dev/watchdog1\"", "pve1")]
    [InlineData($"{Usual}, watchdog.force-softdog = yes", "pve1")]
    [InlineData($"{Usual}, watchdog.nowayout = no", "pve1")]
    public void A_member_without_the_usual_watchdog_is_left_alone(string keys, string member)
    {
        using var node = new SimulatedProxmoxNode();
        Assert.Equal((false, ""), Run(node.Host, keys, member));
        Assert.Empty(node.Masked);
    }

    private static (bool IsUsable, string Said) Run(LocalMachine host, string keys = Usual, string member = "pve1")
    {
        var text = $$"""
            cluster {
              name = office, witnesses = [ witness ]
              hosts.pve1 { memory = 8G, fencing = [] }
              hosts.pve1 { {{keys}} }
              hosts.pve2 { memory = 8G, fencing = [] }
            }
            """;
        using var said = new StringWriter();
        var terminal = new Terminal { Out = said, Error = said, In = TextReader.Null, Host = host };
        var isUsable = WatchdogStep.Run(terminal, ClusterConfigReader.Parse(text).Whole(), new(member));
        return (isUsable, said.ToString());
    }
}
