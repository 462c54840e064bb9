using ActorHa.Lab;
using ActorHa.Lab.Guests;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary><c>actorha vm move</c> with plain QEMU, over a link that is slow or closed.</summary>
[Trait("Length", "Long")]
public sealed class LiveMoveTests(ShippedSite site, ITestOutputHelper output) : SiteTests<ShippedSite>(site, output)
{
    [SiteFact]
    public async Task A_copy_that_does_not_finish_is_cancelled_or_given_up_and_the_guest_goes_on()
    {
        var (began, before) = (LabClock.Now, await VmProcessesAsync("applejack"));
        await FilterAsync("limit rate over 20 kbytes/second drop");
        Assert.Contains("accepted", await MoveAsync("--live"), StringComparison.Ordinal);
        await MoveAsync("--cancel");
        await UntilAsync("the move to be over", async () => await Site.VmAsync("mail") is { Move: null });

        await Site.ConfigureAsync($"{await File.ReadAllTextAsync(Site.Paths.ClusterConf)}\ncluster.policies.migration-timeout = 3s\n");
        var refused = await Assert.ThrowsAsync<LabException>(() => MoveAsync("--wait"));
        Assert.Contains("it did not finish within 3 s", refused.Message, StringComparison.Ordinal);

        await GuestMarks.AwaitNextAsync(Site.Paths.Dir, "mail");
        Assert.False(GuestMarks.Read(Site.Paths.Dir, "mail").Since(began).HasRebooted);
        Assert.Equal(before, await VmProcessesAsync("applejack"));
        Assert.Empty(await VmProcessesAsync("rainbowdash"));
        await Site.ConfigureAsync(await File.ReadAllTextAsync(Site.Paths.ClusterConf));
        await FilterAsync("accept");
        await EndAsync();
    }

    [SiteFact]
    public async Task Behind_a_closed_port_the_move_is_offline_and_says_why()
    {
        await FilterAsync("reject with tcp reset");
        await Assert.ThrowsAsync<LabException>(() => MoveAsync("--live", "--wait"));
        var said = await MoveAsync("--wait");
        Say(said);
        Assert.Contains(
            "cannot be moved live, so it is stopped and started on rainbowdash: no connection to", said, StringComparison.Ordinal);
        Assert.Equal((VmState.Active, "rainbowdash"), await Site.VmAsync("mail") is { } vm ? (vm.State, vm.Host) : default);
        await FilterAsync("accept");
        await EndAsync();
    }

    private async Task<string> MoveAsync(params string[] options) => (await Lab.AskAsync(
        "inside", ["witness", "dotnet", Path.Combine(Needs.Artifacts!, "actorha.dll"), "vm", "move", "mail", .. options])).Text;

    private Task<LabReply> FilterAsync(string action) => Lab.AskAsync("inside", "rainbowdash", "nft", $$"""
        add table inet moves; flush table inet moves; add chain inet moves in { type filter hook input priority 0; };
        add rule inet moves in tcp dport 49152-49215 {{action}}
        """);
}
