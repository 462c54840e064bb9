using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Proxmox;
using ActorHa.Drivers.Hypervisors.Proxmox.Containers;
using ActorHa.Drivers.Tests.Backends;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Drivers.Tests.Storage;
using ActorHa.Ports;
using ActorHa.ProxmoxStandIn;
using ActorHa.Testing;
using static System.Threading.CancellationToken;
using Programs = ActorHa.Drivers.Tests.Journal.Programs;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>What is special about containers, with real LXC. <see cref="BackendContractTests"/> has what they share with VMs.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
public sealed class ContainerTests
{
    public const string Needs = StandInCluster.Programs + " " + ContainerPrograms.Needs;

    private const string A = "hosta", B = "hostb";
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(60);

    [NeedsFact(Needs, root: true)]
    public async Task A_container_whose_monitor_has_died_is_found_named_and_shut_down()
    {
        await using var cluster = new StandInCluster(true, A);
        var (ct, first) = Add(cluster);
        var pid = await StartAsync(cluster, first, ct);
        await first.DisposeAsync();
        Bench.Kill(int.Parse(ProcessTable.Stat(pid)![1]));
        await Bench.UntilAsync(() => cluster.Call(A, "pct", "status", ct.Id).Said == "status: stopped");

        var agent = cluster.Agent(A, [ct]);
        Assert.Contains(new FoundVm(ct.Vm, new(3), pid), await agent.FindAsync(None));
        Assert.Contains("its lxc-start has died", Assert.Single(await agent.InspectAsync(None)).Trouble);
        Assert.Equal($"pid {pid} the guest shut down; flushed", (await agent.StopAsync(ct.Vm, Generous, None)).Detail);
    }

    [NeedsFact(Needs, root: true)]
    public async Task A_reboot_from_inside_is_an_operation_and_its_new_init_has_no_epoch()
    {
        await using var cluster = new StandInCluster(true, A);
        var (ct, agent) = Add(cluster);
        var pid = await StartAsync(cluster, agent, ct);

        cluster.Call(A, "pct", "exec", ct.Id, "--", "/bin/bash", "-c", "kill -INT 1");

        var notice = await agent.Notices.ReadAsync().AsTask().WaitAsync(Generous);
        Assert.Equal((pid, OperationKind.Reboot, false), (notice.Pid, notice.EndedBy?.Kind, notice.MayHaveMoved));
        await Bench.UntilAsync(() => agent.FindAsync(None).Result.Any(found => found.Vm == ct.Vm && found.Epoch is null));
    }

    [NeedsFact(Needs, root: true)]
    public async Task A_reboot_from_inside_with_a_slow_hook_is_busy_and_is_not_killed_by_a_start()
    {
        await using var cluster = new StandInCluster(true, A);
        var ct = cluster.AddContainer(A);
        var agent = cluster.Agent(A, [ct], patience: 8);
        await StartAsync(cluster, agent, ct);
        var files = $"{cluster.NodeOf(A).Run}/ct-{ct.Id}";
        await File.WriteAllTextAsync($"{files}.slow-pre-start", "");
        cluster.Call(A, "pct", "exec", ct.Id, "--", "/bin/bash", "-c", "kill -INT 1");
        await Bench.UntilAsync(() => File.Exists($"{files}.in-pre-start"));

        await ActivityAsync(agent, ct.Vm);
        // This start waits for longer than a request for a reboot counts by itself.
        Assert.True((await agent.StartAsync(Order(ct), None)).IsBlocked);
        Assert.True((await ActivityAsync(agent, ct.Vm)).IsBusy);

        var racing = agent.StartAsync(Order(ct), None);
        File.Delete($"{files}.slow-pre-start");
        Assert.False((await racing).Started);
        await Bench.UntilAsync(() => agent.FindAsync(None).Result.Any(found => found.Vm == ct.Vm && found.Epoch is null));
    }

