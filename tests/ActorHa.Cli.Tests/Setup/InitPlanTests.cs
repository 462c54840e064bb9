using ActorHa.Cli.Setup;

namespace ActorHa.Cli.Tests.Setup;

public sealed class InitPlanTests : IDisposable
{
    private static readonly InitOptions Chassis = new()
    {
        Hosts = ["a=192.0.2.11", "b=192.0.2.12"],
        Witness = "witness=192.0.2.13",
        Fence = "modular-server",
        FenceAddress = "192.0.2.2",
        Plugs = ["a=1", "b=2"],
    };

    private static readonly InitOptions Bmcs =
        Chassis with { Fence = "ipmi", FenceUser = "fencer", Plugs = ["a=192.0.2.21", "b=192.0.2.22"] };

    private readonly TestMachine _machine = new();
    private readonly StringWriter _asked = new();

    public static TheoryData<string, string> Mistakes => new()
    {
        { "hosts a=192.0.2.11 a=192.0.2.12", "two members have a" },
        { "hosts a=192.0.2.11 b=192.0.2.13", "two members have 192.0.2.13" },
        { "hosts a=192.0.2.11 B_=192.0.2.12", "found B_, expected a name" },
        { "hosts a=192.0.2.11 b=b.example.org", "expected an IP address" },
        { "hosts a=192.0.2.11", "--host is missing" },
        { "plugs a=1", "--plug b=PLUG is missing" },
        { "plugs a=1 b=7", "from 1 to 6" },
        { "plugs a=1 c=2", "the name of a host" },
    };

    public void Dispose()
    {
        _machine.Dispose();
        _asked.Dispose();
    }

    [Fact]
    public void On_Proxmox_VE_the_nodes_and_VMs_are_found_and_the_rest_is_asked_until_it_is_right()
    {
        _machine
            .With("/etc/pve/corosync.conf", DoctorTests.TwoNodes)
            .With("/etc/pve/storage.cfg", "nfs: nas\n\tpath /mnt/pve/nas\n\tserver 192.0.2.5\n\texport /vms\n")
            .With("/etc/pve/nodes/pve1/qemu-server/101.conf", "name: mail\nmemory: 2048\nscsi0: nas:101/vm-101-disk-0.raw\n");
        var plan = Make(new InitOptions(), typed: "192.0.2\n192.0.2.13\n\nipmi\nfencer\n192.0.2.21\n192.0.2.22\n\n");

        Assert.Equal("office", plan.Config.Name);
        Assert.True(plan.Config.ObserveFirst);
        Assert.Equal([TestMachine.Member("pve1", 11), TestMachine.Member("pve2", 12), TestMachine.Member("witness", 13)], plan.Members);
        Assert.Equal(("mail", "101"), plan.Config.Vms.Select(vm => (vm.Key.Value, vm.Value.Definition)).Single());
        Assert.Equal("192.0.2.22", plan.Config.Hosts[new("pve2")].Fencing[0].Plugs[0].Plug);
        Assert.Contains("Expected an IP address", _asked.ToString());
    }

    [Fact]
    public void Proxmox_VE_need_not_have_a_guest_yet()
    {
        _machine.With("/etc/pve/corosync.conf", DoctorTests.TwoNodes).With("/etc/pve/nodes/pve1/config", "");
        var plan = Make(new InitOptions { Witness = "witness=192.0.2.13", Fence = "watchdog" });
        Assert.Equal((2, 0), (plan.Config.Hosts.Count, plan.Config.Vms.Count));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("no", false)]
    public void Beside_a_BMC_the_watchdog_is_proposed(string answer, bool isUsed)
    {
        var plan = Make(Bmcs with { Name = "office", Memory = "8G" }, typed: $"\n{answer}\n");
        Assert.All(plan.Config.Hosts.Values, host => Assert.Equal((1, isUsed), (host.Fencing.Length, host.Watchdog is not null)));
        Assert.EndsWith("[none]: Use the watchdogs too [yes]: ", _asked.ToString());
    }

