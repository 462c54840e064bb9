using ActorHa.Configuration;
using ActorHa.Setup;
using ActorHa.Setup.Checks;
using ActorHa.Setup.Watchdogs;
using static ActorHa.Cli.Tests.Setup.SimulatedProxmoxNode;

namespace ActorHa.Cli.Tests.Setup;

public sealed class WatchdogSetupTests
{
    private const string Driver = "iTCO_wdt", DropIn = "/etc/systemd/system/actorha-agent.service.d/watchdog.conf";

    private const string Config = """
        cluster {
          name = office, witnesses = [ witness ]
          hosts.pve1 { memory = 8G, fencing = [], watchdog.timeout = 10s }
          hosts.pve2 { memory = 8G, fencing = [] }
        }
        """;

    [Fact]
    public void The_device_is_freed_and_given_back_without_a_reboot()
    {
        using var node = new SimulatedProxmoxNode();
        var setup = new WatchdogSetup(node.Host);
        Assert.Contains("watchdog-mux holds /dev/watchdog0", Problem(node));
        Assert.Equal(Driver, setup.UsualDriver());
        for (var run = 0; run < 2; run++)
            Assert.True(setup.Apply(Driver) is { Path: "/dev/watchdog0", Identity: Driver, Nowayout: true });
        Assert.Equal([Crm, Lrm, Mux], node.Masked);
        Assert.Empty(node.Running);
        Assert.Contains($"modprobe {Driver}", node.Read(DropIn));
        Assert.Null(Problem(node));

        Assert.True(setup.Release());
        Assert.Empty(node.Masked);
        Assert.Equal([Crm, Lrm, Mux], node.Running);
        Assert.True(Assert.Single(KernelWatchdog.All(node.Host)).IsSoftware);
        Assert.Equal((false, false, ""), (setup.IsSetUp, node.IsReset, node.Read(DropIn)));
    }

    [Fact]
    public void Systemd_does_not_feed_the_timer_in_a_reboot_until_the_release()
    {
        using var node = new SimulatedProxmoxNode();
        var setup = new WatchdogSetup(node.Host);
        setup.Apply(Driver);
        Assert.Null(Problem(node));

        // As the set-up of 0.8.0 has left it.
        File.Delete(node.Host.At(ManagerDropIn));
        Assert.Contains("RebootWatchdogSec", Problem(node));

        setup.Apply(Driver);
        setup.Release();
        Assert.Equal("", node.Read(ManagerDropIn));
    }

    [Theory]
    [InlineData("/etc/pve/ha/resources.cfg", "# note\nct: 200\n\tstate ignored\n", Driver, "ha-manager remove ct:200")]
    [InlineData("/run/watchdog-mux.active/.keep", "", Driver, "still uses the watchdog")]
    [InlineData("/etc/pve/ha/resources.cfg", "", "sp5100_tco", "finds no watchdog")]
    [InlineData("/etc/pve/ha/resources.cfg", "", "softdog", "cannot be used")]
    public void Proxmox_VE_keeps_a_watchdog_that_it_needs_or_that_nothing_could_replace(string file, string text, string driver, string why)
    {
        using var node = new SimulatedProxmoxNode().With(file, text);
        var setup = new WatchdogSetup(node.Host);
        Assert.Contains(why, Assert.Throws<SetupException>(() => setup.Apply(driver)).Message);
        Assert.Equal((false, 3, 0), (setup.IsSetUp, node.Running.Count, node.Masked.Count()));
    }

    [Theory]
    [InlineData("/dev/watchdog")]
    [InlineData("/dev/watchdog0")]
    public void A_device_that_systemd_holds_is_named_and_left_alone(string device)
    {
        using var node = new SimulatedProxmoxNode().With("/proc/1/fd/0", "");
        File.CreateSymbolicLink(node.Host.At("/proc/1/fd/9"), device);
        Assert.Equal("systemd holds /dev/watchdog0", Problem(node));
        Assert.Contains("RuntimeWatchdogSec", Assert.Throws<SetupException>(() => new WatchdogSetup(node.Host).Apply(Driver)).Message);
        Assert.Empty(node.Masked);
    }

