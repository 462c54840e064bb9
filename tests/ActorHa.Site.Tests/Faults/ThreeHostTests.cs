using ActorHa.Lab;
using ActorHa.Lab.Demo;
using ActorHa.Ports.Api;

namespace ActorHa.Site.Tests;

/// <summary>Three hosts and no witness.</summary>
public sealed class ThreeHostSite : SiteUnderTest
{
    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override SiteDescription Describe(SiteDescription site) => site.WithThreeHosts();
}

[Trait("Length", "Long")]
public sealed class ThreeHostTests(ThreeHostSite site) : IClassFixture<ThreeHostSite>
{
    private const string Third = SiteDescription.ThirdHost;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private RunningSite Running => site.Running;

    [SiteFact]
    public async Task A_lost_hosts_VMs_spread_over_the_survivors_and_after_a_second_loss_nothing_moves_without_a_quorum()
    {
        await Running.Lab.PowerOffAsync("applejack");
        await RunAsync(("mail", "rainbowdash"), ("lists", "rainbowdash"), ("tickets", Third));

        await Running.Lab.PowerOffAsync(Third);
        async Task<bool> HasNoQuorumAsync() => await Running.StatusAsync("rainbowdash") is { Quorate: false };
        await Running.AwaitAsync("rainbowdash to lose the quorum", HasNoQuorumAsync, Patience);
        var left = (await Running.Lab.StatusAsync())["rainbowdash"];
        Assert.Equal([true, true, false], SiteFiles.Vms.Take(3).Select(vm => left.Process($"vm:{vm}") is not null));

        await Running.Lab.PowerOnAsync("applejack");
        await RunAsync(("mail", "rainbowdash"), ("lists", "rainbowdash"), ("tickets", "applejack"));
        Assert.True((await Running.Lab.RefereeAsync()).Clean);
    }

    private Task RunAsync(params (string Vm, string Host)[] places) => Running.AwaitAsync(
        string.Join(", ", places.Select(place => $"{place.Vm} on {place.Host}")),
        async () => await Running.StatusAsync("rainbowdash") is { } status
            && places.All(place => status.Vms.Any(vm => (vm.Name, vm.Host, vm.State) == (place.Vm, place.Host, VmState.Active))),
        Patience);
}
