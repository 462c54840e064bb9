namespace ActorHa.Hooks;

/// <summary>A VM that the cluster manages, as a hypervisor knows it.</summary>
/// <param name="Driver">The hypervisor.</param>
/// <param name="Id">What that calls the VM: a domain's name or UUID, a number.</param>
/// <param name="Vm">Its name in the cluster.</param>
/// <param name="Owner">Who runs it; empty = nobody.</param>
/// <param name="Here">This host.</param>
public sealed record ManagedVm(string Driver, string Id, string Vm, string Owner, string Here)
{
    /// <summary>Which guest of its hypervisor it is; null = any under <see cref="Id"/>.</summary>
    public string? Identity { get; init; }
}

/// <summary>
/// The VMs that the cluster manages, on a host's own disk: a hook finds them there while no agent runs, and after a boot before one does. A
/// file for each, DRIVER/ID; that it is there says that the VM is managed, its three lines say whose it is. A fourth has its
/// identity, where that is known.
/// </summary>
/// <param name="folder">Where it lies.</param>
public sealed class ManagedList(string folder)
{
    /// <summary>Its place in a member's state directory.</summary>
    public static string FolderIn(string stateDirectory) => Path.Combine(stateDirectory, "hook");

    /// <summary>Whether it was written and is still there. A list without VMs exists, too.</summary>
    public bool Exists => Directory.Exists(folder);

    /// <summary>Makes the files say this, and touches none that says it already.</summary>
    /// <param name="vms">All managed VMs.</param>
    /// <param name="mayGo">Whether a VM that is no longer among them is forgotten.</param>
    /// <returns>Whether that is all that the files say: no VM stays that is no longer among them.</returns>
    public bool Write(IEnumerable<ManagedVm> vms, Func<string, bool> mayGo)
    {
        Directory.CreateDirectory(folder);
        var wanted = new Dictionary<string, string>();
        foreach (var vm in vms)
        {
            var identity = vm.Identity is null ? "" : $"{vm.Identity}\n";
            wanted[Path.Combine(folder, vm.Driver, vm.Id)] = $"{vm.Vm}\n{vm.Owner}\n{vm.Here}\n{identity}";
        }

        foreach (var (file, text) in wanted)
        {
            if (WholeFile.Read(file) == text) continue;
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            WholeFile.Write(file, text, WholeFile.Private, folder);
        }

        var isAll = true;
        foreach (var file in Files("*").Where(f => !wanted.ContainsKey(f)).ToList())
        {
            if (mayGo(NameIn(file))) File.Delete(file);
            else isAll = false;
        }

        return isAll;
    }

    /// <summary>What a hypervisor calls the VMs that are managed.</summary>
    public IReadOnlyList<string> Ids(string driver) => [.. Files(driver).Select(f => Path.GetFileName(f)).Order(StringComparer.Ordinal)];

    /// <summary>See <see cref="ManagedVm.Identity"/>.</summary>
    public string? IdentityOf(string driver, string id) =>
        WholeFile.Read(Path.Combine(folder, driver, id))?.Split('\n') is [_, _, _, { Length: > 0 } identity, ..] ? identity : null;

    /// <summary>How many VMs of a hypervisor are managed, by a list: one may stand there by its name and by its UUID.</summary>
    public static int Count(string? list, string driver) =>
        list is null ? 0 : new ManagedList(list).Files(driver).Select(NameIn).Distinct().Count();

    private IEnumerable<string> Files(string driver) => !Directory.Exists(folder)
        ? []
        : Directory.GetDirectories(folder, driver).SelectMany(Directory.GetFiles);

    private static string NameIn(string file) => WholeFile.Read(file)?.Split('\n')[0] ?? "";
}
