using ActorHa.Configuration.Proxmox;
using ActorHa.Drivers.Storage;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>
/// Ordinary storage arrangements, each correct and with its usual slip. Mounts have the form of mountinfo in proc(5), and a device's
/// states are those of Linux's scsi_sysfs.c. Local files are real.
/// </summary>
public sealed class OrdinarySitesTests : IDisposable
{
    private const string Image = "/srv/vms/mail.img", Lun = "/dev/mapper/mail", Volume = "/dev/vms/mail";
    private const string InPool = "mail.img in the pool default";
    private const string Nas = "nfs4 nas:/vms rw,addr=192.0.2.9", NewNas = "nfs4 new-nas:/tank/guests rw,addr=192.0.2.77";
    private const string FileDisk = $"<disk type='file'><source file='{Image}'/></disk>", Root = "1 0 8:1 / / rw - ext4 /dev/sda1 rw";
    private const string Fsid = "7:0";
    private const string Group = "3kTmWc-0aZq-Hn1d-Xy7e-Pb2s-Lr9u-Qf4VgA", OtherGroup = "9dRsLe-4bYp-Gm2c-Wx8f-Oa3t-Kq0v-Pe5UhB";

    private readonly string _folder = Directory.CreateTempSubdirectory("ah-sites-").FullName;
    private TwoHosts _site = new();

    /// <summary>The owner's storage, the same as another host has it, and the slip. <see cref="Arrange"/> reads the words.</summary>
    public static TheoryData<string, string, string> Arrangements => new()
    {
        { Nas, Nas, "unmounted" },
        { Nas, Nas, "local" },
        { Nas, "nfs4 192.0.2.9:/vms/ rw,addr=192.0.2.9", NewNas },
        { Nas, Nas, "nfs4 nas:/vms rw,addr=192.0.2.77" },
        { Nas, Nas, "nfs4 nas:/backup rw,addr=192.0.2.9" },
        { "nfs4 [fd00::9]:/vms rw,addr=fd00::9", "nfs4 nas:/vms rw,addr=fd00::9", "nfs4 nas:/vms rw,addr=fd00::7" },
        { "cifs //nas/vms rw", "smb3 //NAS/vms rw", "cifs //old/vms rw" },
        { "ceph 192.0.2.1,192.0.2.2:/ rw", "ceph 192.0.2.2,192.0.2.1:/ rw", "ceph 192.0.2.1:/old rw" },
        { "fuse.glusterfs east:/vms rw", "fuse.glusterfs west:vms rw", "fuse.glusterfs west:/old rw" },
        { "ocfs2 /dev/sdb rw", "ocfs2 /dev/sdc rw", "unmounted" },
        { "gfs2 /dev/mapper/mpatha rw", "gfs2 /dev/mapper/mpathb rw", Nas },
        { "lun naa.6001", "lun naa.6001", "lun naa.6002" },
        { $"lvm {Group}", $"lvm {Group}", $"lvm {OtherGroup}" },
        { $"pool {Nas}", $"pool {Nas}", "pool local" },
        { $"pool {Nas}", $"pool {Nas}", "pool unmounted" },
    };

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [NeedsTheory("sh")]
    [MemberData(nameof(Arrangements))]
    public async Task A_survivor_with_the_slip_is_named_and_refused_until_it_is_corrected(string first, string second, string slip)
    {
        await RunsAsync(first, second);
        await FailsOverAsync();
        Arrange(_site.Survivor, slip);
        await DoesNotFailOverAsync();
        Arrange(_site.Survivor, second);
        await FailsOverAsync();
    }

    [NeedsTheory("sh")]
    [MemberData(nameof(Arrangements))]
    public async Task The_last_host_with_the_slip_starts_nothing_and_leaves_the_guest_to_the_other(string first, string second, string slip)
    {
        await RunsAsync(first, second);
        _site.Stop();
        Arrange(_site.Owner, slip);
        Assert.NotNull(await _site.RefusalAsync(_site.Owner));
        await FailsOverAsync();
        Assert.NotNull(await _site.RefusalAsync(_site.Owner));
        Arrange(_site.Owner, first);
        Assert.Null(await _site.RefusalAsync(_site.Owner));
    }

