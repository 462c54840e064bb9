using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>Each host has a Shelly plug, which the lab drills before the VMs are configured.</summary>
public sealed class ShellySite : SiteUnderTest
{
    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override SiteDescription Describe(SiteDescription site) => site with { Device = "shelly" };
}

/// <summary>Each host has a Redfish BMC that loses its power with it, and the lab's simulated watchdog.</summary>
public sealed class RedfishSite : SiteUnderTest
{
    protected override string Agent => Path.Combine(AppContext.BaseDirectory, "actorha-faulty-agent.dll");

    protected override SiteDescription Describe(SiteDescription site) =>
        site with { Device = "redfish", BmcsDieWithHosts = true, DrilledWatchdogs = ["applejack"] };
}

[Trait("Length", "Long")]
public sealed class SmartPlugTests(ShellySite site, ITestOutputHelper output) : SiteTests<ShellySite>(site, output)
{
    [SiteFact]
    public async Task While_power_flows_through_a_relay_that_says_off_nothing_is_proven_or_started()
    {
        await Lab.ChassisAsync("ignores-set", "on");
        var fault = await Lab.IsolateAsync("applejack");
        await UntilAsync("the level to fail", async () =>
            (await HistoryAsync()).Any(entry => entry.Because.Contains("the relay is off, 84.5 W: power still flows")));
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name is "HostFenced" or "VmAssigned");
        Assert.Empty(await VmProcessesAsync("rainbowdash"));

        await Lab.ChassisAsync("ignores-set", "off");
        await RecoveredAsync(fault);
        Assert.True(await IsOffAsync("applejack"));
        Assert.True((await Lab.RefereeAsync()).Clean);
    }
}

[Trait("Length", "Long")]
public sealed class RedfishTests(RedfishSite site, ITestOutputHelper output) : SiteTests<RedfishSite>(site, output)
{
    [SiteFact]
    public async Task The_self_test_fails_if_the_watchdog_covers_for_a_BMC_that_ignores_the_power_off()
    {
        foreach (var vm in SiteFiles.Vms) await Site.CommandAsync(ApiContract.Vm, new VmCommand(vm, VmAction.Stop, null, "test"));
        await UntilAsync("no guest", async () => (await Running.StatusAsync("witness"))!.Vms.All(vm => vm.Host is null));
        await UntilAsync("all to answer", async () => (await Running.SiteAsync("witness"))?.Members.All(m => m.Word is not null) == true);
        var boots = (await Lab.StatusAsync())["applejack"].Boots;
        await Lab.ChassisAsync("ignores-set", "on");
        var console = new MemberConsole(Lab, Say, $"dotnet {Needs.Artifacts}/actorha.dll");
        var text = await console.RefusedAsync("witness", $"selftest --yes --storage {Site.Paths.Shared} --host applejack");
        Assert.Matches("fence applejack .* FAILED", text);
        Assert.DoesNotContain("clean-up is not complete", text);
        Assert.Equal(boots + 1, (await Lab.StatusAsync())["applejack"].Boots);
        Assert.All((await Running.StatusAsync("witness"))!.Members, member => Assert.Null(member.FenceRequest));
        await RenewAsync();
    }

    [SiteFact]
    public async Task A_hung_host_is_fenced_by_its_BMC_and_a_pulled_cord_is_recovered_by_the_watchdogs_time()
    {
        await RecoveredAsync(await Lab.FreezeAsync("applejack"));
        await Site.RestoreAsync();
        var index = (await Running.StatusAsync("witness"))!.Index;
        var pulled = await Lab.PowerOffAsync("applejack");
        var recovery = await ActorHa.Lab.Demo.Recovery.AwaitAsync(Running, pulled.AtMs, index, TimeSpan.FromMinutes(2));
        Say($"after the pulled cord, the VMs started after {recovery.Started:0} ms");
        var proofs = (await EventsAsync("witness")).Where(e => e.Name == "HostFenced");
        Assert.Equal(["fence device", "watchdog"], proofs.Select(e => e.Json.GetProperty("proof").GetProperty("method").GetString()));
        Assert.True((await Lab.RefereeAsync()).Clean);
    }
}
