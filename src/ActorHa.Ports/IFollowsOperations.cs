using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>A hypervisor through which people and tools start, stop, back up and migrate VMs too.</summary>
public interface IFollowsOperations
{
    /// <summary>
    /// <see cref="IHypervisor.FindAsync"/>, together with what the hypervisor is doing to each VM. Its tasks are read first: a task that
    /// is not listed has created its process before the search, or will never do so.
    /// </summary>
    Task<HostSearch> SearchAsync(CancellationToken cancel);

    /// <summary>
    /// Identifies the requester of the start that a hook reports. The hypervisor holds the VM's lock, so this reads only files and the
    /// process table.
    /// </summary>
    RequestStart Identify(VmName vm, HookCall hook);

    /// <summary>Whether a hook asks about another guest that has the VM's name or number. It only reads files.</summary>
    bool IsOtherGuest(VmName vm, HookCall hook) => false;

    /// <summary>Tells the driver where each managed VM belongs. Called after each change.</summary>
    void Know(IReadOnlyDictionary<VmName, VmPlace> places);
}

/// <summary>The result of one scan of a host for VMs.</summary>
/// <param name="Vms">All VM processes.</param>
/// <param name="Activities">The hypervisor's current activity for each VM; a VM without any may be missing.</param>
public sealed record HostSearch(IReadOnlyList<FoundVm> Vms, IReadOnlyDictionary<VmName, VmActivity> Activities)
{
    /// <summary>All guests of this host, managed or not, running or not; null = not known.</summary>
    public IReadOnlyList<HostGuest>? Guests { get; init; }
}

/// <summary>A hook's description of a VM start.</summary>
/// <param name="Driver">The hypervisor that has called the hook.</param>
/// <param name="Purpose"><c>start</c>, <c>restore</c> (from saved memory) or <c>migrate</c> (this host is the target).</param>
/// <param name="Pid">The hook's process.</param>
/// <param name="Definition">The libvirt domain that is about to start, if the hypervisor provides it.</param>
public sealed record HookCall(string Driver, string Purpose, int Pid, string Definition);

/// <summary>Where a VM belongs, as far as this host is concerned.</summary>
/// <param name="IsHere">This host owns the VM, or is where it was stopped. Only here may its hypervisor keep a definition.</param>
/// <param name="HasSavedMemory">Memory that was saved on this host is current. Any other must never be restored.</param>
/// <param name="IsSettled">No operation on the VM is open, and none of ActorHa's starts or stops is under way.</param>
public sealed record VmPlace(bool IsHere, bool HasSavedMemory, bool IsSettled);

/// <summary>A hypervisor that migrates running VMs.</summary>
public interface IMigratesVms
{
    /// <summary>How much of each VM that is being sent from this host has been copied, in percent.</summary>
    IReadOnlyDictionary<VmName, int> Progress { get; }

    /// <summary>Executes one step. Steps of one VM may overlap: a cancellation comes while the copy is running.</summary>
    Task<MigrationAnswer> MigrateAsync(VmName vm, MigrationOrder order);
}