    [NeedsTheory("sh")]
    [InlineData("local", "local")]
    [InlineData("local", Nas)]
    [InlineData("pool local", "pool local")]
    [InlineData($"pool {Nas}", "pool stopped")]
    [InlineData("lun naa.6001", "lun pathless")]
    [InlineData("lun naa.6001", "lun offline")]
    [InlineData($"lvm {Group}", "lvm absent")]
    public async Task A_survivor_without_the_storage_is_named_beforehand(string first, string second)
    {
        await RunsAsync(first, second);
        await DoesNotFailOverAsync();
    }

    [NeedsTheory("sh")]
    [InlineData("lun naa.6001", "lun pathless")]
    [InlineData("lun naa.6001", "lun offline")]
    [InlineData("lun naa.6001", "lun unreadable")]
    [InlineData($"lvm {Group}", "lvm absent")]
    [InlineData(Nas, "local")]
    public async Task A_guest_fails_over_after_its_host_has_lost_the_storage(string both, string lost)
    {
        await RunsAsync(both, both);
        Arrange(_site.Owner, lost);
        await FailsOverAsync();
    }

    [NeedsFact("sh")]
    public async Task A_snapshot_prevents_a_failover_only_while_the_survivor_sees_it()
    {
        await RunsAsync("lvm snapshot", "lvm snapshot");
        await DoesNotFailOverAsync();
        Arrange(_site.Survivor, $"lvm {Group}");
        await FailsOverAsync();
    }

    [NeedsTheory("sh")]
    [InlineData("local", "local")]
    [InlineData($"lvm {Group}", "lvm restored")]
    public async Task A_restored_image_starts_on_the_last_host(string before, string after)
    {
        await RunsAsync(before, before);
        Arrange(_site.Owner, after);
        Assert.Null(await _site.RefusalAsync(_site.Owner));
    }

    [NeedsFact("sh")]
    public async Task An_old_image_below_a_local_file_system_is_no_restored_one()
    {
        await RunsAsync("local", "local");
        Arrange(_site.Owner, "unmounted");
        Assert.Contains("/srv/vms (it is not mounted)", await _site.RefusalAsync(_site.Owner));
    }

    [NeedsTheory("sh")]
    [InlineData(Nas, NewNas)]
    [InlineData("local", Nas)]
    [InlineData("lun naa.6001", "lun naa.6002")]
    public async Task New_storage_is_used_once_an_operator_accepts_it(string before, string after)
    {
        await RunsAsync(before, before);
        _site.Stop();
        Arrange(_site.Owner, after);
        Assert.Contains("--use-copy-on east", await _site.RefusalAsync(_site.Owner));
        _site.UseCopyOn(_site.Owner);
        Assert.Null(await _site.RefusalAsync(_site.Owner));
    }

    [NeedsFact("sh")]
    public async Task The_copy_that_an_operator_has_given_up_is_not_started()
    {
        await RunsAsync(Nas, Nas);
        _site.Stop();
        Arrange(_site.Survivor, NewNas);

        _site.UseCopyOn(_site.Survivor);

        Assert.Contains("an operator has chosen the disks on west", await _site.RefusalAsync(_site.Owner));
        Assert.Null(await _site.RefusalAsync(_site.Survivor));
    }

    [NeedsFact("sh")]
    public async Task A_survivor_that_still_mounts_the_former_NAS_is_named_beforehand()
    {
        await RunsAsync(Nas, Nas);
        Arrange(_site.Owner, NewNas);
        await DoesNotFailOverAsync();
    }

    [NeedsTheory("sh")]
    [InlineData("nfs4 nas:/vms rw,addr=fd00::9")]
    [InlineData("nfs4 nas:/vms rw,addr=198.51.100.9")]
    [InlineData("nfs NAS:/vms/ rw,addr=198.51.100.9")]
    public async Task A_guest_starts_on_the_same_file_when_the_NAS_answers_at_its_other_address(string mount)
    {
        await RunsOnNasAsync();
        Mounts(_site.Survivor, mount, "vms");
        await FailsOverAsync();
        _site.Stop();
        Mounts(_site.Owner, mount, "vms");
        Assert.Null(await _site.RefusalAsync(_site.Owner));
    }

