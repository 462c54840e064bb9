using System.Text.Json;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests;

public sealed class ConfigTests : IDisposable
{
    private const string Site = """
        cluster {
          name = ppnrw
          hosts { applejack { memory = 2G, fencing = [] }, rainbowdash { memory = 1G, fencing = [] } }
          witnesses = [ witness ]
        }

        """;

    private readonly string file = Path.Combine(Path.GetTempPath(), $"actorha-{Guid.NewGuid():n}.conf");

    public void Dispose() => File.Delete(file);

    [Fact]
    public async Task Check_needs_no_agent()
    {
        var example = Path.Combine(AppContext.BaseDirectory, "hocon", "two-hosts-and-a-witness.conf");
        var (code, text, error) = await new Run().Of(["config", "check", example]);
        Assert.Equal((ExitCodes.Ok, $"{example}: OK: ppnrw, 2 hosts, 1 witness, 6 virtual machines\n", ""), (code, text, error));
    }

    [Fact]
    public async Task A_bad_file_exits_2_with_all_its_errors()
    {
        await File.WriteAllTextAsync(file, Site + "cluster.timers { suspect-afer = 3s, beat = 5 }\n");
        foreach (var word in new[] { "check", "diff", "apply" })
        {
            var (code, text, error) = await new Run().Of(["config", word, file]);
            Assert.Equal((ExitCodes.Bad, ""), (code, text));
            Assert.Equal($"""
                {file}:6:18: cluster.timers.suspect-afer: found an unknown key, expected "suspect-after"
                {file}:6:44: cluster.timers.beat: found 5, expected a duration with its unit (ms, s, m, h, d)
                actorha: 2 errors in {file}

                """.ReplaceLineEndings("\n"), error);
        }
        Assert.Equal(ExitCodes.Bad, (await new Run().Of(["config", "check", file + ".none"])).Code);
    }

