using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Drivers.Storage.Lvm;

namespace ActorHa.Drivers.Storage.Ext4;

/// <summary>A file system that a host mounts for a container.</summary>
/// <param name="Name">The file system's volume.</param>
/// <param name="Path">The file system's file or device; null if only the hypervisor can map it.</param>
internal sealed record Ext4Volume(string Name, string? Path);

/// <summary>
/// Volumes with multi-mount protection. Their mark names the host that has mounted them, so that host counts as their client, and clearing
/// the mark is an eviction (rule 24).
/// </summary>
internal sealed class Ext4Storage(StorageSystem system, LvmStorage lvm) : IStorageKind
{
    private const string Kind = "ext4";

    /// <summary><c>tune2fs</c> replays the file system's journal.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Each volume's MMP block from when it was last mounted here. A logical volume cannot be read while it is not active.
    /// </summary>
    private readonly ConcurrentDictionary<string, (int Pid, MultiMountProtectionBlock? Block)> _seen = new();

    private string OwnName => system.Read("/proc/sys/kernel/hostname") ?? "";

    public DiskFacts CheckLocks(VmStorageParts vm, DiskFacts facts, Policies policies)
    {
        var wait = TimeSpan.Zero;
        foreach (var (name, path) in vm.FileSystems)
        {
            if (path is null) wait += MultiMountProtectionBlock.UsualWait;
            else if (BlockOf(path, vm.Pid) is not { } block) continue;
            else if (!policies.ClearMmp) wait += block.Wait;
            else facts = facts with { Clients = facts.Clients.Add(new(Kind, name, OwnName) { IsOfAnyBoot = true, Lease = block.Wait }) };
        }

        if (wait == TimeSpan.Zero) return facts;
        var reason = $"ext4's multi-mount protection delays its start by {Spans.Of(wait)}";
        var remedy = vm.FileSystems.Any(volume => volume.Path is null)
            ? "policies.clear-mmp avoids that only for volumes in files and on LVM"
            : "set policies.clear-mmp = yes";
        if (facts.Delay is not { } before) return facts with { Delay = new(wait, reason, remedy) };
        // The mount begins only when the storage below it answers.
        var remedies = before.Remedy.Length > 0 ? $"{before.Remedy}; {remedy}" : remedy;
        return facts with { Delay = new(before.Length + wait, $"{before.Reason}, and then {reason}", remedies) };
    }

    public bool Evict(StorageClient client, VmStorageParts vm, Policies policies, Func<bool> isAllowed)
    {
        if (client.Kind != Kind || !policies.ClearMmp || client.Id == OwnName) return false;
        if (vm.FileSystems.FirstOrDefault(volume => volume.Name == client.Place)?.Path is not { } path) return false;
        lvm.Prepare(new([path], []));
        // Any other host that has mounted it since may be running.
        if (MultiMountProtectionBlock.Read(path)?.MountedBy != client.Id || !isAllowed()) return false;
        system.Ask(Timeout, "tune2fs", "-f", "-E", "clear_mmp", path);
        return true;
    }

    private MultiMountProtectionBlock? BlockOf(string path, int pid)
    {
        if (pid > 0 && _seen.GetValueOrDefault(path).Pid != pid) _seen[path] = (pid, MultiMountProtectionBlock.Read(path));
        return _seen.GetValueOrDefault(path).Block;
    }
}