    /// <summary>Each row differs from the recorded file in one thing besides the address.</summary>
    [NeedsTheory("sh")]
    [InlineData("nas:/vms", "copy", Fsid)]
    [InlineData("nas:/vms", "vms", "8:0")]
    [InlineData("nas:/vms", "vms", null)]
    [InlineData("nas:/backup", "vms", Fsid)]
    [InlineData("nas2:/vms", "vms", Fsid)]
    public async Task A_file_on_a_second_server_is_another_disk(string export, string folder, string? fsid)
    {
        await RunsOnNasAsync();
        Mounts(_site.Survivor, $"nfs4 {export} rw,addr=192.0.2.77", folder, fsid);
        await DoesNotFailOverAsync();
        _site.Stop();
        Mounts(_site.Owner, $"nfs4 {export} rw,addr=192.0.2.77", folder, fsid);
        Assert.Contains("no longer the disk that it was", await _site.RefusalAsync(_site.Owner));
    }

    [NeedsFact("sh")]
    public async Task A_local_file_is_not_the_shared_one_even_with_the_same_inode()
    {
        await RunsOnNasAsync();
        _site.Stop();
        _site.Owner.Files["/proc/self/mountinfo"] = Root;
        Assert.Contains("no longer the disk that it was", await _site.RefusalAsync(_site.Owner));
    }

    [NeedsFact("sh")]
    public async Task An_image_that_is_restored_on_the_NAS_starts_on_either_host()
    {
        await RunsOnNasAsync();
        _site.Stop();
        foreach (var host in new[] { _site.Survivor, _site.Owner })
        {
            Mounts(host, Nas, "restored");
            Assert.Null(await _site.RefusalAsync(host));
        }
    }

    [NeedsTheory("sh")]
    [InlineData("bcachefs")]
    [InlineData("ntfs3")]
    [InlineData("fuseblk")]
    public async Task Two_files_on_an_unlisted_file_system_are_one_disk_only_if_that_is_declared(string type)
    {
        await RunsAsync($"{type} /dev/sdb1 rw", $"{type} /dev/nvme0n1p3 rw");
        await DoesNotFailOverAsync();
        Assert.Contains($"shared-devices={Image}", await _site.WarningAsync());
        Assert.Null(await _site.RefusalAsync(_site.Owner));

        _site = new(Image);
        await RunsAsync($"{type} /dev/sdb1 rw", $"{type} /dev/nvme0n1p3 rw");
        await FailsOverAsync();
    }

    [NeedsFact("sh")]
    public async Task A_server_with_an_address_for_each_host_can_be_declared()
    {
        _site = new(Image);
        await RunsAsync(Nas, "nfs4 nas:/vms rw,addr=198.51.100.9");
        await FailsOverAsync();
    }

    [NeedsTheory("sh")]
    [InlineData($"lvm {Group}", "lvm absent", Volume)]
    [InlineData($"lvm {Group}", "lvm failing", Volume)]
    [InlineData("lun naa.6001", "lun pathless", Lun)]
    [InlineData(Nas, "unmounted", "/srv/vms/images")]
    public async Task A_Proxmox_node_without_its_storage_is_named_beforehand(string correct, string slip, string path)
    {
        Arrange(_site.Owner, correct);
        foreach (var storage in new[] { correct, slip })
        {
            Arrange(_site.Survivor, storage);
            _site.Disks = _ => new([], []) { OfHypervisor = [("san:mail", path)] };
            Assert.Equal(storage == slip, await _site.WarningAsync() is not null);
        }
    }

    [NeedsFact("sh")]
    public async Task A_Proxmox_node_without_its_iSCSI_login_is_named_beforehand()
    {
        const string Disk = "san:0.0.1.scsi-36001";
        _site.Disks = _ => new([], []) { OfHypervisor = [(Disk, ProxmoxVolume.LunOf(Disk))] };
        Assert.Equal($"a working path to {Disk}", await _site.WarningAsync());
        _site.Survivor.HasDevice("/dev/disk/by-id/scsi-36001", "sdb");
        Assert.Null(await _site.WarningAsync());
    }