    [NeedsFact(Needs + " mke2fs /dev/loop-control", root: true)]
    public async Task A_start_that_waits_for_its_mount_on_its_own_host_goes_on_in_the_background()
    {
        await using var cluster = new StandInCluster(true, A);
        Programs.Run("mke2fs", "-q", "-t", "ext4", $"{Directory.CreateDirectory($"{cluster.Dir}/images/9")}/vm-9-disk-1.raw", "8M");
        var (ct, agent) = Add(cluster, "mp0: nas:9/vm-9-disk-1.raw,mp=/data");
        var slow = $"{cluster.NodeOf(A).Run}/ct-{ct.Id}.slow-pre-start";
        await File.WriteAllTextAsync(slow, "");

        Assert.True(await agent.StartAsync(Order(ct), None).WaitAsync(Generous) is { IsBlocked: true, GoesOn: true });
        await Bench.UntilAsync(() => ActivityAsync(agent, ct.Vm).Result.IsStarting);
        File.Delete(slow);
        await Bench.UntilAsync(() => agent.FindAsync(None).Result.Any(found => found.Vm == ct.Vm && found.Epoch == new Epoch(3)));
        await agent.StopAsync(ct.Vm, TimeSpan.Zero, None);
    }

    [Fact]
    public async Task A_failure_from_before_the_last_run_is_not_the_answer_to_the_next_start()
    {
        int? init = null;
        using var starts = new BackgroundContainerStarts(1, _ => init);
        var order = Order((new("mail"), "101"));
        var first = new TaskCompletionSource<StartAnswer>();
        await starts.RunAsync(order, _ => first.Task, _ => "mounting", None);
        init = 7;
        first.SetResult(new(order.Vm, order.Epoch, false, 0, "old"));
        await Bench.UntilAsync(() => !starts.IsRunning(order.Vm));

        var next = new StartAnswer(order.Vm, order.Epoch, false, 0, "new");
        Assert.Equal(next, await starts.RunAsync(order, _ => Task.FromResult(next), _ => null, None));
    }

    [NeedsFact]
    public void A_containers_memory_leaves_out_its_page_cache()
    {
        var root = Directory.CreateTempSubdirectory("actorha-groups-");
        File.WriteAllText($"{root.CreateSubdirectory("lxc/101").FullName}/memory.stat", "anon 300\nfile 9000\nshmem 20\nanon_thp 100\n");
        var groups = new ContainerCgroups(root.FullName);
        var (known, unknown) = (groups.MemoryOf("101"), groups.MemoryOf("102"));
        root.Delete(recursive: true);
        Assert.Equal((320, null), (known, unknown));
    }

    [Theory]
    [InlineData("ct102,bc:24:11:00:00:01", "ct102,bc:24:11:00:00:02", true)]
    [InlineData("ct102,bc:24:11:00:00:01", "wiki,bc:24:11:00:00:01", false)]
    [InlineData("ct102", "ct102,bc:24:11:00:00:01", false)]
    public void The_default_host_name_identifies_no_container(string one, string other, bool differ) =>
        Assert.Equal(differ, Configuration.Proxmox.ProxmoxGuestIdentity.Differ(one, other));

    [NeedsFact(Needs, root: true)]
    public async Task A_container_is_not_released_while_its_unit_may_restart_or_a_control_group_has_a_process()
    {
        await using var cluster = new StandInCluster(true, A);
        var ct = cluster.AddContainer(A);
        var agent = cluster.Agent(A, [ct], patience: 8);
        var unit = $"{cluster.NodeOf(A).Run}/ct-{ct.Id}.unit";
        await File.WriteAllTextAsync(unit, "");
        await IsHeldAsync(agent, ct.Vm, "its unit");
        File.Delete(unit);

        using var left = Process.Start("sleep", "600");
        var group = Directory.CreateDirectory($"{cluster.NodeOf(A).ControlGroups}/lxc/{ct.Id}/ns");
        await File.WriteAllTextAsync($"{group}/cgroup.procs", $"{left.Id}");
        await IsHeldAsync(agent, ct.Vm, $"still have processes: pid {left.Id}");
        Assert.True((await agent.StartAsync(Order(ct), None)).IsBlocked);

        left.Kill();
        await Bench.UntilAsync(() => agent.StopAsync(ct.Vm, TimeSpan.Zero, None).Result.Drained);
    }

