using System.Security;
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

    public string Create(string storage)
    {
        if (IsDirectory(storage)) SelfTestDisk.CreateImage(DiskPath(storage));
        else CreateVolume(storage);
        var (disk, hasKvm) = (DiskPath(storage), File.Exists("/dev/kvm"));
        return usesLibvirt
            ? $"driver = libvirt, definition = {ConfigEdits.Scalar(Domain(disk, hasKvm))}"
            : $"driver = qemu, memory = 64M, definition = {ConfigEdits.List(Arguments(disk, hasKvm))}";
    }

    public bool Is(VmConfig vm) => vm.Definition.Contains(ITestGuest.Uuid, StringComparison.Ordinal);

    public string DiskPath(string storage)
    {
        if (!IsDirectory(storage)) return FindVolume(storage) ?? throw new IOException($"the pool {storage} has no volume {Volume}");
        var path = Path.GetFullPath(Volume, storage);
        if (SystemFolders.Contains(path.Split('/')[1])) throw new IOException($"{storage} is not a directory for the disks of guests");
        return path;
    }

    public void Delete(string storage)
    {
        var isDefined = usesLibvirt && LocalProgramRunner.TryText("virsh", "domname", ITestGuest.Uuid) is not null;
        if (isDefined) LocalProgramRunner.Text("virsh", "undefine", ITestGuest.Uuid);
        if (IsDirectory(storage))
        {
            if (File.Exists(Path.Combine(storage, Volume))) File.Delete(DiskPath(storage));
        }
        else if (FindVolume(storage) is not null)
        {
            LocalProgramRunner.Text("virsh", "vol-delete", $"--pool={storage}", Volume);
        }
    }

    public IEnumerable<string> Describe(string storage)
    {
        if (usesLibvirt) yield return $"libvirt {LocalProgramRunner.TryText("virsh", "--version")}";
        var kind = IsDirectory(storage)
            ? LocalProgramRunner.TryText("findmnt", "--noheadings", "--first-only", "--output=FSTYPE", "--target", storage)
            : LocalProgramRunner.TryText("virsh", "pool-dumpxml", $"--pool={storage}")?.Split('\'').ElementAtOrDefault(1);
        yield return $"storage of type {kind ?? "unknown"}";
    }

    private static bool IsDirectory(string storage) => storage.StartsWith('/');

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