    [Fact]
    public void A_device_that_systemd_keeps_for_the_agent_is_no_obstacle_and_is_closed_by_the_release()
    {
        using var node = new SimulatedProxmoxNode().With("/proc/1/fd/0", "");
        var stored = File.CreateSymbolicLink(node.Host.At("/proc/1/fd/9"), "/dev/watchdog0");
        var host = node.Host with { OutputOf = (_, _) => "1\n", Run = RunProgram };
        Assert.NotNull(new WatchdogSetup(host).Apply(Driver));
        new WatchdogSetup(host).Release();
        Assert.False(KernelWatchdog.IsHeldBySystemd(node.Host, KernelWatchdog.First));

        string? RunProgram(string program, IReadOnlyList<string> arguments)
        {
            if (arguments is ["clean", "--what=fdstore", _]) stored.Delete();
            return node.Host.Run(program, arguments);
        }
    }

    [Fact]
    public void Without_its_file_system_it_is_not_known_that_HA_manages_nothing()
    {
        using var node = new SimulatedProxmoxNode();
        Directory.Delete(node.Host.At("/etc/pve"), recursive: true);
        Assert.Contains("not mounted", Assert.Throws<SetupException>(() => new WatchdogSetup(node.Host).Apply(Driver)).Message);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void The_multiplexer_runs_until_the_reboot_if_its_end_would_reset_the_host(bool nowayout, bool getsAClient)
    {
        using var node = new SimulatedProxmoxNode(Driver, nowayout);
        if (getsAClient) node.Stopped = _ => node.With("/run/watchdog-mux.active/.keep", "");
        Assert.Null(new WatchdogSetup(node.Host).Apply(Driver));
        Assert.Equal([Crm, Lrm, Mux], node.Masked);
        Assert.Equal([Mux], node.Running);
        Assert.False(node.IsReset);
    }

    [Fact]
    public void A_timer_that_runs_with_nowayout_goes_back_at_the_reboot()
    {
        using var node = new SimulatedProxmoxNode();
        var setup = new WatchdogSetup(node.Host);
        setup.Apply(Driver);
        node.With("/sys/class/watchdog/watchdog0/state", "active");
        Assert.False(setup.Release());
        Assert.Empty(node.Masked.Concat(node.Running));
    }

    [Fact]
    public void Only_what_was_taken_is_given_back()
    {
        using var node = new SimulatedProxmoxNode();
        node.Host.Run("systemctl", ["mask", Crm]);
        node.Running.ExceptWith([Crm, Lrm]);
        var setup = new WatchdogSetup(node.Host);
        setup.Apply(Driver);
        setup.Release();
        Assert.Equal([Crm], node.Masked);
        Assert.Equal([Mux], node.Running);
    }

    [Theory]
    [InlineData(false, "", false)]
    [InlineData(true, "n\n", false)]
    [InlineData(true, "y\n", true)]
    public async Task The_command_needs_root_and_consent(bool isPerson, string typed, bool consents)
    {
        using var node = new SimulatedProxmoxNode();
        var (code, _, _) = await new Run { Host = node.Host, Person = isPerson, Typed = typed }.Of(["watchdog", "setup"]);
        var isDone = consents && Environment.IsPrivilegedProcess;
        Assert.Equal((isDone, isDone), (code == ExitCodes.Ok, new WatchdogSetup(node.Host).IsSetUp));
    }

    [Fact]
    public void HPEs_driver_is_loaded_without_its_pretimeout()
    {
        using var node = new SimulatedProxmoxNode();
        Assert.NotNull(new WatchdogSetup(node.Host).Apply("hpwdt"));
        Assert.Contains("options hpwdt nowayout=1 pretimeout=0 kdumptimeout=0\n", node.Read("/etc/modprobe.d/actorha-watchdog.conf"));
    }

    [Fact]
    public void A_timer_that_only_raises_an_alarm_is_never_chosen_and_gives_up_the_first_number()
    {
        using var node = new SimulatedProxmoxNode("mei_wdt");
        var setup = new WatchdogSetup(node.Host);
        Assert.Equal(Driver, setup.UsualDriver());
        Assert.Throws<SetupException>(() => setup.Apply("mei_wdt"));
        for (var run = 0; run < 2; run++) Assert.True(setup.Apply(Driver) is { Path: "/dev/watchdog0", Identity: Driver });
        Assert.Contains("blacklist mei_wdt\n", node.Read("/etc/modprobe.d/actorha-watchdog.conf"));
    }

    [Fact]
    public void A_second_driver_gives_up_the_first_number_now_and_at_every_boot()
    {
        using var node = new SimulatedProxmoxNode("wdat_wdt");
        var setup = new WatchdogSetup(node.Host);
        for (var run = 0; run < 2; run++) Assert.True(setup.Apply(Driver) is { Path: "/dev/watchdog0", Identity: Driver });
        Assert.Equal(["wdat_wdt", "intel_oc_wdt"], Blacklisted(node));
    }

    [Fact]
    public void A_driver_that_was_blacklisted_can_be_chosen_later()
    {
        using var node = new SimulatedProxmoxNode("hpwdt");
        var setup = new WatchdogSetup(node.Host);
        setup.Apply(Driver);
        Assert.True(setup.Apply("hpwdt") is { Path: "/dev/watchdog0", Identity: "hpwdt" });
        Assert.Equal([Driver, "intel_oc_wdt"], Blacklisted(node));
    }

    [Fact]
    public void A_timer_that_the_firmware_has_started_keeps_its_driver()
    {
        using var node = new SimulatedProxmoxNode("intel_oc_wdt").With("/sys/class/watchdog/watchdog0/module/intel_oc_wdt/refcnt", "1\n");
        node.Host.Run("systemctl", ["stop", Mux]);
        var setup = new WatchdogSetup(node.Host);
        Assert.True(setup.Apply(Driver) is { Path: "/dev/watchdog1", Identity: Driver });
        Assert.Empty(Blacklisted(node));
        Assert.Equal(Driver, setup.UsualDriver());
    }

    [Theory]
    [InlineData("0x3306", "hpwdt")]
    [InlineData("0x323a", Driver)]
    public void HPEs_driver_is_chosen_for_its_chip_although_it_is_not_loaded(string device, string driver)
    {
        const string Slot = "/sys/bus/pci/devices/slot";
        using var node = new SimulatedProxmoxNode().With($"{Slot}/vendor", "0x103c\n").With($"{Slot}/device", $"{device}\n");
        Assert.Equal(driver, new WatchdogSetup(node.Host).UsualDriver());
    }

    [Fact]
    public void With_the_firmwares_table_its_driver_is_chosen()
    {
        using var node = new SimulatedProxmoxNode().With("/sys/firmware/acpi/tables/WDAT", "");
        Assert.Equal("wdat_wdt", new WatchdogSetup(node.Host).UsualDriver());
    }

    /// <summary>As in Linux 6.12, where this watchdog has no link to a device.</summary>
    [Fact]
    public void The_driver_of_a_6300ESB_is_known_by_the_timers_name()
    {
        using var node = new SimulatedProxmoxNode().With("/sys/class/watchdog/watchdog1/identity", "i6300ESB timer\n");
        Assert.Equal("i6300esb", new WatchdogSetup(node.Host).UsualDriver());
    }

    private static IEnumerable<string> Blacklisted(SimulatedProxmoxNode node) => node.Read("/etc/modprobe.d/actorha-watchdog.conf")
        .Split('\n')
        .Where(line => line.StartsWith("blacklist ", StringComparison.Ordinal))
        .Select(line => line["blacklist ".Length..]);

    private static string? Problem(SimulatedProxmoxNode node) =>
        MachineChecks.Run(new(node.Host, new("pve1"), ClusterConfigReader.Parse(Config).Whole()))
            .SingleOrDefault(finding => finding.Check == WatchdogChecks.Name)?.Problem;
}
