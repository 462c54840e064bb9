using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Proxmox.Containers;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Drivers.Tests.Libvirt;
using ActorHa.Drivers.Tests.Proxmox;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Backends;

/// <summary>What <see cref="IHypervisor"/> promises, asked of every driver in the registry, with its real hypervisor.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
public sealed class BackendContractTests
{
    private const string Programs = OwnLibvirtd.Programs + " " + ContainerTests.Needs;
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(30);

    /// <summary>Longer than a hypervisor needs that is well.</summary>
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(2);

    [Fact]
    public void Every_hypervisor_driver_has_a_contract_fixture()
    {
        var options = new HypervisorOptions { Qemu = new QemuOptions { Host = new MemberName("hostA"), RuntimeDirectory = "/nowhere" } };
        Assert.Equal(BackendRegistry.Make(options).Select(h => h.Driver).Order(), BackendWorld.Of.Keys.Order());
    }

    [NeedsFact(Programs, root: true)]
    public Task A_started_vm_carries_its_epoch_and_is_found_by_a_restarted_agent() => Each(async world =>
    {
        var first = world.Agent();
        var started = await first.StartAsync(world.Order(7), None);
        Assert.True(started.Started, started.Detail);
        Assert.Equal(new Epoch(7), started.Epoch);
        await first.DisposeAsync();

        var second = world.Agent();
        Assert.Contains(new FoundVm(world.Vm, new Epoch(7), started.Pid), await second.FindAsync(None));
        var stopped = await second.StopAsync(world.Vm, TimeSpan.Zero, None);
        // Killed before its new agent has heard from it, it may count as moved.
        Assert.Equal((true, $"pid {started.Pid} killed; flushed"), (stopped.Drained, stopped.Detail));
        Assert.Null(ProcessIdentity.Of(started.Pid));
        Assert.DoesNotContain(await second.FindAsync(None), f => f.Vm == world.Vm);
    });

    [NeedsFact(Programs, root: true)]
    public Task A_second_start_is_refused_and_leaves_the_running_vm_alone() => Each(async world =>
    {
        var agent = world.Agent();
        var started = await agent.StartAsync(world.Order(3), None);
        Assert.True(started.Started, started.Detail);
        var again = await agent.StartAsync(world.Order(4), None);
        Assert.Equal((false, $"{world.Vm} is already running: pid {started.Pid}, e3"), (again.Started, again.Detail));
        Assert.NotNull(ProcessIdentity.Of(started.Pid));
    });

    [NeedsFact(Programs, root: true)]
    public Task A_failed_start_says_why_and_leaves_nothing() => Each(async world =>
    {
        var agent = world.Agent();
        var failed = await agent.StartAsync(world.Order(1, world.Broken), None);
        Assert.False(failed.Started);
        Assert.Contains("/nowhere/disk.raw", failed.Detail);
        Assert.DoesNotContain(await agent.FindAsync(None), f => f.Vm == world.Vm);
        Assert.False((await agent.StartAsync(world.Order(2, "no definition"), None)).Started);

        var started = await agent.StartAsync(world.Order(3), None);
        Assert.True(started.Started, started.Detail);
    });

    [NeedsFact(Programs, root: true)]
    public Task A_killed_process_is_noticed_and_the_vm_starts_again() => Each(async world =>
    {
        var agent = world.Agent();
        var started = await agent.StartAsync(world.Order(5), None);
        Assert.True(started.Started, started.Detail);
        Bench.Kill(started.Pid);
        var notice = await world.NoticeAsync(agent);
        Assert.Equal((new Epoch(5), started.Pid, VmNoticeKind.Exited), (notice.Epoch, notice.Pid, notice.Kind));
        Assert.False(notice.MayHaveMoved);

        var again = await agent.StartAsync(world.Order(5), None);
        Assert.True(again.Started, again.Detail);
    });

    [NeedsFact(Programs, root: true)]
    public Task A_guest_that_ignores_its_power_button_is_killed_after_the_grace_period() => Each(async world =>
    {
        var agent = world.Agent();
        var started = await agent.StartAsync(world.Order(5), None);
        Assert.True(started.Started, started.Detail);
        var since = Stopwatch.GetTimestamp();
        var stopped = await agent.StopAsync(world.Vm, TimeSpan.FromSeconds(0.5), None);
        Assert.Equal(new StopAnswer(world.Vm, true, $"pid {started.Pid} killed; flushed") { WasKilled = true }, stopped);
        Assert.True(Stopwatch.GetElapsedTime(since) >= TimeSpan.FromSeconds(0.5));
    });

    [GuestFact(Programs, root: true)]
    public Task A_guest_knows_its_epoch_and_shuts_down_when_it_is_asked() => Each(async world =>
    {
        var agent = world.Agent();
        var started = await agent.StartAsync(world.Order(9, world.Guest), None);
        Assert.True(started.Started, started.Detail);
        await world.SpeaksAsync(epoch: 9);
        var stopped = await agent.StopAsync(world.Vm, Generous, None);
        Assert.Equal(new StopAnswer(world.Vm, true, $"pid {started.Pid} the guest shut down; flushed"), stopped);
    });

    [GuestFact(Programs, root: true)]
    public Task A_guests_own_shutdown_is_distinguished_from_a_crash() => Each(async world =>
    {
        var agent = world.Agent();
        var started = await agent.StartAsync(world.Order(9, world.Guest), None);
        Assert.True(started.Started, started.Detail);
        await world.SpeaksAsync(epoch: 9);
        await agent.PressPowerButtonAsync(world.Vm, None);
        var notice = await world.NoticeAsync(agent);
        Assert.Equal((started.Pid, VmNoticeKind.GuestShutdown, false), (notice.Pid, notice.Kind, notice.MayHaveMoved));
    });

    [NeedsFact(Programs, root: true)]
    public Task While_a_start_hangs_others_start_and_no_stop_says_that_it_is_done() => Each(async world =>
    {
        var agent = world.Agent();
        world.Freeze();
        var hangs = agent.StartAsync(world.Order(7), None);
        // A stop would call off one that has not asked its hypervisor yet.
        await Bench.UntilAsync(() => world.IsAsked);

        var beside = await agent.StartAsync(world.Beside(8), None).WaitAsync(Generous);
        Assert.True(beside.Started, beside.Detail);
        Assert.True((await agent.StopAsync(world.Other, TimeSpan.Zero, None).WaitAsync(Generous)).Drained);
        Assert.False(hangs.IsCompleted);

        var stop = agent.StopAsync(world.Vm, TimeSpan.Zero, None);
        await stop.EndsWithinAsync(Long);
        if (stop.IsCompleted) Assert.False((await stop).Drained, (await stop).Detail);

        world.Thaw();
        Assert.False((await hangs).Started);
        await stop;
        await Bench.UntilAsync(() => agent.StopAsync(world.Vm, TimeSpan.Zero, None).Result.Drained);
        // Nothing comes of it later.
        await Task.Delay(Long);
        Assert.DoesNotContain(await agent.FindAsync(None), f => f.Vm == world.Vm);
    });

    private static async Task Each(Func<BackendWorld, Task> act)
    {
        foreach (var (driver, make) in BackendWorld.Of)
        {
            await using var world = make();
            try
            {
                await act(world);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                throw new InvalidOperationException($"with the driver {driver}: {e.Message}", e);
            }
        }
    }
}
