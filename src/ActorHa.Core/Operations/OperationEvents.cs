namespace ActorHa.Core;

/// <summary>An operator or a tool works on a VM that this host owns. It replaces the operation that was open.</summary>
[Since("0.3.0")]
public sealed record VmOperationBegan(VmName Vm, MemberName Host, Incarnation Incarnation, HypervisorTask Task) : Event
{
    /// <summary>For a migration whose target is known.</summary>
    public VmMigration? Migration { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => !s.Vms.ContainsKey(Vm) ? s : s.With(Vm, v => v with
    {
        Operation = new VmOperation(index, Task, Host, Incarnation)
        {
            // A backup that stops and starts the VM must not undo a stop that an operator has ordered meanwhile.
            WasStopped = s.OperationOf(Vm) is { } before && before.Task == Task ? before.WasStopped : !v.Wanted,
            IsOverridden = v is { MoveTo: not null, Move.IsForced: true } && Task.Kind != OperationKind.Migration,
            Migration = Migration is { Id: 0 } ? Migration with { Id = index } : Migration,
        },
    });
}

/// <summary>The hook on this host may let one start pass, which belongs to the open operation.</summary>
[Since("0.3.0")]
public sealed record VmStartGranted(VmName Vm, MemberName Host, HypervisorTask Task) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Owns(Host, Vm)
        ? s.With(Vm, v => v with { Start = null, Stop = null, Waiting = null, StartedWith = null, Writes = null })
        : s;
}

/// <summary>The process that an operation has started on the owner becomes the VM. It is known by its process id.</summary>
[Since("0.3.0")]
public sealed record VmProcessAdopted(VmName Vm, Epoch Epoch, int Pid) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Epoch != Epoch ? s : s.With(Vm, v => v with
    {
        Active = true,
        Health = v.Health?.ForNewProcess(),
        Adopted = Pid,
        RanByHand = false,
        Start = null,
        Waiting = null,
        SavedOn = null,
        Since = index,
    });
}

/// <summary>The VM's process has ended, and that is no failure.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Epoch">The ownership under which it ran.</param>
/// <param name="ByGuest">The guest has powered itself off, and is to be restarted.</param>
[Since("0.3.0")]
public sealed record VmExited(VmName Vm, Epoch Epoch, bool ByGuest) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Epoch != Epoch
        ? s
        : s.With(Vm, v => v with { Active = false, Start = null, Stop = null, PowerOffs = v.PowerOffs + (ByGuest ? 1 : 0), Since = index });
}

/// <summary>The guest's memory was saved on this host. It may be restored until the VM runs again, there or elsewhere.</summary>
[Since("0.3.0")]
public sealed record VmHibernated(VmName Vm, MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { SavedOn = Host }) : s;
}

/// <summary>A hibernated VM has a process again, so its saved memory may be older than its disks.</summary>
[Since("0.7.0")]
public sealed record VmMemoryOutdated(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { SavedOn = null }) : s;
}

/// <summary>A stopped VM was migrated to this host through its hypervisor.</summary>
[Since("0.3.0")]
public sealed record VmRelocated(VmName Vm, MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) && !s.IsOwned(Vm) ? s.With(Vm, v => v with { LastHost = Host }) : s;
}

/// <summary>An operator does not want a move or a stop to wait for the open operation.</summary>
[Since("0.3.0")]
public sealed record VmOperationOverridden(VmName Vm, string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.OperationOf(Vm) is { IsMigration: false } operation
        ? s.With(Vm, v => v with { Operation = operation with { IsOverridden = true } })
        : s;
}

/// <summary>The task of an operation on one host is over, and that host has searched its processes since.</summary>
[Since("0.3.0")]
public sealed record VmOperationEnded(VmName Vm, MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vm(Vm).Operation is { IsMigration: false } ? s.With(Vm, v => v with { Operation = null }) : s;
}
