using System.Runtime.Versioning;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Proxmox;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>The driver lowers and restores the vote of a real QDevice. Corosync's own tool shows each result.</summary>
[Trait("Needs", "root")]
[Trait("Length", "Long")]
[SupportedOSPlatform("linux")]
public sealed class RealCorosyncTests
{
    private const string Quorate = "Quorate: Yes", NotQuorate = "Quorate: No", AllVotes = "Total votes: 3";

    [NeedsFact(CorosyncCluster.Programs, root: true)]
    public async Task The_last_node_gets_quorum_only_with_proof_and_the_vote_returns_with_the_other_node()
    {
        await using var cluster = new CorosyncCluster();
        await BootAshAsync(cluster);
        await cluster.BootAsync("elm");
        await cluster.UntilAsync("ash", Quorate);
        Assert.Equal((DeviceVote.Unconfirmed, true), await cluster.NewAgent().LookAtDeviceAsync(None));

        cluster.CutPower("elm");
        await cluster.UntilAsync("ash", NotQuorate);
        await cluster.UntilReadOnlyAsync();
        cluster.Run("ash", "pvecm expected 1");
        Assert.NotNull(LastProxmoxNode.TakeQuorum(cluster.Options, confirmedOff: [], None));
        Assert.Contains(NotQuorate, cluster.Status("ash"));
        await LowerAsync(cluster);

        await cluster.BootAsync("elm");
        await cluster.UntilAsync("ash", "Nodes: 2");
        var agent = cluster.NewAgent();
        await agent.RestoreVoteAsync(isOtherHostRunning: false, None);
        cluster.Run("witness", "qnetd");
        await cluster.UntilAsync("ash", AllVotes);
        await cluster.UntilAsync("elm", AllVotes);
        Assert.Equal((DeviceVote.Unconfirmed, false), await agent.LookAtDeviceAsync(None));

        cluster.CutPower("elm");
        await ProxmoxCalls.UntilAsync(async () => await agent.LookAtDeviceAsync(None) == (DeviceVote.Confirmed, false));
        Assert.Contains(Quorate, cluster.Status("ash"));
    }

    [NeedsFact(CorosyncCluster.Programs, root: true)]
    public async Task A_vote_has_not_returned_because_corosync_has_stopped()
    {
        await using var cluster = new CorosyncCluster();
        await BootAshAsync(cluster);
        await LowerAsync(cluster);
        cluster.Run("ash", "corosync-cfgtool -H --force");
        await ProxmoxCalls.UntilAsync(() => Task.FromResult(!cluster.Status("ash").Contains("Quorate", StringComparison.Ordinal)));
        Assert.Equal(DeviceVote.Lowered, (await cluster.NewAgent().LookAtDeviceAsync(None)).Vote);
    }

    [NeedsFact(CorosyncCluster.Programs, root: true)]
    public async Task The_vote_returns_with_the_device_and_a_reload_does_not_cost_the_quorum_for_good()
    {
        await using var cluster = new CorosyncCluster();
        await BootAshAsync(cluster);
        await LowerAsync(cluster);
        var agent = cluster.NewAgent();
        cluster.Log.Clear();
        await agent.RestoreVoteAsync(isOtherHostRunning: false, None);
        Assert.Empty(cluster.Log);

        cluster.Run("ash", "corosync-cfgtool -R");
        await cluster.UntilAsync("ash", NotQuorate);
        Assert.Equal(DeviceVote.Lowered, (await agent.LookAtDeviceAsync(None)).Vote);
        await ProxmoxCalls.UntilAsync(async () => await agent.HasQuorumAsync(None) == false);
        await agent.RestoreVoteAsync(isOtherHostRunning: false, None);
        await cluster.UntilAsync("ash", Quorate);
        await ProxmoxCalls.UntilAsync(async () => await agent.HasQuorumAsync(None) == true);

        cluster.Run("witness", "qnetd");
        await ProxmoxCalls.UntilAsync(async () =>
        {
            await agent.RestoreVoteAsync(isOtherHostRunning: false, None);
            return await agent.LookAtDeviceAsync(None) == (DeviceVote.Confirmed, false);
        });
        Assert.Contains("Quorum: 2", cluster.Status("ash"));
        Assert.Contains(Quorate, cluster.Status("ash"));
    }

    [NeedsFact(CorosyncCluster.Programs, root: true)]
    public async Task A_node_that_reaches_only_the_device_has_quorum_too_until_its_agent_is_heard()
    {
        await using var cluster = new CorosyncCluster();
        await BootAshAsync(cluster);
        cluster.Run("ash", "ip route add blackhole 192.0.2.12/31");
        cluster.Run("witness", "qnetd");
        await LowerAsync(cluster);

        // This is why no policy powers elm on while the vote is lowered.
        await cluster.BootAsync("elm");
        await cluster.UntilAsync("elm", Quorate);
        Assert.Contains("Nodes: 1", cluster.Status("elm"));
        Assert.Contains(Quorate, cluster.Status("ash"));

        await cluster.NewAgent().RestoreVoteAsync(isOtherHostRunning: true, None);
        await cluster.UntilAsync("ash", NotQuorate);

        cluster.Run("ash", "ip route del blackhole 192.0.2.12/31");
        await cluster.UntilAsync("ash", AllVotes);
        await cluster.UntilAsync("elm", AllVotes);
    }

    [NeedsTheory(CorosyncCluster.Programs, root: true)]
    [InlineData(false, "Total votes: 3", "enough votes for Proxmox's quorum without elm (offline: oak)", NotQuorate)]
    [InlineData(true, "Total votes: 5", "", Quorate)]
    public async Task With_a_third_node_off_the_forecast_says_what_corosync_does_when_a_host_dies(
        bool hasDevice, string allVotes, string lack, string afterwards)
    {
        await using var cluster = new CorosyncCluster();
        cluster.AddThirdNode(hasDevice);
        await cluster.BootAsync("witness");
        if (hasDevice) cluster.Run("witness", "qnetd");
        foreach (var node in (string[])["ash", "elm", "oak"]) await cluster.BootAsync(node);
        await cluster.UntilAsync("ash", allVotes);
        var agent = cluster.NewAgent();
        agent.Know(new Dictionary<MemberName, bool> { [new("ash")] = false, [new("elm")] = false });
        await LacksAsync("");

        cluster.CutPower("oak");
        await cluster.UntilAsync("ash", "Nodes: 2");
        await LacksAsync(lack);
        cluster.CutPower("elm");
        await cluster.UntilAsync("ash", "Nodes: 1");
        await cluster.UntilAsync("ash", afterwards);

        Task LacksAsync(string expected) => ProxmoxCalls.UntilAsync(async () =>
        {
            await agent.LookAtDeviceAsync(None);
            return await ProxmoxCalls.LacksAsync(agent, (new("mail"), "101")) == expected;
        });
    }

    /// <summary>The QDevice's server does not run yet.</summary>
    private static async Task BootAshAsync(CorosyncCluster cluster)
    {
        await cluster.BootAsync("witness");
        await cluster.BootAsync("ash");
        await cluster.UntilAsync("ash", "Qdevice");
        await cluster.UntilReadOnlyAsync();
    }

    private static async Task LowerAsync(CorosyncCluster cluster)
    {
        Assert.Null(LastProxmoxNode.TakeQuorum(cluster.Options, confirmedOff: [new("elm")], None));
        Assert.Contains(Quorate, cluster.Status("ash"));
        Assert.Equal(DeviceVote.Lowered, (await cluster.NewAgent().LookAtDeviceAsync(None)).Vote);
    }
}
