namespace ActorHa.Cli.Tests.Procedures;

public sealed class UpdateTests
{
    private const string Update = "cluster update --yes", AfterReboot = "cluster update --after-reboot";

    private static readonly string[] Steps =
    [
        "move blogs applejack", "standby on rainbowdash", "Run rainbowdash with 0 guests", "Reboot rainbowdash with 0 guests",
        "standby off rainbowdash", "move blogs rainbowdash",
        "move mail rainbowdash", "standby on applejack", "Run applejack with 0 guests", "Reboot applejack with 0 guests",
        "standby off applejack", "move mail applejack",
    ];

    public static TheoryData<string> EachStep => [.. Steps];

    [Fact]
    public async Task This_machine_comes_last_and_finishes_after_its_reboot()
    {
        await using var site = await ScriptedSite.StartAsync();
        Assert.Equal(0, (await site.RunAsync(Update)).Code);
        Assert.Equal(Steps[..10], site.Acts);
        Assert.EndsWith("All hosts are updated.\n", (await site.RunAsync(AfterReboot)).Out);
        Assert.Equal(Steps, site.Acts);
        Assert.Collection(site.Notices, first => Assert.Contains("is updating", first), last => Assert.Contains("has finished", last));
    }

    [Theory]
    [MemberData(nameof(EachStep))]
    public async Task An_interrupted_update_goes_on_and_reboots_each_host_once(string step)
    {
        await using var site = await ScriptedSite.StartAsync();
        using var interruption = new CancellationTokenSource();
        site.AfterAct = act =>
        {
            if (act == step) interruption.Cancel();
        };
        var first = await site.RunAsync(Update, cancel: interruption.Token);
        if (!interruption.IsCancellationRequested) first = await site.RunAsync(AfterReboot, cancel: interruption.Token);
        Assert.Contains("run actorha cluster update again", first.Error);

        Assert.Equal(0, (await site.RunAsync(Update)).Code);
        Assert.Equal(0, (await site.RunAsync(AfterReboot)).Code);
        Assert.Equal(Steps, site.Acts.Distinct());
        Assert.Equal(2, site.Acts.Count(act => act.StartsWith("Reboot", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task After_a_failed_command_nothing_reboots_and_nothing_goes_on_by_itself()
    {
        await using var site = await ScriptedSite.StartAsync();
        site.CommandFails = true;
        Assert.Equal(1, (await site.RunAsync(Update)).Code);
        site.CommandFails = false;
        await site.RunAsync(AfterReboot);
        Assert.Contains("actorha vm move blogs rainbowdash", (await site.RunAsync("cluster update --abort")).Out);
        Assert.Equal(Steps[..3], site.Acts);
    }

    [Fact]
    public async Task The_plan_names_each_guest_that_restarts_or_stays()
    {
        await using var site = await ScriptedSite.StartAsync();
        site.Plans.Add(new("blogs", "applejack", true, "it is a container"));
        site.Members["applejack"] = site.Members["applejack"] with { Unmanaged = [new("libvirt", "build", "build", true)] };
        var (code, plan, _) = await site.RunAsync("cluster update --dry-run");
        Assert.Matches("(?s)blogs RESTARTS.*mail moves live.*build STAYS", plan);
        Assert.Equal((0, 2), (code, (await site.RunAsync("cluster update")).Code));
        Assert.Empty(site.Acts);
    }

    [Fact]
    public async Task No_update_begins_without_room_for_a_guest_or_without_the_witness()
    {
        await using var site = await ScriptedSite.StartAsync();
        site.Plans.Add(new("mail", null, false, "no memory"));
        Assert.Contains("mail cannot leave applejack: no memory", (await site.RunAsync(Update)).Error);
        site.Members["witness"] = site.Members["witness"] with { Verdict = "silent" };
        Assert.Contains("witness is silent", (await site.RunAsync(Update)).Error);
        Assert.Empty(site.Acts);
    }

    [Fact]
    public async Task A_restart_that_was_not_in_the_plan_needs_permission()
    {
        await using var site = await ScriptedSite.StartAsync();
        site.RefusesLiveMoves = true;
        Assert.Contains("blogs has not moved", (await site.RunAsync(Update)).Error);
        Assert.Empty(site.Acts);
        Assert.Equal(0, (await site.RunAsync($"{Update} --allow-restarts")).Code);
        Assert.Equal("restart blogs applejack", site.Acts[0]);
    }

    [Fact]
    public async Task A_guest_that_appears_while_the_command_runs_prevents_the_reboot()
    {
        await using var site = await ScriptedSite.StartAsync();
        var withGuest = site.Members["rainbowdash"] with { Unmanaged = [new("libvirt", "build", "build", true)] };
        site.AfterAct = act =>
        {
            if (act == Steps[2]) site.Members["rainbowdash"] = withGuest;
        };
        Assert.Contains("not in the plan: build", (await site.RunAsync(Update)).Error);
        Assert.Equal(Steps[..3], site.Acts);
    }

    [Fact]
    public async Task An_old_unfinished_update_does_not_pass_for_a_new_one()
    {
        await using var site = await ScriptedSite.StartAsync();
        await site.RunAsync(Update);
        site.RefusesLiveMoves = true;
        Assert.Equal(1, (await site.RunAsync(AfterReboot)).Code);
        site.Vms["mail"] = site.Vms["mail"] with { Host = "applejack" };

        var (_, text, _) = await site.RunAsync(Update);
        Assert.Matches(@"(?s)An update of \d{4}-.*This run has updated no host", text);
        Assert.DoesNotMatch("runs /usr/local/sbin/upgrade|mail|All hosts", text);
    }

    [Fact]
    public async Task A_host_without_a_command_is_not_called_updated()
    {
        await using var site = await ScriptedSite.StartAsync();
        site.UpdateState = (host, state) => host == "rainbowdash" ? state with { Command = [] } : state;
        await site.RunAsync(Update);
        Assert.EndsWith("Not updated, for lack of a member.update-command: rainbowdash.\n", (await site.RunAsync(AfterReboot)).Out);
    }

    [Fact]
    public async Task An_update_stops_once_when_the_updated_host_has_crashed()
    {
        await using var site = await ScriptedSite.StartAsync();
        site.AfterAct = act =>
        {
            var host = site.Members["rainbowdash"];
            if (act == Steps[5]) site.Members[host.Name] = host with { Incarnation = host.Incarnation + 1, Fences = 1 };
        };
        Assert.Contains("rainbowdash has booted again", (await site.RunAsync(Update)).Error);
        Assert.Equal(Steps[..6], site.Acts);
        await site.RunAsync(Update);
        Assert.Equal(Steps[..10], site.Acts);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(3, true)]
    [InlineData(5, true)]
    [InlineData(9, true)]
    [InlineData(6, false)]
    [InlineData(9, false)]
    public async Task Moves_and_reboots_wait_for_a_backup_on_any_host_and_for_Ceph(int step, bool isBackup)
    {
        await using var site = await ScriptedSite.StartAsync();
        var busyAnswers = 8;
        site.UpdateState = (host, state) =>
        {
            if (host != "applejack" || site.Acts.Count != step || busyAnswers == 0) return state;
            busyAnswers--;
            return isBackup ? state with { Backup = "a backup job" } : state with { StorageNeed = "Ceph" };
        };
        var (code, text, _) = await site.RunAsync(Update);
        Assert.Equal((0, 0, step == 0), (code, busyAnswers, text.Contains("wait for applejack: a backup job", StringComparison.Ordinal)));
        Assert.Equal(Steps[..10], site.Acts);
    }

    [Fact]
    public async Task Guests_that_must_run_apart_go_down_with_their_hosts()
    {
        await using var site = await ScriptedSite.StartAsync();
        foreach (var vm in site.Vms.Keys) site.Plans.Add(new(vm, null, false, "it must run apart") { Intended = true });
        Assert.Matches("(?s)blogs STAYS.*mail STAYS", (await site.RunAsync(Update)).Out);
        Assert.Contains("Reboot applejack with 1 guests", site.Acts);
    }

    [Theory]
    [InlineData(true, "y", "rainbowdash")]
    [InlineData(true, "", "applejack")]
    [InlineData(false, "y", "rainbowdash")]
    [InlineData(false, "n", "applejack")]
    public async Task On_a_terminal_a_move_asks_before_a_restart(bool isForeseen, string answer, string host)
    {
        await using var site = await ScriptedSite.StartAsync();
        site.RefusesLiveMoves = !isForeseen;
        site.Plans.Add(new("mail", "rainbowdash", isForeseen, ""));
        var (code, text, _) = await site.TypeAsync("vm move mail rainbowdash", answer);
        Assert.Contains("[y/N]", text);
        Assert.Equal((answer == "y" ? 0 : 1, host), (code, site.Vms["mail"].Host));
    }

    [Theory]
    [InlineData("y", "rainbowdash")]
    [InlineData("n", "applejack")]
    public async Task On_a_terminal_a_standby_asks_before_a_restart(string answer, string host)
    {
        await using var site = await ScriptedSite.StartAsync();
        site.Plans.Add(new("mail", null, false, "it is a container") { NeedsRestart = true });
        Assert.Contains("Move mail too", (await site.TypeAsync("standby on applejack", answer)).Out);
        Assert.Equal(host, site.Vms["mail"].Host);
    }

    [Theory]
    [InlineData("applejack --wait", false, 0, "applejack is empty")]
    [InlineData("rainbowdash --wait", false, 4, "blogs stays on rainbowdash: no memory")]
    [InlineData("rainbowdash", true, 0, "blogs stays on rainbowdash: no memory")]
    [InlineData("rainbowdash", false, 0, "accepted: standby on rainbowdash")]
    public async Task A_standby_waits_on_a_terminal_but_only_wait_changes_its_exit_code(string words, bool isTerminal, int code, string end)
    {
        await using var site = await ScriptedSite.StartAsync();
        site.Plans.Add(new("blogs", null, false, "no memory"));
        var result = await site.RunAsync($"standby on {words}", isTerminal);
        Assert.Equal((code, end), (result.Code, result.Out.TrimEnd().Split('\n')[^1]));
    }
}
