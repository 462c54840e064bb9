using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>Threads, files and processes that the kernel does not let go.</summary>
[Collection("vms of this host")]
public class StuckTests
{
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(20);

    [NeedsFact("python3")]
    public async Task A_vm_whose_main_thread_is_dead_is_there_until_its_last_thread_has_ended()
    {
        await using var bench = new Bench();
        var driver = bench.Driver(FakeQemu.Install(bench));
        var started = await driver.StartAsync(bench.Order(7, FakeQemu.Behead), None);
        Assert.True(started.Started, started.Detail);
        await FakeQemu.UntilBeheadedAsync(started.Pid);

        Assert.Contains(new FoundVm(bench.Vm, new Epoch(7), started.Pid), await driver.FindAsync(None));
        Assert.Equal($"{bench.Vm} is already running: pid {started.Pid}, e7", (await driver.StartAsync(bench.Order(8), None)).Detail);
        Assert.Equal(
            new StopAnswer(bench.Vm, true, $"pid {started.Pid} killed; flushed"), await driver.StopAsync(bench.Vm, TimeSpan.Zero, None));
        Assert.False(FakeQemu.MayWrite(started.Pid), "called gone while a thread of it was left");
        Assert.DoesNotContain(await driver.FindAsync(None), f => f.Vm == bench.Vm);
    }

    [NeedsFact("python3")]
    public async Task A_watched_process_counts_until_it_exits_whatever_the_process_table_shows()
    {
        await using var bench = new Bench();
        var hidden = 0;
        var driver = bench.Driver(
            Bench.Kernel with
            {
                Read = path => path.StartsWith($"/proc/{hidden}/", StringComparison.Ordinal) ? null : ProcessTable.ReadFile(path),
            },
            FakeQemu.Install(bench));
        var started = await driver.StartAsync(bench.Order(7), None);
        Assert.True(started.Started, started.Detail);
        hidden = started.Pid;

        Assert.Contains(new FoundVm(bench.Vm, new Epoch(7), started.Pid), await driver.FindAsync(None));
        Assert.Contains("is already running", (await driver.StartAsync(bench.Order(8), None)).Detail);
        Assert.Equal(
            new StopAnswer(bench.Vm, true, $"pid {started.Pid} killed; flushed"), await driver.StopAsync(bench.Vm, TimeSpan.Zero, None));
        Assert.False(FakeQemu.MayWrite(started.Pid), "called gone while it ran");
    }

    [NeedsFact("python3")]
    public Task A_restarted_agent_finds_a_vm_whose_main_thread_is_dead() => FindsAsync(withoutMemory: false);

    [NeedsFact("python3")]
    public Task A_vm_is_found_while_its_last_threads_are_stuck_closing_its_files() => FindsAsync(withoutMemory: true);

    private static async Task FindsAsync(bool withoutMemory)
    {
        await using var bench = new Bench();
        var first = bench.Driver(FakeQemu.Install(bench));
        var started = await first.StartAsync(bench.Order(7, FakeQemu.Behead), None);
        Assert.True(started.Started, started.Detail);
        await FakeQemu.UntilBeheadedAsync(started.Pid);
        await first.DisposeAsync();

        var gone = false;
        var second = bench.Driver(
            Bench.Kernel with
            {
                Read = path => withoutMemory && path.StartsWith($"/proc/{started.Pid}/task/", StringComparison.Ordinal)
                    ? []
                    : ProcessTable.ReadFile(path),
                // The first thing after the searches.
                Flush = _ =>
                {
                    gone = !FakeQemu.MayWrite(started.Pid);
                    return null;
                },
            },
            FakeQemu.Install(bench));
        // A start is refused before any search by the clock.
        Assert.Equal(
            $"{bench.Vm} is already running: pid {started.Pid}, {(withoutMemory ? "not ours" : "e7")}",
            (await second.StartAsync(bench.Order(8), None)).Detail);
        Assert.Contains(new FoundVm(bench.Vm, withoutMemory ? null : new Epoch(7), started.Pid), await second.FindAsync(None));
        var stopped = await second.StopAsync(bench.Vm, TimeSpan.Zero, None);
        Assert.Equal((true, $"pid {started.Pid} killed; flushed"), (stopped.Drained, stopped.Detail));
        Assert.True(gone, "called gone while a thread of it was left");
    }

