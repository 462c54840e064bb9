using ActorHa.Testing;
using static ActorHa.Drivers.Tests.Proxmox.ProxmoxCalls;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>A VM is neither released nor started while Proxmox VE works on it.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Medium")]
public sealed class ProxmoxTaskTests
{
    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_vm_is_not_released_while_a_task_or_its_cleanup_lives()
    {
        await using var cluster = new StandInCluster(true, "hostb");
        var vm = cluster.Add("hostb");
        var agent = cluster.Agent("hostb", [vm], patience: 1);
        string[] kinds = ["qmstart", "qmrollback", "qmreboot", "vzdump", "qmigrate", "qmclone"];
        var all = kinds.Select(kind => (Func<FakeWork>)(() => FakeWork.Task(kind, vm.Id)));
        foreach (var begin in all.Append(() => FakeWork.Qm("cleanup", vm.Id, "1", "0")))
        {
            using var work = begin();
            var stopped = await KillAsync(agent, vm.Vm);
            Assert.False(stopped.Drained);
            Assert.StartsWith("gone, but a task of Proxmox may still start it: ", stopped.Detail, StringComparison.Ordinal);
        }

        using var console = FakeWork.Task("vncproxy", vm.Id);
        await UntilAsync(async () => (await KillAsync(agent, vm.Vm)).Drained);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_backup_of_all_guests_blocks_only_the_current_one()
    {
        await using var cluster = new StandInCluster(true, "hostb");
        var (locked, unlocked, other) = (cluster.Add("hostb", "lock: backup"), cluster.Add("hostb"), cluster.Add("hostb"));
        var agent = cluster.Agent("hostb", [locked, unlocked, other], patience: 2);
        using var job = FakeWork.Task("vzdump", "", open: Path.Combine(cluster.Dir, $"qemu-{unlocked.Id}.log"));
        Assert.Equal("a backup job of root@pam is running", agent.RunningBackup());
        Assert.False((await KillAsync(agent, locked.Vm)).Drained);
        Assert.False((await KillAsync(agent, unlocked.Vm)).Drained);
        await UntilAsync(async () => (await KillAsync(agent, other.Vm)).Drained);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_release_waits_for_the_cleanup_and_cancels_a_reboot_and_a_stale_lock()
    {
        await using var cluster = new StandInCluster(true, "hostb");
        var vm = cluster.Add("hostb");
        var agent = cluster.Agent("hostb", [vm]);
        await StartAsync(agent, vm, 7);
        var run = cluster.NodeOf("hostb").Run;
        await File.WriteAllTextAsync(Path.Combine(run, $"{vm.Id}.reboot"), "");
        cluster.Lock("hostb", vm.Id, "snapshot");
        Assert.True((await KillAsync(agent, vm.Vm)).Drained);
        Assert.Empty(Directory.GetFiles(run, $"{vm.Id}.*"));
        Assert.DoesNotContain("lock:", cluster.Call("hostb", "qm", "config", vm.Id).Said, StringComparison.Ordinal);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_start_is_blocked_by_a_task_that_holds_no_lock_and_says_the_same_each_time()
    {
        await using var cluster = new StandInCluster(true, "hostb");
        var vm = cluster.Add("hostb");
        var agent = cluster.Agent("hostb", [vm]);
        using (FakeWork.Task("qmrollback", vm.Id))
        {
            var (first, second) = (await agent.StartAsync(Order(vm, 7), None), await agent.StartAsync(Order(vm, 7), None));
            Assert.Equal((false, true), (first.Started, first.IsBlocked));
            Assert.Equal(first, second);
        }

        await StartAsync(agent, vm, 7);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_restart_does_not_begin_before_the_cleanup_has_ended()
    {
        await using var cluster = new StandInCluster(true, "hostb");
        var vm = cluster.Add("hostb");
        var agent = cluster.Agent("hostb", [vm], patience: 2);
        using (FakeWork.Qm("cleanup", vm.Id, "0", "0"))
        {
            var waited = System.Diagnostics.Stopwatch.StartNew();
            Assert.True((await agent.StartAsync(Order(vm, 7), None)).IsBlocked);
            Assert.True(waited.Elapsed >= TimeSpan.FromSeconds(2));
        }

        await StartAsync(agent, vm, 7);
    }
}
