using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A host that has only a watchdog is protected after its drill, and fails over in the time that was announced.</summary>
[Trait("Length", "Long")]
public sealed class WatchdogDrillTests(WatchdogSite site, ITestOutputHelper output) : SiteTests<WatchdogSite>(site, output)
{
    private const string Host = "rainbowdash";

    [SiteFact]
    public async Task An_empty_host_resets_itself_and_is_then_protected_by_its_watchdog_alone()
    {
        await Site.ConfigureAsync($"{await File.ReadAllTextAsync(Site.Paths.ClusterConf)}\ncluster.hosts.{Host}.fencing = []\n");
        await UntilAsync("the host to be unprotected", async () => await ProtectionAsync() is { Ready: false, Watchdog.IsOnlyFence: true });
        var (boots, vms) = ((await Lab.StatusAsync())[Host].Boots, await VmProcessesAsync("applejack"));
        var hold = LabWatchdog.HoldOf(Site.Paths.Home(Host));
        await File.WriteAllTextAsync(hold, "");

        // Given at the host itself, which forwards it.
        var order = new FenceDrillCommand(Host, "test");
        await UntilAsync("the drill to begin", async () => (await Running.PostAsync(Host, ApiContract.WatchdogDrill, order)).Accepted);
        await UntilAsync("the reset to be timed", async () =>
            (await EventsAsync("witness")).Any(e => e.Name is "WatchdogDrillTimed" or "WatchdogDrillEnded"));
        File.Delete(hold);
        await UntilAsync("the drill to end", async () => (await HistoryAsync()).Any(e => e.Drill is not null));
        foreach (var entry in await HistoryAsync()) Say(entry.Because);
        Assert.Equal("good", (await HistoryAsync()).Single(e => e.Drill is not null).Drill!.Grade);
        Assert.Equal(boots + 1, (await Lab.StatusAsync())[Host].Boots);
        Assert.Equal(vms, await VmProcessesAsync("applejack"));
        await NobodyFencedAsync();
        await UntilAsync("all to be protected and running", Running.IsReadyAsync);
        var protection = (await ProtectionAsync())!;
        Say($"{protection.Detail}; {protection.Watchdog}");

        await Site.MoveAsync("mail", Host);
        var fault = await Lab.PowerOffAsync(Host);
        await UntilAsync("mail to fail over", async () => await Site.VmAsync("mail") is { Host: "applejack", State: VmState.Active });
        var seconds = (ActorHa.Lab.Guests.LabClock.Now - fault.AtMs) / 1000;
        Say($"mail runs again after {seconds:0.0} s");
        Assert.True(seconds > protection.Watchdog!.FailoverSeconds - 1, $"after {seconds:0.0} s");
        await RenewAsync();
    }

    private async Task<ProtectionDto?> ProtectionAsync() =>
        (await Running.StatusAsync("witness"))?.Members.Single(m => m.Name == Host).Protection;
}
