using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>The steps of a live migration between two real daemons. The target's socket stands in for the tunnel.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Long")]
public sealed class LibvirtMigrationTests
{
    private static readonly MigrationOrder Order = new(1, null, new MemberName("hostB")) { Definition = Domain.Empty() };

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task The_source_ends_when_the_copy_is_done_and_the_target_runs()
    {
        await using var source = new LibvirtBench();
        await using var target = new LibvirtBench();
        var vm = await StartAsync(source, Domain.Empty());
        Assert.Equal(new(null), await source.Backend.Migration.CheckAsync(vm, Order));
        target.Agent();
        var socket = (await target.Backend.Migration.ReceiveAsync(source.Vm, Order, "", None)).Text;

        Assert.Equal(MigrationAnswer.Done, await source.Backend.Migration.SendAsync(vm, Order, socket, _ => { }, None));
        await Bench.UntilAsync(() => vm.Ended.IsCompleted);
        Assert.Equal(MigrationExit.Possible, await vm.Departed);
        var copy = CopyOn(target, source.Vm);
        await Bench.UntilAsync(() => target.Backend.Migration.IsCompleteAsync(copy).Result);
        await Bench.UntilAsync(() => target.Daemon.VirshAsync("domstate", source.Vm.Value).Result == "running");
        await target.Backend.Migration.ResumeAsync(copy);
        Assert.False(await target.Backend.IsInertAsync(copy));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task When_the_targets_last_answer_is_lost_the_source_runs_again_and_the_target_stays_paused()
    {
        await using var source = new LibvirtBench();
        await using var target = new LibvirtBench();
        var vm = await StartAsync(source, Domain.Empty());
        target.Agent();
        DomainStatus? Copy() => DomainStatus.Read(target.Daemon.Options.RuntimeDirectory, source.Vm.Value);
        using var relay = new SocketRelay(target.Daemon.Options.Socket, () => Copy() is { Job: "" });

        var answer = await source.Backend.Migration.SendAsync(vm, Order, relay.Path, _ => { }, None);
        Assert.Equal(MigrationOutcome.Failed, answer.Outcome);
        Assert.Equal("running", await source.VirshAsync("domstate"));
        Assert.Equal("paused", await target.Daemon.VirshAsync("domstate", source.Vm.Value));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task An_aborted_copy_leaves_the_source_running_and_one_whose_source_dies_is_not_done()
    {
        await using var source = new LibvirtBench();
        await using var target = new LibvirtBench();
        target.Agent();
        // Even empty pages take half a minute at this speed.
        var vm = await StartAsync(source, Domain.Empty().Replace(">64<", ">8192<", StringComparison.Ordinal));
        await source.VirshAsync("migrate-setspeed", "1");
        using var abort = new CancellationTokenSource();
        var sending = await CopyingAsync(abort.Token);
        var copy = CopyOn(target, source.Vm);
        Assert.True(await target.Backend.IsInertAsync(copy));
        Assert.False(await target.Backend.Migration.IsCompleteAsync(copy));
        Assert.False(await source.Backend.IsInertAsync(vm));

        await abort.CancelAsync();
        Assert.Equal(MigrationOutcome.Failed, (await sending).Outcome);
        await source.Backend.Migration.AbortAsync(vm, mayResume: true);
        Assert.Equal("running", await source.VirshAsync("domstate"));
        await Bench.UntilAsync(() => target.Daemon.VirshAsync("list", "--name").Result.Length == 0);

        sending = await CopyingAsync(None);
        vm.Kill();
        Assert.Equal(MigrationOutcome.Failed, (await sending).Outcome);

        async Task<Task<MigrationAnswer>> CopyingAsync(CancellationToken cancel)
        {
            var copying = new TaskCompletionSource();
            var send = source.Backend.Migration.SendAsync(vm, Order, target.Daemon.Options.Socket, _ => copying.TrySetResult(), cancel);
            if (await Task.WhenAny(copying.Task, send) == send) Assert.Fail($"it has ended: {await send}");
            return send;
        }
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task Unsafe_disks_and_snapshots_make_a_live_migration_impossible()
    {
        await using var source = new LibvirtBench();
        await using var target = new OwnLibvirtd();
        var vm = await StartAsync(source, Domain.Empty(Domain.Qcow2(source.Image("local.qcow2"))));
        var answer = await source.Backend.Migration.SendAsync(vm, Order, target.Options.Socket, _ => { }, None);
        Assert.Equal(MigrationOutcome.Impossible, answer.Outcome);
        Assert.Contains("Unsafe migration", answer.Text);

        var modelled = Order with { Definition = Domain.Empty(more: "<cpu mode='host-model'/>") };
        Assert.True((await source.Backend.Migration.CheckAsync(vm, modelled)).NeedsSameProcessor);
        await source.VirshAsync("checkpoint-create-as", "monday");
        Assert.Contains("checkpoint monday", (await source.Backend.Migration.CheckAsync(vm, Order)).Obstacle);
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_block_job_or_a_daemon_that_is_away_only_fails_the_move_and_such_a_target_could_not_boot_the_vm()
    {
        await using var bench = new LibvirtBench();
        await using var target = new OwnLibvirtd();
        var definition = Domain.Empty(Domain.Qcow2(bench.Image("disk.qcow2")));
        var agent = bench.Agent(definition: definition);
        await bench.StartAsync(agent, 7, definition);
        var order = Order with { Driver = "libvirt", Definition = definition };
        async Task<MigrationOutcome> StepAsync(MigrationStep step) =>
            (await agent.MigrateAsync(bench.Vm, order with { Step = step })).Outcome;

        await bench.VirshAsync("blockcopy", "vda", Path.Combine(bench.Daemon.Dir, "copy.qcow2"), "--wait");
        Assert.Equal(MigrationOutcome.Failed, await StepAsync(MigrationStep.Check));
        var vm = agent.Processes.Watched(bench.Vm)!;
        var sent = await bench.Backend.Migration.SendAsync(vm, order, target.Options.Socket, _ => { }, None);
        Assert.Equal(MigrationOutcome.Failed, sent.Outcome);
        await bench.VirshAsync("blockjob", "vda", "--abort");
        await Bench.UntilAsync(() => StepAsync(MigrationStep.Check).Result == MigrationOutcome.Done);
        Assert.Equal(MigrationOutcome.Done, await StepAsync(MigrationStep.CheckStart));

        await bench.Daemon.KillAsync();
        Assert.Equal(MigrationOutcome.Failed, await StepAsync(MigrationStep.Check));
        Assert.Equal(MigrationOutcome.Failed, await StepAsync(MigrationStep.CheckStart));
    }

    private static async Task<WatchedVm> StartAsync(LibvirtBench bench, string definition)
    {
        var agent = bench.Agent(definition: definition);
        await bench.StartAsync(agent, 7, definition);
        return agent.Processes.Watched(bench.Vm)!;
    }

    /// <summary>Both daemons' processes are in this test's process table, so a search could not tell them apart.</summary>
    private static WatchedVm CopyOn(LibvirtBench target, VmName vm)
    {
        var pid = DomainStatus.Read(target.Daemon.Options.RuntimeDirectory, vm.Value)!.Pid;
        var handle = new ProcessHandle(PidFd.Open(pid)!, isChild: false);
        return new WatchedVm(new VmProcess(vm, null, pid, null, []), handle, target.Backend, _ => Task.CompletedTask);
    }
}
