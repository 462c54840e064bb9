using ActorHa.Drivers.Storage;
using ActorHa.Drivers.Storage.Lvm;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>Logical volumes. The lines are those of lvs 2.03; that for lvmlockd follows vgs(8).</summary>
public sealed class LvmTests
{
    private const string Old = "/dev/vms/old", New = "/dev/vms/new";

    private readonly ScriptedHost _host = new();

    public LvmTests()
    {
        _host.HasDevice(Old, "dm-0", ("dm/uuid", "LVM-abef"), ("dm/name", "vms-old"));
        Lists("-wi------- wz--n- /dev/sdb(0)");
    }

    private IEnumerable<string> Changes => _host.Steps.Where(step => !step.StartsWith("lvs", StringComparison.Ordinal));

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
        var facts = await _host.LookAsync(New, Old);
        Assert.Equal(["LVM-abcd", "LVM-abef"], facts.Identities.Select(disk => disk.Id));
        Assert.True(facts is { Doubts.IsEmpty: true, Missing.IsEmpty: true, Lack: null });
        Assert.Null(await _host.PrepareAsync(New, Old));
        Assert.Equal(["lvchange --activate y -- vms/new", "lvchange --refresh -- vms/old", "claim"], Changes);
    }

    [Fact]
    public async Task A_volume_that_cannot_be_refreshed_is_not_used()
    {
        _host.Outputs["lvchange --refresh"] = null;
        Assert.False((await _host.PrepareAsync(Old))!.IsTemporary);
    }

    [Theory]
    [InlineData(Old)]
    [InlineData(New)]
    public async Task A_host_says_that_it_lacks_a_physical_volume(string path)
    {
        Lists("-wi-----p- wz-pn- [unknown](0)");
        Assert.Equal($"a physical volume of {path}", (await _host.LookAsync(path)).Lack);
    }

    [Fact]
    public async Task A_missing_physical_volume_of_another_volume_is_no_lack()
    {
        Lists("-wi------- wz-pn- /dev/sdb(0)");
        Assert.Null((await _host.LookAsync(Old)).Lack);
    }

    [Fact]
    public async Task A_host_says_that_an_active_volume_has_left_all_its_disks()
    {
        _host.Outputs["lvs"] = "";
        Assert.StartsWith($"the physical volumes of {Old}", (await _host.LookAsync(Old)).Lack);
    }

    [Theory]
    [InlineData("Vwi---tz-- wz--n-", "thin")]
    [InlineData("owi---s--- wz--n- /dev/sdb(0)", "snapshot")]
    [InlineData("swi---s--- wz--n- /dev/sdb(1)", "snapshot")]
    [InlineData("-wi------- wz--ns /dev/sdb(0)", "lvmlockd")]
    public async Task A_volume_for_one_host_is_in_doubt_and_is_activated_only_after_the_cluster_has_allowed_it(string line, string reason)
    {
        Lists(line);
        Assert.Equal([true, true], (await _host.LookAsync(New, Old)).Doubts.Select(d => d.Reason.Contains(reason) && d.Remedy is not null));
        _host.AllowsStart = false;
        Assert.NotNull(await _host.PrepareAsync(New, Old));
        Assert.Equal(["claim"], Changes);
        _host.AllowsStart = true;
        Assert.Null(await _host.PrepareAsync(New, Old));
        Assert.Equal(["claim", "claim", "lvchange --activate y -- vms/new", "lvchange --refresh -- vms/old"], Changes);
    }

    [Fact]
    public async Task A_volume_with_any_segment_on_DRBD_is_in_doubt_also_where_it_is_not_active()
    {
        _host.HasDevice("/dev/drbd0", "drbd0");
        _host.Outputs["lvs"] = "  vms/new a-b c-d -wi------- wz--n- /dev/drbd0(0)\n  vms/new a-b c-d -wi------- wz--n- /dev/sdb(0)\n";
        foreach (var vm in new VmStorageParts[] { new([New], []), new([], []) { OfHypervisor = [("san:new", New)] } })
            Assert.StartsWith("lies on drbd0", Assert.Single((await _host.LookAsync(vm)).Doubts).Reason);
    }

    [Fact]
    public async Task The_multipath_device_below_a_volume_is_known_also_where_that_is_not_active()
    {
        _host.HasDevice("/dev/mapper/mpatha", "dm-7", ("dm/uuid", "mpath-31"));
        Lists("-wi------- wz--n- /dev/mapper/mpatha(0)");
        Assert.Equal("dm-7", Assert.Single((await _host.LookAsync(New)).Multipaths));
    }

    private void Lists(string rest) => _host.Outputs["lvs"] = $"  vms/new a-b c-d {rest}\n  vms/old a-b e-f {rest}\n";
}
