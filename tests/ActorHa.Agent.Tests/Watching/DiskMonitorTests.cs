using ActorHa.Agent.Os;
using ActorHa.Agent.Tests.History;
using ActorHa.Agent.Tests.Os;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Testing;

namespace ActorHa.Agent.Tests.Watching;

/// <summary>A disk that fills up, or can no longer be written, is told while there is time.</summary>
public sealed class DiskMonitorTests
{
    private const long MiB = 1 << 20;
    private static readonly MemberName Self = new("applejack");
    private static readonly MonitoredFolder Data = new("/var/lib/actorha-etcd", "etcd's data", false);
    private static readonly MonitoredFolder State = new("/nowhere/actorha", "the agent's state", true);

    private static FileSystem Disk(long total, long free) => new("/", "ext4", total * MiB, free * MiB, 100_000, 90_000, false);

    private static string? Says(FileSystem disk)
    {
        var watch = new DiskMonitor(Self, [Data, State], _ => disk);
        watch.Look();
        return watch.Alarms.SingleOrDefault()?.Because;
    }

    [Fact]
    public void Low_space_is_reported_once_for_each_disk_with_a_helpful_command()
    {
        Assert.Null(Says(Disk(20_000, 1100)));
        Assert.Equal(
            "/ of applejack (etcd's data, the agent's state) has 900 of 20000 MiB left: "
            + "journalctl --vacuum-size=100M and apt-get clean make room",
            Says(Disk(20_000, 900)));
        Assert.Contains("du -axm / | sort -n | tail", Says(Disk(800, 100) with { Kind = "tmpfs" }), StringComparison.Ordinal);
    }

    [Fact]
    public void Files_run_out_before_bytes_do_and_an_error_makes_a_disk_read_only()
    {
        Assert.Contains("has room for 7 more files", Says(Disk(20_000, 10_000) with { FreeFiles = 7 }), StringComparison.Ordinal);
        Assert.Null(Says(Disk(20_000, 10_000) with { Files = 0, FreeFiles = 0 }));
        var stopped = Says(Disk(20_000, 10_000) with { ReadOnly = true });
        Assert.Contains("is read-only: journalctl -k says why", stopped, StringComparison.Ordinal);
    }

    [Fact]
    public void A_writable_mount_that_refuses_writes_is_reported_at_the_next_test_write_and_cleared_at_once()
    {
        using var folder = new TempFolder();
        var watch = new DiskMonitor(Self, [new(folder.Path, "the agent's state", true)], _ => Disk(20_000, 10_000));
        watch.Look();
        Assert.Empty(watch.Alarms);
        // In the place of the trial's file: not even root can write that.
        var obstacle = Directory.CreateDirectory(Path.Combine(folder.Path, ".written"));
        for (var look = 1; look < DiskMonitor.LooksPerTestWrite; look++) watch.Look();
        Assert.Empty(watch.Alarms);
        watch.Look();
        Assert.Equal("disk-read-only", Assert.Single(watch.Alarms).Name);
        obstacle.Delete();
        watch.Look();
        Assert.Empty(watch.Alarms);
    }

    [Theory]
    [InlineData(100, 25)]
    [InlineData(1000, 200)]
    [InlineData(5000, 500)]
    [InlineData(1_000_000, 1024)]
    public void A_disk_needs_a_tenth_of_its_size_free_within_bounds(long total, long needed) =>
        Assert.Equal(needed * MiB, DiskMonitor.Needed(total * MiB));

    [NeedsFact("mount umount", root: true)]
    [Trait("Needs", "root")]
    public void A_real_disk_is_seen_to_fill_up_and_to_turn_read_only()
    {
        using var folder = new TempFolder();
        using var disk = new SmallDisk(folder.Path, "8m");
        var watch = new DiskMonitor(Self, [new(folder.Path, "the agent's state", true)]);
        watch.Look();
        Assert.Empty(watch.Alarms);
        File.WriteAllBytes(Path.Combine(folder.Path, "filler"), new byte[7 * MiB]);
        watch.Look();
        Assert.Equal("disk-full", Assert.Single(watch.Alarms).Name);
        Assert.StartsWith(
            $"{folder.Path} of applejack (the agent's state) has 1 of 8 MiB left",
            watch.Alarms[0].Because,
            StringComparison.Ordinal);
        Tool.Run("mount", "-o", "remount,ro", folder.Path);
        watch.Look();
        Assert.Equal("disk-read-only", Assert.Single(watch.Alarms).Name);
    }
}
