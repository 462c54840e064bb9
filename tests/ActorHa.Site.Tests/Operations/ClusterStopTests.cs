using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A power failure with a UPS, as docs/operate.md describes it, under systemd with the units that ship.</summary>
public sealed class ClusterStopTests(InstalledSite site, ITestOutputHelper output) : SiteTests<InstalledSite>(site, output)
{
    private static readonly string[] Members = ["applejack", "rainbowdash", "witness"];

    [SiteFact]
    [Trait("Length", "Long")]
    public async Task The_guests_stop_in_order_nobody_is_fenced_and_all_start_again_when_the_power_returns()
    {
        await Site.ConfigureAsync($"""
            {await File.ReadAllTextAsync(Site.Paths.ClusterConf)}
            cluster.vms.mail.after = [lists]
            """);
        var console = new MemberConsole(Lab, Say);
        await Task.WhenAll(Members.Select(member => console.RunAsync(member, "cluster stop --yes --for 30m")));
        Assert.Empty(await VmProcessesAsync("applejack"));
        foreach (var member in Members) Say((await Lab.ShutdownAsync(member)).Text);

        foreach (var member in Members) await Site.PowerOnAsync(member);
        await UntilAsync("all VMs to run where they ran", async () =>
            await Running.StatusAsync("witness") is { Stopped: false, Vms: [_, ..] vms }
            && vms.All(vm => vm is { State: VmState.Active, Host: "applejack" }));

        foreach (var entry in await HistoryAsync()) Say($"    #{entry.Index} {entry.Who}: {entry.Because}");
        Assert.True(await PlaceOfAsync("VmReleased", "mail") < await PlaceOfAsync("VmStopping", "lists"), "lists was stopped before mail");
        Assert.True(await PlaceOfAsync("VmActive", "lists") < await PlaceOfAsync("VmStarting", "mail"), "mail was started before lists");
        await NobodyFencedAsync();
        await EndAsync();
    }
}
