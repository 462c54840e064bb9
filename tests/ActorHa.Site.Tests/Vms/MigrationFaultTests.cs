using ActorHa.Lab.Guests;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>
/// mail is migrated from applejack to rainbowdash with plain QEMU. The target's agent is frozen just before or just after it commits the
/// hand-over, and meanwhile a process is killed or a host loses its power. Exactly one copy runs afterwards. The source's QEMU
/// is not among those processes: its agent has usually ended it by then.
/// </summary>
[Trait("Length", "Long")]
public sealed class MigrationFaultTests(MortalSite site, ITestOutputHelper output) : SiteTests<MortalSite>(site, output)
{
    [SiteTheory]
    [InlineData("before", "rainbowdash", "power", false)]
    [InlineData("after", "applejack", "power", true)]
    [InlineData("after", "rainbowdash", "agent", true)]
    public Task A_fault_at_the_hand_over_leaves_one_running_copy(string when, string host, string what, bool guestSurvives) =>
        OneCopyRunsAsync(when, host, what, guestSurvives);

    [SiteTheory]
    [Trait("Length", "Long")]
    [InlineData("before", "applejack", "power", true)]
    [InlineData("before", "applejack", "agent", true)]
    [InlineData("before", "rainbowdash", "agent", true)]
    [InlineData("before", "rainbowdash", "vm:mail", false)]
    [InlineData("after", "applejack", "agent", true)]
    [InlineData("after", "rainbowdash", "power", false)]
    [InlineData("after", "rainbowdash", "vm:mail", false)]
    public Task The_other_faults_at_the_hand_over_leave_one_running_copy(string when, string host, string what, bool guestSurvives) =>
        OneCopyRunsAsync(when, host, what, guestSurvives);

    private async Task OneCopyRunsAsync(string when, string host, string what, bool guestSurvives)
    {
        var began = LabClock.Now;
        Site.DieAt("rainbowdash", $"freeze-{when}-append:VmHandedOver");
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Move, "rainbowdash", "test") { Live = true });
        await UntilAsync("the hand-over", () => Task.FromResult(!File.Exists(Site.CrashInjector("rainbowdash"))));
        Say((what == "power" ? await Lab.PowerOffAsync(host) : await Lab.KillAsync(host, what)).Text);
        if (host != "rainbowdash" || what == "vm:mail") await Lab.ResumeAsync("rainbowdash", "agent");

        await UntilAsync("the migration to be over, and one process to be left", async () =>
            await Site.VmAsync("mail") is { State: VmState.Active, Move: null, Host: { } owner }
            && (await VmProcessesAsync(owner)).ContainsKey("mail")
            && !(await VmProcessesAsync(owner == "applejack" ? "rainbowdash" : "applejack")).ContainsKey("mail"));
        await GuestMarks.AwaitNextAsync(Site.Paths.Dir, "mail");
        foreach (var entry in await HistoryAsync()) Say($"    #{entry.Index} {entry.Who}: {entry.Because}");
        if (guestSurvives) Assert.False(GuestMarks.Read(Site.Paths.Dir, "mail").Since(began).HasRebooted);
        await EndOrRenewAsync();
    }
}
