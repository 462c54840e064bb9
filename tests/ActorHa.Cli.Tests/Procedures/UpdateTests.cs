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
