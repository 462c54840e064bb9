using System.Diagnostics;
using System.Runtime.InteropServices;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Tests.Libvirt;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;
using Programs = ActorHa.Drivers.Tests.Journal.Programs;

namespace ActorHa.Drivers.Tests.Backends;

/// <summary>Storage that two hosts share: it keeps a dead host's locks, distrusts root, and has one owner for each file.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
public sealed class SharedStorageTests
{
    [NeedsTheory(Virsh.Programs + " qemu-io", root: true)]
    [InlineData("qemu")]
    [InlineData("libvirt")]
    public async Task A_start_on_a_locked_image_is_blocked_in_the_same_words_until_the_lock_is_gone(string driver)
    {
        await using var bench = new LibvirtBench();
        var (agent, image) = (bench.Agent(), bench.Image("locked.qcow2"));
        var definition = driver == "qemu"
            ? Bench.Definition([.. Bench.Paused, "-drive", $"file={image},format=qcow2,if=virtio"])
            : Domain.Empty(Domain.Qcow2(image));
        var order = new StartOrder(bench.Vm, new Epoch(7), definition) { Driver = driver };
        var holding = new ProcessStartInfo("qemu-io", [image]) { RedirectStandardInput = true, RedirectStandardOutput = true };
        using var holder = Process.Start(holding)!;
        // Its prompt: the image is open.
        await holder.StandardOutput.ReadAsync(new char[1]).AsTask().WaitAsync(TimeSpan.FromSeconds(30));

        var blocked = await agent.StartAsync(order, None);
        Assert.True(blocked is { Started: false, IsBlocked: true }, blocked.Detail);
        Assert.StartsWith($"its image {image} is locked", blocked.Detail);
        Assert.Equal(blocked, await agent.StartAsync(order, None));
        Assert.Equal("", await agent.LacksAsync(bench.Vm, new VmDefinition(driver, definition), None));
        Assert.False((await agent.StopAsync(bench.Vm, TimeSpan.Zero, None)).MayHaveMoved);

        holder.StandardInput.Close();
        await holder.WaitForExitAsync();
        Assert.True((await agent.StartAsync(order, None)).Started);
    }

    [Theory]
    [InlineData("qemu-system-x86_64: -drive file=/a: Failed to lock byte 100", true)]
    [InlineData("Failed to lock byte 100: Resource temporarily unavailable", true)]
    [InlineData("Failed to get shared \"write\" lock", true)]
    [InlineData("rbd-nbd: failed to acquire exclusive lock: (30) Read-only file system", true)]
    [InlineData("Failed to lock byte 100: No locks available", false)]
    [InlineData("Could not open '/srv/lock/a': No such file or directory", false)]
    public void Only_a_held_image_lock_blocks_a_start(string detail, bool isBlocked) =>
        Assert.Equal(isBlocked, ImageLocks.Judge(new StartAnswer(new VmName("mail"), new Epoch(1), false, 0, detail)).IsBlocked);

    /// <summary>Root without its right to ignore file modes stands in for root on NFS with <c>root_squash</c>.</summary>
    [NeedsFact("qemu-system-x86_64 chown chmod", root: true)]
    public async Task A_stop_finishes_where_root_may_not_open_the_image()
    {
        await using var bench = new Bench();
        var driver = bench.Driver(Bench.Kernel with { Flush = images => Squashed(() => PageCache.Flush(images)) });
        var folder = Directory.CreateDirectory(Path.Combine(bench.Dir, "images")).FullName;
        var image = Path.Combine(folder, "disk.raw");
        File.Move(bench.Image(), image);
        Programs.Run("chmod", "755", bench.Dir);
        Programs.Run("chmod", "700", folder, image);
        Programs.Run("chown", "-R", "64055:64055", folder);
        Assert.Equal(-1, Squashed(() => LinuxNative.Open(image, LinuxNative.OReadOnly, 0)));

        Assert.True((await driver.StartAsync(bench.Order(7, "-drive", $"file={image},format=raw"), None)).Started);
        var stopped = await driver.StopAsync(bench.Vm, TimeSpan.Zero, None);
        Assert.True(stopped.Drained, stopped.Detail);
        Assert.Equal(RootSquashFileAccess.NoEntry, Squashed(() => RootSquashFileAccess.Look(Path.Combine(folder, "missing.raw"), out _)));
    }

    [NeedsFact(Virsh.Programs + " chmod stat", root: true)]
    [Trait("Length", "Medium")]
    public async Task A_vm_is_not_released_while_libvirt_has_yet_to_take_its_image_back()
    {
        await using var bench = new LibvirtBench(ownsImages: true);
        Programs.Run("chmod", "755", bench.Daemon.Dir);
        var (agent, image) = (bench.Agent(), bench.Image("mail.qcow2"));
        await bench.StartAsync(agent, 7, Domain.Empty(Domain.Qcow2(image)));
        Assert.Equal("libvirt-qemu", OwnerOf(image));
        await bench.Daemon.KillAsync();

        var stopped = await agent.StopAsync(bench.Vm, TimeSpan.Zero, None);
        Assert.False(stopped.Drained);
        Assert.Contains($"would change the owner of {image}", stopped.Detail);

        bench.Daemon.Begin();
        await Bench.UntilAsync(() => agent.StopAsync(bench.Vm, TimeSpan.Zero, None).Result.Drained);
        // The next host may have it from here on.
        Assert.Equal("root", OwnerOf(image));
    }

    private static string OwnerOf(string file) => Programs.Run("stat", "-c", "%U", file).Trim();

    /// <summary>Capabilities are each thread's own: this one gives some up for good.</summary>
    private static T Squashed<T>(Func<T> act) => Task.Factory.StartNew(() =>
    {
        const uint version3 = 0x20080522, overrideAndSearch = 0b110;
        uint[] header = [version3, 0], sets = new uint[6];
        Assert.Equal(0, capget(header, sets));
        for (var set = 0; set < 3; set++) sets[set] &= ~overrideAndSearch;
        Assert.Equal(0, capset(header, sets));
        return act();
    }, None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Result;

    [DllImport("libc")]
    private static extern int capget([In, Out] uint[] header, [Out] uint[] sets);

    [DllImport("libc")]
    private static extern int capset(uint[] header, uint[] sets);
}
