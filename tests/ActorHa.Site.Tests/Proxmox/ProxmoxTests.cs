using ActorHa.Lab;
using ActorHa.Lab.Demo;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>VMs that Proxmox VE has, on a whole site; Proxmox itself is played by the stand-in.</summary>
public sealed class ProxmoxTests(ProxmoxSite site, ITestOutputHelper output) : SiteTests<ProxmoxSite>(site, output)
{
    /// <summary>It was taken over as it ran, is killed, and then its host loses its power and gets it back by policy.</summary>
    [SiteFact(ProxmoxSite.Programs)]
    public async Task A_vm_is_killed_and_its_host_loses_power_and_comes_back_when_no_configuration_of_a_moved_vm_stands_there()
    {
        // Some seconds after it is taken over: nothing else waits for Proxmox there.
        bool StartsWithItsHost(string vm) => !Site.ConfigurationOf(vm).Contains("onboot: 0", StringComparison.Ordinal);
        await UntilAsync("no VM to start with its host", () => Task.FromResult(!SiteFiles.Vms.Any(StartsWithItsHost)));
        var before = await VmProcessesAsync("applejack");
        Say((await Lab.KillAsync("applejack", "vm:mail")).Text);
        await UntilAsync("mail to start again", async () =>
            (await VmProcessesAsync("applejack")).GetValueOrDefault("mail", before["mail"]) != before["mail"]);
        await UntilAsync("mail to be active", async () => await Site.VmAsync("mail") is { State: VmState.Active });
        Assert.Equal(before.Where(p => p.Key != "mail"), (await VmProcessesAsync("applejack")).Where(p => p.Key != "mail"));
        await NobodyFencedAsync();

        await RecoveredAsync(await Lab.PowerOffAsync("applejack"));
        await FencedOnceAsync();
        await UntilAsync("applejack to have its power back", async () => !await IsOffAsync("applejack"));
        Assert.All(Recovery.Vms, vm => Assert.Equal("rainbowdash", Site.NodeOf(vm)));
        var events = await EventsAsync("witness");
        var power = events.First(e => e.Name == "PowerOnOrdered").Index;
        // A VM may be described more than once.
        var newest = events.Where(e => e.Index < power && e.Name == "VmDescribed").GroupBy(e => Text(e, "vm"), (_, all) => all.Last());
        Assert.Equal(Recovery.Vms.Order(), newest.Where(e => Text(e, "home") == "rainbowdash").Select(e => Text(e, "vm")).Order());
        // Its node has started by then what it starts at boot.
        await UntilAsync("what waited for applejack to run there", async () => (await VmProcessesAsync("applejack")).Count == 2);
        Say("applejack has its power back, and what waited for it");
        Assert.Equal(["monitor", "tickets"], (await VmProcessesAsync("applejack")).Keys);
        Assert.Equal(Recovery.Vms.Order(), (await VmProcessesAsync("rainbowdash")).Keys);
        await EndSoonAsync();
    }

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task Hosts_that_are_frozen_or_shut_down_hand_over_and_an_agent_finds_its_vms_again()
    {
        var before = await VmProcessesAsync("applejack");
        await Lab.KillAsync("applejack", "agent");
        await UntilAsync("the agent's next run", async () =>
            (await EventsAsync("witness")).Any(e => e is { Name: "AgentStarted", Host: "applejack" }));
        await UntilAsync("all to be protected and running", Running.IsReadyAsync);
        Assert.Equal(before, await VmProcessesAsync("applejack"));

        Say((await Lab.ShutdownAsync("applejack")).Text);
        await UntilAsync("mail and lists to run on rainbowdash", async () => (await VmProcessesAsync("rainbowdash")).Count == 2);
        await NobodyFencedAsync("rainbowdash");
        await Lab.PowerOnAsync("applejack");
        await Site.RestoreAsync();
        Assert.All(SiteFiles.Vms, vm => Assert.Equal("applejack", Site.NodeOf(vm)));

        await RecoveredAsync(await Lab.FreezeAsync("applejack"));
        await EndAsync();
        Assert.Equal("", Site.Refused);
    }

    /// <summary>The target's agent is away when maintenance ends, so nobody has seen the copy there.</summary>
    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Medium")]
    public async Task A_vm_that_was_migrated_under_maintenance_is_adopted_on_the_target_and_never_runs_twice()
    {
        await Site.CommandAsync(ApiContract.Maintenance, new MaintenanceCommand(true, null, "test"));
        await Lab.StopAsync("rainbowdash", "agent");
        await UntilAsync("the agent to end", async () => (await Lab.StatusAsync())["rainbowdash"].Process("agent") is null);
        var migration = await Site.RunAsync("applejack", "qm", "migrate", ProxmoxSite.IdOf("lists"), "rainbowdash", "--online");
        Assert.True(migration.Code == 0, migration.Said);
        var migrated = (await VmProcessesAsync("rainbowdash"))["lists"];

        await Site.CommandAsync(ApiContract.Maintenance, new MaintenanceCommand(false, null, "test"));
        await UntilAsync("lists to wait for the search", async () =>
            (await Running.StatusAsync("witness"))!.Alarms.Any(a => a.Name == "vm-search"));
        Assert.DoesNotContain("lists", (await VmProcessesAsync("applejack")).Keys);
        Assert.Equal("rainbowdash", Site.NodeOf("lists"));

        await Lab.StartAsync("rainbowdash", "agent");
        await UntilAsync("lists to be adopted", async () => await Site.VmAsync("lists") is { State: VmState.Active, Host: "rainbowdash" });
        Assert.Equal(migrated, (await VmProcessesAsync("rainbowdash"))["lists"]);
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name == "VmStarting");
        await NobodyFencedAsync();
        // It is the cluster's again: it can be moved back.
        await Site.MoveAsync("lists", "applejack");
        await EndAsync();
        Assert.Equal(("applejack", ""), (Site.NodeOf("lists"), Site.Refused));
    }

    /// <summary>The referee's word; the site is not put back, which is another test's affair.</summary>
    private async Task EndSoonAsync()
    {
        var report = await Lab.RefereeAsync();
        Assert.True(report.Clean, report.ToText());
        Assert.Equal("", Site.Refused);
        Site.IsUnfinished = false;
    }

    private static string? Text(Fact fact, string name) => fact.Json.TryGetProperty(name, out var value) ? value.GetString() : null;
}
