using System.Security;
using System.Xml.Linq;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Procedures;

/// <summary>The test guest under libvirt or bare QEMU. Its storage is a directory, or a storage pool of libvirt.</summary>
internal sealed class QemuTestGuest(bool usesLibvirt) : ITestGuest
{
    private const string Volume = SelfTestRequest.Guest + ".img";

    /// <summary>A witness may name the directory, and must not put a file where the system reads its settings or programs.</summary>
    private static readonly string[] SystemFolders = ["bin", "boot", "dev", "etc", "lib", "proc", "root", "run", "sbin", "sys", "usr"];

    /// <summary>libvirt cannot create volumes in these pools, or they are neither files nor block devices.</summary>
    private static readonly string[] UnusablePools = ["rbd", "gluster", "sheepdog", "iscsi", "iscsi-direct", "scsi", "mpath"];

    public string? WhyNotOn(string storage)
    {
        if (IsSystemFolder(storage)) return NotForDisks(storage);
        if (IsDirectory(storage)) return LocalProgramRunner.TryText("stat", storage) is null ? $"there is no directory {storage}" : null;
        if (Pool(storage)?.Attribute("type")?.Value is not { } type) return $"libvirt has no pool {storage}: see virsh pool-list";
        return UnusablePools.Contains(type) ? $"the test cannot create a file or a block device in a pool of type {type}" : null;
    }

    public bool IsReplicatedOn(string storage) => false;

    public string Create(string storage)
    {
        if (ImagePath(storage) is { } image) CreateImage(image);
        else CreateVolume(storage);
        var disk = DiskPath(storage);
        var hasKvm = usesLibvirt ? LibvirtCapabilities.Read() is { HasKvm: true } : File.Exists("/dev/kvm");
        return usesLibvirt
            ? $"driver = libvirt, definition = {ConfigEdits.Scalar(Domain(disk, hasKvm))}"
            : $"driver = qemu, memory = 64M, definition = {ConfigEdits.List(Arguments(disk, hasKvm))}";
    }

    public bool Is(VmConfig vm) => vm.Definition.Contains(ITestGuest.Uuid, StringComparison.Ordinal);

    public string DiskPath(string storage)
    {
        if (!IsDirectory(storage)) return FindVolume(storage) ?? throw new IOException($"the pool {storage} has no volume {Volume}");
        if (IsSystemFolder(storage)) throw new IOException(NotForDisks(storage));
        return Path.GetFullPath(Volume, storage);
    }

    public void Delete(string storage)
    {
        var isDefined = usesLibvirt && LocalProgramRunner.TryText("virsh", "domname", ITestGuest.Uuid) is not null;
        if (isDefined) LocalProgramRunner.Text("virsh", "undefine", ITestGuest.Uuid);
        if (IsSystemFolder(storage)) return;
        if (ImagePath(storage) is { } image) LibvirtQemuUser.RunAsRootOrUser("rm", "--force", image);
        var hasVolume = !IsDirectory(storage) && FindVolume(storage) is not null;
        if (hasVolume) LocalProgramRunner.Text("virsh", "vol-delete", $"--pool={storage}", Volume);
    }

    public IEnumerable<string> Describe(string storage)
    {
        if (usesLibvirt) yield return $"libvirt {LocalProgramRunner.TryText("virsh", "--version")}";
        var kind = IsDirectory(storage)
            ? LocalProgramRunner.TryText("findmnt", "--noheadings", "--first-only", "--output=FSTYPE", "--target", storage)
            : Pool(storage)?.Attribute("type")?.Value;
        yield return $"storage of type {kind ?? "unknown"}";
    }

    private static bool IsDirectory(string storage) => storage.StartsWith('/');

    private static bool IsSystemFolder(string storage) =>
        IsDirectory(storage) && SystemFolders.Contains(Path.GetFullPath(Volume, storage).Split('/')[1]);

    private static string NotForDisks(string storage) => $"{storage} is not a directory for the disks of guests";

    private static XElement? Pool(string name) =>
        LocalProgramRunner.TryText("virsh", "pool-dumpxml", $"--pool={name}") is { } definition ? XElement.Parse(definition) : null;

    /// <summary>The disk's file in a directory or in a pool of files; null for any other pool.</summary>
    private string? ImagePath(string storage)
    {
        if (IsDirectory(storage)) return DiskPath(storage);
        if (Pool(storage) is not { } pool) return null;
        var holdsFiles = pool.Attribute("type")?.Value is "dir" or "fs" or "netfs";
        return holdsFiles && pool.Element("target")?.Element("path") is { } folder ? Path.Combine(folder.Value, Volume) : null;
    }

    private void CreateImage(string path)
    {
        if (!usesLibvirt || LibvirtQemuUser.Find() is not { } user)
        {
            SelfTestDisk.CreateImage(path);
            return;
        }

        var original = Path.Combine(Path.GetTempPath(), $"{SelfTestRequest.Guest}-{Guid.NewGuid():N}");
        try
        {
            SelfTestDisk.CreateImage(original);
            user.Copy(original, path);
        }
        finally
        {
            File.Delete(original);
        }
    }

    private static string? FindVolume(string pool)
    {
        if (Find() is { } known && File.Exists(known)) return known;
        // libvirt does not notice what another host has created or deleted.
        LocalProgramRunner.TryText("virsh", "pool-refresh", $"--pool={pool}");
        return Find();

        string? Find() => LocalProgramRunner.TryText("virsh", "vol-path", $"--pool={pool}", Volume);
    }

    private void CreateVolume(string pool)
    {
        LocalProgramRunner.Text("virsh", "vol-create-as", $"--pool={pool}", Volume, $"{SelfTestDisk.Mebibytes}M", "--format=raw");
        var path = DiskPath(pool);
        if (!Path.IsPathRooted(path)) throw new IOException($"the volumes of the pool {pool} are neither files nor block devices");
        using var disk = new FileStream(path, FileMode.Open, FileAccess.Write);
        SelfTestDisk.Format(disk);
        disk.Flush(flushToDisk: true);
    }

    private static string[] Arguments(string disk, bool hasKvm) =>
    [
        "-machine", $"q35,accel={(hasKvm ? "kvm" : "tcg")}", "-m", "32", "-nodefaults", "-display", "none", "-uuid", ITestGuest.Uuid,
        "-drive", $"file={disk},format=raw,if=virtio,cache=none",
    ];

    private static string Domain(string disk, bool hasKvm)
    {
        var (type, source) = disk.StartsWith("/dev/", StringComparison.Ordinal) ? ("block", "dev") : ("file", "file");
        return $"""
            <domain type='{(hasKvm ? "kvm" : "qemu")}'>
              <name>{SelfTestRequest.Guest}</name>
              <uuid>{ITestGuest.Uuid}</uuid>
              <memory unit='MiB'>32</memory>
              <os><type arch='x86_64' machine='q35'>hvm</type></os>
              <devices>
                <disk type='{type}'>
                  <driver name='qemu' type='raw' cache='none'/>
                  <source {source}='{SecurityElement.Escape(disk)}'/>
                  <target dev='vda' bus='virtio'/>
                </disk>
                <controller type='usb' model='none'/>
                <memballoon model='none'/>
              </devices>
            </domain>
            """;
    }
}
