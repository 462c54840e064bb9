using System.Text.Json;
using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Cli.Tests;

public sealed class StatusTests
{
    [Fact]
    public async Task A_cluster_that_is_well_fits_on_a_page_and_exits_0()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well;
        var (code, text, error) = await Run.Plain(agent, "status");
        Assert.Equal((ExitCodes.Ok, ""), (code, error));
        AssertPage("""
            ppnrw, seen by applejack (host): configuration 7
            quorum: yes, a write was accepted 0.4 s ago

            MEMBER       ROLE     STATE   HEARD     TAKES VMS  MEMORY   FENCING
            applejack    host     online  itself    yes        14G/22G  ready
            rainbowdash  host     online  80ms ago  yes        13G/22G  ready
            witness      witness  online  64ms ago  -          -        -

            VM     STATE    HOST         FOR    MEMORY  PRIORITY  REASON
            blogs  running  rainbowdash  9d     12G     200       no failover; started on
                                                                  its home
            mail   running  applejack    3h05m  8G      900       started on its preferred
                                                                  host
            test   stopped  -            12m    96M     10        stopped by twilight
            """, text);
    }

    [Fact]
    public async Task Each_link_has_a_line()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well with
        {
            Links =
                [new("main", "rainbowdash", false, false), new("main", "witness", true, true), new("direct", "rainbowdash", true, true)],
        };
        Assert.Contains(
            "link main: rainbowdash DOWN, witness up\nlink direct: rainbowdash up (in use)\n",
            (await Run.Plain(agent, "status")).Out,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_host_in_standby_is_named_with_who_has_set_it_and_is_well()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well with { Members = [Samples.Well.Members[0] with { Standby = "twilight" }, .. Samples.Well.Members.Skip(1)] };
        var (code, text, _) = await Run.Plain(agent, "status");
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("applejack    host     online  itself    no, standby  14G/22G  ready", text, StringComparison.Ordinal);
        Assert.Contains("applejack is in standby, set by twilight: still there: mail\n", text, StringComparison.Ordinal);

        agent.Answers["GET /status"] = (StatusDto)agent.Answers["GET /status"] with { Vms = [Samples.Well.Vms[0], Samples.Well.Vms[2]] };
        Assert.Contains("applejack is in standby, set by twilight: no VM is left there\n", (await Run.Plain(agent, "status")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_shows_problems_first_and_exits_4()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.InTrouble;
        var (code, text, _) = await Run.Plain(agent, "status");
        Assert.Equal(ExitCodes.NeedsAttention, code);
        AssertPage("""
            Unknown.
            rainbowdash has no quorum.

            ppnrw, seen by rainbowdash (host): configuration 7
            NO QUORUM: no write was accepted for 9 s
            MAINTENANCE: nothing is started, stopped or fenced, for 1h40m more
            applejack CANNOT BE FENCED: ims does not answer
            ALARM fence-device-silent for 3m: ims does not answer: [timeout] after 2 s

            MEMBER       ROLE     STATE      HEARD   TAKES VMS         MEMORY   FENCING
            applejack    host     silent     2s ago  no, being fenced  14G/22G  NOT READY
            rainbowdash  host     online     itself  no, starting up   13G/22G  ready
            witness      witness  not heard  never   -                 -        -
            applejack: being switched off by rainbowdash (fencing requested 4s ago)
            applejack was fenced 1 time recently

            VM     STATE     HOST         FOR  MEMORY  PRIORITY  REASON
            lists  waiting   -            -    4G      800       does not fit: needs 4G, and
                                                                 rainbowdash, the only host
                                                                 that is open, has 1G left
                                                                 of 22G
            mail   starting  rainbowdash  2s   8G      900       applejack is proven off

            BLOCKED ACTIONS
            lists: waits: needs 4G, rainbowdash has 1G left

            actorha alarm fence-device-silent: shows the cause and how to fix it
            """, text);
    }

    /// <summary>Where nobody sees it, it is not said to run: a monitoring system believes what stands here.</summary>
    [Fact]
    public async Task A_vm_that_was_lost_with_its_host_is_called_lost()
    {
        await using var agent = await FakeAgent.StartAsync();
        var off = Samples.Well.Members[0] with { Verdict = "powered-off", Admitted = false, Off = true };
        const string why = "applejack is powered-off: it starts elsewhere when applejack is proven off";
        var lost = Samples.Well.Vms[1] with { State = VmState.Waiting, Reason = why };
        agent.Answers["GET /status"] = Samples.Well with
        {
            Member = "rainbowdash",
            Members = [off, .. Samples.Well.Members.Skip(1)],
            Vms = [lost, Samples.Well.Vms[0] with { Reason = "" }],
        };
        var (code, text, _) = await Run.Plain(agent, "status");
        Assert.Equal(ExitCodes.NeedsAttention, code);
        Assert.Matches("mail +lost +applejack", text);
        Assert.Matches("applejack +host +off +never +no, off", text);
        Assert.DoesNotContain("no failover;", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("no-tolerance", ExitCodes.NeedsAttention)]
    [InlineData("large-packets", ExitCodes.NeedsAttention)]
    [InlineData("etcd-silent", ExitCodes.NeedsAttention)]
    [InlineData("read-only", ExitCodes.NeedsAttention)]
    [InlineData("degraded", ExitCodes.NeedsAttention)]
    [InlineData("no-host-left", ExitCodes.NeedsAttention)]
    [InlineData("guest-stands-still", ExitCodes.NeedsAttention)]
    [InlineData("failover-would-fail", ExitCodes.NeedsAttention)]
    [InlineData("local-disk", ExitCodes.NeedsAttention)]
    [InlineData("vm-disks", ExitCodes.NeedsAttention)]
    [InlineData("vm-search", ExitCodes.NeedsAttention)]
    [InlineData("slow-disk", ExitCodes.Ok)]
    [InlineData("certificate", ExitCodes.NeedsAttention)]
    public async Task An_alarm_exits_4_where_another_loss_could_not_be_recovered(string alarm, int code)
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well with { Alarms = [new(alarm, "a sentence")] };
        Assert.Equal(code, (await Run.Plain(agent, "status")).Code);
    }

    [Fact]
    public async Task A_paused_guest_is_shown_as_paused()
    {
        await using var agent = await FakeAgent.StartAsync();
        var vm = Samples.Well.Vms[0] with { Paused = true };
        agent.Answers["GET /status"] = Samples.Well with { Vms = [vm] };
        Assert.Matches($@"{vm.Name}\s+paused", (await Run.Plain(agent, "status")).Out);
    }

    [Fact]
    public async Task Maintenance_exits_4_for_nothing_is_recovered_while_it_lasts()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well with { Maintenance = new(true) };
        Assert.Equal(ExitCodes.NeedsAttention, (await Run.Plain(agent, "status")).Code);
    }

    /// <summary>Nobody fences it, and every VM runs: but no host is left to take them.</summary>
    [Theory]
    [InlineData("silent", ExitCodes.NeedsAttention)]
    [InlineData("powered-off", ExitCodes.NeedsAttention)]
    [InlineData("agent-silent", ExitCodes.NeedsAttention)]
    [InlineData("unknown", ExitCodes.Ok)]
    public async Task A_host_that_is_gone_exits_4_though_it_had_no_VM(string verdict, int code)
    {
        await using var agent = await FakeAgent.StartAsync();
        var members = Samples.Well.Members.Select(m => m.Name == "rainbowdash" ? m with { Verdict = verdict } : m);
        agent.Answers["GET /status"] = Samples.Well with { Members = [.. members] };
        Assert.Equal(code, (await Run.Plain(agent, "status")).Code);
    }

    [Fact]
    public async Task A_host_that_cannot_be_fenced_exits_4_though_all_is_quorate()
    {
        await using var agent = await FakeAgent.StartAsync();
        // Quorate, and nothing is configured: nothing is protected either.
        agent.Answers["GET /status"] = Samples.Well with { ConfigNumber = 0, Members = [.. Samples.Well.Members.Where(m => m.Role != "host")], Vms = [] };
        Assert.Equal(ExitCodes.NeedsAttention, (await Run.Plain(agent, "status")).Code);
        agent.Answers["GET /status"] = Samples.Well with { Members = [Samples.Well.Members[0], Samples.Well.Members[1] with { Protection = null }] };
        var (code, text, _) = await Run.Plain(agent, "status");
        Assert.Equal(ExitCodes.NeedsAttention, code);
        Assert.Contains("rainbowdash CANNOT BE FENCED: fencing was never checked", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "applejack CANNOT BE FENCED RELIABLY: why")]
    [InlineData(false, "applejack CANNOT BE FENCED BY A DEVICE: why")]
    public async Task Status_does_not_deny_that_a_watchdog_may_fence_a_host(bool isOnlyFence, string line)
    {
        await using var agent = await FakeAgent.StartAsync();
        var fencing = new ProtectionDto(false, "why", null) { Watchdog = new(isOnlyFence, "/dev/watchdog0", 38, null, null) };
        agent.Answers["GET /status"] = Samples.Well with { Members = [Samples.Well.Members[0] with { Protection = fencing }] };
        Assert.Contains(line, (await Run.Plain(agent, "status")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Json_is_the_agents_answer()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.InTrouble;
        var (code, text, _) = await Run.Plain(agent, "status", "--json");
        Assert.Equal(ExitCodes.NeedsAttention, code);
        Assert.Equal(JsonSerializer.Serialize(Samples.InTrouble, ApiContract.Json), JsonSerializer.Serialize(JsonSerializer.Deserialize<StatusDto>(text, ApiContract.Json), ApiContract.Json));
        Assert.Contains("\"state\": \"starting\"", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Long_names_stay_whole_within_80_columns()
    {
        await using var agent = await FakeAgent.StartAsync();
        var host = "a-host-with-a-name-of-32-letters";
        var vm = "a-virtual-machine-with-32-letter";
        agent.Answers["GET /status"] = Samples.InTrouble with
        {
            Members = [Samples.InTrouble.Members[0] with { Name = host, Verdict = "contradiction", MemoryUsedMb = 14_337, MemoryTotalMb = 22_529 }],
            Vms = [Samples.InTrouble.Vms[0] with { Name = vm, Host = host }],
        };
        var (_, text, _) = await Run.Plain(agent, "status");
        Assert.All(text.Split('\n'), l => Assert.True(l.TrimEnd().Length <= 80, l));
        Assert.Contains(host, text, StringComparison.Ordinal);
        Assert.Contains(vm, text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_word_is_broken_at_80_columns()
    {
        await using var agent = await FakeAgent.StartAsync();
        var (members, vm) = (Samples.Well.Members, Samples.Well.Vms[0] with { Reason = "no answer from 192.168.41.11:7411 for a while" });
        agent.Answers["GET /status"] = Samples.Well with
        {
            Members = [members[0] with { Verdict = "powered-off" }, members[1] with { Verdict = "agent-silent" }, members[2]],
            Vms = [vm],
        };
        var words = (await Run.Plain(agent, "status")).Out.Split();
        Assert.All(["off", "agent", "down", "192.168.41.11:7411", "ready"], word => Assert.Contains(word, words));
    }

    [Theory]
    [InlineData(0, 80)]
    [InlineData(20, 40)]
    [InlineData(132, 132)]
    public void A_console_that_does_not_know_its_width_has_80_columns(int said, int width) => Assert.Equal(width, Terminal.WidthOf(said));

    [Fact]
    public async Task Colour_is_for_a_terminal_and_NO_COLOR_takes_it_away()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well;
        var coloured = await new Run { Colour = true }.Of(["status", "--socket", agent.Socket]);
        Assert.Contains("\u001b[", coloured.Out, StringComparison.Ordinal);
        var refused = await new Run { Colour = true, Variables = new() { ["NO_COLOR"] = "1" } }.Of(["status", "--socket", agent.Socket]);
        Assert.DoesNotContain("\u001b", refused.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Control_characters_of_others_do_not_reach_the_terminal()
    {
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well with { Alarms = [new("x", "\u001b[2Jgone\r\n[red]markup[/]")] };
        var (_, text, _) = await Run.Plain(agent, "status");
        Assert.DoesNotContain("\u001b", text, StringComparison.Ordinal);
        Assert.Contains("[red]markup[/]", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_watch_refreshes_and_exits_with_the_code_of_the_last_status()
    {
        await using var agent = await FakeAgent.StartAsync();
        using var interrupt = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var asked = 0;
        agent.Answers["GET /status"] = (Func<HttpContext, Task>)(async context =>
        {
            if (++asked < 3) await context.Response.WriteAsJsonAsync(Samples.InTrouble, ApiContract.Json);
            else await interrupt.CancelAsync(); // the third question: two pages are out
        });
        var (code, text, _) = await new Run().Of(["status", "--watch", "--socket", agent.Socket], interrupt.Token);
        Assert.Equal(ExitCodes.NeedsAttention, code);
        Assert.Equal(2, text.Split("NO QUORUM").Length - 1);
    }

    [Fact]
    public async Task Status_watch_keeps_errors_out_of_the_json()
    {
        await using var agent = await FakeAgent.StartAsync();
        using var interrupt = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var asked = 0;
        agent.Answers["GET /status"] = (Func<HttpContext, Task>)(async context =>
        {
            context.Response.StatusCode = 503;
            if (++asked > 1) await interrupt.CancelAsync();
        });
        var (code, text, error) = await new Run().Of(["status", "--watch", "--json", "--socket", agent.Socket], interrupt.Token);
        Assert.Equal((ExitCodes.NoAnswer, "", "actorha: the agent cannot answer: HTTP status 503"), (code, text, error.Split('\n')[0]));
    }

    private static void AssertPage(string expected, string page)
    {
        var lines = page.Split('\n').Select(l => l.TrimEnd()).ToArray();
        Assert.All(lines, l => Assert.True(l.Length <= 80, $"{l.Length} columns: {l}"));
        Assert.Equal(expected.ReplaceLineEndings("\n"), string.Join('\n', lines).TrimEnd('\n'));
    }
}
