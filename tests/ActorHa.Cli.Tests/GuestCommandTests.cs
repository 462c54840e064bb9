using System.Text.Json;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Cli.Tests;

/// <summary><c>actorha vm list</c>, <c>add</c>, <c>release</c>, <c>ignore</c> and <c>set</c>, and who names unprotected guests.</summary>
public sealed class GuestCommandTests : IAsyncLifetime
{
    private const string Config = """
        # our site
        cluster {
          name = ppnrw
          hosts { applejack { memory = 2G, fencing = [] }, rainbowdash { memory = 1G, fencing = [] } }
          witnesses = [ witness ]
          vms {
            mail { driver = proxmox, definition = 101 }
            # needs the mail server
            lists { driver = proxmox, definition = 102, after = [ mail ] }
          }
        }

        """;

    private readonly Dictionary<string, GuestFilesDto> files = [];
    private readonly List<ListedGuestDto> guests = [Managed("mail", "101"), Managed("lists", "102")];
    private FakeAgent agent = null!;

    private List<ApplyConfigCommand> Applications =>
    [
        .. agent.Heard.Where(heard => heard.Request == "POST /config/apply")
            .Select(heard => JsonSerializer.Deserialize<ApplyConfigCommand>(heard.Body, ApiContract.Json)!),
    ];

    private ApplyConfigCommand Applied => Applications.Single();

    private ClusterConfig AppliedConfig => ClusterConfigReader.Parse(Applied.Text).Whole();

    public async Task InitializeAsync()
    {
        agent = await FakeAgent.StartAsync();
        agent.Answers["GET /config"] = new ConfigDto(7, "", Config);
        agent.Answers["GET /guests"] = new GuestListDto(guests);
        agent.Answers["GET /status"] = Samples.Well;
        agent.Answers["POST /config/apply"] = new CommandResult(true, "applied", 9);
        agent.Answers["GET /guests/files"] = (Func<HttpContext, Task>)(c => c.Response.WriteAsJsonAsync(files[c.Request.Query["key"]!]));
    }

    public async Task DisposeAsync() => await agent.DisposeAsync();

    [Fact]
    public async Task The_list_has_every_guest_and_keeps_their_names_from_the_terminal()
    {
        Vm("105", "web\u001b[2J");
        var (code, text, _) = await Run.Plain(agent, "vm", "list");
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Matches(@"(?m)^mail +proxmox 101 +applejack +running +protected$", text);
        Assert.Matches(@"(?m)^web.* proxmox 105 +rainbowdash +running +unmanaged +not added$", text);
        Assert.DoesNotContain('\u001b', text);
    }

    [Fact]
    public async Task Add_waits_for_a_guest_that_was_just_created()
    {
        var asked = 0;
        agent.Answers["GET /guests"] = (Func<HttpContext, Task>)(context =>
        {
            if (++asked == 3) Vm("105", "web");
            return context.Response.WriteAsJsonAsync(new GuestListDto(guests), ApiContract.Json);
        });
        var (code, _, error) = await Run.Plain(agent, "vm", "add", "web", "--yes");
        Assert.Equal((ExitCodes.Ok, "waiting up to 15 s for a host to list web\n"), (code, error));
        Assert.Contains(new("web"), AppliedConfig.Vms.Keys);
    }

    [Fact]
    public async Task Config_set_changes_timers_and_policies_and_nothing_else()
    {
        Assert.Equal(ExitCodes.Bad, (await Run.Plain(agent, "config", "set", "vms.mail.definition=103")).Code);
        var (code, _, _) = await Run.Plain(agent, "config", "set", "timers.suspect-after=800ms", "timers.mind-timeout=800ms");
        Assert.Equal((ExitCodes.Ok, 800), (code, AppliedConfig.Timers.SuspectAfter.TotalMilliseconds));
        Assert.Contains("# needs the mail server", Applied.Text);
    }

