using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Inventory;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>What the disks of unmanaged guests are.</summary>
public sealed class GuestDiskIdTests
{
    private static readonly HostGuest Web = new("qemu", "web", "web") { IsRunning = true, Disks = new(["/dev/disk/by-id/lun"]) };

    [Fact]
    public async Task Storage_that_hangs_holds_up_no_list_and_is_asked_once()
    {
        using var host = new SlowHost();
        var ids = new GuestDiskIds(host);
        HostGuest[] guests = [Web, Web with { Id = "stopped", IsRunning = false }, Web with { Id = "managed", Vm = new("mail") }];
        Assert.Equal(guests, await ids.AddAsync(guests));

        host.Answers.Set();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while ((await ids.AddAsync(guests))[0].DiskIds is null) await Task.Delay(10, limit.Token);
        Assert.Equal([Web with { DiskIds = new(["naa.1"]) }, guests[1], guests[2]], await ids.AddAsync(guests));
        Assert.Equal(1, host.Questions);
    }

    private sealed class SlowHost : StorageSystem, IDisposable
    {
        public ManualResetEventSlim Answers { get; } = new();

        public int Questions { get; private set; }

        public override string? Resolve(string path)
        {
            if (!Web.Disks.Has(path)) return path;
            Questions++;
            Answers.Wait();
            return "/dev/sdb";
        }

        public override string? Read(string path) => path switch
        {
            "/sys/class/block/sdb/dev" => "8:16",
            "/sys/class/block/sdb/device/wwid" => "naa.1",
            _ => null,
        };

        public void Dispose() => Answers.Dispose();
    }
}
