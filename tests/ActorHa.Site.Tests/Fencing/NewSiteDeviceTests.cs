using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>Drilled Shelly plugs, with the settings that <c>actorha init</c> writes.</summary>
public sealed class NewShellySite : SiteUnderTest
{
    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override SiteDescription Describe(SiteDescription site) => site with { Device = "shelly", HasFileDefaults = true };
}

/// <summary>Redfish BMCs that lose their power with their hosts, no watchdogs, and the settings that <c>actorha init</c> writes.</summary>
public sealed class NewRedfishSite : SiteUnderTest
{
    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override SiteDescription Describe(SiteDescription site) =>
        site with { Device = "redfish", BmcsDieWithHosts = true, HasFileDefaults = true };
}

[Trait("Length", "Long")]
public sealed class LastingDrillTests(NewShellySite site, ITestOutputHelper output) : SiteTests<NewShellySite>(site, output)
{
    private const string Host = "applejack", BridgeAddress = "02:42:00:00:00:01", TapAddress = "fe:54:00:00:00:01";

    [SiteFact]
    public async Task A_plugs_drill_still_counts_after_a_boot_with_a_new_bridge_and_a_guests_tap()
    {
        await File.WriteAllTextAsync(Site.Paths.AtBoot(Host), $"""
            ip link add docker0 address {BridgeAddress} up type bridge
            ip tuntap add tap100i0 mode tap
            ip link set tap100i0 address {TapAddress} up
            """);
        Say((await Lab.ShutdownAsync(Host)).Text);
        await UntilAsync("the host to be off", () => IsOffAsync(Host));
        await Site.RestoreAsync();

        var interfaces = (await Lab.AskAsync("inside", Host, "ip", "-brief", "link")).Text;
        Assert.Contains(BridgeAddress, interfaces);
        Assert.Contains(TapAddress, interfaces);
        var joined = (await EventsAsync("witness")).Single(e => e is { Name: "HostJoined", Host: Host });
        var reported = joined.Json.GetProperty("macs").EnumerateArray().Select(mac => mac.GetString()).ToList();
        Say($"the host has joined with {string.Join(", ", reported)}");
        Assert.DoesNotContain(BridgeAddress, reported);
        Assert.DoesNotContain(TapAddress, reported);
        var protection = (await Running.StatusAsync("witness"))!.Members.Single(member => member.Name == Host).Protection;
        Assert.True(protection is { Ready: true, IsDrilled: true }, protection?.Detail);

        var index = (await Running.StatusAsync("witness"))!.Index;
        Say((await Lab.FreezeAsync(Host)).Text);
        await UntilAsync("the plug's proof", async () =>
            (await EventsAsync("witness")).Any(e => e is { Name: "HostFenced", Host: Host } && e.Index > index));
        await UntilAsync("mail to fail over", async () => await Site.VmAsync("mail") is { State: VmState.Active, Host: "rainbowdash" });
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name == "DrillBegan");
        await JudgeLastTestAsync();
    }
}

[Trait("Length", "Long")]
public sealed class ReturningPowerTests(NewRedfishSite site, ITestOutputHelper output) : SiteTests<NewRedfishSite>(site, output)
{
    private const string Host = "applejack";

    [SiteFact]
    public async Task A_host_whose_power_returns_during_its_pending_fence_ends_up_running()
    {
        // A lab host could join before the next power-off command. This one stays in its firmware for as long as the script exists.
        var firmware = Site.Paths.AtBoot(Host);
        await File.WriteAllTextAsync(firmware, """while [ -e "$0" ]; do sleep 0.1; done""");
        Say((await Lab.PowerOffAsync(Host)).Text);
        await UntilAsync("the first attempt of the fence to fail or be taken over", async () =>
            (await EventsAsync("witness")).Count(e => e.Name is "FenceSwitching" or "FenceLevelFailed") > 1);
        Assert.False(await IsRecordedAsync("HostFenced"));

        Say((await Lab.PowerOnAsync(Host)).Text);
        await UntilAsync("the pending fence to cut the booting host", () => IsRecordedAsync("HostFenced"));
        File.Delete(firmware);
        await UntilAsync("mail to fail over", async () => await Site.VmAsync("mail") is { State: VmState.Active, Host: "rainbowdash" });
        Say("the host is proven off, and mail has failed over");

        // Its admission is not awaited, because the unanswered power-off commands delay that by set-lifetime.
        await Running.AwaitAsync("restore to power the host on", () => IsRecordedAsync("HostJoined"), TimeSpan.FromMinutes(5));
        Say("the host has joined again");
        Assert.False(await IsOffAsync(Host));
        await JudgeLastTestAsync();
    }

    private async Task<bool> IsRecordedAsync(string name) => (await EventsAsync("witness")).Any(e => e.Name == name && e.Host == Host);
}
