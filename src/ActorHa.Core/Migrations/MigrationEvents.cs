namespace ActorHa.Core;

/// <summary>How the move that was ordered is carried out.</summary>
[Since("0.3.0")]
public sealed record VmMovePlanned(VmName Vm, MoveMode Mode, string Operator) : Event
{
    /// <summary>See <see cref="MovePlan.IsForced"/>.</summary>
    public bool IsForced { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vm(Vm).MoveTo is null ? s : s.With(Vm, v => v with { Move = new MovePlan(index, Mode, Operator) { IsForced = IsForced } });
}

/// <summary>See <see cref="MovePlan.NeedsRestart"/>.</summary>
[Since("0.4.0")]
public sealed record VmMoveNeedsRestart(VmName Vm, string Reason) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vm(Vm).Move is { } plan ? s.With(Vm, v => v with { Move = plan with { Index = index, NeedsRestart = Reason } }) : s;
}

/// <summary>A live move has failed. The VM stays where it is.</summary>
[Since("0.3.0")]
public sealed record VmMoveFailed(VmName Vm, string Reason) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => !s.Vms.ContainsKey(Vm)
        ? s
        : s.With(Vm, v => v with { MoveTo = null, Move = null, FailedMove = new FailedMove(index, Reason) });
}

/// <summary>
/// The source or the target of a migration goes on to a phase, and permits its agent process the step that belongs to it.
/// </summary>
[Since("0.3.0")]
public sealed record VmMigrationAdvanced(VmName Vm, MemberName Host, AgentRun Run, MigrationPhase Phase) : Event
{
    /// <summary>With <see cref="MigrationPhase.Ready"/>: see <see cref="VmMigration.Endpoint"/>.</summary>
    public string? Endpoint { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.WithMigration(Vm, m => Phase switch
    {
        MigrationPhase.Ready => m with { Phase = Phase, Endpoint = Endpoint },
        // libvirt may complete a migration that was cancelled too late.
        MigrationPhase.Sent => m with { Phase = Phase, WasSent = true, Failure = null },
        MigrationPhase.Sending or MigrationPhase.Cancelling => m with { Phase = Phase, SourcePermission = new(Run, index) },
        _ => m with { Phase = Phase, TargetPermission = new(Run, index) },
    });
}

/// <summary>The target of a migration has the whole guest, and owns the VM from now on. Its process is known by its id.</summary>
[Since("0.3.0")]
public sealed record VmHandedOver(VmName Vm, MemberName Host, Incarnation Incarnation, Epoch Epoch, int Pid) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm) is not { Operation.Migration: not null } before
        ? s
        : new VmAssigned(Vm, Host, Incarnation, Epoch)
            .Apply(s, index)
            .With(Vm, v => v with { Active = true, Adopted = Pid, Writes = before.Writes, Operation = before.Operation });
}

/// <summary>A migration is to be aborted. From here on the target may not take the VM over.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Reason">Why.</param>
/// <param name="IsImpossible">See <see cref="VmMigration.IsImpossible"/>.</param>
[Since("0.3.0")]
public sealed record VmMigrationFailed(VmName Vm, string Reason, bool IsImpossible) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.WithMigration(Vm, m => m with { Failure = Reason, IsImpossible = IsImpossible });
}

/// <summary>Nobody works on the migration any more. The search that begins with the same entry finds what is left of it.</summary>
[Since("0.3.0")]
public sealed record VmMigrationEnded(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Operation is { IsMigration: true } operation
        ? s.With(Vm, v => v with { Operation = operation with { IsEnding = true } })
        : s;
}

/// <summary>What the events of a migration share.</summary>
internal static class MigrationChanges
{
    /// <summary>Changes the migration that is under way; nothing if none is.</summary>
    public static ClusterState WithMigration(this ClusterState s, VmName vm, Func<VmMigration, VmMigration> change) =>
        s.Vm(vm).Operation is { IsEnding: false, Migration: { } migration } operation
            ? s.With(vm, v => v with { Operation = operation with { Migration = change(migration) } })
            : s;
}
