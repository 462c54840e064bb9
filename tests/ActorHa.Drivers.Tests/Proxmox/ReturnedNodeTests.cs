using ActorHa.Core;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Testing;
using static ActorHa.Drivers.Tests.Proxmox.ProxmoxCalls;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>A node comes back after its death, and what can keep its VMs from starting there again.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
public sealed class ReturnedNodeTests
{
    private const string Waits = "hookscript: local:snippets/wait";

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_booting_node_starts_its_remaining_guests_while_other_configurations_leave_its_folder()
    {
        await using var cluster = new StandInCluster();
        var (asked, held) = Hold(cluster);
        (VmName Vm, string Id)[] both = [cluster.Add("hosta", "onboot: 1", Waits), cluster.Add("hosta", "onboot: 1", Waits)];
        cluster.CutPower("hosta");
        cluster.GivePower("hosta");
        // The node has read its folder, and starts one after the other.
        await Bench.UntilAsync(() => File.Exists(asked));
        var first = await File.ReadAllTextAsync(asked);
        var (stays, leaves) = (both.Single(vm => vm.Id == first), both.Single(vm => vm.Id != first));
        cluster.Move(leaves.Id, "hosta", "hostb");
        File.Delete(held);

        var agent = cluster.Agent("hosta", both);
        await Bench.UntilAsync(() => agent.FindAsync(None).Result.Any(f => f.Vm == stays.Vm));
        Assert.True((await agent.StopAsync(stays.Vm, TimeSpan.Zero, None)).Drained);
        await StartAsync(agent, stays, 7);
        Assert.DoesNotContain(await agent.FindAsync(None), f => f.Vm == leaves.Vm);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task While_the_clusters_files_are_away_a_start_says_so_and_the_next_succeeds()
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hosta");
        var agent = cluster.Agent("hosta", [vm]);
        cluster.CutPower("hosta");
        var refused = await agent.StartAsync(Order(vm, 7), None);
        Assert.False(refused.Started);
        Assert.Contains("cannot be read (systemctl status pve-cluster)", refused.Detail, StringComparison.Ordinal);
        cluster.GivePower("hosta");
        await StartAsync(agent, vm, 8);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_start_waits_for_one_that_the_node_has_begun_by_itself()
    {
        await using var cluster = new StandInCluster();
        var (asked, held) = Hold(cluster);
        var vm = cluster.Add("hosta", Waits);
        var agent = cluster.Agent("hosta", [vm]);
        var other = Task.Run(() => cluster.Call("hosta", "qm", "start", vm.Id));
        await Bench.UntilAsync(() => File.Exists(asked));
        var ours = await agent.StartAsync(Order(vm, 7), None);
        Assert.Equal((false, true), (ours.Started, ours.IsBlocked));
        File.Delete(held);
        Assert.Equal(0, (await other).Code);
        Assert.Null(Assert.Single(await agent.FindAsync(None), f => f.Vm == vm.Vm).Epoch);
        Assert.True((await agent.StopAsync(vm.Vm, TimeSpan.Zero, None)).Drained);
        await StartAsync(agent, vm, 8);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_configuration_is_not_fetched_back_from_where_its_vm_has_gone()
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hostb");
        var agent = cluster.Agent("hostb", [vm]);
        var started = await StartAsync(agent, vm, 7);
        await agent.FindAsync(None);
        Bench.Kill(started.Pid);
        await Bench.UntilAsync(() => !Bench.Runs(started.Pid));
        cluster.Move(vm.Id, "hostb", "hosta");
        // It ran here a moment ago.
        await agent.DescribeAsync(None);
        await Task.Delay(TimeSpan.FromSeconds(2));
        Assert.True(cluster.StandsOn("hosta", vm.Id));
    }

    /// <summary>
    /// Starts wait in their hook: the number of the first stands in one file, and they go on when the other is deleted.
    /// </summary>
    private static (string Asked, string Held) Hold(StandInCluster cluster)
    {
        var (asked, held) = (Path.Combine(cluster.Dir, "asked"), Path.Combine(cluster.Dir, "held"));
        File.WriteAllText(held, "");
        var says = $"[ ! -e {held} ] || {{ printf %s $1 >{asked}.new; mv {asked}.new {asked}; }}";
        cluster.Hook("wait", $"{says}\nwhile [ -e {held} ]; do sleep 0.1; done");
        return (asked, held);
    }
}