    private async Task RunsAsync(string first, string second)
    {
        Arrange(_site.Owner, first);
        Arrange(_site.Survivor, second);
        await _site.WarningAsync();
    }

    private async Task RunsOnNasAsync()
    {
        _site.IsDomain(FileDisk);
        Mounts(_site.Owner, Nas, "vms");
        Mounts(_site.Survivor, Nas, "vms");
        await FailsOverAsync();
    }

    /// <summary>Mounts a real folder, so that its image keeps its inode. The host also has another NFS mount.</summary>
    private void Mounts(ScriptedHost host, string mount, string folder, string? fsid = Fsid)
    {
        var place = Directory.CreateDirectory(Path.Combine(_folder, folder)).FullName;
        host.Paths[Image] = Path.Combine(place, "mail.img");
        File.AppendAllText(host.Paths[Image], "");
        host.Files["/proc/self/mountinfo"] = $"{Root}\n2 1 0:9 / {place} rw - {mount}";
        host.Files["/proc/fs/nfsfs/volumes"] = $"""
            NV SERVER   PORT DEV          FSID                              FSC
            v4 c0000209  801 0:91         {Fsid}                               no
            {(fsid is null ? "" : $"v4 c0000209  801 0:9          {fsid}                               no")}
            """;
    }

    private async Task FailsOverAsync()
    {
        Assert.Null(await _site.WarningAsync());
        Assert.Null(await _site.RefusalAsync(_site.Survivor));
    }

    private async Task DoesNotFailOverAsync()
    {
        Assert.NotNull(await _site.WarningAsync());
        Assert.NotNull(await _site.RefusalAsync(_site.Survivor));
    }

    private void Arrange(ScriptedHost host, string storage)
    {
        host.Files.Clear();
        host.Files["/proc/self/mountinfo"] = Root;
        _site.IsDomain(FileDisk);
        switch (storage.Split(' ', 2))
        {
            case ["pool", var rest]:
                Arrange(host, rest);
                host.Volumes[InPool] = rest == "stopped" ? null : Image;
                _site.IsDomain("<disk type='volume'><source pool='default' volume='mail.img'/></disk>");
                break;
            case ["lun", var state]:
                HasLun(host, state);
                break;
            case ["lvm", var state]:
                HasVolume(host, state);
                break;
            case ["local" or "unmounted"]:
                host.Paths[Image] = NewFile();
                if (storage == "unmounted") host.Files["/etc/fstab"] = "nas:/vms /srv/vms nfs hard,_netdev 0 0";
                break;
            default:
                host.Files["/proc/self/mountinfo"] = $"{Root}\n2 1 0:9 / /srv/vms rw - {storage}";
                host.Paths[Image] = Image;
                break;
        }
    }

    private void HasLun(ScriptedHost host, string state)
    {
        _site.IsDomain($"<disk type='block'><source dev='{Lun}'/></disk>");
        host.HasDevice(Lun, "dm-0", ("dm/uuid", "mpath-36001"));
        if (state == "pathless") return;
        host.Files["/sys/class/block/dm-0/slaves/sdb"] = "";
        if (state == "offline") host.HasDevice("/dev/sdb", "sdb", ("device/wwid", "naa.6001"), ("device/state", "transport-offline"));
        else if (state != "unreadable") host.HasDevice("/dev/sdb", "sdb", ("device/wwid", state), ("device/state", "running"));
    }

    private void HasVolume(ScriptedHost host, string state)
    {
        _site.IsDomain($"<disk type='block'><source dev='{Volume}'/></disk>");
        host.Outputs["lvs"] = state switch
        {
            "failing" => null,
            "absent" => "  pve/root e-f g-h -wi-ao---- wz--n- /dev/sda3(0)",
            "snapshot" => $"  vms/mail {Group} c-d owi---s--- wz--n- /dev/sdb(0)",
            "restored" => $"  vms/mail {Group} i-j -wi------- wz--n- /dev/sdb(0)",
            _ => $"  vms/mail {state} c-d -wi------- wz--n- /dev/sdb(0)",
        };
    }

    private string NewFile()
    {
        var path = Path.Combine(_folder, Path.GetRandomFileName());
        File.WriteAllText(path, "");
        return path;
    }
}
