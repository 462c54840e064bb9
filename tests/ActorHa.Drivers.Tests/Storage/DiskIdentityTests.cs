using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>What a disk is, whatever its name, and when another host may have other data under that name.</summary>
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
        Assert.Equal("dm-0", Assert.Single(facts.Multipaths));
        Assert.Empty(facts.Doubts);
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
    [InlineData("/dev/zvol/tank/mail", "zd0", "")]
    [InlineData("/dev/md/mail", "md127", "")]
    [InlineData("/dev/loop3", "loop3", "")]
    [InlineData("/dev/mapper/mail", "dm-1", "CRYPT-PLAIN-mail")]
    public async Task A_device_without_an_identity_is_in_doubt_until_an_operator_declares_it(string path, string device, string uuid)
    {
        _host.HasDevice("/dev/sdb", "sdb", ("device/wwid", "naa.1"));
        _host.HasDevice(path, device, uuid == "" ? [("slaves/sdb", "")] : [("slaves/sdb", ""), ("dm/uuid", uuid)]);
        var facts = await _host.LookAsync(path);
        Assert.Empty(facts.Identities);
        Assert.Equal([(path, null)], facts.Doubts.Select(doubt => (doubt.Name, doubt.Remedy)));
    }

    /// <summary>The UUID has the form of <c>dm_prepare_uuid</c> in cryptsetup's libdevmapper.c.</summary>
    [Theory]
    [InlineData("device/wwid", "naa.1", "naa.1 decrypted")]
    [InlineData("dm/uuid", "LVM-abcd", null)]
    [InlineData("size", "8", null)]
    public async Task LUKS_has_an_identity_only_on_a_LUN(string file, string text, string? id)
    {
        _host.HasDevice("/dev/below", "below", (file, text));
        _host.HasDevice("/dev/mapper/mail", "dm-1", ("dm/uuid", "CRYPT-LUKS2-0a1b-mail"), ("slaves/below", ""));
        var facts = await _host.LookAsync("/dev/mapper/mail");
        Assert.Equal((id, id is null), (facts.Identities.SingleOrDefault()?.Id, facts.Doubts.Length == 1));
    }

    [Theory]
    [InlineData("ext4 /dev/drbd0", "lies on drbd0")]
    [InlineData("ocfs2 /dev/drbd0", "lies on drbd0")]
    [InlineData("xfs /dev/mapper/vms-images", "lies on drbd0")]
    [InlineData("ext4 /dev/zd0p1", "ZFS volume")]
    [InlineData("zfs tank/vms", "is on ZFS")]
    public async Task A_file_that_is_copied_below_its_file_system_is_in_doubt(string mounted, string reason)
    {
        _host.HasDevice("/dev/drbd0", "drbd0");
        _host.HasDevice("/dev/zd0p1", "zd0p1");
        _host.HasDevice("/dev/mapper/vms-images", "dm-0", ("dm/uuid", "LVM-abcd"), ("slaves/drbd0", ""));
        _host.Files["/proc/self/mountinfo"] = $"2 1 0:9 / /srv rw - {mounted} rw";
        _host.Paths["/srv/a.img"] = "/srv/a.img";
        var doubt = Assert.Single((await _host.LookAsync("/srv/a.img")).Doubts);
        Assert.Contains(reason, doubt.Reason);
        Assert.NotNull(doubt.Remedy);
        Assert.Single((await _host.LookAsync(new VmStorageParts([], []) { OfHypervisor = [("nas:a", "/srv/a.img")] })).Doubts);
    }

    [Fact]
    public async Task A_file_on_an_unlisted_file_system_keeps_the_ID_that_0_6_0_has_recorded()
    {
        _host.Files["/proc/self/mountinfo"] = "2 1 0:9 / /srv rw - bcachefs /dev/sdb1 rw";
        _host.Paths["/srv/a.img"] = "/srv/a.img";
        var identity = Assert.Single((await _host.LookAsync("/srv/a.img")).Identities);
        Assert.Equal(("bcachefs:/dev/sdb1/a.img", false), (identity.Id, identity.IsExact));
    }

    [Fact]
    public async Task A_path_that_is_not_there_is_missing_and_in_no_doubt()
    {
        _host.Paths["/dev/null"] = "/dev/null";
        var facts = await _host.LookAsync("/srv/a.img", "/dev/vms/gone", "/dev/null");
        Assert.Equal(("/dev/vms/gone, /srv/a.img", 0), ($"{facts.Missing}", facts.Doubts.Length));
    }
}
