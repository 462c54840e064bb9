using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>What the driver reports of the things that people and tools do to a domain.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Medium")]
public sealed class DomainOperationTests
{
    [NeedsFact(Virsh.Programs, root: true)]
    public async Task An_end_names_the_task_that_caused_it_and_a_crash_names_none()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        await bench.StartAsync(agent, 7);
        await bench.VirshAsync("destroy");
        Assert.Equal(new(OperationKind.Stop, "libvirt", ""), (await bench.NoticeAsync(agent, VmNoticeKind.Exited)).EndedBy);

        await bench.StartAsync(agent, 8);
        await bench.VirshAsync("save", Path.Combine(bench.Daemon.Dir, "memory"));
        Assert.Equal(OperationKind.Hibernate, (await bench.NoticeAsync(agent, VmNoticeKind.Exited)).EndedBy?.Kind);

        Bench.Kill(await bench.StartAsync(agent, 9));
        Assert.Null((await bench.NoticeAsync(agent, VmNoticeKind.Exited)).EndedBy);
    }

    /// <summary>A search that missed the process first would make a crash of it.</summary>
    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_search_shows_an_exited_process_until_its_exit_has_been_reported()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        var pid = await bench.StartAsync(agent, 7);
        bench.Daemon.Freeze();
        Bench.Kill(pid);
        while ((await agent.SearchAsync(None)).Vms.Any(vm => vm.Pid == pid)) await Task.Delay(10);
        Assert.Contains(Told(), notice => notice is { Kind: VmNoticeKind.Exited } && notice.Pid == pid);

        IEnumerable<VmNotice> Told()
        {
            while (agent.Notices.TryRead(out var notice)) yield return notice;
        }
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_power_off_is_a_stop_after_virsh_shutdown_and_the_guests_own_after_virsh_reboot()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        await bench.StartAsync(agent, 7);
        await bench.VirshAsync("shutdown");
        await bench.ActivityAsync(agent, activity => activity is { Task.Kind: OperationKind.Stop, IsBusy: true });
        await PowerOffAsync(bench);
        Assert.Equal(OperationKind.Stop, (await bench.NoticeAsync(agent, VmNoticeKind.GuestShutdown)).EndedBy?.Kind);

        await bench.StartAsync(agent, 8);
        Assert.True(await agent.PressPowerButtonAsync(bench.Vm, None));
        await bench.VirshAsync("reboot");
        // Events arrive in order.
        await bench.VirshAsync("suspend");
        await bench.NoticeAsync(agent, VmNoticeKind.Paused);
        await bench.VirshAsync("resume");
        Assert.Null((await bench.ActivityAsync(agent)).Task);
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_shutdown_that_the_guest_ignores_lapses()
    {
        await using var bench = new LibvirtBench { ShutdownTimeout = TimeSpan.FromSeconds(3) };
        var agent = bench.Agent();
        await bench.StartAsync(agent, 7);
        await bench.VirshAsync("shutdown");
        await bench.ActivityAsync(agent, activity => activity.Task is not null);
        await bench.ActivityAsync(agent, activity => activity is { Task: null, IsBusy: false });
        await PowerOffAsync(bench);
        Assert.Null((await bench.NoticeAsync(agent, VmNoticeKind.GuestShutdown)).EndedBy);
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_backup_is_a_task_for_as_long_as_its_job_exists()
    {
        await using var bench = new LibvirtBench();
        var definition = Domain.Empty(Domain.Qcow2(bench.Image("disk.qcow2")));
        var agent = bench.Agent(definition: definition);
        await bench.StartAsync(agent, 7, definition);
        var job = Path.Combine(bench.Daemon.Dir, "backup.xml");
        await File.WriteAllTextAsync(job, $"<domainbackup mode='pull'><server transport='unix' socket='{job}.sock'/></domainbackup>");
        await bench.VirshAsync("backup-begin", job);
        await bench.ActivityAsync(agent, activity => activity is { Task.Kind: OperationKind.Backup, IsBusy: true });
        await bench.VirshAsync("domjobabort");
        await bench.ActivityAsync(agent, activity => activity is { Task: null, IsBusy: false });
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_hibernation_is_known_to_an_agent_that_was_not_running()
    {
        await using var bench = new LibvirtBench();
        var file = Path.Combine(bench.Daemon.Dir, "domain.xml");
        await File.WriteAllTextAsync(file, DomainXmlBuilder.ForKeeping(Domain.Empty(), bench.Vm, new MemberName("hostA")));
        await bench.Daemon.VirshAsync("define", file);
        await bench.VirshAsync("start");
        await bench.VirshAsync("managedsave");
        await bench.ActivityAsync(bench.Agent(), activity => activity.EndedBy?.Kind == OperationKind.Hibernate);
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_paused_guest_is_resumed_for_its_power_button()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        await bench.StartAsync(agent, 7);
        await bench.VirshAsync("suspend");
        Assert.True(await agent.PressPowerButtonAsync(bench.Vm, None));
        Assert.Equal("running", await bench.VirshAsync("domstate"));
    }

    /// <summary>What a guest does last: it writes "sleep enable" to the ACPI control register, which the firmware puts at 0x604.</summary>
    private static Task PowerOffAsync(LibvirtBench bench) => Bench.UntilAsync(() =>
    {
        try
        {
            bench.VirshAsync("qemu-monitor-command", "--hmp", "o /h 0x604 0x2000").GetAwaiter().GetResult();
            return false;
        }
        catch (Xunit.Sdk.TrueException)
        {
            // The domain has ended.
            return true;
        }
    });
}
