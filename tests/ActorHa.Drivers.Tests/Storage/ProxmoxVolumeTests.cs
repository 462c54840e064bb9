using ActorHa.Core;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>Storage that Proxmox VE takes for shared, and folders that a script mounts. Local folders are real.</summary>
public sealed class ProxmoxVolumeTests : IDisposable
{
    private const string Root = "1 0 8:1 / / rw - ext4 /dev/sda1 rw", Images = "/srv/vms/images/101", Disk = "san:vm-101-disk-0";
    private const string Group = "3kTmWc-0aZq-Hn1d-Xy7e-Pb2s-Lr9u-Qf4VgA", OtherGroup = "9dRsLe-4bYp-Gm2c-Wx8f-Oa3t-Kq0v-Pe5UhB";

    private readonly string _folder = Directory.CreateTempSubdirectory("ah-volumes-").FullName;
    private readonly TwoHosts _site = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_volume_group_that_each_host_has_for_itself_is_not_shared()
    {
        _site.Disks = _ => OnVolume(new(Disk, "/dev/vms/vm-101-disk-0"));
        HasVolume(_site.Owner, Group, "a-b");
        HasVolume(_site.Survivor, OtherGroup, "a-b");
        Assert.Contains("another disk of the same name", await _site.WarningAsync(), StringComparison.Ordinal);
        Assert.NotNull(await _site.RefusalAsync(_site.Survivor));
    }

    [Fact]
    public async Task A_snapshot_may_put_another_volume_under_the_name_of_a_running_guest_s()
    {
        _site.Disks = _ => OnVolume(new(Disk, "/dev/vms/vm-101-disk-0"));
        foreach (var volume in new[] { "a-b", "c-d" })
        {
            HasVolume(_site.Owner, Group, volume);
            HasVolume(_site.Survivor, Group, volume);
            Assert.Null(await _site.WarningAsync());
            Assert.Null(await _site.RefusalAsync(_site.Survivor));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_local_folder_is_not_shared(bool hasOwnerAShare)
    {
        _site.Disks = _ => OnVolume(new(Disk, $"{Images}/vm-101-disk-0.raw"));
        HasFolder(_site.Owner, Images, hasOwnerAShare);
        HasFolder(_site.Survivor, Images, isOnShare: false);
        Assert.NotNull(await _site.WarningAsync());
        Assert.NotNull(await _site.RefusalAsync(_site.Survivor));
    }

    [Fact]
    public async Task A_share_that_Proxmox_has_yet_to_mount_prevents_no_start()
    {
        _site.Disks = _ => OnVolume(new(Disk, $"{Images}/vm-101-disk-0.raw", IsMountedAtStart: true));
        HasFolder(_site.Owner, Images, isOnShare: true);
        HasFolder(_site.Survivor, Images, isOnShare: false);
        await _site.WarningAsync();
        Assert.Null(await _site.RefusalAsync(_site.Survivor));
    }

    [Fact]
    public async Task Two_storages_on_one_export_have_the_same_volumes()
    {
        var host = _site.Owner;
        host.Files["/proc/self/mountinfo"] = $"""
            {Root}
            2 1 0:9 / /mnt/pve/nas rw - nfs4 nas:/vms rw,addr=192.0.2.9
            3 1 0:9 / /mnt/pve/again rw - nfs4 192.0.2.9:/vms rw,addr=192.0.2.9
            """;
        Assert.Equal(await IdAsync("nas", "disk-0"), await IdAsync("again", "disk-0"));
        Assert.NotEqual(await IdAsync("nas", "disk-0"), await IdAsync("again", "disk-1"));

        async Task<string> IdAsync(string storage, string disk)
        {
            var folder = host.Paths[$"/mnt/pve/{storage}/images/101"] = $"/mnt/pve/{storage}/images/101";
            var facts = await host.LookAsync(OnVolume(new($"{storage}:101/{disk}", $"{folder}/{disk}", IsMountedAtStart: true)));
            return Assert.Single(facts.Identities).Id;
        }
    }

    [Fact]
    public async Task A_folder_that_was_on_a_share_must_be_on_one_again()
    {
        const string Papers = "/srv/vms/papers";
        _site.Disks = _ => new([], []) { Folders = [new(Papers)] };
        HasFolder(_site.Owner, Papers, isOnShare: true);
        HasFolder(_site.Survivor, Papers, isOnShare: true);
        Assert.Null(await _site.WarningAsync());

        HasFolder(_site.Survivor, Papers, isOnShare: false);
        Assert.Contains("is a local folder", await _site.WarningAsync(), StringComparison.Ordinal);
        Assert.NotNull(await _site.RefusalAsync(_site.Survivor));

        _site.Stop();
        HasFolder(_site.Owner, Papers, isOnShare: false);
        Assert.NotNull(await _site.RefusalAsync(_site.Owner));
    }

    [Fact]
    public async Task Two_guests_may_use_one_folder()
    {
        HasFolder(_site.Owner, Images, isOnShare: true);
        var parts = new VmStorageParts([], []) { Folders = [new(Images)] };
        Assert.NotEqual(await IdAsync("mail"), await IdAsync("wiki"));

        async Task<string> IdAsync(string vm) =>
            Assert.Single((await _site.Owner.Storage.LookAsync(new VmName(vm), () => parts, CancellationToken.None)).Identities).Id;
    }

    private static VmStorageParts OnVolume(HypervisorVolume volume) => new([], []) { SharedVolumes = [volume] };

    private static void HasVolume(ScriptedHost host, string group, string volume) =>
        host.Outputs["lvs"] = $"  vms/vm-101-disk-0 {group} {volume} -wi------- wz--n- /dev/sdb(0)";

    private void HasFolder(ScriptedHost host, string path, bool isOnShare)
    {
        host.Files["/proc/self/mountinfo"] = isOnShare ? $"{Root}\n2 1 0:9 / /srv/vms rw - nfs4 nas:/vms rw,addr=192.0.2.9" : Root;
        host.Paths[path] = isOnShare ? path : Directory.CreateDirectory(Path.Combine(_folder, Path.GetRandomFileName())).FullName;
        host.Files[$"{host.Paths[path]}/old"] = "";
    }
}
