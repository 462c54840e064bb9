using ActorHa.Core;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static ActorHa.Drivers.Tests.Proxmox.ProxmoxCalls;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>What the driver reports of the tasks that people and tools run in Proxmox VE.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Long")]
public sealed class ProxmoxOperationTests
{
    private const string Node = "hostb", Hooked = "hookscript: local:snippets/actorha-hook";

    /// <summary>Only its firmware runs, which ignores the power button.</summary>
    private const string Deaf = "args: -no-reboot";

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_stop_is_known_with_its_user_also_to_a_later_agent_and_says_nothing_about_the_next_process()
    {
        await using var cluster = new StandInCluster(true, Node);
        var vm = cluster.Add(Node, Hooked);
        cluster.OwnHook(Node, vm);
        var agent = cluster.Agent(Node, [vm]);
        await StartAsync(agent, vm, 7);
        cluster.Do(Node, "api", "ann@pve", "stop", vm.Id);
        var later = await ActivityAsync(cluster.Agent(Node, [vm]), vm.Vm, a => !a.IsBusy);
        Assert.Equal((OperationKind.Stop, "ann@pve"), (later.EndedBy?.Kind, later.EndedBy?.User));
        Assert.Equal(later.EndedBy, (await EndAsync(agent)).EndedBy);

        Bench.Kill((await StartAsync(agent, vm, 8)).Pid);
        Assert.Null((await EndAsync(agent)).EndedBy);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_search_on_a_slow_host_is_incomplete_and_a_later_one_says_who_stopped_the_vm()
    {
        await using var cluster = new StandInCluster(true, Node);
        var vm = cluster.Add(Node, Hooked);
        cluster.OwnHook(Node, vm);
        await StartAsync(cluster.Agent(Node, [vm]), vm, 7);
        cluster.Do(Node, "api", "ann@pve", "stop", vm.Id);
        var answer = new TaskCompletionSource<bool>();
        // The injected fault: systemctl blocks until the test lets it answer.
        cluster.IsShuttingDown = () => answer.Task.Result;
        var agent = cluster.Agent(Node, [vm]);

        var whileBlocked = await SearchOnceAsync(agent, vm.Vm);
        answer.SetResult(false);

        Assert.True(whileBlocked.IsIncomplete);
        Assert.Equal("ann@pve", (await ActivityAsync(agent, vm.Vm)).EndedBy?.User);
    }

    [NeedsTheory(StandInCluster.Programs, root: true)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_crash_after_a_shutdown_that_timed_out_is_a_crash(bool isSeenRunning)
    {
        await using var cluster = new StandInCluster(true, Node);
        var vm = cluster.Add(Node, Hooked, Deaf);
        cluster.OwnHook(Node, vm);
        var agent = cluster.Agent(Node, [vm]);
        var started = await StartAsync(agent, vm, 7);
        Assert.Equal(255, cluster.Call(Node, "qm", "shutdown", vm.Id, "--timeout", "1").Code);
        if (isSeenRunning)
        {
            // Either sign is enough.
            Directory.Delete(cluster.NodeOf(Node).TaskLogs, recursive: true);
            await ActivityAsync(agent, vm.Vm, a => !a.IsBusy);
        }
        Bench.Kill(started.Pid);
        Assert.Null((await EndAsync(agent)).EndedBy);
        Assert.Null((await ActivityAsync(agent, vm.Vm, a => !a.IsBusy)).EndedBy);
    }

    [NeedsTheory(StandInCluster.Programs, root: true)]
    [InlineData("vzdump", OperationKind.Backup, false)]
    [InlineData("qmsnapshot", OperationKind.Snapshot, false)]
    [InlineData("qmsuspend", OperationKind.Hibernate, false)]
    [InlineData("qmshutdown", OperationKind.Stop, true)]
    public async Task Only_a_task_that_stops_the_vm_is_taken_for_the_cause_of_its_end(string type, OperationKind kind, bool isCause)
    {
        await using var cluster = new StandInCluster(true, Node);
        var vm = cluster.Add(Node);
        var agent = cluster.Agent(Node, [vm]);
        var started = await StartAsync(agent, vm, 7);
        using var task = FakeWork.Task(type, vm.Id);
        var activity = await ActivityAsync(agent, vm.Vm, a => a.Task is not null);
        Assert.Equal((kind, true), (activity.Task!.Kind, activity.IsBusy));
        Bench.Kill(started.Pid);
        Assert.Equal(isCause ? activity.Task : null, (await EndAsync(agent)).EndedBy);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task Our_own_shutdown_makes_the_vm_busy_and_is_nobodys_stop()
    {
        await using var cluster = new StandInCluster(true, Node);
        var vm = cluster.Add(Node, Hooked, Deaf);
        cluster.OwnHook(Node, vm);
        var agent = cluster.Agent(Node, [vm]);
        var started = await StartAsync(agent, vm, 7);
        var pressed = agent.PressPowerButtonAsync(vm.Vm, None);
        await Bench.UntilAsync(() => Hypervisors.Proxmox.ProxmoxTaskProcess.Now().Exists(w => w.Upid?.Type == "qmshutdown" && w.Upid.Vm == vm.Id));
        Assert.Equal(new VmActivity { IsBusy = true }, await ActivityAsync(agent, vm.Vm, a => a.IsInert is not null));
        Bench.Kill(started.Pid);
        Assert.Null((await EndAsync(agent)).EndedBy);
        await pressed;
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_backup_of_several_vms_is_a_task_only_of_the_current_one()
    {
        await using var cluster = new StandInCluster(true, Node);
        var (first, second) = (cluster.Add(Node), cluster.Add(Node));
        var agent = cluster.Agent(Node, [first, second]);
        await File.WriteAllTextAsync(cluster.NodeOf(Node).BackupsLast, "");
        var backup = Task.Run(() => cluster.Do(Node, "vzdump", first.Id, second.Id));
        await ActivityAsync(agent, first.Vm, a => a.Task?.Kind == OperationKind.Backup);
        Assert.Null((await ActivityAsync(agent, second.Vm, a => !a.IsBusy)).Task);
        File.Delete(cluster.NodeOf(Node).BackupsLast);
        await backup;
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_reboot_request_makes_the_vm_busy_but_not_for_ever()
    {
        await using var cluster = new StandInCluster(true, Node);
        var vm = cluster.Add(Node);
        var agent = cluster.Agent(Node, [vm], patience: 4);
        await File.WriteAllTextAsync(Path.Combine(cluster.NodeOf(Node).Run, $"{vm.Id}.reboot"), "");
        Assert.Equal(new VmActivity { IsBusy = true }, await ActivityAsync(agent, vm.Vm));
        await ActivityAsync(agent, vm.Vm, a => !a.IsBusy);
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_stop_leaves_the_reboot_request_of_a_process_that_somebody_has_started_since()
    {
        await using var cluster = new StandInCluster(true, Node);
        var vm = cluster.Add(Node);
        var agent = cluster.Agent(Node, [vm], patience: 60);
        var request = Path.Combine(cluster.NodeOf(Node).Run, $"{vm.Id}.reboot");
        Task<StopAnswer> stop;
        using (FakeWork.Task("qmclone", vm.Id))
        {
            await File.WriteAllTextAsync(request, "");
            stop = KillAsync(agent, vm.Vm);
            await Bench.UntilAsync(() => !File.Exists(request));
            cluster.Do(Node, "qm", "start", vm.Id);
            await File.WriteAllTextAsync(request, "");
            // The stop looks twenty times a second.
            await Task.Delay(500);
        }

        Assert.False((await stop).Drained);
        Assert.True(File.Exists(request));
    }

    [NeedsFact(StandInCluster.Programs, root: true)]
    public async Task A_backups_process_for_a_stopped_vm_is_ended_without_booting_its_guest()
    {
        await using var cluster = new StandInCluster(true, Node);
        var vm = cluster.Add(Node);
        var agent = cluster.Agent(Node, [vm]);
        await StartAsync(agent, vm, 7);
        Assert.False(await agent.PressPowerButtonAsync(vm.Vm, None).WaitAsync(TimeSpan.FromSeconds(60)));
        Assert.Equal("status: prelaunch", cluster.Call(Node, "qm", "status", vm.Id).Said);
    }

    [GuestFact]
    public async Task A_guest_that_is_paused_and_locked_is_shut_down_and_not_killed()
    {
        await using var cluster = new StandInCluster(true, Node);
        var (guest, serial) = (GuestFactAttribute.Directory, Path.Combine(cluster.Dir, "serial"));
        const string Append = "-append 'console=ttyS0 quiet ah.vm=it ah.host=h ah.epoch=1'";
        var vm = cluster.Add(Node, $"args: -kernel {guest}/kernel -initrd {guest}/initrd.gz {Append} -serial file:{serial}");
        var agent = cluster.Agent(Node, [vm]);
        await StartAsync(agent, vm, 7);
        await Bench.UntilAsync(() => File.ReadAllText(serial).Contains("it h 1 ", StringComparison.Ordinal));
        cluster.Do(Node, "qm", "suspend", vm.Id);
        cluster.Lock(Node, vm.Id, "snapshot");
        var stopped = await agent.StopAsync(vm.Vm, TimeSpan.FromSeconds(60), None);
        Assert.Contains("the guest shut down", stopped.Detail, StringComparison.Ordinal);
    }
}
