using System.Net.Sockets;
using System.Text.Json;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>What people do to a plain QEMU on a monitor of their own.</summary>
[Collection("vms of this host")]
public sealed class MigrationTests
{
    private const string Qemu = "qemu-system-x86_64";

    [NeedsFact(Qemu)]
    public async Task A_crash_of_a_running_guest_has_not_moved_it()
    {
        await using var bench = new Bench();
        var driver = bench.Driver();
        var pid = await StartAsync(bench, driver);
        await CommandAsync(bench, "stop");
        await CommandAsync(bench, "cont");
        await CommandAsync(bench, "query-status");
        Bench.Kill(pid);
        Assert.False((await EndAsync(bench, driver)).MayHaveMoved);
        Assert.False((await driver.StopAsync(bench.Vm, TimeSpan.Zero, None)).MayHaveMoved);
    }

    [Theory]
    [InlineData("", "paused", true)]
    [InlineData("RESUME", "paused", false)]
    [InlineData("RESUME STOP", "paused", true)]
    [InlineData("STOP", "running", true)]
    public void Events_count_more_than_a_status_that_is_handled_after_them(string events, string status, bool mayHaveMoved)
    {
        var signs = new QmpMigrationDetector();
        var asked = signs.Resumes;
        foreach (var name in events.Split(' ')) signs.OnEvent(name, default);
        signs.OnStatus(status, asked);
        Assert.Equal(mayHaveMoved, signs.MayHaveMoved);
    }

    [NeedsFact(Qemu)]
    public async Task The_end_of_a_migrated_process_says_so_until_the_next_start()
    {
        await using var bench = new Bench();
        var driver = bench.Driver();
        await StartAsync(bench, driver);
        await MigrateAsync(bench);
        await CommandAsync(bench, "quit");
        Assert.True((await EndAsync(bench, driver)).MayHaveMoved);
        Assert.True((await driver.StopAsync(bench.Vm, TimeSpan.Zero, None)).MayHaveMoved);

        await StartAsync(bench, driver);
        Assert.False((await driver.StopAsync(bench.Vm, TimeSpan.Zero, None)).MayHaveMoved);
    }

    [NeedsFact(Qemu)]
    public async Task A_migration_that_a_person_has_completed_is_reported_as_one()
    {
        await using var bench = new Bench();
        var driver = bench.Driver();
        await StartAsync(bench, driver);
        await MigrateAsync(bench);
        await Bench.UntilAsync(() => driver.Processes.Watched(bench.Vm)!.WasMigrated);
        await CommandAsync(bench, "quit");
        Assert.True((await EndAsync(bench, driver)).WasMigrated);
        Assert.True((await driver.StopAsync(bench.Vm, TimeSpan.Zero, None)).WasMigrated);
    }

    [NeedsFact(Qemu)]
    public async Task A_migration_that_finished_while_the_agent_was_away_is_in_the_answer_to_a_stop()
    {
        await using var bench = new Bench();
        var first = bench.Driver();
        await StartAsync(bench, first);
        await first.DisposeAsync();
        await MigrateAsync(bench);
        var stopped = await bench.Driver().StopAsync(bench.Vm, TimeSpan.FromSeconds(0.5), None);
        Assert.Equal((true, true), (stopped.Drained, stopped.MayHaveMoved));
    }

    [NeedsFact(Qemu)]
    public async Task A_pause_is_reported_to_this_agent_and_to_the_next()
    {
        await using var bench = new Bench();
        var first = bench.Driver();
        await StartAsync(bench, first);
        await CommandAsync(bench, "stop");
        Assert.Equal(VmNoticeKind.Paused, (await bench.NoticeAsync(first)).Kind);
        await first.DisposeAsync();

        var second = bench.Driver();
        await second.FindAsync(None);
        Assert.Equal(VmNoticeKind.Paused, (await bench.NoticeAsync(second)).Kind);
        await CommandAsync(bench, "cont");
        Assert.Equal(VmNoticeKind.Resumed, (await bench.NoticeAsync(second)).Kind);
    }

    [NeedsFact(Qemu)]
    public async Task A_process_with_other_disks_than_its_definition_is_not_migrated()
    {
        await using var bench = new Bench();
        var (driver, image, other) = (bench.Driver(), bench.Image(), Path.Combine(bench.Dir, "other.img"));
        File.Copy(image, other);
        var started = await driver.StartAsync(new StartOrder(bench.Vm, new Epoch(7), With(image)), None);
        Assert.True(started.Started, started.Detail);
        Assert.DoesNotContain("its definition", (await CheckAsync(image)).Text, StringComparison.Ordinal);
        Assert.Equal(
            new(MigrationOutcome.Impossible, $"its definition has the disk {other}, which its process has not"), await CheckAsync(other));

        static string With(string disk) => Bench.Definition([.. Bench.Paused.Where(a => a != "-S"), "-drive", $"file={disk},format=raw"]);

        Task<MigrationAnswer> CheckAsync(string disk) => driver.MigrateAsync(
            bench.Vm, new(1, MigrationStep.Check, new("other")) { Driver = "qemu", Definition = With(disk), Epoch = new Epoch(7) });
    }

    private static async Task<int> StartAsync(Bench bench, HostHypervisor driver)
    {
        string[] arguments = [.. Bench.Paused.Where(a => a != "-S"), "-qmp", $"unix:{bench.Dir}/own.sock,server=on,wait=off"];
        var started = await driver.StartAsync(new StartOrder(bench.Vm, new Epoch(7), Bench.Definition(arguments)), None);
        Assert.True(started.Started, started.Detail);
        return started.Pid;
    }

    private static async Task<VmNotice> EndAsync(Bench bench, HostHypervisor driver)
    {
        while (true)
            if (await bench.NoticeAsync(driver) is { Kind: VmNoticeKind.Exited } notice) return notice;
    }

    private static async Task MigrateAsync(Bench bench)
    {
        await CommandAsync(bench, "migrate", new { uri = "exec:cat >/dev/null" });
        await Bench.UntilAsync(() => CommandAsync(bench, "query-status").Result.Contains("postmigrate", StringComparison.Ordinal));
    }

    private static async Task<string> CommandAsync(Bench bench, string command, object? arguments = null)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint($"{bench.Dir}/own.sock"));
        using var reader = new StreamReader(new NetworkStream(socket));
        var line = JsonSerializer.Serialize(new { execute = command, arguments = arguments ?? new { }, id = "asked" });
        await socket.SendAsync(System.Text.Encoding.UTF8.GetBytes($"{{\"execute\":\"qmp_capabilities\"}}\n{line}\n"));
        while (await reader.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(30)) is { } answer)
            if (answer.Contains("\"asked\"", StringComparison.Ordinal)) return answer;
        return "";
    }
}