    [Theory]
    [InlineData("listen = \"192.168.41.13:7411\"", "lisen = \"192.168.41.13:7411\"", "members.witness.heartbeat.lisen: found an unknown key, expected \"listen\"")]
    [InlineData("witness { heartbeat = \"192.168.41.13:7411\"", "witnes { heartbeat = \"192.168.41.13:7411\"", "members.applejack.peers: found rainbowdash, witnes, expected rainbowdash, witness (heartbeats of members that are not listed are rejected)")]
    [InlineData("cluster = ppnrw", "cluster = other", "members.applejack.cluster: found other, expected ppnrw (the name of the cluster in this file)")]
    [InlineData("listen = \"192.168.41.13:7411\"", "listen = \"192.168.41.13:7412\"", "members.applejack.peers.witness.heartbeat: found 192.168.41.13:7411, expected 192.168.41.13:7412 (where witness listens)")]
    [InlineData("role = witness", "", "members.witness.role: found host, expected witness (that is its role in the cluster section)")]
    public async Task The_members_parts_of_a_site_are_checked_too(string right, string wrong, string error)
    {
        var example = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "hocon", "two-hosts-and-a-witness.conf"));
        Assert.Contains(right, example, StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, example.Replace(right, wrong, StringComparison.Ordinal));
        var (code, text, errors) = await new Run().Of(["config", "check", file]);
        Assert.Equal((ExitCodes.Bad, ""), (code, text));
        Assert.Contains(error, errors, StringComparison.Ordinal);
    }

    private const string NoPassword =
        "found no pdu-password-file, expected pdu-password-file = \"/etc/actorha/pdu.password\" (without it applejack cannot fence through pdu)";

    /// <summary>A site whose rainbowdash has a device that no member has a password for.</summary>
    private static async Task<string> SiteWithoutPasswordAsync()
    {
        const string device = "cluster.devices.pdu { driver = fence-agent, agent = fence_eps, options { ip = 192.168.41.9 } }\n";
        var example = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "hocon", "two-hosts-and-a-witness.conf"));
        return example + device + "cluster.hosts.rainbowdash.fencing = [ { device = pdu, plug = 2 } ]\n";
    }

    [Fact]
    public async Task A_members_own_file_without_a_fence_devices_password_is_warned_of()
    {
        await File.WriteAllTextAsync(file, await SiteWithoutPasswordAsync() + "member = ${members.applejack}\n");
        var (code, text, errors) = await new Run().Of(["config", "check", file]);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains(": OK: ", text, StringComparison.Ordinal);
        Assert.Contains($" member.secrets: {NoPassword}\n", errors, StringComparison.Ordinal);
        // The witness does not fence, and rainbowdash never fences itself.
        Assert.DoesNotContain("members.witness.secrets: found no pdu-password-file", errors, StringComparison.Ordinal);
        Assert.DoesNotContain("members.applejack.secrets", errors, StringComparison.Ordinal);
        Assert.DoesNotContain("members.rainbowdash.secrets", errors, StringComparison.Ordinal);

        await File.AppendAllTextAsync(file, "member.secrets.pdu-password-file = pdu.password\n");
        Assert.Equal(ExitCodes.Ok, (await new Run().Of(["config", "check", file])).Code);
        // The agent has the variable, not who types.
        await File.WriteAllTextAsync(
            file,
            await SiteWithoutPasswordAsync() + "member = ${members.applejack}\nmember.secrets.pdu-password = ${?NO_SUCH_VARIABLE_HERE}\n");
        Assert.Equal(ExitCodes.Ok, (await new Run().Of(["config", "check", file])).Code);
    }

    [Fact]
    public async Task On_a_member_its_own_file_is_looked_at_for_passwords_too()
    {
        var site = await SiteWithoutPasswordAsync();
        await File.WriteAllTextAsync(file, site);
        var elsewhere = await new Run().Of(["config", "check", file]);
        Assert.Equal(ExitCodes.Ok, elsewhere.Code);
        Assert.Contains($"members.applejack.secrets: {NoPassword}", elsewhere.Error, StringComparison.Ordinal);

        var machine = Directory.CreateTempSubdirectory("actorha-member-");
        try
        {
            var own = Path.Combine(machine.CreateSubdirectory("etc/actorha").FullName, "actorha.conf");
            await File.WriteAllTextAsync(own, site + "member = ${members.applejack}\n");
            var run = new Run { Host = new(machine.FullName, (program, _) => $"there is no {program}") };
            var (code, _, errors) = await run.Of(["config", "check", file]);
            Assert.Equal(ExitCodes.Ok, code);
            Assert.Contains($" member.secrets: {NoPassword}", errors, StringComparison.Ordinal);

            // A file of another cluster is none of its business.
            await File.WriteAllTextAsync(file, site.Replace("ppnrw", "other", StringComparison.Ordinal));
            run = new Run { Host = run.Host };
            Assert.Equal(ExitCodes.Ok, (await run.Of(["config", "check", file])).Code);
        }
        finally
        {
            machine.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Errors_of_the_cluster_and_of_its_members_show_at_once()
    {
        var example = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "hocon", "two-hosts-and-a-witness.conf"));
        await File.WriteAllTextAsync(file, example.Replace("priority = 900", "priority = high", StringComparison.Ordinal).Replace("role = witness", "role = judge", StringComparison.Ordinal));
        var (_, _, errors) = await new Run().Of(["config", "check", file]);
        Assert.Contains("cluster.vms.mail.priority: found high", errors, StringComparison.Ordinal);
        Assert.Contains("members.witness.role: found judge", errors, StringComparison.Ordinal);
        Assert.EndsWith($"actorha: 2 errors in {file}\n", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Diff_prints_what_would_change()
    {
        await using var agent = await AgentWith(7, Site);
        await File.WriteAllTextAsync(file, Site + "cluster.timers.suspect-after = 3s\n");
        Assert.Equal((ExitCodes.Ok, "difference from configuration 7:\n  timers.suspect-after: 10s → 3s\n", ""), await Run.Plain(agent, "config", "diff", file));
    }

    [Fact]
    public async Task Apply_prints_asks_and_sends()
    {
        await using var agent = await AgentWith(7, Site);
        var wanted = Site + "cluster.timers.suspect-after = 3s\n";
        await File.WriteAllTextAsync(file, wanted);
        agent.Answers["POST /config/apply"] = new CommandResult(true, "configuration 8 is in force", 99);

        var no = await new Run { Person = true, Typed = "\n" }.Of(["config", "apply", file, "--socket", agent.Socket]);
        Assert.Equal((ExitCodes.Bad, "actorha: not confirmed, nothing was done\n"), (no.Code, no.Error));
        Assert.DoesNotContain(agent.Heard, h => h.Request.StartsWith("POST", StringComparison.Ordinal));

        var yes = await new Run { Person = true, Typed = "yes\n" }.Of(["config", "apply", file, "--socket", agent.Socket]);
        Assert.Equal(ExitCodes.Ok, yes.Code);
        Assert.Equal("difference from configuration 7:\n  timers.suspect-after: 10s → 3s\nApply as configuration 8? [y/N] accepted (#99): configuration 8 is in force\n", yes.Out);
        var sent = JsonSerializer.Deserialize<ApplyConfigCommand>(agent.Heard.Last().Body, ApiContract.Json);
        Assert.Equal(new ApplyConfigCommand(wanted, 7, "twilight"), sent);

        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "config", "apply", file, "--yes")).Code);
        agent.Answers["POST /config/apply"] = new CommandResult(false, "configuration 8 is in force by now");
        Assert.Equal(ExitCodes.Refused, (await Run.Plain(agent, "config", "apply", file, "--yes")).Code);
    }

    [Fact]
    public async Task The_file_in_force_is_sent_again_where_a_vm_is_to_go_back_to_its_disks()
    {
        await using var agent = await AgentWith(7, Site + Vms);
        agent.Answers["POST /config/apply"] = new CommandResult(true, "configuration 8 is in force", 99);
        await File.WriteAllTextAsync(file, Site + Vms);
        var (code, text, _) = await Run.Plain(agent, "config", "apply", file, "--allow-old-disks", "mail", "--yes");
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("mail gets the disks of this file at its next start", text, StringComparison.Ordinal);
        Assert.Equal(["mail"], JsonSerializer.Deserialize<ApplyConfigCommand>(agent.Heard.Last().Body, ApiContract.Json)!.AllowOldDisks!);
    }

    private const string Vms = """
        cluster.vms.mail { memory = 96M, definition = [ "-m", "96" ] }
        cluster.vms.monitor { memory = 96M, definition = [ "-m", "96" ] }

        """;

    /// <summary>A lost block, or a wrong copy of the file.</summary>
    [Fact]
    public async Task A_running_vm_that_is_missing_in_a_new_file_is_named_before_it_is_stopped()
    {
        await using var agent = await AgentWith(7, Site + Vms);
        var running = Samples.Well.Vms[1] with { Name = "monitor" };
        agent.Answers["GET /status"] = Samples.Well with { Vms = [running] };
        agent.Answers["POST /config/apply"] = new CommandResult(true, "configuration 8 is in force", 99);
        await File.WriteAllTextAsync(file, Site + Vms.Split('\n')[0]);
        const string missing = "difference from configuration 7:\n  vms.monitor: removed\nmonitor runs on applejack and will be stopped\n";
        var no = await new Run { Person = true, Typed = "n\n" }.Of(["config", "apply", file, "--socket", agent.Socket]);
        Assert.Equal((ExitCodes.Bad, $"{missing}Stop monitor, and apply as configuration 8? [y/N] "), (no.Code, no.Out));
        var yes = await Run.Plain(agent, "config", "apply", file, "--yes");
        Assert.Equal((ExitCodes.Ok, $"{missing}accepted (#99): configuration 8 is in force\n", ""), yes);

        agent.Answers["GET /status"] = Samples.Well with { Vms = [running with { Host = null }] };
        Assert.DoesNotContain("stopped", (await Run.Plain(agent, "config", "diff", file)).Out, StringComparison.Ordinal);
        agent.Answers.Remove("GET /status", out _);
        var unsure = await Run.Plain(agent, "config", "diff", file);
        Assert.Contains("monitor will be stopped, if it is running", unsure.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_changed_definition_is_reported_to_apply_from_the_next_start()
    {
        await using var agent = await AgentWith(7, Site + Vms);
        agent.Answers["GET /status"] = Samples.Well;
        await File.WriteAllTextAsync(file, Site + Vms + "cluster.vms.mail.definition = [ \"-m\", \"64\" ]");
        const string changed = """
            difference from configuration 7:
              vms.mail.definition: -m 96 → 64
            mail runs on applejack: the new definition takes effect at its next start

            """;
        Assert.Equal((ExitCodes.Ok, changed.ReplaceLineEndings("\n"), ""), await Run.Plain(agent, "config", "diff", file));
    }

    /// <summary>What may be meant is said and keeps nobody from going on; what costs a disk or a recovery does, but not an agent.</summary>
    [Fact]
    public async Task A_warning_is_no_error_and_a_fault_is_not_applied()
    {
        await using var agent = await AgentWith(7, Site + Vms);
        agent.Answers["POST /config/apply"] = new CommandResult(true, "configuration 8 is in force", 99);
        await File.WriteAllTextAsync(file, Site + Vms + "cluster.vms.mail.hosts = [ applejack ]");
        var warned = await new Run().Of(["config", "check", file]);
        Assert.Equal(ExitCodes.Ok, warned.Code);
        Assert.StartsWith(
            $"warning: {file}:8:26: cluster.vms.mail.hosts: found only applejack, expected a second host, or failover = no",
            warned.Error,
            StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "config", "apply", file, "--yes")).Code);

        const string twice = "cluster { vms {\n mail { memory = 96M, definition = [ x ] }\n mail { memory = 96M, definition = [ y ] } } }";
        await File.WriteAllTextAsync(file, Site + twice);
        const string fault = "cluster.vms.mail: found the name twice, lines 7 and 8, expected a name for each (the two blocks would be merged)";
        foreach (var word in new[] { "check", "apply" })
        {
            var (code, text, error) = await Run.Plain(agent, "config", word, file);
            Assert.Equal((ExitCodes.Bad, "", $"{file}:8:2: {fault}\nactorha: 1 error in {file}\n"), (code, text, error));
        }
        var difference = await Run.Plain(agent, "config", "diff", file);
        Assert.Equal((ExitCodes.Ok, $"warning: {file}:8:2: {fault}\n"), (difference.Code, difference.Error));
    }

    [Fact]
    public async Task A_members_own_file_is_called_so()
    {
        await File.WriteAllTextAsync(file, "member { name = applejack }\n");
        var (code, _, error) = await new Run().Of(["config", "check", file]);
        Assert.Equal(ExitCodes.Bad, code);
        Assert.Contains($"warning: {file}:1:1: member.cluster: found nothing, expected a name", error, StringComparison.Ordinal);
        Assert.EndsWith(
            $"{file}:1:1: member: found a member's settings file, expected a file with a cluster section (this file is for the agent)\n"
            + $"actorha: 1 error in {file}\n", error, StringComparison.Ordinal);
    }

    /// <summary>On a witness nobody else would find it before its agent is started again.</summary>
    [Theory]
    [InlineData("member = ${members.witness}", null)]
    [InlineData(
        "member = ${members.witness}\nmember.heartbeat.lisen = x",
        "member.heartbeat.lisen: found an unknown key, expected one of key-file, listen")]
    [InlineData(
        "member = ${members.witness}\nmember.name = luna",
        "member: found neither a host nor a witness of the cluster, expected one of")]
    [InlineData("member = members.witness", "member: found members.witness, expected an object { }")]
    public async Task Errors_in_the_member_section_are_only_warnings(string own, string? warning)
    {
        var example = Path.Combine(AppContext.BaseDirectory, "hocon", "two-hosts-and-a-witness.conf").Replace('\\', '/');
        await File.WriteAllTextAsync(file, $"include \"{example}\"\n{own}\n");
        var (code, text, error) = await new Run().Of(["config", "check", file]);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains(": OK: ", text, StringComparison.Ordinal);
        if (warning is null) Assert.Equal("", error);
        else Assert.Contains(warning, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_key_files_of_this_machines_own_configuration_are_checked_too()
    {
        var machine = Directory.CreateTempSubdirectory("actorha-member-");
        try
        {
            var own = Path.Combine(machine.CreateSubdirectory("etc/actorha").FullName, "actorha.conf");
            var example = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "hocon", "two-hosts-and-a-witness.conf"));
            var missing = Path.Combine(machine.FullName, "ca.crt");
            var part = $"member = ${{members.witness}}\nmember.etcd.ca-file = \"{missing.Replace('\\', '/')}\"\n";
            await File.WriteAllTextAsync(own, example + part);
            var run = new Run { Host = new(machine.FullName, (program, _) => $"there is no {program}") };
            var (code, _, error) = await run.Of(["config", "check", own]);
            Assert.Equal(ExitCodes.Ok, code);
            Assert.Contains("member.etcd.ca-file: found no file ", error, StringComparison.Ordinal);
        }
        finally
        {
            machine.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Nothing_is_sent_where_nothing_changes()
    {
        await using var agent = await AgentWith(7, Site);
        await File.WriteAllTextAsync(file, "# the same, written otherwise\n" + Site);
        Assert.Equal((ExitCodes.Ok, "no difference from configuration 7\n", ""), await Run.Plain(agent, "config", "apply", file));
    }

    [Fact]
    public async Task The_first_configuration_brings_everything()
    {
        await using var agent = await AgentWith(0, "");
        await File.WriteAllTextAsync(file, Site);
        var (code, text, _) = await Run.Plain(agent, "config", "diff", file);
        Assert.Equal(ExitCodes.Ok, code);
        Assert.StartsWith("no configuration was applied yet; this file adds:\n  name: (empty) → ppnrw\n  hosts.applejack: added\n", text, StringComparison.Ordinal);
        Assert.Equal((ExitCodes.Ok, "# no configuration was applied yet\n", ""), await Run.Plain(agent, "config", "show"));
    }

    [Fact]
    public async Task A_configuration_in_force_that_this_version_cannot_read_is_not_compared()
    {
        await using var agent = await AgentWith(7, Site + "cluster.from-the-future = 1");
        await File.WriteAllTextAsync(file, Site);
        var (code, _, error) = await Run.Plain(agent, "config", "apply", file, "--yes");
        Assert.Equal(ExitCodes.Bad, code);
        Assert.Contains("configuration 7:6:1: cluster.from-the-future", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_configuration_in_force_that_would_be_refused_today_can_be_replaced()
    {
        await using var agent = await AgentWith(7, Site + "cluster.timers.beat = 1ms");
        agent.Answers["POST /config/apply"] = new CommandResult(true, "configuration 8 is in force", 99);
        await File.WriteAllTextAsync(file, Site);
        var (code, text, error) = await Run.Plain(agent, "config", "apply", file, "--yes");
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("  hosts.applejack: added\n", text, StringComparison.Ordinal);
        Assert.Contains("configuration 7:6:23: cluster.timers.beat: found beat = 1ms, expected beat >= 20ms", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Show_prints_a_text_that_can_be_applied()
    {
        await using var agent = await AgentWith(7, Site);
        var (code, text, _) = await Run.Plain(agent, "config", "show");
        Assert.Equal((ExitCodes.Ok, "# configuration 7, sha256 abc\n" + Site), (code, text));
    }

    /// <summary>A program gets it as it is; on a terminal its comments move no cursor.</summary>
    [Fact]
    public async Task Config_show_removes_control_characters_from_comments()
    {
        const string text = "# \u001b[31mred\u202e\n\ta = 1\r\n";
        await using var agent = await AgentWith(7, text);
        Assert.EndsWith(text.ReplaceLineEndings("\n"), (await Run.Plain(agent, "config", "show")).Out, StringComparison.Ordinal);
        var (_, seen, _) = await new Run { Colour = true }.Of(["config", "show", "--socket", agent.Socket]);
        Assert.EndsWith("#  [31mred \n\ta = 1\n", seen, StringComparison.Ordinal);
    }

    private static async Task<FakeAgent> AgentWith(long number, string text)
    {
        var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /config"] = new ConfigDto(number, number == 0 ? "" : "abc", text);
        return agent;
    }
}
