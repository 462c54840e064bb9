using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Tests.Libvirt;
using ActorHa.Hooks;
using ActorHa.Testing;
using static ActorHa.Drivers.Tests.Qemu.Bench;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Hooks;

/// <summary>A managed VM of libvirt, and who may start it.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
public sealed class LibvirtHookTests
{
    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_domain_starts_only_by_the_clusters_order_or_with_the_agents_grant()
    {
        await using var bench = new LibvirtBench();
        var hook = await bench.HookAsync();
        hook.Refuse("it is on hostb");
        var agent = bench.Agent();

        var refused = Assert.Throws<LibvirtException>(() => Create(bench, bench.Vm.Value));
        Assert.Contains($"ActorHa does not let {bench.Vm} start here: it is on hostb", refused.Message);
        Assert.Equal("start", hook.Purpose);
        Assert.Equal(0, await bench.PidAsync(agent));

        var started = await agent.StartAsync(bench.Order(7), None);
        Assert.True(started.Started, started.Detail);

        var other = $"{bench.Vm}-other";
        Create(bench, other);
        bench.WithLibvirt(connection =>
        {
            using var domain = connection.Find(other)!;
            domain.Destroy();
            return true;
        });

        // An agent that was killed in the middle of its start has left the permit.
        var withEpoch = await bench.VirshAsync("dumpxml");
        await File.WriteAllTextAsync(Path.Combine(hook.Permits, "libvirt", bench.Vm.Value), "7");
        Assert.True((await agent.StopAsync(bench.Vm, TimeSpan.Zero, None)).Drained);
        Assert.Throws<LibvirtException>(() => Create(bench, bench.Vm.Value, withEpoch));
        hook.Grant();
        Create(bench, bench.Vm.Value);
        Assert.NotEqual(0, await bench.PidAsync(agent));
    }

    /// <summary>Until then no process and no file of libvirt's shows the start, and the VM could be given to another host.</summary>
    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_start_is_busy_from_the_hooks_question_until_libvirt_shows_it_to_be_over()
    {
        await using var bench = new LibvirtBench();
        var hook = await bench.HookAsync();
        var agent = bench.Agent();
        Assert.False((await bench.ActivityAsync(agent)).IsBusy);

        hook.Hold();
        var start = Task.Run(() => Create(bench, bench.Vm.Value));
        await UntilAsync(() => hook.Purpose is not null);
        Assert.True((await bench.ActivityAsync(agent)).IsBusy);
        bench.Daemon.Freeze();
        hook.Grant();
        await UntilAsync(() => hook.HasEnded);
        Assert.True((await bench.ActivityAsync(agent)).IsBusy);
        Assert.Contains("may still be starting it", (await agent.StopAsync(bench.Vm, TimeSpan.Zero, None)).Detail);

        bench.Daemon.Thaw();
        await bench.ActivityAsync(agent, activity => !activity.IsBusy);
        Assert.NotEqual(0, await bench.PidAsync(agent));
        await start;
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task Only_the_memory_of_the_last_run_reaches_the_agent_as_a_restore()
    {
        await using var bench = new LibvirtBench();
        var hook = await bench.HookAsync();
        var agent = bench.Agent();
        var (first, second) = (Path.Combine(bench.Daemon.Dir, "first"), Path.Combine(bench.Daemon.Dir, "second"));
        foreach (var (epoch, file) in new[] { (7, first), (7, second) })
        {
            await bench.StartAsync(agent, epoch);
            await UntilAsync(() => bench.VirshAsync("dumpxml").Result.Contains("<actorha:run ", StringComparison.Ordinal));
            await agent.DescribeAsync(None);
            await bench.VirshAsync("save", file);
        }

        var refused = await Assert.ThrowsAnyAsync<Exception>(() => bench.Daemon.VirshAsync("restore", first));
        Assert.Contains("has run since its memory was saved", refused.Message);
        await bench.Daemon.VirshAsync("restore", second);
        Assert.Equal("restore", hook.Purpose);
        Assert.True(agent.Identify(bench.Vm, new Ports.HookCall("libvirt", hook.Purpose!, 0, Domain.Empty())).RestoresMemory);
    }

    [NeedsFact($"{OwnLibvirtd.Programs} virsh", root: true)]
    public async Task After_a_boot_a_newly_managed_domain_stays_off_and_others_start()
    {
        await using var bench = new LibvirtBench();
        var other = $"{bench.Vm}-other";
        foreach (var name in new[] { bench.Vm.Value, other }) DefineForBoot(bench, name);
        var hook = new AnsweredHook(bench);
        hook.Refuse("it is on hostb");
        var uptime = Path.Combine(bench.Daemon.Dir, "uptime");
        await File.WriteAllTextAsync(uptime, "20.25 31.07\n");
        hook.Install(uptime);

        await bench.Daemon.BootAsync();
        var waiting = Path.Combine(hook.Permits, "later");
        await UntilAsync(() => Directory.Exists(waiting) && Directory.GetDirectories(waiting).Length == 2);
        Assert.False(IsActive(bench, bench.Vm.Value));
        Assert.False(IsActive(bench, other));

        // The agent has read what happened meanwhile.
        hook.Manage();
        StartPermits.TrustList(hook.Permits);
        await UntilAsync(() => IsActive(bench, other));
        await UntilAsync(() => Directory.GetDirectories(waiting).Length == 0);
        Assert.False(IsActive(bench, bench.Vm.Value));
        Assert.Throws<LibvirtException>(() => Create(bench, bench.Vm.Value));
    }

    /// <summary>A domain that libvirt starts with its host.</summary>
    private static void DefineForBoot(LibvirtBench bench, string name) => bench.WithLibvirt(connection =>
    {
        connection.Define(Domain.Empty().Replace("as-it-was-called", name, StringComparison.Ordinal));
        using var domain = connection.Find(name)!;
        return domain.StartsWithHost = true;
    });

    private static bool IsActive(LibvirtBench bench, string name) => bench.WithLibvirt(connection =>
    {
        using var domain = connection.Find(name)!;
        return domain.IsActive;
    });

    /// <summary>As people do: a definition without an epoch.</summary>
    private static bool Create(LibvirtBench bench, string name, string? xml = null) => bench.WithLibvirt(connection =>
    {
        connection.Create(xml ?? Domain.Empty().Replace("as-it-was-called", name, StringComparison.Ordinal));
        return true;
    });
}
