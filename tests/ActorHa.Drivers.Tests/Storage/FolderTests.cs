using System.Xml.Linq;
using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>Folders of the host that should be on a share.</summary>
public sealed class FolderTests
{
    private const string Root = "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n";

    private readonly ScriptedHost _host = new();

    public FolderTests()
    {
        _host.Files["/etc/fstab"] = "#nas:/old /srv nfs\n/dev/sda1 / ext4\n/dev/sda2 none swap\nnas:/papers\t/mnt/my\\040nas/ nfs nofail\n";
        _host.Files["/etc/systemd/system/mnt-unit.mount"] = "[Mount]\nWhat=nas:/unit\nWhere=/mnt/unit\n";
        _host.Files["/proc/self/mountinfo"] = Root;
        foreach (var path in new[] { "/mnt/my nas", "/mnt/my nas/in", "/mnt/pve/nas", "/srv/in" }) _host.Paths[path] = path;
        _host.Paths["/srv/link"] = "/mnt/my nas/in";
    }

    [Theory]
    [InlineData("/mnt/my nas", "/mnt/my nas")]
    [InlineData("/mnt/my nas/in", "/mnt/my nas")]
    [InlineData("/srv/link", "/mnt/my nas")]
    [InlineData("/mnt/pve/nas", "/mnt/pve/nas")]
    [InlineData("/mnt/unit/in", "/mnt/unit")]
    public async Task No_guest_starts_on_a_mount_point_without_its_share(string folder, string point)
    {
        var vm = new VmStorageParts([], []) { Folders = [new(folder, MayBeShared: false)], MountPoints = ["/mnt/pve/nas"] };
        Assert.Equal($"the share at {point} (it is not mounted)", (await _host.LookAsync(vm)).Lack);
        Assert.NotNull(await _host.PrepareAsync(vm));

        _host.Files["/proc/self/mountinfo"] = $"{Root}2 1 0:9 / {point.Replace(" ", "\\040")} rw - nfs4 nas:/papers rw";
        Assert.Null((await _host.LookAsync(vm)).Lack);
        Assert.Null(await _host.PrepareAsync(vm));
    }

    [Fact]
    public async Task A_disk_below_a_mount_point_may_exist_until_its_file_system_is_mounted()
    {
        const string Image = "/mnt/unit/mail.img", Other = "/srv/in/mail.img";
        var vm = new VmStorageParts([Image, Other], []);
        var facts = await _host.LookAsync(vm);
        Assert.Equal([Image, Other], facts.Missing.Names.ToList());
        Assert.Equal(Image, Assert.Single(facts.Unmounted.Names));

        _host.Files["/proc/self/mountinfo"] = $"{Root}2 1 8:2 / /mnt/unit rw - ext4 /dev/sdb rw";
        Assert.Empty((await _host.LookAsync(vm)).Unmounted.Names);
    }

    [Theory]
    [InlineData("", "", true, true)]
    [InlineData("", "", false, false)]
    [InlineData("/srv/in/invoice", "", true, false)]
    [InlineData("", "2 1 0:9 / /srv rw - nfs4 nas:/papers rw", true, false)]
    [InlineData("", "2 1 0:9 / /srv rw - bcachefs /dev/sdb rw", true, true)]
    [InlineData("", "2 1 8:2 / /srv/in rw - ext4 /dev/sdb rw", true, false)]
    public async Task An_empty_local_folder_may_be_a_mount_point(string file, string mount, bool mayBeShared, bool isInDoubt)
    {
        (_host.Files[file], _host.Files["/proc/self/mountinfo"]) = ("", Root + mount);
        var facts = await _host.LookAsync(new VmStorageParts([], []) { Folders = [new("/srv/in", mayBeShared)] });
        Assert.Equal((isInDoubt, null), (facts.Doubts.Length == 1, facts.Lack));
    }

    [Fact]
    public void The_folders_of_a_vm_are_read_from_its_definition()
    {
        var domain = XElement.Parse("<domain><devices><filesystem><source dir='/srv/in'/></filesystem></devices></domain>");
        Assert.Equal([new("/srv/in")], DomainPrerequisites.Folders(domain));
        Assert.Equal([new("/srv/in")], QemuPrerequisites.Folders(["-virtfs", "local,path=/srv/in,mount_tag=in", "-tpmdev", "path=/dev/tpm0"]));
    }
}