    [Fact]
    public void Without_questions_a_BMC_gets_a_watchdog_only_on_request_and_the_consequence_is_said()
    {
        Assert.Matches("the VMs wait for an operator.*A smart plug", Consequences(Make(Bmcs).Config));
        var both = Make(Bmcs with { Watchdog = "yes" }).Config;
        Assert.Matches("nowayout, and its boot files change.*resets itself after 75 s", Consequences(both));
        Assert.Contains("actorha selftest", InitWatchdogQuestion.NextStep(both));
        Assert.Empty(Consequences(Make(Chassis).Config));
        Assert.DoesNotContain("smart plug", Consequences(Make(Chassis with { Fence = "watchdog" }).Config));
    }

    [Theory]
    [InlineData("13.1\n", "takes 95 s")]
    [InlineData("12.11\n", "takes 105 s")]
    [InlineData("trixie/sid\n", "takes 105 s")]
    public void The_plan_gives_the_failover_time_of_this_system(string debian, string time)
    {
        _machine.With("/etc/debian_version", debian);
        Assert.Contains(time, Consequences(Make(Bmcs with { Watchdog = "yes" }).Config));
    }

    [Fact]
    public void The_plan_promises_no_masks_while_Proxmox_VEs_HA_has_resources()
    {
        var config = Make(Bmcs with { Watchdog = "yes" }).Config;
        _machine.With("/usr/sbin/watchdog-mux", "").With("/etc/pve/nodes/a/config", "").With("/etc/pve/ha/resources.cfg", "vm: 100\n");
        Assert.StartsWith("Proxmox VE's HA keeps the watchdogs", Consequences(config));
    }

    [Fact]
    public void Corosyncs_second_link_saves_the_question_about_a_cable()
    {
        WithNodes("ash 192.0.2.11 198.51.100.1", "elm 192.0.2.12 198.51.100.2");
        var plan = Make(new InitOptions { Witness = "witness=192.0.2.13", Fence = "watchdog" }, typed: "");
        var lines = InitPlanText.Lines(_machine.Host, new(plan, plan.Members[0], false, false, false));
        Assert.Contains("Link link1: ash (198.51.100.1), elm (198.51.100.2)", lines);
    }

