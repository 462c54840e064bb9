using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static ActorHa.Drivers.Tests.Proxmox.ProxmoxCalls;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>A VM that Proxmox VE may have taken to another node is not started, and its configuration is left there.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Long")]
public sealed class ProxmoxMigrationTests
{
    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_configuration_is_fetched_from_a_living_node_only_when_that_is_clear()
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hosta");
        var agent = cluster.Agent("hostb", [vm]);
        var refused = await agent.StartAsync(Order(vm, 7, clear: []), None);
        Assert.Equal((false, true), (refused.Started, refused.MayHaveMoved));
        Assert.True(cluster.StandsOn("hosta", vm.Id));
        await StartAsync(agent, vm, 7, clear: ["hosta"]);
        Assert.True(cluster.StandsOn("hostb", vm.Id));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task The_lock_of_a_migration_stays_while_its_task_can_live()
    {
        await using var cluster = new StandInCluster();
        var (there, here) = (cluster.Add("hosta", "lock: migrate"), cluster.Add("hostb", "lock: migrate"));
        var agent = cluster.Agent("hostb", [there, here]);
        Assert.True((await agent.StartAsync(Order(there, 7, clear: ["hosta"]), None)).IsBlocked);
        Assert.True((await agent.StartAsync(Order(here, 7, clear: []), None)).MayHaveMoved);
        Assert.True((await agent.StartAsync(Order(here, 7, clear: null), None)).IsBlocked);
        cluster.CutPower("hosta");
        cluster.Prove(agent, off: "hosta");
        using (FakeWork.Task("qmigrate", there.Id)) Assert.True((await agent.StartAsync(Order(there, 7, clear: []), None)).IsBlocked);
        Assert.Equal("", cluster.Said);

        await StartAsync(agent, there, 8, clear: []);
        await StartAsync(agent, here, 9, clear: []);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task The_background_look_takes_no_configuration_from_a_living_node()
    {
        await using var cluster = new StandInCluster();
        var (migrating, moved) = (cluster.Add("hostb"), cluster.Add("hostb"));
        var agent = cluster.Agent("hostb", [migrating, moved]);
        await StartAsync(agent, migrating, 7);
        await StartAsync(agent, moved, 8);
        cluster.Lock("hostb", migrating.Id, "migrate");
        cluster.Move(migrating.Id, "hostb", "hosta");
        cluster.Move(moved.Id, "hostb", "hosta");
        await agent.FindAsync(None);
        Assert.Equal("", (await DescribeAsync(agent, migrating.Vm)).Trouble);
        Assert.Contains("on hosta, which is running", (await DescribeAsync(agent, moved.Vm)).Trouble, StringComparison.Ordinal);

        cluster.CutPower("hosta");
        cluster.Prove(agent, off: "hosta");
        await agent.FindAsync(None);
        await agent.DescribeAsync(None);
        await Bench.UntilAsync(() => cluster.StandsOn("hostb", moved.Id));
        Assert.True(cluster.StandsOn("hosta", migrating.Id));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task Only_an_end_with_a_sign_of_a_migration_may_be_a_move()
    {
        await using var cluster = new StandInCluster();
        var vms = Enumerable.Range(0, 4).Select(_ => cluster.Add("hostb")).ToList();
        var agent = cluster.Agent("hostb", vms);
        async Task<bool> EndsAsMoveAsync(int index, Action before)
        {
            var started = await StartAsync(agent, vms[index], 7);
            before();
            Bench.Kill(started.Pid);
            var notice = await agent.Notices.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));
            Assert.Equal((vms[index].Vm, VmNoticeKind.Exited), (notice.Vm, notice.Kind));
            return notice.MayHaveMoved;
        }

        Assert.False(await EndsAsMoveAsync(0, () => { }));
        Assert.True(await EndsAsMoveAsync(1, () => cluster.Lock("hostb", vms[1].Id, "migrate")));
        Assert.True(await EndsAsMoveAsync(2, () => cluster.Move(vms[2].Id, "hostb", "hosta")));
        FakeWork? task = null;
        try
        {
            Assert.True(await EndsAsMoveAsync(3, () => task = FakeWork.Task("qmigrate", vms[3].Id)));
        }
        finally
        {
            task?.Dispose();
        }
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task After_a_migration_the_source_is_released_when_the_task_is_gone_and_the_file_is_left_alone()
    {
        await using var cluster = new StandInCluster();
        var vm = cluster.Add("hostb");
        var agent = cluster.Agent("hostb", [vm], patience: 2);
        await StartAsync(agent, vm, 7);
        using (FakeWork.Task("qmigrate", vm.Id))
        {
            cluster.Lock("hostb", vm.Id, "migrate");
            cluster.Move(vm.Id, "hostb", "hosta");
            Assert.False((await KillAsync(agent, vm.Vm)).Drained);
        }

        await UntilAsync(async () => (await KillAsync(agent, vm.Vm)).Drained);
        Assert.Contains("lock: migrate", cluster.Call("hosta", "qm", "config", vm.Id).Said, StringComparison.Ordinal);
    }
}
