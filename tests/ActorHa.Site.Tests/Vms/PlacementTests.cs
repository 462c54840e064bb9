using ActorHa.Lab;
using ActorHa.Lab.Guests;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>The rules of docs/guests.md with real agents and QEMU.</summary>
[Trait("Length", "Long")]
public sealed class PlacementTests(ShippedSite site, ITestOutputHelper output) : SiteTests<ShippedSite>(site, output)
{
    private static readonly string[] Group = ["mail", "lists"];

    [SiteFact]
    public async Task A_group_fails_over_in_order_and_goes_back_live_as_a_whole()
    {
        await Site.ConfigureAsync($$"""
            {{await File.ReadAllTextAsync(Site.Paths.ClusterConf)}}
            cluster.vms.mail { after = [lists], with = [lists], failback = yes, failback-after = 5s }
            cluster.vms.lists { failback = yes, failback-after = 5s }
            """);
        Say((await Lab.PowerOffAsync("applejack")).Text);
        await GroupRunsOnAsync("rainbowdash");
        Assert.True(await PlaceOfAsync("VmActive", "lists") < await PlaceOfAsync("VmStarting", "mail"), "mail was started before lists");

        foreach (var vm in Group) await GuestMarks.AwaitNextAsync(Site.Paths.Dir, vm);
        var began = LabClock.Now;
        await Site.PowerOnAsync("applejack");
        await GroupRunsOnAsync("applejack");
        foreach (var entry in await HistoryAsync()) Say($"    #{entry.Index} {entry.Who}: {entry.Because}");
        foreach (var vm in Group)
        {
            await GuestMarks.AwaitNextAsync(Site.Paths.Dir, vm);
            Assert.False(GuestMarks.Read(Site.Paths.Dir, vm).Since(began).HasRebooted, $"{vm} has rebooted");
        }
        await EndAsync();
    }

    private Task GroupRunsOnAsync(string host) => UntilAsync($"the group to run on {host}", async () =>
        (await Running.StatusAsync("witness"))!.Vms.Where(vm => Group.Contains(vm.Name))
            .All(vm => vm is { State: VmState.Active, Move: null } && vm.Host == host));
}
