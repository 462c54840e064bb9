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
    /// Who wants the start that a hook asks about. The hypervisor holds the VM's lock meanwhile, so this only reads files and the process
    /// table.
    /// </summary>
    RequestStart Identify(VmName vm, HookCall hook);

    /// <summary>Whether a hook asks about another guest that has the VM's name or number. It only reads files.</summary>
    bool IsOtherGuest(VmName vm, HookCall hook) => false;

    /// <summary>Where each managed VM belongs, with each change.</summary>
    void Know(IReadOnlyDictionary<VmName, VmPlace> places);
}

/// <summary>What one search of a host has found.</summary>
/// <param name="Vms">All VM processes.</param>
/// <param name="Activities">What the hypervisor is doing; a VM to which it does nothing may be missing.</param>
public sealed record HostSearch(IReadOnlyList<FoundVm> Vms, IReadOnlyDictionary<VmName, VmActivity> Activities)
{
    /// <summary>All guests of this host, managed or not, running or not; null = not known.</summary>
    public IReadOnlyList<HostGuest>? Guests { get; init; }
}

/// <summary>What a hook knows of a start.</summary>
/// <param name="Driver">The hypervisor that has called it.</param>
/// <param name="Purpose"><c>start</c>, <c>restore</c> (from saved memory) or <c>migrate</c> (this host is the target).</param>
/// <param name="Pid">The hook's process.</param>
/// <param name="Definition">What the hypervisor is about to start, if it says so: a libvirt domain.</param>
public sealed record HookCall(string Driver, string Purpose, int Pid, string Definition);

/// <summary>Where a VM belongs, as far as this host is concerned.</summary>
/// <param name="IsHere">This host owns it, or is where it was stopped. Only here may its hypervisor keep a definition.</param>
/// <param name="HasSavedMemory">Memory that was saved on this host is current. Any other must never be restored.</param>
/// <param name="IsSettled">No operation on it is open, and none of ActorHa's starts or stops is under way.</param>
public sealed record VmPlace(bool IsHere, bool HasSavedMemory, bool IsSettled);

/// <summary>A hypervisor that migrates running VMs.</summary>
public interface IMigratesVms
{
    /// <summary>How much of each VM that is being sent from this host has been copied, in percent.</summary>
    IReadOnlyDictionary<VmName, int> Progress { get; }

    /// <summary>Executes one step. Steps of one VM may overlap: a cancellation comes while the copy is running.</summary>
    Task<MigrationAnswer> MigrateAsync(VmName vm, MigrationOrder order);
}