    [Fact]
    public async Task Config_set_sends_a_change_of_takeover_within_alone()
    {
        agent.Answers["GET /config"] = new ConfigDto(7, "", $"{Config}cluster.hosts.applejack.watchdog {{ timeout = 10s }}\n");
        var (code, output, _) = await Run.Plain(agent, "config", "set", "hosts.applejack.watchdog.takeover-within=90s");
        Assert.Equal((ExitCodes.Ok, 90), (code, AppliedConfig.Hosts[new("applejack")].Watchdog!.TakeoverWithin.TotalSeconds));
        Assert.Contains("takeover within 90s", output);
    }

    [Fact]
    public async Task Guests_are_added_by_name_or_id_and_a_stopped_one_stays_stopped()
    {
        Vm("105", "Web");
        Vm("106", "mail", running: false);
        Domain("NW_Win10");
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "vm", "add", "web", "106", "nw_win10")).Code);
        Assert.Equal(["lists", "mail", "mail-2", "nw-win10", "web"], AppliedConfig.Vms.Keys.Select(vm => vm.Value));
        Assert.Equal([new("rainbowdash"), new MemberName("applejack")], AppliedConfig.Vms[new("web")].Hosts.ToArray());
        Assert.Equal(["mail-2"], Applied.KeepStopped);
        Assert.Equal(7, Applied.ExpectedNumber);
        Assert.Contains("# needs the mail server", Applied.Text);
    }

    [Theory]
    [InlineData(3, false, "web is protected, and keeps running")]
    [InlineData(int.MaxValue, false, "web is managed, but not protected: waits")]
    [InlineData(3, true, "web is managed, but not protected: waits")]
    public async Task Outside_observe_mode_an_added_guest_gets_a_moment_to_become_protected(int lateAnswers, bool observing, string report)
    {
        Vm("105", "web");
        var added = Managed("web", "105");
        var waiting = added with { Protection = GuestProtection.Unprotected, Reason = "waits for rainbowdash to look for it" };
        agent.Answers["GET /status"] = Samples.Well with { Observing = observing };
        agent.Answers["GET /guests"] = (Func<HttpContext, Task>)(c => c.Response.WriteAsJsonAsync(List(), ApiContract.Json));

        var (code, text, _) = await Run.Plain(agent, "vm", "add", "web");

        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains(report, text);

        GuestListDto List()
        {
            if (agent.Heard.All(heard => heard.Request != "POST /config/apply")) return new(guests);
            return new([lateAnswers-- > 0 ? waiting : added]);
        }
    }

    [Theory]
    [InlineData("lock: clone", "", "the lock clone")]
    [InlineData("memory: 99999", "", "could never start")]
    [InlineData("", "vm: 106\n", "ha-manager remove vm:106")]
    public async Task A_guest_that_cannot_be_added_is_named_and_does_not_hold_up_the_others(string setting, string ha, string why)
    {
        Vm("105", "web");
        Vm("106", "other", setting, ha: ha);
        Vm("107", "scratch");
        guests[^1] = guests[^1] with { Protection = GuestProtection.Ignored };
        var (code, _, error) = await Run.Plain(agent, "vm", "add", "--all");
        Assert.Equal(ExitCodes.Refused, code);
        Assert.Matches($"other \\(106\\) is not added: .*{why}", error);
        Assert.Equal(["lists", "mail", "web"], AppliedConfig.Vms.Keys.Select(vm => vm.Value));
    }

    [Fact]
    public async Task A_guest_with_a_warning_needs_a_confirmation()
    {
        Vm("105", "web", "scsi0: local:105/vm-105-disk-0.raw");
        var (code, text, _) = await Run.Plain(agent, "vm", "add", "web");
        Assert.Equal((ExitCodes.Bad, true), (code, text.Contains("cannot start on another host")));
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "vm", "add", "web", "--yes")).Code);
        Assert.False(AppliedConfig.Vms[new("web")].Failover);
    }

    [Fact]
    public async Task What_the_hosts_have_found_against_its_disks_needs_a_confirmation()
    {
        Vm("105", "web");
        files["proxmox/105/new"] = files["proxmox/105/new"] with { Warnings = ["web would not fail over"] };
        var (code, text, _) = await Run.Plain(agent, "vm", "add", "web");
        Assert.Equal((ExitCodes.Bad, true), (code, text.Contains("warning: web would not fail over")));
    }

    [Fact]
    public async Task Disks_are_declared_shared_as_a_list()
    {
        var (code, text, _) = await Run.Plain(agent, "vm", "set", "mail", "shared-devices=/dev/md/a,san:vm-101-disk-0");
        Assert.Equal((ExitCodes.Ok, true), (code, text.Contains("vms.mail.shared-devices: none → /dev/md/a, san:vm-101-disk-0")));
        Assert.Equal(["/dev/md/a", "san:vm-101-disk-0"], AppliedConfig.Vms[new("mail")].SharedDevices.ToArray());
        Assert.Contains(new("cluster.vms.mail.shared-devices", new(0, 5, 0)), ClusterConfigReader.Parse(Applied.Text).NewKeys);
    }

    [Fact]
    public async Task A_new_guest_under_the_id_of_a_destroyed_vm_is_not_added()
    {
        Vm("101", "web");
        var (code, _, error) = await Run.Plain(agent, "vm", "add", "web");
        Assert.Equal((ExitCodes.Refused, true), (code, error.Contains("mail has the same name or ID")));
    }

    [Fact]
    public async Task A_file_outside_the_guests_folder_is_not_written()
    {
        Vm("105", "web");
        files["proxmox/105/new"] = new(new Dictionary<string, string> { ["../../escaped"] = "" }, null);
        Assert.Contains("a path outside its folder", (await Run.Plain(agent, "vm", "add", "web")).Error);
    }

    [Fact]
    public async Task A_released_vm_leaves_the_rules_of_the_others_and_is_ignored()
    {
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "vm", "release", "101")).Code);
        Assert.Equal(["mail"], Applied.Release);
        Assert.Empty(AppliedConfig.Vms.Single().Value.After);
        Assert.Equal(["proxmox/101/old"], AppliedConfig.Ignored);
    }

    [Fact]
    public async Task Only_an_unmanaged_guest_can_be_ignored()
    {
        Vm("105", "web");
        Assert.Equal(ExitCodes.Refused, (await Run.Plain(agent, "vm", "ignore", "mail")).Code);
        Assert.Equal(ExitCodes.Bad, (await Run.Plain(agent, "vm", "ignore", "nobody")).Code);
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "vm", "ignore", "web")).Code);
        Assert.Equal(["proxmox/105/new"], AppliedConfig.Ignored);
    }

    [Fact]
    public async Task Keys_are_set_and_reset()
    {
        var (code, text, _) = await Run.Plain(agent, "vm", "set", "lists", "priority=200", "hosts=rainbowdash,applejack", "after=");
        Assert.Equal((ExitCodes.Ok, true), (code, text.Contains("vms.lists.priority: 100 → 200")));
        Assert.True(AppliedConfig.Vms[new("lists")] is { Priority: 200, Hosts.Length: 2, After.IsEmpty: true });
    }

    [Theory]
    [InlineData("vm set lists priority=200", "priority = 200")]
    [InlineData("config set policies.max-fences=2", "max-fences = 2")]
    [InlineData("vm ignore web", "proxmox/105/new")]
    [InlineData("vm release lists", "proxmox/102")]
    [InlineData("vm add web --yes", "105")]
    public async Task An_edit_is_repeated_on_a_configuration_that_has_come_first(string command, string written)
    {
        Vm("105", "web");
        OthersComeFirst(times: 3);
        var (code, _, error) = await Run.Plain(agent, command.Split(' '));
        Assert.Equal((ExitCodes.Ok, ""), (code, error));
        Assert.Equal(4, Applications.Count);
        Assert.Contains("# change 10", Applications[^1].Text);
        Assert.Contains(written, Applications[^1].Text);
    }

    [Fact]
    public async Task An_edit_that_always_comes_too_late_is_refused_in_the_end()
    {
        OthersComeFirst(times: 1000);
        var (code, _, error) = await Run.Plain(agent, "vm", "set", "lists", "priority=200");
        Assert.Equal((ExitCodes.Refused, 50), (code, Applications.Count));
        Assert.Single(error.Split('\n'), line => line.Contains("another came first"));
    }

    [Fact]
    public async Task An_edit_that_a_person_has_confirmed_is_not_repeated()
    {
        Vm("105", "web");
        files["proxmox/105/new"] = files["proxmox/105/new"] with { Warnings = ["web would not fail over"] };
        OthersComeFirst(times: 1);
        var (code, _, error) = await new Run { Person = true, Typed = "y\n" }.Of(["vm", "add", "web", "--socket", agent.Socket]);
        Assert.Equal((ExitCodes.Refused, 1), (code, Applications.Count));
        Assert.Contains("another came first", error);
    }

    [Fact]
    public async Task An_edit_that_is_refused_for_another_reason_is_not_repeated()
    {
        agent.Answers["POST /config/apply"] = new CommandResult(false, "applejack is being fenced: wait");
        Assert.Equal(ExitCodes.Refused, (await Run.Plain(agent, "vm", "set", "lists", "priority=200")).Code);
        Assert.Single(Applications);
    }

    /// <summary>So many applications are refused, each because another configuration has just been applied.</summary>
    private void OthersComeFirst(int times)
    {
        var number = 7;
        agent.Answers["POST /config/apply"] = (Func<HttpContext, Task>)(context =>
        {
            if (times-- <= 0) return context.Response.WriteAsJsonAsync(new CommandResult(true, "applied", 9), ApiContract.Json);
            number++;
            agent.Answers["GET /config"] = new ConfigDto(number, "", $"{Config}# change {number}\n");
            return context.Response.WriteAsJsonAsync(new CommandResult(false, "another came first"), ApiContract.Json);
        });
    }

    [Theory]
    [InlineData("priority")]
    [InlineData("prio=1")]
    [InlineData("priority=high")]
    [InlineData("hosts=[a")]
    public async Task A_wrong_setting_applies_nothing(string setting)
    {
        Assert.Equal(ExitCodes.Bad, (await Run.Plain(agent, "vm", "set", "lists", setting)).Code);
        Assert.DoesNotContain(agent.Heard, heard => heard.Request.StartsWith("POST", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Status_and_forecast_name_unprotected_guests_and_keep_their_exit_codes()
    {
        UnmanagedGuestDto[] unmanaged = [new("proxmox", "105", "web", true), new("proxmox", "106", "scratch", true) { Ignored = true }];
        agent.Answers["GET /status"] = Samples.Well with { Members = [Samples.Well.Members[0] with { Unmanaged = unmanaged }] };
        agent.Answers["GET /forecast"] = new ForecastDto(false, 0, [new("applejack", null, null, []) { Unprotected = ["web (105)"] }]);
        foreach (var command in new[] { "status", "forecast" })
        {
            var (code, text, _) = await Run.Plain(agent, command);
            Assert.Equal((ExitCodes.Ok, true, false), (code, text.Contains("web (105)"), text.Contains("scratch")));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Join_offers_its_hosts_running_domains_with_one_question_and_only_names_them_without_a_terminal(bool isPerson)
    {
        var root = Directory.CreateTempSubdirectory("actorha-");
        var folder = root.CreateSubdirectory("etc/libvirt/qemu").FullName;
        foreach (var name in new[] { "wiki", "stopped" })
            await File.WriteAllTextAsync($"{folder}/{name}.xml", $"<domain type='kvm'><name>{name}</name><memory>65536</memory></domain>");
        await File.WriteAllTextAsync($"{root.CreateSubdirectory("run/libvirt/qemu").FullName}/wiki.pid", "");
        using var said = new StringWriter();
        var terminal = new Terminal { Out = said, Error = said, In = new StringReader("y\n"), InputIsTerminal = isPerson };
        var client = new AgentClient(agent.Socket, TimeSpan.FromMinutes(1));
        agent.Answers["GET /status"] = Samples.Well with { Vms = [Samples.Well.Vms[2] with { Name = "wiki", Host = "applejack" }] };
        await Guests.JoinDomainOffer.MakeAsync(new(terminal with { Host = new(root.FullName, (_, _) => null) }, client, default), "applejack");
        root.Delete(recursive: true);
        Assert.Contains("unmanaged domains: stopped, wiki", said.ToString());
        Assert.Contains("actorha vm add --all", said.ToString());
        if (isPerson) Assert.Equal(["lists", "mail", "wiki"], AppliedConfig.Vms.Keys.Select(vm => vm.Value));
        else Assert.DoesNotContain(agent.Heard, heard => heard.Request.StartsWith("POST", StringComparison.Ordinal));
    }

    private static ListedGuestDto Managed(string name, string id) =>
        new(name, "proxmox", id, $"proxmox/{id}/old", "applejack", true, true, GuestProtection.Protected, "");

    [Theory]
    [InlineData(true, "--all", true)]
    [InlineData(true, "--all --yes", false)]
    [InlineData(false, "--all", false)]
    public async Task Only_a_persons_answer_sets_clear_mmp(bool isPerson, string options, bool isSet)
    {
        agent.Answers["GET /config"] = new ConfigDto(7, "", $$"""
            {{Config}}
            cluster.devices.bmcs { driver = ipmi, user = fencer }
            cluster.hosts.applejack.fencing = [ { device = bmcs, plug = "192.0.2.21" } ]
            """);
        agent.Answers["GET /status"] = Samples.Well with { Vms = [Samples.Well.Vms[2] with { Name = "wiki" }] };
        Add("proxmox-lxc", "110", "wiki", false, new()
        {
            ["nodes/rainbowdash/lxc/110.conf"] = "hostname: wiki\nrootfs: nas:110/vm-110-disk-0.raw\n",
            ["storage.cfg"] = "nfs: nas\n\tpath /mnt/pve/nas\n",
        });
        var run = new Run { Person = isPerson, Typed = "yes\n" };
        var (_, text, _) = await run.Of(["--socket", agent.Socket, "vm", "add", .. options.Split(' ')]);
        Assert.Contains("second guard", text);
        Assert.Equal(isSet, AppliedConfig.Policies.ClearMmp);
    }

    [Theory]
    [InlineData(true, "--all", "y\n", true)]
    [InlineData(true, "--all", "n\n", false)]
    [InlineData(true, "--all --yes", "y\n", false)]
    [InlineData(false, "--all --yes", "y\n", false)]
    public async Task Only_a_persons_answer_accepts_a_loss_of_writes(bool isPerson, string options, string answer, bool isSet)
    {
        agent.Answers["GET /status"] = Samples.Well with { Vms = [Samples.Well.Vms[2] with { Name = "wiki" }] };
        Add("proxmox", "110", "wiki", false, new()
        {
            ["nodes/rainbowdash/qemu-server/110.conf"] = "name: wiki\nscsi0: tank:vm-110-disk-0\n",
            ["storage.cfg"] = "zfspool: tank\n\tpool tank\n",
            ["replication.cfg"] = "local: 110-0\n\ttarget applejack\n\tschedule */5\n",
        });
        var run = new Run { Person = isPerson, Typed = $"{answer}y\n" };

        var (_, text, _) = await run.Of(["--socket", agent.Socket, "vm", "add", .. options.Split(' ')]);

        var wiki = AppliedConfig.Vms[new("wiki")];
        Assert.Equal(isSet ? (10, 3) : (0, 0), (wiki.MaxDataLoss?.Minutes ?? 0, wiki.WaitForHost.Minutes));
        Assert.Equal(!isSet, text.Contains("max-data-loss=10m", StringComparison.Ordinal));
    }

    private void Vm(string id, string name, string setting = "", bool running = true, string ha = "") =>
        Add("proxmox", id, name, running, new()
        {
            [$"nodes/rainbowdash/qemu-server/{id}.conf"] = $"name: {name}\n{setting}\n",
            ["storage.cfg"] = "dir: local\n\tpath /var/lib/vz\n",
            ["ha/resources.cfg"] = ha,
        });

    private void Domain(string name) => Add("libvirt", name, name, true, new()
    {
        [$"{name}.xml"] = $"<domain type='kvm'><name>{name}</name><uuid>{Guid.NewGuid()}</uuid><memory unit='MiB'>64</memory></domain>",
    });

    private void Add(string driver, string id, string name, bool running, Dictionary<string, string> texts)
    {
        guests.Add(new(name, driver, id, $"{driver}/{id}/new", "rainbowdash", running, false, GuestProtection.Unprotected, "not added"));
        files[guests[^1].Key] = new(texts, null);
    }
}
