using ActorHa.Lab;
using ActorHa.Lab.Guests;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>Both hosts are rebooted in turn under systemd, with the units that ship, and no guest reboots.</summary>
[Trait("Length", "Long")]
public sealed class RollingRebootTests(InstalledSite site, ITestOutputHelper output) : SiteTests<InstalledSite>(site, output)
{
    [SiteFact]
    public async Task Standby_reboot_and_standby_off_on_both_hosts_reboots_no_guest()
    {
        var began = await ConfigureAsync("");
        foreach (var (host, other) in new[] { ("applejack", "rainbowdash"), ("rainbowdash", "applejack") })
        {
            await Site.CommandAsync(ApiContract.Standby, new StandbyCommand(host, true, "test"));
            await AllRunOnAsync(other);
            await RebootAsync(host);
            await Site.CommandAsync(ApiContract.Standby, new StandbyCommand(host, false, "test"));
        }
        await NoGuestHasRebootedAsync(began);
    }

    [SiteFact]
    [Trait("Length", "Long")]
    public async Task With_shutdown_migrate_an_ordinary_reboot_reboots_no_guest()
    {
        var began = await ConfigureAsync("cluster.policies.shutdown = migrate");
        await RebootAsync("applejack");
        await AllRunOnAsync("rainbowdash");
        await NoGuestHasRebootedAsync(began);
    }

    /// <summary>Gives each host room for all VMs; returns the lab's time.</summary>
    private async Task<double> ConfigureAsync(string more)
    {
        await Site.ConfigureAsync($$"""
            {{await File.ReadAllTextAsync(Site.Paths.ClusterConf)}}
            cluster.hosts.rainbowdash.memory = 512M
            cluster.vms.monitor { failover = yes, hosts = [applejack, rainbowdash] }
            {{more}}
            """);
        return LabClock.Now;
    }

    private Task AllRunOnAsync(string host) => UntilAsync($"all VMs to run on {host}", async () =>
        (await Running.StatusAsync("witness"))!.Vms.All(vm => vm is { State: VmState.Active, Move: null } && vm.Host == host));

    private async Task RebootAsync(string host)
    {
        Say((await Lab.ShutdownAsync(host)).Text);
        await Site.PowerOnAsync(host);
        await UntilAsync($"{host} to be back", Running.IsReadyAsync);
    }

    private async Task NoGuestHasRebootedAsync(double began)
    {
        foreach (var entry in await HistoryAsync()) Say($"    #{entry.Index} {entry.Who}: {entry.Because}");
        foreach (var vm in SiteFiles.Vms)
        {
            await GuestMarks.AwaitNextAsync(Site.Paths.Dir, vm);
            var marks = GuestMarks.Read(Site.Paths.Dir, vm).Since(began);
            Assert.False(marks.HasRebooted, $"{vm} has rebooted");
            Say($"{vm} paused for {marks.LongestPauseMs:0} ms at most");
        }
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name is "FenceSwitching" or "VmFailed");
        await EndAsync();
    }
}
