using System.Text.RegularExpressions;
using ActorHa.Core;

namespace ActorHa.Hooks;

/// <summary>A VM that the cluster manages, as a hypervisor knows it.</summary>
/// <param name="Driver">The hypervisor.</param>
/// <param name="Id">The VM's name, UUID or number in the hypervisor.</param>
/// <param name="Vm">The VM's name in the cluster.</param>
/// <param name="Owner">The host that runs the VM; empty if none does.</param>
/// <param name="Here">This host.</param>
public sealed record ManagedVm(string Driver, string Id, string Vm, string Owner, string Here)
{
    /// <summary>Distinguishes guests that have had the same <see cref="Id"/>. Null matches any of them.</summary>
    public string? Identity { get; init; }

    /// <summary>The disks that no other guest may write to.</summary>
    public DiskSet Disks { get; init; } = DiskSet.Empty;
}

/// <summary>
/// The list of managed VMs on a host's own disk, which a hook can read while no agent runs. Each VM has a file DRIVER/ID. Its lines are the
/// VM's name, its owner, this host's name, the VM's identity if that is known, and its disks.
/// </summary>
/// <param name="folder">The list's folder.</param>
public sealed partial class ManagedVmList(string folder)
{
    /// <summary>The list's folder in a member's state directory.</summary>
    public static string FolderIn(string stateDirectory) => Path.Combine(stateDirectory, "hook");

    /// <summary>Whether it was written and is still there. A list without VMs exists, too.</summary>
    public bool Exists => Directory.Exists(folder);

    /// <summary>Updates the list. Files that are up to date are not rewritten.</summary>
    /// <param name="vms">All managed VMs.</param>
    /// <param name="mayGo">Decides by its name whether a VM that is no longer managed may be removed.</param>
    /// <returns>False if the file of a VM that is no longer managed was kept.</returns>
    public bool Write(IEnumerable<ManagedVm> vms, Func<string, bool> mayGo)
    {
        Directory.CreateDirectory(folder);
        var wanted = new Dictionary<string, string>();
        foreach (var vm in vms) wanted[Path.Combine(folder, vm.Driver, vm.Id)] = TextOf(vm);

        foreach (var (file, text) in wanted)
        {
            if (HookFileAccess.Read(file) == text) continue;
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            HookFileAccess.Write(file, text, HookFileAccess.Private, folder);
        }

        var isAll = true;
        foreach (var file in Files("*").Where(f => !wanted.ContainsKey(f)).ToList())
        {
            if (mayGo(NameIn(file))) File.Delete(file);
            else isAll = false;
        }

        return isAll;
    }

    /// <summary>The hypervisor's names or IDs of the managed VMs.</summary>
    public IReadOnlyList<string> Ids(string driver) => [.. Files(driver).Select(f => Path.GetFileName(f)).Order(StringComparer.Ordinal)];

    /// <summary>See <see cref="ManagedVm.Identity"/>.</summary>
    public string? IdentityOf(string driver, string id) =>
        HookFileAccess.Read(Path.Combine(folder, driver, id))?.Split('\n') is [_, _, _, { Length: > 0 } identity, ..] ? identity : null;

    /// <summary>Counts a hypervisor's managed VMs. A VM that is listed by both name and UUID counts once.</summary>
    public static int Count(string? list, string driver) =>
        list is null ? 0 : new ManagedVmList(list).Files(driver).Select(NameIn).Distinct().Count();

    private static string TextOf(ManagedVm vm)
    {
        var disks = vm.Disks.Names.Select(disk => Servers().Replace(disk, ""));
        string[] more = vm.Identity is null && vm.Disks.IsEmpty ? [] : [vm.Identity ?? "", .. disks];
        return string.Join('\n', [vm.Vm, vm.Owner, vm.Here, .. more, ""]);
    }

    /// <summary>The servers in the name of a network disk that is the same through any of them.</summary>
    [GeneratedRegex("(?<=^(rbd|iscsi|gluster)://)[^/]*")]
    private static partial Regex Servers();

    private IEnumerable<string> Files(string driver) => !Directory.Exists(folder)
        ? []
        : Directory.GetDirectories(folder, driver).SelectMany(Directory.GetFiles);

    private static string NameIn(string file) => HookFileAccess.Read(file)?.Split('\n')[0] ?? "";
}