    [NeedsFact(Needs + " mke2fs unshare /dev/loop-control", root: true)]
    public async Task A_container_is_not_released_while_its_volume_is_mounted_in_another_namespace()
    {
        await using var cluster = new StandInCluster(true, A);
        var (ct, agent) = Add(cluster);
        var image = $"{cluster.Dir}/vm-{ct.Id}-disk-1.raw";
        Programs.Run("mke2fs", "-q", "-t", "ext4", image, "8M");
        string[] mount = ["--mount", "sh", "-c", "mount \"$0\" \"$1\" && echo mounted && read _", image, cluster.RootOf(ct.Id)];
        var holding = new ProcessStartInfo("unshare", mount) { RedirectStandardInput = true, RedirectStandardOutput = true };
        using var holder = Process.Start(holding)!;
        await using (holder.StandardInput)
        {
            Assert.Equal("mounted", await holder.StandardOutput.ReadLineAsync());
            await IsHeldAsync(agent, ct.Vm, "is still mounted");
        }

        await Bench.UntilAsync(() => agent.StopAsync(ct.Vm, TimeSpan.Zero, None).Result.Drained);
    }

    [NeedsFact(Needs, root: true)]
    public async Task After_a_hosts_death_the_start_is_a_wait_and_goes_on_by_itself()
    {
        await using var cluster = new StandInCluster();
        var ct = cluster.AddContainer(B, "lock: backup");
        cluster.CutPower(B);
        var agent = cluster.Agent(A, [ct], off: B);

        Assert.True((await agent.StartAsync(Order(ct), None)).IsBlocked);

        await Bench.UntilAsync(() => new FileInfo($"{cluster.RootOf(ct.Id)}/log").Length > 0);
        var started = await agent.StartAsync(Order(ct), None);
        Assert.True(started.Started, started.Detail);
        Assert.Contains(new FoundVm(ct.Vm, new(3), started.Pid), await agent.FindAsync(None));
    }

    [NeedsFact(Needs, root: true)]
    public async Task A_probe_runs_inside_and_a_missing_program_is_no_failure_of_the_guest()
    {
        await using var cluster = new StandInCluster(true, A);
        var (ct, agent) = Add(cluster);
        await StartAsync(cluster, agent, ct);
        async Task<ProbeOutcome> RunAsync(string words, double timeout = 60) =>
            (await agent.RunInGuestAsync(ct.Vm, new(ProbeKind.Exec, words) { Timeout = TimeSpan.FromSeconds(timeout) }, None)).Outcome;

        Assert.Equal(ProbeAnswer.Ok.Outcome, await RunAsync("""["/usr/bin/test", "-s", "/log"]"""));
        Assert.Equal(ProbeOutcome.Fails, await RunAsync("""["/bin/sh", "-c", "exit 3"]"""));
        Assert.Equal(ProbeOutcome.Fails, await RunAsync("""["/usr/bin/sleep", "600"]""", timeout: 1));
        Assert.Equal(ProbeOutcome.Unknown, await RunAsync("""["/nowhere"]"""));
    }

