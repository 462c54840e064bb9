using ActorHa.Drivers.Storage.Lvm;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>What a disk is, whatever its name; and logical volumes.</summary>
public sealed class DiskIdentityTests
{
    private readonly ScriptedHost _host = new();

    [Fact]
    public async Task A_LUN_is_the_same_by_each_path_and_through_multipath()
    {
        _host.HasDevice("/dev/sdb", "sdb", ("device/wwid", "naa.1"));
        _host.HasDevice("/dev/disk/by-path/other", "sdc", ("device/wwid", "naa.1"));
        _host.HasDevice("/dev/mapper/san", "dm-0", ("dm/uuid", "mpath-31"), ("slaves/sdb", ""));
        _host.HasDevice("/dev/mapper/san1", "dm-1", ("dm/uuid", "part1-mpath-31"), ("slaves/dm-0", ""));
        var facts = await _host.LookAsync("/dev/sdb", "/dev/disk/by-path/other", "/dev/mapper/san", "/dev/mapper/san1");
        Assert.Equal(["naa.1", "naa.1", "naa.1", "naa.1 part 1"], facts.Identities.Select(disk => disk.Id).Order());
    }

    [Fact]
    public async Task A_file_on_NFS_is_the_same_through_two_mounts()
    {
        _host.Files["/proc/self/mountinfo"] = """
            1 0 8:1 / / rw - ext4 /dev/sda1 rw
            2 1 0:9 / /srv/my\040vms rw - nfs nas:/export/vms rw,vers=3,addr=192.0.2.9
            3 1 0:9 /vms /mnt/other rw - nfs 192.0.2.9:/export rw,vers=3,addr=192.0.2.9
            """;
        string[] paths = ["/srv/my vms/a.img", "/mnt/other/a.img"];
        foreach (var path in paths) _host.Paths[path] = path;
        var facts = await _host.LookAsync(paths);
        Assert.Equal(["192.0.2.9:/export/vms/a.img", "192.0.2.9:/export/vms/a.img"], facts.Identities.Select(disk => disk.Id));
    }

    [Theory]
    [InlineData("/dev/vms/mail", "vms/mail")]
    [InlineData("/dev/mapper/my--vms-mail--0", "my-vms/mail-0")]
    [InlineData("/dev/mapper/mpatha", null)]
    [InlineData("/dev/disk/by-id", null)]
    [InlineData("/srv/vms/mail", null)]
    public void A_logical_volume_is_known_by_either_path(string path, string? name) => Assert.Equal(name, LvmStorage.NameOf(path));

    [Fact]
    public async Task An_inactive_volume_is_activated_and_an_active_one_refreshed()
    {
        _host.HasDevice("/dev/vms/old", "dm-0", ("dm/uuid", "LVM-abef"), ("dm/name", "vms-old"));
        _host.Outputs["lvs"] = "  vms/new a-b c-d\n  vms/old a-b e-f\n";
        Assert.Equal(["LVM-abcd", "LVM-abef"], (await _host.LookAsync("/dev/vms/new", "/dev/vms/old")).Identities.Select(disk => disk.Id));
        Assert.Null(await _host.PrepareAsync("/dev/vms/new", "/dev/vms/old"));
        Assert.Equal(["lvchange --activate y -- vms/new", "lvchange --refresh -- vms/old", "claim"], _host.Steps[1..]);
    }
}
