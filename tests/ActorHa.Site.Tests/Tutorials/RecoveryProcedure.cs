using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>"The last host" of docs/recover.md, typed as it stands there on a tutorial's site.</summary>
public abstract class RecoveryProcedure(ITestOutputHelper output, string pageName) : ReferenceSiteTests(output, pageName)
{
    private static string Manual => File.ReadAllText(PathOf("recover.md"));

    /// <summary>pve2 is lost with the witness while mail runs on it. The log has the time of each command.</summary>
    /// <param name="startByHand">The hypervisor's command that starts mail.</param>
    protected async Task RecoverAndMakeWholeAsync(string startByHand)
    {
        const string OwnSetting = "member.qemu.start-timeout = 11s";
        await Console.ShellAsync("pve2", $"echo '{OwnSetting}' >>/etc/actorha/actorha.conf");
        await SwitchWitnessAsync(isOn: false);
        await PullCordAsync("pve2");
        await AwaitStatusAsync("pve1", "actorha cluster recover");
        await WithoutMajorityAsync();
        var recovery = await TypeAsync("pve1", Documented("actorha cluster recover"), question => question.Split(' ')[1]);
        Assert.Contains("It last had a majority at", recovery);
        Assert.Contains("mail runs on pve1", recovery);
        Assert.DoesNotContain("power-off command", recovery);
        await RecoveredAsync();

        await SwitchWitnessAsync(isOn: true);
        await StepAsync("pve1", "actorha member replace witness");
        await Console.BootedAsync("witness");
        await TypeAsync("witness", "actorha join TOKEN1", _ => null);

        await Lab.AskAsync("cord", "pve2", "in");
        await Console.BootedAsync("pve2");
        await AssertRefusedAsync(startByHand);
        await AwaitStatusAsync("pve2", "pve2 is no longer a member");
        Assert.DoesNotMatch(@"cluster\s+recover|key-file", (await Console.TryAsync("pve2", "status")).Text);
        await StepAsync("pve1", "actorha member replace pve2");
        var join = TypeAsync("pve2", "actorha join TOKEN1", _ => null);
        while (!join.IsCompleted) await AssertRefusedAsync(startByHand);
        await join;
        await AssertRefusedAsync(startByHand);

        await StepAsync("pve1", "actorha doctor");
        await AwaitHealthAsync();
        // The agent of pve1 restarts after the join. It is healthy before it is back in the management cluster, where pve2 asks it.
        await Site.AwaitAsync("the hooks of both hosts", async () => (await Console.TryAsync("pve2", "hook status")).Code == 0, Generous);
        Assert.Contains(OwnSetting, await Console.ShellAsync("pve2", "cat /etc/actorha/actorha.conf"));
        Assert.Contains("ends observe mode", await TypeAsync("pve2", "actorha history --kind ProtectionBegan", _ => null));
    }

    /// <summary>Runs while pve1 has no majority.</summary>
    protected virtual Task WithoutMajorityAsync() => Task.CompletedTask;

    /// <summary>Runs while pve1 is the only member.</summary>
    protected virtual Task RecoveredAsync() => Task.CompletedTask;

    protected virtual Task SwitchWitnessAsync(bool isOn) => isOn ? Lab.PowerOnAsync("witness") : Lab.PowerOffAsync("witness");

    protected static string Documented(string command)
    {
        Assert.Contains(command, Manual);
        return command.Replace(" VM ", " mail ");
    }

    protected Task<string> StepAsync(string member, string command, string? answer = null) =>
        TypeAsync(member, Documented(command), _ => answer);

    protected Task PullCordAsync(string host) => Lab.AskAsync("cord", host, "out");

    protected Task AwaitStatusAsync(string member, string advice) => Site.AwaitAsync($"the advice {advice}", async () =>
        (await Console.TryAsync(member, "status")).Text.ReplaceLineEndings(" ").Contains(advice, StringComparison.Ordinal), Generous);

    protected async Task AssertViewsAgreeAsync(string member, GuestProtection protection, string? nextStep = null)
    {
        var views = await SiteViews.ReadAsync(Console, member);
        await WithDashboardAsync(member, (_, page) => views.AssertAgreementAsync(page, protection, nextStep));
    }

    protected Task AwaitHealthAsync() =>
        Site.AwaitAsync("health", async () => (await Site.StatusAsync("pve1"))?.IsHealthy() == true, Generous);

    private async Task AssertRefusedAsync(string startByHand)
    {
        Assert.NotEqual(0, (await Console.ExecuteAsync("pve2", startByHand)).Code);
        Assert.DoesNotContain((await Lab.StatusAsync())["pve2"].Processes, each => each.Role.StartsWith("vm:", StringComparison.Ordinal));
        await Task.Delay(TimeSpan.FromSeconds(2));
    }
}