    /// <summary>
    /// It shows no arguments any more, and has ended when the search is through: what the table said last has no epoch, and is no stray.
    /// </summary>
    [NeedsFact("python3")]
    public async Task A_process_that_exits_during_a_scan_is_not_reported_as_another_one()
    {
        await using var bench = new Bench();
        var (pid, driver) = (0, (HostHypervisor?)null);
        driver = bench.Driver(
            Bench.Kernel with
            {
                Read = path =>
                {
                    if (path == $"/proc/{pid}/cmdline") return [];
                    if (path != $"/proc/{pid}/task/{pid}/cmdline")
                        return path.StartsWith($"/proc/{pid}/task/", StringComparison.Ordinal) ? [] : ProcessTable.ReadFile(path);
                    Bench.Kill(pid);
                    bench.NoticeAsync(driver!).Wait();
                    return [];
                },
            },
            FakeQemu.Install(bench));
        var started = await driver.StartAsync(bench.Order(), None);
        Assert.True(started.Started, started.Detail);
        Volatile.Write(ref pid, started.Pid);
        Assert.DoesNotContain(await driver.FindAsync(None), f => f.Pid == started.Pid);
    }

    [NeedsFact("python3")]
    public async Task A_stop_kills_though_the_open_files_cannot_be_listed_and_says_so()
    {
        using var storage = new ManualResetEventSlim();
        await using var bench = new Bench();
        var driver = bench.Driver(
            Bench.Kernel with
            {
                OpenFiles = _ =>
                {
                    storage.Wait(Generous + Generous);
                    return [];
                },
                ListTimeout = TimeSpan.FromSeconds(0.2),
            },
            FakeQemu.Install(bench));
        var started = await driver.StartAsync(bench.Order(), None);
        Assert.True(started.Started, started.Detail);

        for (var stop = 0; stop < 2; stop++)
        {
            var stopped = await driver.StopAsync(bench.Vm, TimeSpan.Zero, None).WaitAsync(Generous);
            Assert.Equal(
                new StopAnswer(bench.Vm, false, $"gone, but the files that pid {started.Pid} held open could not be listed"), stopped);
            Assert.False(FakeQemu.MayWrite(started.Pid), "it was not killed");
        }

        storage.Set();
        await Bench.UntilAsync(() => driver.StopAsync(bench.Vm, TimeSpan.Zero, None).Result.Drained);
    }

    [NeedsFact("python3")]
    public async Task The_images_of_an_adopted_vm_are_flushed_even_if_it_exited_by_itself()
    {
        await using var bench = new Bench();
        var first = bench.Driver(FakeQemu.Install(bench));
        var image = bench.Image();
        var started = await first.StartAsync(bench.Order(7, "-drive", $"file={image},format=raw,if=virtio"), None);
        Assert.True(started.Started, started.Detail);
        await first.DisposeAsync();

        string[] flushed = [];
        var second = bench.Driver(
            Bench.Kernel with
            {
                Flush = images =>
                {
                    flushed = [.. images];
                    return null;
                },
            },
            FakeQemu.Install(bench));
        Assert.Contains(new FoundVm(bench.Vm, new Epoch(7), started.Pid), await second.FindAsync(None));
        Bench.Kill(started.Pid);
        await bench.NoticeAsync(second);

        var stopped = await second.StopAsync(bench.Vm, TimeSpan.Zero, None);
        Assert.Equal((true, "it does not run"), (stopped.Drained, stopped.Detail));
        Assert.Contains(image, flushed);
    }

    [NeedsFact]
    public async Task Open_files_that_cannot_be_listed_cost_one_flush_of_the_whole_host()
    {
        var flushes = 0;
        var queue = new VmOperationQueue(_ => null, () => flushes++);
        var process = Directory.CreateTempSubdirectory("actorha-process-");
        await Task.WhenAny(queue.ListAsync(7, _ => ProcessTable.OpenFilesOf(process.FullName)));
        process.Delete();

        for (var stop = 0; stop < 2; stop++)
        {
            Assert.Empty(queue.Unlisted());
            Assert.Null(await queue.FlushAsync());
            Assert.Equal(1, flushes);
        }
    }