    [Theory]
    [InlineData("", "", 65.0, "takes 95 s")]
    [InlineData(" 198.51.100.1", " 198.51.100.2", null, "takes 36 s")]
    public void The_times_of_the_watchdogs_fit_the_links(string ofAsh, string ofElm, double? feedFor, string time)
    {
        _machine.With("/etc/debian_version", "13.1\n");
        WithNodes($"ash 192.0.2.11{ofAsh}", $"elm 192.0.2.12{ofElm}");
        var config = Make(new InitOptions { Witness = "witness=192.0.2.13", Fence = "watchdog" }).Config;
        Assert.All(config.Hosts.Values, host => Assert.Equal(feedFor, host.Watchdog!.FeedFor?.TotalSeconds));
        var said = Consequences(config);
        Assert.Contains(time, said);
        Assert.Equal(feedFor is not null, said.Contains("With a direct cable", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("ha: shutdown_policy=migrate", Core.ShutdownPolicy.Migrate)]
    [InlineData("keyboard: de", Core.ShutdownPolicy.Release)]
    public void Proxmox_VEs_shutdown_policy_is_followed_with_its_warning_also_without_VMs(string line, Core.ShutdownPolicy policy)
    {
        WithNodes("ash 192.0.2.11", "elm 192.0.2.12");
        _machine.With("/etc/pve/datacenter.cfg", $"{line}\n");
        var plan = Make(new InitOptions { Witness = "witness=192.0.2.13", Fence = "watchdog", NoVms = true });
        Assert.Equal(policy, plan.Config.Policies.Shutdown);
        Assert.Equal(policy == Core.ShutdownPolicy.Migrate, plan.Notes.Any(note => note.Contains("a UPS must", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_watchdog_can_be_all_that_a_host_has()
    {
        var alone = Chassis with { Fence = "watchdog", Plugs = [] };
        Assert.All(Make(alone).Config.Hosts.Values, host => Assert.True(Core.WatchdogProtection.IsAllOf(host)));
        Assert.Contains("--watchdog no", Assert.Throws<BadRequestException>(() => Make(alone with { Watchdog = "no" })).Message);
    }

    [Fact]
    public void Each_host_gets_its_own_Redfish_BMC_with_the_fingerprint_that_is_given()
    {
        var print = string.Join(':', Enumerable.Repeat("AB", 32));
        var plan = Make(Chassis with { Fence = "redfish", FenceUser = "fencer", Plugs = [$"a=192.0.2.21,{print}", "b=192.0.2.22"] });

        Assert.Equal(string.Concat(Enumerable.Repeat("ab", 32)), plan.Config.Devices["bmc-a"].Options["fingerprint"]);
        Assert.DoesNotContain("fingerprint", plan.Config.Devices["bmc-b"].Options.Keys);
        Assert.Equal(("bmc-b", "-"), plan.Config.Hosts[new("b")].Fencing[0].Plugs.Select(p => (p.Device, p.Plug)).Single());
    }

    [Theory]
    [InlineData("shelly", "0")]
    [InlineData("tasmota", "1")]
    public void Each_host_gets_the_first_relay_of_its_own_smart_plug_whose_MAC_address_must_be_given(string kind, string relay)
    {
        var options = Chassis with { Fence = kind, Plugs = ["a=192.0.2.31,A8:03:2A:B1:23:45", "b=192.0.2.32,a8032ab12346"] };
        var config = Make(options).Config;

        Assert.Equal((kind, "a8032ab12345"), (config.Devices["plug-a"].Driver, config.Devices["plug-a"].Options["mac"]));
        Assert.Equal(("plug-b", relay), config.Hosts[new("b")].Fencing[0].Plugs.Select(p => (p.Device, p.Plug)).Single());
        var refusal = Assert.Throws<BadRequestException>(() => Make(options with { Plugs = ["a=192.0.2.31"] }));
        Assert.Contains("--plug a=ADDRESS,MAC is missing", refusal.Message);
    }

    [Theory]
    [InlineData("shelly", "443")]
    [InlineData("tasmota", "80")]
    public void A_Shelly_that_offers_HTTPS_is_reached_that_way_with_its_certificate_pinned(string kind, string port)
    {
        var print = new string('a', 64);
        var network = TestMachine.Network("ash") with { CertificateOf = plug => $"{plug}" == "192.0.2.31" ? print : null };
        var options = Chassis with { Fence = kind, Plugs = ["a=192.0.2.31,a8032ab12345", "b=192.0.2.32,a8032ab12346"] };
        var devices = Make(options, network: network).Config.Devices;

        Assert.Equal((port, "80"), (devices["plug-a"].Options["port"], devices["plug-b"].Options["port"]));
        Assert.Equal(kind == "shelly" ? print : null, devices["plug-a"].Options.GetValueOrDefault("fingerprint"));
    }

    [Fact]
    public void With_libvirt_this_hosts_running_domains_are_found_unless_that_is_declined()
    {
        _machine.With("/etc/libvirt/qemu/mail.xml", """
            <domain type='kvm'><name>mail</name><uuid>4dea22b3-1d52-d8f3-2516-782e98ab3fa0</uuid><memory unit='MiB'>256</memory></domain>
            """);
        var stopped = Make(Chassis with { Memory = "8G" });
        Assert.Empty(stopped.Config.Vms);
        Assert.Contains(stopped.Notes, note => note.Contains("left out (mail)", StringComparison.Ordinal));
        _machine.With("/run/libvirt/qemu/mail.pid", "");
        Assert.Equal("libvirt", Make(Chassis with { Memory = "8G" }).Config.Vms[new("mail")].Driver);
        Assert.Empty(Make(Chassis with { NoVms = true }).Config.Vms);
    }

    [Fact]
    public void Init_writes_no_tuning_and_a_hand_written_file_gets_the_same_values()
    {
        var made = Make(Chassis);
        Assert.DoesNotMatch("timers|policies|stop-grace", made.Text);

        var file = Path.Combine(AppContext.BaseDirectory, "hocon", "lab.conf");
        var options = new InitOptions { Config = file, Hosts = ["applejack=192.0.2.11", "rainbowdash=192.0.2.12"] };
        var own = Make(options with { Witness = Chassis.Witness }).Config;
        Assert.Equal((made.Config.Timers, made.Config.Policies), (own.Timers, own.Policies));
    }

    [Theory]
    [InlineData("# After a failover, replication goes on even if the old host has no room for a copy of the lost writes.", false)]
    [InlineData("# Our pools are small.", true)]
    public void A_backup_of_0_8_0_is_restored_without_the_keep_if_room_that_init_wrote(string comment, bool stays)
    {
        var file = _machine.Host.At("/cluster.conf");
        var text = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "hocon", "lab.conf"));
        File.WriteAllText(file, $"{text}\n{comment}\ncluster.policies.unsent-writes = keep-if-room\n");

        var plan = Make(new() { Config = file, Hosts = ["applejack=192.0.2.11", "rainbowdash=192.0.2.12"], Witness = Chassis.Witness });

        Assert.Equal(stays, plan.Config.Policies.UnsentWrites == Core.UnsentWritesPolicy.KeepIfRoom);
    }

    [Fact]
    public void A_configuration_of_ones_own_begins_in_observe_mode_too()
    {
        var file = Path.Combine(AppContext.BaseDirectory, "hocon", "two-hosts-and-a-witness.conf");
        var plan =
            Make(new InitOptions { Config = file, Hosts = ["applejack=192.0.2.11", "rainbowdash=192.0.2.12"], Witness = Chassis.Witness });
        Assert.True(plan.Config.ObserveFirst);
        Assert.Equal(6, plan.Config.Vms.Count);
    }

    [Theory]
    [MemberData(nameof(Mistakes))]
    public void A_wrong_or_missing_option_is_named(string change, string said)
    {
        var words = change.Split(' ');
        var options = words[0] == "hosts" ? Chassis with { Hosts = words[1..] } : Chassis with { Plugs = words[1..] };
        Assert.Contains(said, Assert.Throws<BadRequestException>(() => Make(options)).Message);
    }

    [Fact]
    public void Names_are_taken_in_any_letter_case_and_host_names_are_resolved()
    {
        var plan = Make(new InitOptions
        {
            Name = "Office",
            Hosts = ["AppleJack=192.0.2.11", "RainbowDash.example.org"],
            Witness = "Witness=pi.example.org",
            Fence = "Modular-Server",
            FenceAddress = "chassis",
            Plugs = ["APPLEJACK=1", "RainbowDash=2"],
        });
        Assert.Equal(["applejack 192.0.2.11", "rainbowdash 192.0.2.12", "witness 192.0.2.13"], Members(plan));
        Assert.Equal(("office", "192.0.2.2"), (plan.Config.Name, plan.Config.Devices["ims"].Options["address"]));
    }

    [Theory]
    [InlineData("birch 198.51.100.2 192.0.2.12", "birch 192.0.2.12", false)]
    [InlineData("elm 198.51.100.2", "elm 192.0.2.12", false)]
    [InlineData("birch 198.51.100.2", "birch 198.51.100.2", true)]
    public void The_nodes_get_their_addresses_in_the_network_of_the_witness_or_else_a_note(string node, string member, bool hasNote)
    {
        WithNodes("ash 198.51.100.1", node);
        var plan = Make(new InitOptions { Witness = "witness=192.0.2.13", Fence = "none" });
        Assert.Equal(["ash 192.0.2.11", member, "witness 192.0.2.13"], Members(plan));
        Assert.Equal(hasNote, plan.Notes.Any(note => note.Contains("not in the network")));
    }

    [Fact]
    public void The_links_of_corosync_that_are_not_the_main_one_become_further_links()
    {
        WithNodes("ash 198.51.100.1 192.0.2.11", "birch 198.51.100.2 192.0.2.12");
        var (name, link) = Assert.Single(Make(new InitOptions { Witness = "witness=192.0.2.13", Fence = "none" }).Config.Links);
        Assert.Equal("link0 198.51.100.1 198.51.100.2", string.Join(' ', [name, .. link.Addresses.Values]));
    }

    [Theory]
    [InlineData("cedar=192.0.2.13")]
    [InlineData("Cedar")]
    [InlineData("192.0.2.13")]
    public void A_third_node_can_be_the_witness_and_its_VMs_are_left_out(string witness)
    {
        WithNodes("ash 192.0.2.11", "birch 192.0.2.12", "cedar 192.0.2.13");
        var plan = Make(new InitOptions { Witness = witness, Fence = "none" });
        Assert.Equal(["ash 192.0.2.11", "birch 192.0.2.12", "cedar 192.0.2.13"], Members(plan));
        Assert.Equal(("cedar", 2), (Assert.Single(plan.Config.Witnesses).Value, plan.Config.Hosts.Count));
        Assert.Equal(["on-ash", "on-birch"], plan.Config.Vms.Keys.Select(vm => vm.Value));
        Assert.Contains("on-cedar (103) is on cedar, the witness", Assert.Single(plan.Notes));
    }

    [Fact]
    public void One_of_two_nodes_cannot_be_the_witness()
    {
        WithNodes("ash 192.0.2.11", "birch 192.0.2.12");
        var refusal = Assert.Throws<BadRequestException>(() => Make(new InitOptions { Witness = "birch", Fence = "none" }));
        Assert.Contains("must be a third machine", refusal.Message);
    }

    [Theory]
    [InlineData("yes\n", true)]
    [InlineData("\n", false)]
    [InlineData(null, false)]
    public void Only_a_persons_answer_sets_clear_mmp(string? typed, bool isSet)
    {
        WithNodes("ash 192.0.2.11", "elm 192.0.2.12");
        _machine.With("/etc/pve/storage.cfg", "lvm: san\n\tvgname vms\n\tshared 1\n");
        _machine.With("/etc/pve/nodes/ash/lxc/110.conf", "hostname: wiki\nrootfs: san:vm-110-disk-0\n");
        var answers = typed is null ? null : $"none\n{typed}";
        var plan = Make(Bmcs with { Hosts = [], Watchdog = "no", Plugs = ["ash=192.0.2.21", "elm=192.0.2.22"] }, answers);
        Assert.Equal(isSet, plan.Config.Policies.ClearMmp);
        Assert.Contains("second guard", $"{_asked}{string.Concat(plan.Notes)}");
        Assert.All(plan.Config.Vms.Values, vm => Assert.True(vm.MemoryIsTold));
    }

    [Fact]
    public async Task The_import_keeps_the_second_link_too()
    {
        WithNodes("ash 192.0.2.11 198.51.100.1", "elm 192.0.2.12 198.51.100.2");
        using var bench = new Import.ImportBench();
        var (_, text, _) = await bench.Import("proxmox", _machine.Host.At("/etc/pve"));
        Assert.Contains("""links.link1 { ash = "198.51.100.1", elm = "198.51.100.2" }""", text);
    }

    private string Consequences(Core.ClusterConfig config) => string.Concat(InitWatchdogQuestion.Consequences(_machine.Host, config));

    private static IEnumerable<string> Members(InitPlan plan) => plan.Members.Select(member => $"{member.Name} {member.Address}");

    /// <summary>Each node is its name and its links, and has one VM.</summary>
    private void WithNodes(params string[] nodes)
    {
        var text = "nodelist {\n";
        foreach (var (index, words) in nodes.Select(node => node.Split(' ')).Index())
        {
            text += $"node {{\nname: {words[0]}\n{string.Concat(words.Skip(1).Select((link, ring) => $"ring{ring}_addr: {link}\n"))}}}\n";
            _machine.With($"/etc/pve/nodes/{words[0]}/qemu-server/{101 + index}.conf", $"name: on-{words[0]}\nmemory: 64\n");
        }

        _machine.With("/etc/pve/corosync.conf", text + "}\n");
    }

    private InitPlan Make(InitOptions options, string? typed = null, LocalNetwork? network = null)
    {
        var terminal = new Terminal { Out = _asked, Error = _asked, In = new StringReader(typed ?? "") };
        var answers = new InitAnswers(terminal, asks: typed is not null) { Network = network ?? TestMachine.Network("ash") };
        return InitPlan.Make(_machine.Host, options with { Notify = "none" }, answers);
    }
}
