using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A site of Proxmox VE without a QDevice: with either host off, the other has no quorum there.</summary>
public sealed class TwoVotesSite : ProxmoxSite
{
    protected override bool HasQDevice => false;
}

/// <summary>Proxmox VE's lost quorum keeps no VM down.</summary>
[Trait("Length", "Long")]
public sealed class ProxmoxTwoVotesTests(TwoVotesSite site, ITestOutputHelper output) : SiteTests<TwoVotesSite>(site, output)
{
    [SiteFact(ProxmoxSite.Programs)]
    public async Task An_idle_host_that_has_died_is_proven_off_when_a_start_needs_its_vote()
    {
        var before = (await VmProcessesAsync("applejack"))["mail"];
        Say((await Lab.PowerOffAsync("rainbowdash")).Text);
        await UntilAsync("Proxmox to lose its quorum", async () =>
            (await Site.RunAsync("applejack", "pvecm", "status")).Said.EndsWith("No", StringComparison.Ordinal));
        await NobodyFencedAsync();

        Say((await Lab.KillAsync("applejack", "vm:mail")).Text);
        await UntilAsync("mail to start again", async () =>
            (await VmProcessesAsync("applejack")).GetValueOrDefault("mail", before) != before);
        await UntilAsync("mail to be active", async () => await Site.VmAsync("mail") is { State: VmState.Active, Host: "applejack" });
        var events = await EventsAsync("witness");
        foreach (var e in events) Say($"    #{e.Index} {e.Name}");
        Assert.Equal("rainbowdash", Assert.Single(events, e => e.Name == "HostFenced").Host);
        // The kill is its only failure: waiting for quorum is none.
        Assert.Single(events, e => e.Name == "VmFailed");
        await EndAsync();
        Assert.Equal("", Site.Refused);
    }
}