    [NeedsFact]
    public void Open_files_are_listed_by_their_names()
    {
        var image = Path.GetTempFileName();
        using (File.OpenRead(image)) Assert.Contains(image, ProcessTable.OpenFiles(Environment.ProcessId));
        File.Delete(image);
        Assert.Empty(ProcessTable.OpenFiles(int.MaxValue));
    }

    [NeedsFact("python3 sleep")]
    public async Task A_stuck_program_that_is_no_vm_keeps_nothing_from_being_found_started_or_stopped()
    {
        using var stuck = Process.Start("sleep", "600");
        using var lets = new ManualResetEventSlim();
        await using var bench = new Bench();
        var driver = Holding(bench, () => stuck.Id, lets);
        var started = await driver.StartAsync(bench.Order(), None);
        Assert.True(started.Started, started.Detail);
        Assert.Contains(new FoundVm(bench.Vm, new Epoch(7), started.Pid), await driver.FindAsync(None));
        Assert.Contains("is already running", (await driver.StartAsync(bench.Order(8), None)).Detail);
        // Another life of the agent, which watches nothing yet, finds it as well.
        var second = Holding(bench, () => stuck.Id, lets);
        Assert.Contains(new FoundVm(bench.Vm, new Epoch(7), started.Pid), await second.FindAsync(None));
        Assert.Equal(
            new StopAnswer(bench.Vm, true, $"pid {started.Pid} killed; flushed"), await driver.StopAsync(bench.Vm, TimeSpan.Zero, None));
        lets.Set();
        stuck.Kill();
    }

    [NeedsFact("python3")]
    public async Task A_stuck_vm_of_ours_keeps_no_other_from_starting()
    {
        using var lets = new ManualResetEventSlim();
        await using var bench = new Bench();
        var pid = 0;
        var driver = Holding(bench, () => pid, lets);
        var started = await driver.StartAsync(bench.Order(), None);
        Assert.True(started.Started, started.Detail);
        pid = started.Pid;

        var other = bench.Order(8) with { Vm = new VmName($"{bench.Vm}-other") };
        var beside = await driver.StartAsync(other, None);
        Assert.True(beside.Started, beside.Detail);
        Assert.Contains("is already running", (await driver.StartAsync(bench.Order(9), None)).Detail);
        Assert.True((await driver.StopAsync(other.Vm, TimeSpan.Zero, None)).Drained);
        lets.Set();
    }

    [NeedsFact("python3 sleep")]
    public async Task A_strangers_stuck_vm_makes_a_search_and_a_start_fail_and_a_stop_kill_without_being_drained()
    {
        using var lets = new ManualResetEventSlim(true);
        await using var bench = new Bench();
        var program = Path.Combine(bench.Dir, "qemu-system-x86_64");
        File.Copy("/bin/sleep", program);
        using var stuck = Process.Start(program, "600");
        var pid = stuck.Id;
        var driver = Holding(bench, () => pid, lets);
        var started = await driver.StartAsync(bench.Order(), None);
        Assert.True(started.Started, started.Detail);
        lets.Reset();

        var why = $"process {pid} has not answered";
        Assert.Contains(why, (await Assert.ThrowsAsync<IOException>(() => driver.FindAsync(None).WaitAsync(Generous))).Message);
        Assert.Contains(why, (await driver.StartAsync(bench.Order(8), None).WaitAsync(Generous)).Detail);
        var stopped = await driver.StopAsync(bench.Vm, TimeSpan.Zero, None).WaitAsync(Generous);
        Assert.False(stopped.Drained);
        Assert.Contains(why, stopped.Detail);
        Assert.False(FakeQemu.MayWrite(started.Pid), "it was not killed");

        lets.Set();
        Assert.DoesNotContain(await driver.FindAsync(None), f => f.Vm == bench.Vm);
        Assert.True((await driver.StopAsync(bench.Vm, TimeSpan.Zero, None)).Drained);
        stuck.Kill();
    }

