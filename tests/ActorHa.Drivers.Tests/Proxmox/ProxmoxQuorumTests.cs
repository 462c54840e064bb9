using ActorHa.Core;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Testing;
using static ActorHa.Drivers.Tests.Proxmox.ProxmoxCalls;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>Proxmox VE starts nothing without a quorum of its own.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Medium")]
public sealed class ProxmoxQuorumTests
{
    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task Without_quorum_a_start_is_blocked_until_the_other_host_is_proven_off()
    {
        await using var cluster = new StandInCluster(hasWitness: false);
        var (vm, home) = (cluster.Add("hosta"), cluster.Add("hostb"));
        var agent = cluster.Agent("hostb", [vm, home]);
        Assert.False((await DescribeAsync(agent, vm.Vm)).NeedsOthersOff);
        Assert.Equal("", await LacksAsync(agent, vm));
        cluster.CutPower("hosta");
        await cluster.QuorumLostAsync("hostb");
        foreach (var one in new[] { vm, home })
        {
            var early = await agent.StartAsync(Order(one, 7), None);
            Assert.Equal((false, true), (early.Started, early.IsBlocked));
            Assert.Equal("Proxmox starts nothing on hostb: it has no quorum, and hosta is not proven off", early.Detail);
            Assert.True((await DescribeAsync(agent, one.Vm)).NeedsOthersOff);
        }

        Assert.Equal("quorum in Proxmox (pvecm status)", await LacksAsync(agent, vm));
        Assert.StartsWith("Proxmox has two votes and no QDevice", Assert.Single(cluster.Said.Split('\n')), StringComparison.Ordinal);

        cluster.Prove(agent, off: "hosta");
        Assert.Equal("", await LacksAsync(agent, vm));
        await StartAsync(agent, home, 8);
        await StartAsync(agent, vm, 8);
        await Bench.UntilAsync(() => cluster.StandsOn("hostb", vm.Id));
        Assert.Contains("Proxmox has no quorum, and every other host is proven off: running pvecm expected 1", cluster.Said.Split('\n'));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_dead_qdevice_loses_its_vote_only_with_current_proof_and_gets_it_back_from_the_next_agent()
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hosta");
        var agent = cluster.Agent("hostb", [vm]);
        Assert.Equal((DeviceVote.Unconfirmed, false), await agent.LookAtDeviceAsync(None));
        await File.WriteAllTextAsync(cluster.NodeOf("hostb").QDeviceDead, "");
        Assert.Equal((DeviceVote.Unconfirmed, true), await agent.LookAtDeviceAsync(None));
        Assert.Equal("", await LacksAsync(agent, vm));

        cluster.CutPower("hosta");
        await cluster.QuorumLostAsync("hostb");
        Assert.True((await agent.StartAsync(Order(vm, 7), None)).IsBlocked);
        cluster.Prove(agent, off: "hosta");
        agent.Confirm(false);
        Assert.True((await agent.StartAsync(Order(vm, 7), None)).IsBlocked);
        Assert.Equal(DeviceVote.Unconfirmed, (await agent.LookAtDeviceAsync(None)).Vote);

        agent.Confirm(true);
        await StartAsync(agent, vm, 7);
        await Bench.UntilAsync(() => cluster.StandsOn("hostb", vm.Id));
        var next = cluster.Agent("hostb", [], off: "hosta");
        await next.RestoreVoteAsync(isOtherHostRunning: false, None);
        Assert.Equal(DeviceVote.Lowered, (await next.LookAtDeviceAsync(None)).Vote);

        cluster.GivePower("hosta");
        File.Delete(cluster.NodeOf("hostb").QDeviceDead);
        await next.RestoreVoteAsync(isOtherHostRunning: false, None);
        Assert.Equal((DeviceVote.Unconfirmed, false), await next.LookAtDeviceAsync(None));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_dead_qdevice_is_known_to_prevent_a_failover_that_would_leave_two_nodes()
    {
        await using var cluster = new StandInCluster(true, "hosta", "hostb", "hostc");
        var (vm, own) = (cluster.Add("hosta"), cluster.Add("hostb"));
        var agent = cluster.Agent("hostb", [vm, own]);
        await agent.LookAtDeviceAsync(None);
        Assert.Equal("", await LacksAsync(agent, vm));
        await File.WriteAllTextAsync(cluster.NodeOf("hostb").QDeviceDead, "");
        await agent.LookAtDeviceAsync(None);
        Assert.Equal("a QDevice that votes (pvecm status)", await LacksAsync(agent, vm));
        Assert.Equal("", await LacksAsync(agent, own));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_third_node_that_is_off_is_known_to_prevent_a_failover()
    {
        await using var cluster = new StandInCluster(false, "hosta", "hostb", "stranger");
        var vm = cluster.Add("hosta");
        var agent = cluster.Agent("hostb", [vm]);
        agent.Know(new Dictionary<MemberName, bool> { [new("hosta")] = false, [new("hostb")] = false });
        await LacksAfterALookAsync("");
        cluster.CutPower("stranger");
        await LacksAfterALookAsync("enough votes for Proxmox's quorum without hosta (offline: stranger)");
        cluster.GivePower("stranger");
        await LacksAfterALookAsync("");

        // The vote of a host that has died already is not lost a second time.
        cluster.CutPower("hosta");
        await UntilAsync(() => Task.FromResult(cluster.Call("hostb", "corosync-quorumtool", "-s").Said.Contains("Nodes:            2")));
        await LacksAfterALookAsync("");

        Task LacksAfterALookAsync(string lack) => UntilAsync(async () =>
        {
            await agent.LookAtDeviceAsync(None);
            return await LacksAsync(agent, vm) == lack;
        });
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_crashed_cluster_file_system_is_not_taken_for_a_host_without_a_qdevice()
    {
        await using var cluster = new StandInCluster();
        Assert.Equal((DeviceVote.NeverLowered, false), await cluster.Agent("no-proxmox", []).LookAtDeviceAsync(None));
        var agent = cluster.Agent("hostb", []);
        cluster.CutPower("hostb");
        await Bench.UntilAsync(() => !Directory.Exists(cluster.NodeOf("hostb").Mount));
        await Assert.ThrowsAsync<IOException>(() => agent.LookAtDeviceAsync(None));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_blocked_start_succeeds_when_the_other_node_returns()
    {
        await using var cluster = new StandInCluster(hasWitness: false);
        var vm = cluster.Add("hosta");
        cluster.CutPower("hostb");
        await cluster.QuorumLostAsync("hosta");
        var agent = cluster.Agent("hosta", [vm]);
        Assert.True((await agent.StartAsync(Order(vm, 7), None)).IsBlocked);
        cluster.GivePower("hostb");
        await StartAsync(agent, vm, 7);
        Assert.Equal("", cluster.Said);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task One_vote_is_never_enough_where_the_cluster_has_a_node_that_is_not_ours()
    {
        await using var cluster = new StandInCluster(false, "hosta", "hostb", "stranger");
        var vm = cluster.Add("hostb");
        cluster.CutPower("hosta");
        cluster.CutPower("stranger");
        await cluster.QuorumLostAsync("hostb");
        var agent = cluster.Agent("hostb", [vm], patience: 3);
        agent.Know(new Dictionary<MemberName, bool> { [new("hosta")] = true, [new("hostb")] = false });
        var refused = await agent.StartAsync(Order(vm, 7), None);
        Assert.Equal((false, true), (refused.Started, refused.IsBlocked));
        Assert.EndsWith("nodes that ActorHa cannot prove off (stranger)", refused.Detail, StringComparison.Ordinal);
        Assert.False((await DescribeAsync(agent, vm.Vm)).NeedsOthersOff);
        // The other nodes may have the quorum, so in the end the VM is free to go elsewhere.
        await UntilAsync(async () => await agent.StartAsync(Order(vm, 7), None) is { Started: false, IsBlocked: false });
        Assert.Equal("", cluster.Said);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_stopped_corosync_is_known_beforehand_and_fails_a_start()
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hosta");
        await File.WriteAllTextAsync(cluster.NodeOf("hostb").CorosyncStopped, "");
        var agent = cluster.Agent("hostb", [vm]);
        Assert.Equal("a running corosync (systemctl status corosync)", await LacksAsync(agent, vm));
        Assert.False((await DescribeAsync(agent, vm.Vm)).NeedsOthersOff);
        foreach (var off in new[] { null, "hosta" })
        {
            cluster.Prove(agent, off);
            var refused = await agent.StartAsync(Order(vm, 7), None);
            Assert.Equal((false, false), (refused.Started, refused.IsBlocked));
            Assert.Equal("Proxmox starts nothing on hostb: corosync is not running (systemctl status corosync)", refused.Detail);
        }
    }
}