    [NeedsFact(Needs, root: true)]
    public async Task A_new_container_under_a_managed_id_is_listed_and_left_alone()
    {
        await using var cluster = new StandInCluster(true, A);
        var (ct, agent) = Add(cluster, "net0: name=eth0,hwaddr=BC:24:11:00:00:01");
        void Know(string identity) =>
            agent.Know(new Dictionary<VmName, VmDefinition> { [ct.Vm] = new("proxmox-lxc", ct.Id) { Identity = identity } });
        cluster.Do(A, "pct", "start", ct.Id);

        Know("renamed,bc:24:11:00:00:01");
        await agent.InspectAsync(None);
        Assert.Equal("renamed,bc:24:11:00:00:01", Assert.Single(await agent.InspectAsync(None)).Identity);
        await agent.GuestAsync(ct.Id, guest => guest is { IsRunning: true } && guest.Vm == ct.Vm);

        Know("destroyed,bc:24:11:00:00:02");
        await agent.GuestAsync(ct.Id, guest => guest is { IsRunning: true, Vm: null, Driver: "proxmox-lxc" });
        Assert.True((await agent.StopAsync(ct.Vm, TimeSpan.Zero, None)).Drained);
        Assert.Equal("status: running", cluster.Call(A, "pct", "status", ct.Id).Said);
    }

    [NeedsFact(Needs + " mount", root: true)]
    public async Task A_container_does_not_start_on_the_folder_of_a_storage_that_is_not_mounted()
    {
        await using var cluster = new StandInCluster(true, A);
        var papers = Directory.CreateDirectory($"{cluster.Dir}/papers").FullName;
        var (ct, agent) = Add(cluster, $"mp0: {papers},mp=/out,shared=1");
        cluster.Write("storage.cfg", $"dir: nas\n\tpath {cluster.Dir}\n\tshared 1\n\nnfs: papers\n\tpath {papers}\n");
        foreach (var folder in new[] { papers, cluster.RootOf(ct.Id) }) Directory.CreateDirectory(cluster.OptionsOf(A).HostRoot + folder);
        agent.Use(new ScriptedHost());
        var (definition, lack) = (new VmDefinition("proxmox-lxc", ct.Id), $"the share at {papers} (it is not mounted)");

        Assert.Equal(lack, await agent.LacksAsync(ct.Vm, definition, None));
        Assert.Contains(lack, (await agent.StartAsync(Order(ct), None)).Detail);
        Assert.Equal(lack, agent.Identify(ct.Vm, new("proxmox", "start", Environment.ProcessId, "")).UnmountedShare);
        Assert.Equal("status: stopped", cluster.Call(A, "pct", "status", ct.Id).Said);

        Programs.Run("mount", "-t", "tmpfs", "papers", papers);
        var afterwards = await agent.LacksAsync(ct.Vm, definition, None);
        Programs.Run("umount", "-l", papers);
        Assert.Equal("", afterwards);
    }

    [Fact]
    public void The_socket_of_lxc_monitord_is_the_one_that_Proxmox_uses() =>
        Assert.Equal("\0lxc/ad055575fe28ddd5//var/lib/lxc", ContainerExitListener.SocketOf("/var/lib/lxc"));

    private static ((VmName Vm, string Id), HostHypervisor) Add(StandInCluster cluster, params string[] lines)
    {
        var ct = cluster.AddContainer(A, lines);
        return (ct, cluster.Agent(A, [ct]));
    }

    private static async Task<VmActivity> ActivityAsync(IFollowsOperations agent, VmName vm) =>
        (await agent.SearchAsync(None)).Activities[vm];

    private static StartOrder Order((VmName Vm, string Id) ct) => new(ct.Vm, new(3), ct.Id) { Driver = "proxmox-lxc" };

    private static async Task<int> StartAsync(StandInCluster cluster, HostHypervisor agent, (VmName Vm, string Id) ct)
    {
        var started = await agent.StartAsync(Order(ct), None);
        Assert.True(started.Started, started.Detail);
        await Bench.UntilAsync(() => new FileInfo($"{cluster.RootOf(ct.Id)}/log").Length > 0);
        return started.Pid;
    }

    private static async Task IsHeldAsync(HostHypervisor agent, VmName vm, string why)
    {
        var stopped = await agent.StopAsync(vm, TimeSpan.Zero, None);
        Assert.False(stopped.Drained);
        Assert.Contains(why, stopped.Detail);
    }
}
