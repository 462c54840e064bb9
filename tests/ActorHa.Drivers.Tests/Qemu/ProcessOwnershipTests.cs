using System.Diagnostics;
using System.Runtime.Versioning;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Tests.Backends;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>Which of the QEMU processes with a guest's name are that guest.</summary>
[Collection("vms of this host")]
#pragma warning disable CA1001 // xunit's IAsyncLifetime disposes of the bench.
[Trait("Needs", "root")]
[UnsupportedOSPlatform("windows")]
public sealed class ProcessOwnershipTests : IAsyncLifetime
{
    private const string Programs = "qemu-system-x86_64 setpriv";
    private const int Root = 0, User = 4711;

    private readonly Bench _bench = new();
    private readonly List<Process> _started = [];
    private readonly string _image;

    public ProcessOwnershipTests()
    {
        _image = _bench.Image();
        File.SetUnixFileMode(_bench.Dir, File.GetUnixFileMode(_bench.Dir) | UnixFileMode.OtherExecute);
        File.SetUnixFileMode(_image, File.GetUnixFileMode(_image) | UnixFileMode.OtherRead | UnixFileMode.OtherWrite);
    }

    private StartOrder Order => _bench.Order(7, "-drive", Drive(_image));

    [NeedsTheory(Programs, root: true)]
    [InlineData("")]
    [InlineData("-fw_cfg name=opt/actorha/epoch,string=7")]
    [InlineData("-chardev socket,id=charmonitor,path=@ah-{vm},abstract=on,server=on,wait=off")]
    [InlineData("-drive {disk},readonly=on")]
    public async Task A_users_qemu_with_a_guests_name_is_an_unmanaged_guest_and_survives_a_stop(string more)
    {
        var driver = Driver();
        var words = more.Replace("{vm}", _bench.Vm.Value).Replace("{disk}", Drive(_image));
        var users = await StartAsync(User, words.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Null((await driver.GuestAsync(_bench.Vm.Value, guest => guest is { IsRunning: true }))!.Vm);

        var started = await driver.StartAsync(Order, None);
        Assert.True(started.Started, started.Detail);
        Assert.Equal([started.Pid], await PidsAsync(driver));
        Assert.True((await driver.StopAsync(_bench.Vm, TimeSpan.Zero, None)).Drained);
        Assert.False(users.HasExited);
    }

    [NeedsFact(Programs, root: true)]
    public async Task A_users_qemu_that_writes_to_the_guests_disk_under_another_name_is_the_guest()
    {
        var driver = Driver();
        var link = File.CreateSymbolicLink(Path.Combine(_bench.Dir, "link"), _image).FullName;
        var users = await StartAsync(User, "-drive", Drive(link));
        await Bench.UntilAsync(() => PidsAsync(driver).Result.Contains(users.Id));
        Assert.True((await driver.StopAsync(_bench.Vm, TimeSpan.Zero, None)).Drained);
        Assert.False(Bench.Runs(users.Id));
    }

    [NeedsFact(Programs, root: true)]
    public async Task A_guest_that_changes_to_an_account_of_its_own_is_found_by_the_next_agent()
    {
        var option = Journal.Programs.Run("qemu-system-x86_64", ["-help"]).Contains("-runas") ? "-runas " : "-run-with user=";
        var started = await Driver().StartAsync(_bench.Order(7, $"{option}{User}:{User}".Split(' ')), None);
        Assert.True(started.Started, started.Detail);
        await Bench.UntilAsync(() => File.ReadAllText($"/proc/{started.Pid}/status").Contains($"Uid:\t{User}", StringComparison.Ordinal));
        Assert.Equal([started.Pid], await PidsAsync(Driver()));
    }

    [NeedsTheory(Programs, root: true)]
    [InlineData]
    [InlineData("-fw_cfg", "name=opt/actorha/epoch,string=7")]
    public async Task A_second_copy_beside_the_guest_is_named_whatever_its_epoch(params string[] more)
    {
        var driver = Driver();
        var started = await driver.StartAsync(Order, None);
        Assert.True(started.Started, started.Detail);
        Assert.Null((await driver.SearchAsync(None)).Activities[_bench.Vm].SecondCopy);

        var copy = await StartAsync(Root, ["-drive", Drive(_image), .. more]);
        Assert.Equal(copy.Id, (await driver.SearchAsync(None)).Activities[_bench.Vm].SecondCopy);
    }

    [NeedsFact(Programs, root: true)]
    public async Task A_child_with_the_arguments_of_its_parent_is_no_second_copy()
    {
        var driver = Driver();
        var program = _bench.Mute("#!/bin/sh\n(while :; do sleep 1; done) &\nwait\n");
        _started.Add(Process.Start(program, ["-name", _bench.Vm.Value, "-fw_cfg", $"{QemuProcessArguments.EpochMark}7"]));
        await Bench.UntilAsync(() => PidsAsync(driver).Result.Count >= 2);
        Assert.Null((await driver.SearchAsync(None)).Activities[_bench.Vm].SecondCopy);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var process in _started)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            process.Dispose();
        }

        await _bench.DisposeAsync();
    }

    private static string Drive(string image) => $"file={image},format=raw,if=virtio,file.locking=off";

    private HostHypervisor Driver()
    {
        var driver = _bench.Driver();
        driver.Know(new Dictionary<VmName, VmDefinition> { [_bench.Vm] = new("qemu", Order.Definition) });
        return driver;
    }

    private async Task<List<int>> PidsAsync(HostHypervisor driver) =>
        [.. (await driver.FindAsync(None)).Where(found => found.Vm == _bench.Vm).Select(found => found.Pid)];

    /// <summary>Starts a QEMU with the guest's name, and waits until its monitor answers, by when it has opened its disks.</summary>
    private async Task<Process> StartAsync(int user, params string[] more)
    {
        string[] qemu = ["qemu-system-x86_64", "-name", _bench.Vm.Value, .. Bench.Paused, .. more];
        var order = new ProcessStartInfo("setpriv", [$"--reuid={user}", $"--regid={user}", "--clear-groups", .. qemu, "-qmp", "stdio"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        var process = Process.Start(order)!;
        _started.Add(process);
        await process.StandardInput.WriteLineAsync("""{"execute":"qmp_capabilities"}""");
        await process.StandardOutput.ReadLineAsync();
        Assert.Contains("return", await process.StandardOutput.ReadLineAsync(), StringComparison.Ordinal);
        return process;
    }
}
