using ActorHa.Core;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>libvirt's daemon dies, stands still and comes back, in the middle of what it was asked.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Long")]
public sealed class DaemonFaultTests
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task Killing_the_daemon_during_a_start_leaves_nothing_and_the_next_start_succeeds()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        var starting = agent.StartAsync(bench.Order(7), None);
        await Bench.UntilAsync(() => bench.PidAsync(agent).Result != 0);
        await bench.Daemon.KillAsync();
        var started = await starting.WaitAsync(Grace);
        Assert.False(started.Started);
        Assert.Equal(0, await bench.PidAsync(agent));
        // Nobody is left who could carry it out.
        var stopped = await agent.StopAsync(bench.Vm, TimeSpan.Zero, None);
        Assert.True(stopped.Drained, stopped.Detail);
        Assert.Contains("libvirt", (await agent.StartAsync(bench.Order(8), None)).Detail);

        bench.Daemon.Begin();
        started = await agent.StartAsync(bench.Order(9), None);
        Assert.True(started.Started, started.Detail);
    }

    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task Restarting_the_daemon_during_a_start_leaves_a_whole_vm_or_none()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        var starting = agent.StartAsync(bench.Order(7), None);
        await Bench.UntilAsync(() => bench.PidAsync(agent).Result != 0);
        await bench.Daemon.RestartAsync();
        var started = await starting.WaitAsync(Grace);
        Assert.NotEqual("", started.Detail);
        Assert.Equal(started.Started ? started.Pid : 0, await bench.PidAsync(agent));

        await Bench.UntilAsync(() => agent.StopAsync(bench.Vm, TimeSpan.Zero, None).Result.Drained);
        started = await agent.StartAsync(bench.Order(8), None);
        Assert.True(started.Started, started.Detail);
    }

    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task Killing_or_restarting_the_daemon_during_a_stop_keeps_no_vm_beyond_its_grace_period()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        foreach (var isKilled in (bool[])[true, false])
        {
            var started = await agent.StartAsync(bench.Order(7), None);
            Assert.True(started.Started, started.Detail);
            // Nobody is there who would hear the power button.
            var stopping = agent.StopAsync(bench.Vm, TimeSpan.FromSeconds(3), None);
            await Task.Delay(TimeSpan.FromSeconds(1));
            Assert.False(stopping.IsCompleted);
            if (isKilled) await bench.Daemon.KillAsync();
            else await bench.Daemon.RestartAsync();
            var stopped = await stopping.WaitAsync(Grace);
            Assert.Equal(new StopAnswer(bench.Vm, true, $"pid {started.Pid} killed; flushed") { WasKilled = true }, stopped);
            if (isKilled) bench.Daemon.Begin();
        }
    }

    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task A_vm_is_watched_and_stopped_without_the_daemon()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        var started = await agent.StartAsync(bench.Order(7), None);
        Assert.True(started.Started, started.Detail);
        await bench.Daemon.KillAsync();

        var next = bench.Agent();
        Assert.Contains(new FoundVm(bench.Vm, new Epoch(7), started.Pid), await next.FindAsync(None));
        var stopped = await next.StopAsync(bench.Vm, TimeSpan.FromSeconds(1), None);
        Assert.Equal(new StopAnswer(bench.Vm, true, $"pid {started.Pid} killed; flushed") { WasKilled = true }, stopped);
        Assert.Equal(started.Pid, (await bench.NoticeAsync(agent, VmNoticeKind.Exited)).Pid);

        bench.Daemon.Begin();
        started = await next.StartAsync(bench.Order(8), None);
        Assert.True(started.Started, started.Detail);
    }

    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task While_the_daemon_hangs_a_vm_is_killed_but_not_released_and_the_reason_is_reported()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        var started = await agent.StartAsync(bench.Order(7), None);
        Assert.True(started.Started, started.Detail);
        bench.Daemon.Freeze();

        var stopped = await agent.StopAsync(bench.Vm, TimeSpan.Zero, None).WaitAsync(Grace);
        Assert.False(stopped.Drained);
        Assert.Contains("libvirt does not answer", stopped.Detail);
        Assert.False(Bench.Runs(started.Pid));
        Assert.Contains("libvirt does not answer", Assert.Single(await agent.DescribeAsync(None)).Trouble);

        bench.Daemon.Thaw();
        await Bench.UntilAsync(() => agent.StopAsync(bench.Vm, TimeSpan.Zero, None).Result.Drained);
        started = await agent.StartAsync(bench.Order(8), None);
        Assert.True(started.Started, started.Detail);
    }

    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task A_start_that_outlives_its_agent_is_found_by_the_next_agent()
    {
        await using var bench = new LibvirtBench();
        var first = bench.Agent();
        _ = first.StartAsync(bench.Order(7), None);
        await Bench.UntilAsync(() => bench.PidAsync(first).Result != 0);
        bench.Daemon.Freeze();
        await first.DisposeAsync();

        var second = bench.Agent();
        bench.Daemon.Thaw();
        await Bench.UntilAsync(() => second.StopAsync(bench.Vm, TimeSpan.Zero, None).Result.Drained);
        await Task.Delay(TimeSpan.FromSeconds(2));
        Assert.Equal(0, await bench.PidAsync(second));
    }

    [GuestFact]
    public async Task A_guest_is_asked_to_shut_down_as_soon_as_the_daemon_is_back()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        var (image, serial) = (Path.Combine(bench.Daemon.Dir, "disk.raw"), Path.Combine(bench.Daemon.Dir, "serial"));
        await File.WriteAllBytesAsync(image, new byte[1 << 20]);
        var started = await agent.StartAsync(bench.Order(9, Domain.Guest(GuestFactAttribute.Directory, image, serial)), None);
        Assert.True(started.Started, started.Detail);
        await Bench.UntilAsync(() =>
            File.Exists(serial) && File.ReadAllText(serial).Contains($"{bench.Vm} hostA 9 3", StringComparison.Ordinal));
        await bench.Daemon.KillAsync();
        var stopping = agent.StopAsync(bench.Vm, Grace, None);
        await Task.Delay(TimeSpan.FromSeconds(0.5));
        bench.Daemon.Begin();
        Assert.Equal(new StopAnswer(bench.Vm, true, $"pid {started.Pid} the guest shut down; flushed"), await stopping);
    }
}
