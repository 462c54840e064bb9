using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>An end by migration is told from a crash: after it the VM may run on another host.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
public sealed class MigratedDomainTests
{
    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_migration_may_have_moved_the_vm_and_a_crash_has_not()
    {
        await using var bench = new LibvirtBench();
        await using var target = new OwnLibvirtd();
        var agent = bench.Agent();
        Bench.Kill(await bench.StartAsync(agent, 7));
        Assert.False((await bench.NoticeAsync(agent, VmNoticeKind.Exited)).MayHaveMoved);
        Assert.False((await agent.StopAsync(bench.Vm, TimeSpan.Zero, None)).MayHaveMoved);

        var pid = await bench.StartAsync(agent, 8);
        // Under another name: both daemons' processes are in this test's process table.
        await bench.Daemon.VirshAsync(
            "migrate", "--live", "--p2p", "--tunnelled", "--dname", $"moved-{bench.Vm}", bench.Vm.Value, target.Options.Uri);
        var ended = await bench.NoticeAsync(agent, VmNoticeKind.Exited);
        Assert.Equal((pid, true, true), (ended.Pid, ended.MayHaveMoved, ended.WasMigrated));
        // A stop that comes just too late must not hand the VM over as if it had ended here.
        Assert.True(await agent.StopAsync(bench.Vm, TimeSpan.Zero, None) is { MayHaveMoved: true, WasMigrated: true });

        await bench.StartAsync(agent, 9);
        await bench.VirshAsync("suspend");
        Assert.True(await agent.StopAsync(bench.Vm, TimeSpan.Zero, None) is { MayHaveMoved: true, WasMigrated: false });
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_migration_while_no_agent_ran_is_reported_until_the_journal_has_the_vm_elsewhere()
    {
        await using var bench = new LibvirtBench();
        await using var target = new OwnLibvirtd();
        var first = bench.Agent();
        await bench.StartAsync(first, 7);
        await first.DisposeAsync();
        await bench.VirshAsync("migrate", "--live", "--p2p", "--tunnelled", "--dname", $"moved-{bench.Vm}", target.Options.Uri);

        var second = bench.Agent();
        bench.Place(second, isHere: true);
        await bench.ActivityAsync(second, activity => activity.WasMigrated);
        await bench.ActivityAsync(second, activity => activity.WasMigrated);
        bench.Place(second, isHere: false);
        await bench.ActivityAsync(second, activity => activity is { WasMigrated: false, IsBusy: false });
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_guest_that_is_paused_when_it_is_killed_may_have_moved()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        await bench.StartAsync(agent, 7);
        await bench.Daemon.VirshAsync("suspend", bench.Vm.Value);
        Assert.True((await agent.StopAsync(bench.Vm, TimeSpan.Zero, None)).MayHaveMoved);

        await bench.StartAsync(agent, 8);
        await bench.Daemon.VirshAsync("suspend", bench.Vm.Value);
        await bench.Daemon.VirshAsync("resume", bench.Vm.Value);
        Assert.False((await agent.StopAsync(bench.Vm, TimeSpan.Zero, None)).MayHaveMoved);
    }
}