    /// <summary>A driver that hangs when it reads the arguments of that process, until it is let go.</summary>
    private static HostHypervisor Holding(Bench bench, Func<int> stuck, ManualResetEventSlim lets) => bench.Driver(
        Bench.Kernel with
        {
            Read = path =>
            {
                if (path == $"/proc/{stuck()}/cmdline") lets.Wait(Generous + Generous);
                return ProcessTable.ReadFile(path);
            },
            SearchTimeout = TimeSpan.FromSeconds(4),
        },
        FakeQemu.Install(bench));

    [NeedsFact]
    public async Task Repeated_stops_share_the_one_flush_that_is_stuck()
    {
        using var storage = new ManualResetEventSlim();
        await using var bench = new Bench();
        var entered = 0;
        var driver = bench.Driver(
            Bench.Kernel with
            {
                Flush = _ =>
                {
                    Interlocked.Increment(ref entered);
                    storage.Wait(Generous + Generous);
                    return null;
                },
            },
            killPatience: 0.05);
        for (var stop = 0; stop < 10; stop++)
            Assert.Equal(
                new StopAnswer(bench.Vm, false, "gone, but its images are still being flushed"),
                await driver.StopAsync(bench.Vm, TimeSpan.Zero, None));
        Assert.Equal(1, entered);

        storage.Set();
        await Bench.UntilAsync(() => driver.StopAsync(bench.Vm, TimeSpan.Zero, None).Result.Drained);
        Assert.True(entered > 1, "what was written since is flushed anew");
    }

    [NeedsFact("python3")]
    public async Task A_vm_that_is_found_before_its_QMP_socket_listens_is_still_asked_to_shut_down()
    {
        await using var bench = new Bench();
        var pid = FakeQemu.Execute(bench, FakeQemu.Late);
        var driver = bench.Driver();
        Assert.Contains(new FoundVm(bench.Vm, new Epoch(5), pid), await driver.FindAsync(None));
        var stops = driver.StopAsync(bench.Vm, TimeSpan.FromSeconds(30), None);
        FakeQemu.Go(bench);
        var stopped = await stops;
        Assert.Equal((true, $"pid {pid} the guest shut down; flushed"), (stopped.Drained, stopped.Detail));
    }

    [NeedsFact("python3")]
    public async Task A_vm_that_never_listens_is_killed_after_its_grace()
    {
        await using var bench = new Bench();
        using var mute = Process.Start(
            bench.Mute(), ["-name", bench.Vm.Value, "-fw_cfg", "name=opt/actorha/epoch,string=5", "-qmp", $"unix:{bench.Dir}/none"]);
        var driver = bench.Driver();
        var since = Stopwatch.GetTimestamp();
        var stopped = await driver.StopAsync(bench.Vm, TimeSpan.FromSeconds(0.5), None);
        Assert.Equal(new StopAnswer(bench.Vm, true, $"pid {mute.Id} killed; flushed") { MayHaveMoved = true, WasKilled = true }, stopped);
        Assert.True(Stopwatch.GetElapsedTime(since) >= TimeSpan.FromSeconds(0.5), "it was killed before its grace was over");
    }

    [NeedsFact("python3")]
    public async Task A_search_that_meets_a_vm_while_it_starts_leaves_it_to_its_start()
    {
        await using var bench = new Bench();
        HostHypervisor driver = null!;
        driver = bench.Driver(
            Bench.Kernel with
            {
                Spawn = (program, arguments, log) =>
                {
                    var pid = DetachedProcess.Start(program, arguments, log);
                    Bench.UntilAsync(() => driver.FindAsync(None).Result.Contains(new FoundVm(bench.Vm, new Epoch(7), pid))).Wait();
                    return pid;
                },
            },
            FakeQemu.Install(bench));
        var started = await driver.StartAsync(bench.Order(7), None);
        Assert.True(started.Started, started.Detail);

        Bench.Kill(started.Pid);
        Assert.Equal("signal 9", (await bench.NoticeAsync(driver)).Detail);
        await Task.Delay(1500);
        // Its end is told once.
        Assert.Null(bench.Unread(driver));
    }
}
