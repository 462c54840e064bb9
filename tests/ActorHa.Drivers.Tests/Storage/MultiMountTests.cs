using ActorHa.Core;
using ActorHa.Drivers.Storage;
using ActorHa.Drivers.Storage.Ext4;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>ext4's multi-mount protection, with the real e2fsprogs. <c>ops/storage-lab containers</c> has the kernel's part.</summary>
public sealed class MultiMountTests : IDisposable
{
    private const string Needs = "mke2fs tune2fs";
    private static readonly Policies Clears = new() { ClearMmp = true };

    private readonly string _image = Path.GetTempFileName();
    private readonly Ext4Storage _storage = new(new(), new(new()));

    private VmStorageParts Parts => VmStorageParts.None with { Pid = 1, FileSystems = [new("nas:a", _image)] };

    public void Dispose() => File.Delete(_image);

    [NeedsFact(Needs)]
    public void Each_volume_adds_its_wait_unless_it_will_be_cleared()
    {
        Format();
        var two = Parts with { FileSystems = [.. Parts.FileSystems, new("ceph:b", null)] };
        Assert.Equal(84, _storage.CheckLocks(two, DiskFacts.None, new()).Delay?.Length.TotalSeconds);
        var cleared = _storage.CheckLocks(Parts, DiskFacts.None, Clears);
        Assert.Equal((null, true), (cleared.Delay, Assert.Single(cleared.Clients).IsOfAnyBoot));
    }

    [NeedsFact(Needs)]
    public void Only_the_mark_of_the_fenced_host_is_cleared_and_only_with_the_key_and_the_proof()
    {
        var bytes = Format();
        var block = bytes.AsSpan(bytes.AsSpan().IndexOf("PMM\0"u8));
        "\a\0\0\0"u8.CopyTo(block[4..]);
        "applejack\0"u8.CopyTo(block[16..]);
        File.WriteAllBytes(_image, bytes);
        var fenced = new StorageClient("ext4", "nas:a", "applejack");

        Assert.False(_storage.Evict(fenced, Parts, new(), () => true));
        Assert.False(_storage.Evict(fenced, Parts, Clears, () => false));
        Assert.False(_storage.Evict(fenced with { Id = "fluttershy" }, Parts, Clears, () => true));
        Assert.Equal("applejack", MultiMountProtectionBlock.Read(_image)!.MountedBy);

        Assert.True(_storage.Evict(fenced, Parts, Clears, () => true));
        Assert.Null(MultiMountProtectionBlock.Read(_image)!.MountedBy);
    }

    [NeedsFact(Needs)]
    public void A_damaged_superblock_gives_a_bounded_wait_or_none()
    {
        var (whole, random) = (Format(), new Random(1));
        int[] fields = [0x18, 0x166, 0x168, 0x16c];
        for (var round = 0; round < 100; round++)
        {
            var bytes = whole[..random.Next(2048, whole.Length / 4)];
            random.NextBytes(bytes.AsSpan(1024 + fields[round % fields.Length], 1 + random.Next(4)));
            File.WriteAllBytes(_image, bytes);
            Assert.InRange(MultiMountProtectionBlock.Read(_image)?.Wait.TotalSeconds ?? 0, 0, 720);
        }
    }

    private byte[] Format()
    {
        new StorageSystem().Ask(TimeSpan.FromMinutes(2), "mke2fs", "-q", "-t", "ext4", "-O", "mmp,^metadata_csum", _image, "1M");
        return File.ReadAllBytes(_image);
    }
}
