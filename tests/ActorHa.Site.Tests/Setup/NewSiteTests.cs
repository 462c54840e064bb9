using ActorHa.Lab;
using ActorHa.Lab.Guests;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>Everyday faults on a site with the timers and policies that <c>init</c> writes, and with nobody attending.</summary>
[Trait("Length", "Long")]
public sealed class NewSiteTests(ITestOutputHelper output) : InstalledSiteTests(output)
{
    private const string Host = "applejack", Other = "rainbowdash";

    [SiteFact]
    public async Task A_short_loss_of_a_link_changes_nothing_and_a_frozen_host_fails_over_and_comes_back()
    {
        await SetUpAsync();
        await OnlyTheServicesAreKeptOutOfSwapAsync();
        await ALinkDropChangesNothingAsync();
        await AFrozenHostComesBackAsync();
        await AssertOneWriterAsync();
    }

    private async Task SetUpAsync()
    {
        await BootAsync("qemu");
        await FoundAsync(
            Host,
            "--name ppnrw --memory 512M --fence modular-server --fence-address 192.168.41.2 "
            + $"--plug {Host}=1 --plug {Other}=2 --fence-password-file {Paths.Shared}/password");
        // Only the guests come from the lab's file, in which they are the last section.
        var lab = new SiteFiles(new SiteDescription { HasFileDefaults = true }, Paths).ClusterConf();
        var guests = lab[lab.IndexOf("  vms {", StringComparison.Ordinal)..];
        await File.WriteAllTextAsync(Paths.ClusterConf, $"{await Terminal.RunAsync(Host, "config show")}\ncluster {{\n{guests}");
        await Terminal.RunAsync(Host, $"config apply --yes {Paths.ClusterConf}");
        await Terminal.RunAsync(Host, "protect --yes");
        await Site.AwaitReadyAsync(Say, Generous);
    }

    private async Task OnlyTheServicesAreKeptOutOfSwapAsync()
    {
        Task<string> SwapOfAsync(string units) => Terminal.ShellAsync(Host, $"systemctl show --value -p MemorySwapMax {units} | xargs");
        Assert.Equal("0 0", await SwapOfAsync("actorha-agent actorha-etcd"));
        Assert.Equal("infinity", await SwapOfAsync("'actorha-vm-mail-*.scope'"));
        Assert.All(await GuestProcessesAsync(Host), pid => Assert.DoesNotContain("actorha-agent", File.ReadAllText($"/proc/{pid}/cgroup")));
    }

    private async Task ALinkDropChangesNothingAsync()
    {
        var (guests, since) = (await GuestProcessesAsync(Host), (await Site.StatusAsync(Other))!.Index);
        await Terminal.ShellAsync(Host, "ip link set eth0 down; sleep 5; ip link set eth0 up");
        // A request would be recorded within this time.
        await Task.Delay(Core.SiteDefaults.SuspectAfter);
        await Site.AwaitReadyAsync(Say, Generous);
        Assert.Empty(await EntriesAsync(since, "FenceRequested"));
        Assert.Equal(guests, await GuestProcessesAsync(Host));
    }

    private async Task AFrozenHostComesBackAsync()
    {
        var before = (await Site.StatusAsync(Other))!;
        var frozen = await Lab.FreezeAsync(Host);
        await StatusAsync(Other, "the failover", status =>
            status.Vms.Where(vm => vm.Failover).All(vm => vm is { State: VmState.Active, Host: Other }));
        Say($"the guests run on {Other} {(LabClock.Now - frozen.AtMs) / 1000:0.0} s after the freeze (the goal is 11 s)");

        await Site.AwaitReadyAsync(Say, Generous + new Core.Timers().SetLifetime);
        Say($"{Host} is back with the guest that cannot fail over {(LabClock.Now - frozen.AtMs) / 1000:0.0} s after the freeze");
        Assert.Single(await EntriesAsync(before.Index, "HostFenced"));
        Assert.NotEmpty(await EntriesAsync(before.Index, "PowerOnOrdered"));
    }

    private async Task<IEnumerable<HistoryEntryDto>> EntriesAsync(long since, string kind)
    {
        var history = await Site.GetAsync<HistoryDto>(Other, $"{ApiContract.History}?after={since}&limit=1000");
        return history!.Entries.Where(entry => entry.Events.Any(e => Fact.Parse(entry.Index, e).Name == kind));
    }
}
