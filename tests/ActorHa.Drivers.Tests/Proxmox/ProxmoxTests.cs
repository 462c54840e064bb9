using ActorHa.Core;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static ActorHa.Drivers.Tests.Proxmox.ProxmoxCalls;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>VMs of a Proxmox VE cluster of two nodes, played by the stand-in.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
public sealed class ProxmoxTests
{
    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_vm_of_a_node_that_is_proven_off_starts_at_once_and_its_configuration_follows()
    {
        await using var cluster = new StandInCluster();
        Guard(cluster);
        var vm = cluster.Add("hosta", "hookscript: local:snippets/guard");
        var changed = cluster.Add("hosta", "[PENDING]", "memory: 65");
        cluster.CutPower("hosta");
        var agent = cluster.Agent("hostb", [vm, changed], off: "hosta");

        var started = await StartAsync(agent, vm, 8);
        Assert.True(cluster.StandsOn("hosta", vm.Id));
        Assert.Contains("PVE_MIGRATED_FROM=hosta", SurroundingsOf(started.Pid));
        Assert.Contains(new FoundVm(vm.Vm, new Epoch(8), started.Pid), await agent.FindAsync(None));
        Assert.Equal(new MemberName("hosta"), (await DescribeAsync(agent, vm.Vm)).Home);
        await Bench.UntilAsync(() => cluster.StandsOn("hostb", vm.Id));
        Assert.Equal(new MemberName("hostb"), (await DescribeAsync(agent, vm.Vm)).Home);

        // A start that would write there first has to wait until the file is ours.
        var second = await StartAsync(agent, changed, 9);
        Assert.True(cluster.StandsOn("hostb", changed.Id));
        Assert.DoesNotContain("PVE_MIGRATED_FROM=hosta", SurroundingsOf(second.Pid));
        Assert.True((await agent.StopAsync(vm.Vm, TimeSpan.Zero, None)).Drained);
        Assert.Equal((0, "status: stopped"), cluster.Call("hostb", "qm", "status", vm.Id));
    }

