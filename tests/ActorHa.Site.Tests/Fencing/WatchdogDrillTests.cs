using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A host that has only a watchdog is protected after its drill, and fails over in the time that was announced.</summary>
[Trait("Length", "Long")]
public sealed class WatchdogDrillTests(UndrilledWatchdogSite site, ITestOutputHelper output)
    : SiteTests<UndrilledWatchdogSite>(site, output)
{
    private const string Host = "rainbowdash";

    [SiteFact]
    public async Task An_empty_host_resets_itself_and_is_then_protected_by_its_watchdog_alone()
    {
        await Site.ConfigureAsync($"{await File.ReadAllTextAsync(Site.Paths.ClusterConf)}\ncluster.hosts.{Host}.fencing = []\n");
        await UntilAsync("the host to be unprotected", async () => await ProtectionAsync() is { Ready: false, Watchdog.IsOnlyFence: true });
        var (boots, vms) = ((await Lab.StatusAsync())[Host].Boots, await VmProcessesAsync("applejack"));

        // Given at the host itself, which forwards it.
        var order = new FenceDrillCommand(Host, "test");
        await Running.HoldBootForDrillAsync(Host, () =>
            UntilAsync("the drill to begin", async () => (await Running.PostAsync(Host, ApiContract.WatchdogDrill, order)).Accepted));
        await UntilAsync("the drill to end", async () => (await HistoryAsync()).Any(e => e.Drill is not null));
        foreach (var entry in await HistoryAsync()) Say(entry.Because);
        Assert.Equal("good", (await HistoryAsync()).Single(e => e.Drill is not null).Drill!.Grade);
        Assert.Equal(boots + 1, (await Lab.StatusAsync())[Host].Boots);
        Assert.Equal(vms, await VmProcessesAsync("applejack"));
        await NobodyFencedAsync();
        await UntilAsync("all to be protected and running", Running.IsReadyAsync);

        await Site.MoveAsync("mail", Host);
        var announced = await Site.AwaitArmedAsync(Host);
        var fault = await Lab.PowerOffAsync(Host);
        async Task<bool> HasFailedOverAsync() => await Site.VmAsync("mail") is { Host: "applejack", State: VmState.Active };
        await Running.AwaitAsync("mail to fail over", HasFailedOverAsync, TimeSpan.FromSeconds(announced * 2));
        var seconds = (ActorHa.Lab.Guests.LabClock.Now - fault.AtMs) / 1000;
        Say($"mail runs again after {seconds:0.0} s");
        Assert.True(seconds > announced - 1, $"after {seconds:0.0} s");
        await RenewAsync();
    }

    [SiteFact]
    public async Task The_self_test_drills_an_undrilled_watchdog_and_then_fails_over_by_it()
    {
        await Site.ConfigureAsync($$"""
            {{await File.ReadAllTextAsync(Site.Paths.ClusterConf)}}
            cluster.hosts { applejack.memory = 2G, {{Host}} { memory = 2G, fencing = [] } }
            """);
        await UntilAsync("the host to be unprotected", async () => await ProtectionAsync() is { Ready: false, Watchdog.IsOnlyFence: true });
        await Running.MigrateAsync("mail", Host);
        await UntilAsync("all to answer", async () => (await Running.SiteAsync("witness"))?.Members.All(m => m.Word is not null) == true);

        var console = new MemberConsole(Lab, Say, $"dotnet {Needs.Artifacts}/actorha.dll");
        var command = $"selftest --yes --storage {Site.Paths.Shared} --host {Host} --move-guests --pull-cord";
        var (code, text) = await console.AttendAsync("witness", command, line => line.Split(' ') switch
        {
            ["Step", "1:", ..] => Running.HoldBootForDrillAsync(Host, () => Task.CompletedTask),
            ["Pull", "all", ..] => Lab.PowerOffAsync(Host),
            ["Plug", ..] => Lab.PowerOnAsync(Host),
            _ => Task.CompletedTask,
        });
        Assert.True(code == 0, text);
        Assert.Matches($"watchdog drill of {Host} .* passed", text);
        // The wait for a watchdog has at least two digits.
        Assert.Matches($@"pulled cord of {Host} +\d\d+\.\d s .* passed +watchdog", text);
        Assert.Equal(Host, (await Site.VmAsync("mail"))!.Host);
        await RenewAsync();
    }

    private async Task<ProtectionDto?> ProtectionAsync() =>
        (await Running.StatusAsync("witness"))?.Members.Single(m => m.Name == Host).Protection;
}