    /// <summary>Members' names have none.</summary>
    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task Nodes_may_have_capitals_in_their_names()
    {
        await using var cluster = new StandInCluster(true, "PVE1", "Pve2");
        var vm = cluster.Add("PVE1");
        cluster.CutPower("PVE1");
        var agent = cluster.Agent("Pve2", [vm], off: "PVE1");
        var started = await StartAsync(agent, vm, 8);
        Assert.Contains("PVE_MIGRATED_FROM=PVE1", SurroundingsOf(started.Pid));
        await Bench.UntilAsync(() => cluster.StandsOn("Pve2", vm.Id));
        Assert.Equal(new MemberName("pve2"), (await DescribeAsync(agent, vm.Vm)).Home);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task From_a_node_that_lives_the_configuration_comes_first_and_no_lock_is_touched()
    {
        await using var cluster = new StandInCluster();
        var (free, held) = (cluster.Add("hosta"), cluster.Add("hosta", "lock: backup"));
        var agent = cluster.Agent("hostb", [free, held]);
        var refused = await agent.StartAsync(Order(held, 7), None);
        Assert.Equal((false, true), (refused.Started, refused.IsBlocked));
        Assert.StartsWith($"Proxmox has locked VM {held.Id} (backup), and a task on hosta", refused.Detail, StringComparison.Ordinal);
        Assert.True(cluster.StandsOn("hosta", held.Id));

        var started = await StartAsync(agent, free, 8);
        Assert.True(cluster.StandsOn("hostb", free.Id));
        Assert.DoesNotContain("PVE_MIGRATED_FROM=hosta", SurroundingsOf(started.Pid));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task Locks_that_a_dead_node_left_are_removed_but_not_that_of_a_half_made_vm()
    {
        await using var cluster = new StandInCluster();
        var (backup, half) = (cluster.Add("hosta", "lock: backup"), cluster.Add("hosta", "lock: create"));
        var home = cluster.Add("hostb", "lock: snapshot");
        cluster.CutPower("hosta");
        var agent = cluster.Agent("hostb", [backup, half, home], off: "hosta");
        await StartAsync(agent, backup, 7);
        var removed = $"VM {backup.Id} was locked (backup) by hosta, where no task is working on it any more: unlocked";
        Assert.Contains(removed, cluster.Said, StringComparison.Ordinal);

        var refused = await agent.StartAsync(Order(half, 8), None);
        Assert.False(refused.Started);
        Assert.Equal($"Proxmox has locked VM {half.Id} (create): once the VM is complete, run qm unlock {half.Id}", refused.Detail);
        Assert.Equal(refused.Detail, (await DescribeAsync(agent, half.Vm)).Trouble);

        using (FakeWork.Task("qmsnapshot", home.Id))
        {
            refused = await agent.StartAsync(Order(home, 9), None);
            Assert.StartsWith($"Proxmox has locked VM {home.Id} (snapshot): task UPID:", refused.Detail, StringComparison.Ordinal);
            Assert.True(refused.IsBlocked);
        }
        await StartAsync(agent, home, 10);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_vm_that_Proxmox_reserves_for_itself_is_refused_with_the_resolution()
    {
        await using var cluster = new StandInCluster(true, "hostb", "stranger");
        var (own, template, away) = (cluster.Add("hostb"), cluster.Add("hostb", "template: 1"), cluster.Add("stranger"));
        Directory.CreateDirectory(Path.Combine(cluster.NodeOf("hostb").Mount, "ha"));
        var resources = Path.Combine(cluster.NodeOf("hostb").Mount, "ha", "resources.cfg");
        await File.WriteAllTextAsync(resources, $"vm: {own.Id}\n\tstate started\n");
        var agent = cluster.Agent("hostb", [own, template, away]);
        agent.Know(new Dictionary<MemberName, bool> { [new("hostb")] = false, [new("hosta")] = false });

        var refused = await agent.StartAsync(Order(own, 7), None);
        Assert.False(refused.Started);
        Assert.Equal($"Proxmox's own HA manages VM {own.Id}, too: ha-manager remove vm:{own.Id}", refused.Detail);
        Assert.Equal(refused.Detail, (await DescribeAsync(agent, own.Vm)).Trouble);
        refused = await agent.StartAsync(Order(template, 7), None);
        Assert.Equal($"Proxmox has VM {template.Id} as a template: it never runs", refused.Detail);
        refused = await agent.StartAsync(Order(away, 7), None);
        Assert.Contains("stranger, which is not a host of this cluster", refused.Detail, StringComparison.Ordinal);

        Assert.Equal(0, cluster.Call("hostb", "ha-manager", "remove", $"vm:{own.Id}").Code);
        await StartAsync(agent, own, 8);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task Onboot_is_cleared_for_a_managed_vm_and_restored_when_it_leaves()
    {
        await using var cluster = new StandInCluster(true, "hostb");
        var vm = cluster.Add("hostb", "onboot: 1");
        var agent = cluster.Agent("hostb", [vm]);
        Assert.Equal("", (await DescribeAsync(agent, vm.Vm)).Trouble);
        Assert.Contains("onboot: 0", cluster.Call("hostb", "qm", "config", vm.Id).Said, StringComparison.Ordinal);

        agent.Know(new Dictionary<VmName, VmDefinition>());
        Assert.Empty(await agent.DescribeAsync(None));
        Assert.Contains("onboot: 1", cluster.Call("hostb", "qm", "config", vm.Id).Said, StringComparison.Ordinal);
        Assert.Contains($"VM {vm.Id} has left ActorHa: its onboot is 1 again", cluster.Said, StringComparison.Ordinal);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task Onboot_is_not_changed_while_the_list_of_vms_is_not_confirmed()
    {
        await using var cluster = new StandInCluster(true, "hostb");
        var (managed, former) = (cluster.Add("hostb", "onboot: 1"), cluster.Add("hostb", "onboot: 1"));
        await cluster.Agent("hostb", [managed]).DescribeAsync(None);
        string OnBoot(string id) => cluster.Call("hostb", "qm", "config", id).Said.Split('\n').Single(l => l.Contains("onboot"));

        // A restarted agent that has read only the beginning of the journal.
        var restarted = cluster.Agent("hostb", [former], isCurrent: false);
        await restarted.DescribeAsync(None);
        Assert.Equal(("onboot: 0", "onboot: 1"), (OnBoot(managed.Id), OnBoot(former.Id)));
        restarted.Confirm(true);
        await restarted.DescribeAsync(None);
        Assert.Equal(("onboot: 1", "onboot: 0"), (OnBoot(managed.Id), OnBoot(former.Id)));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_paused_guest_is_reported_and_is_resumed_for_its_shutdown()
    {
        await using var cluster = new StandInCluster(true, "hostb");
        var vm = cluster.Add("hostb", "args: -no-reboot");
        var agent = cluster.Agent("hostb", [vm]);
        await StartAsync(agent, vm, 7);
        async Task<VmNoticeKind> NextNoticeAsync()
        {
            await UntilAsync(async () => (await agent.FindAsync(None)).Any(f => f.Vm == vm.Vm) && agent.Notices.Count > 0);
            return (await agent.Notices.ReadAsync()).Kind;
        }

        Assert.Equal(0, cluster.Call("hostb", "qm", "suspend", vm.Id).Code);
        Assert.Equal(VmNoticeKind.Paused, await NextNoticeAsync());
        var stop = agent.StopAsync(vm.Vm, TimeSpan.FromMinutes(5), None);
        Assert.Equal(VmNoticeKind.Resumed, await NextNoticeAsync());
        Assert.True((await KillAsync(agent, vm.Vm)).Drained);
        await stop;
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_vm_is_known_by_its_number_and_never_by_its_name()
    {
        await using var cluster = new StandInCluster(true, "hostb");
        var (ours, other) = (cluster.Add("hostb"), cluster.Add("hostb"));
        var agent = cluster.Agent("hostb", [ours]);
        // People may call two VMs by one name.
        File.WriteAllText(cluster.NodeOf("hostb").ConfigurationOf(other.Id, "hostb"), $"name: {ours.Vm}\nmemory: 64\nargs: -S\n");
        Assert.Equal((0, ""), cluster.Call("hostb", "qm", "start", other.Id));
        Assert.DoesNotContain(await agent.FindAsync(None), f => f.Vm == ours.Vm);

        Assert.Equal((0, ""), cluster.Call("hostb", "qm", "start", ours.Id));
        var found = Assert.Single(await agent.FindAsync(None), f => f.Vm == ours.Vm);
        Assert.Null(found.Epoch);
        Assert.True((await agent.StopAsync(ours.Vm, TimeSpan.Zero, None)).Drained);
        Assert.Equal((0, "status: prelaunch"), cluster.Call("hostb", "qm", "status", other.Id));
        Assert.Equal(0, cluster.Call("hostb", "qm", "stop", other.Id).Code);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_vm_that_is_taken_out_is_still_to_be_stopped_and_then_people_start_it_for_themselves()
    {
        await using var cluster = new StandInCluster(true, "hostb");
        var vm = cluster.Add("hostb");
        var agent = cluster.Agent("hostb", [vm]);
        Assert.Equal((0, ""), cluster.Call("hostb", "qm", "start", vm.Id));
        agent.Know(new Dictionary<VmName, VmDefinition>());
        Assert.Contains(await agent.FindAsync(None), f => f.Vm == vm.Vm);
        Assert.True((await agent.StopAsync(vm.Vm, TimeSpan.Zero, None)).Drained);

        Assert.Equal((0, ""), cluster.Call("hostb", "qm", "start", vm.Id));
        Assert.DoesNotContain(await agent.FindAsync(None), f => f.Vm == vm.Vm);
        Assert.Equal(0, cluster.Call("hostb", "qm", "stop", vm.Id).Code);
    }

    /// <summary>A hook as it refuses every start but ours: those have laid down a permit.</summary>
    private static void Guard(StandInCluster cluster)
    {
        var permit = Path.Combine(cluster.Dir, "hostb", "vms", ".permits", "proxmox");
        cluster.Hook("guard", $"[ \"$2\" != pre-start ] || [ \"$(cat {permit}/$1)\" = \"$ACTORHA_EPOCH\" ]");
    }
}
