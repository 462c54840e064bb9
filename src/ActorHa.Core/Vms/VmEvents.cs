namespace ActorHa.Core;

/// <summary>A VM has a new owner; the epoch rises.</summary>
public sealed record VmAssigned(VmName Vm, MemberName Host, Incarnation Incarnation, Epoch Epoch) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        (s with { LastEpoch = Max(s.LastEpoch, Epoch) }).With(Vm, v => v with
        {
            Owner = new Owner(Host, Incarnation),
            Epoch = Epoch,
            LastHost = Host,
            // In the same entry, because the source may start the VM and fail before anybody else has read this.
            Replication = v.Replication is { Stopped: not null } r && r.Source == Host ? r with { Stopped = null } : v.Replication,
            Start = null,
            Stop = null,
            Active = false,
            Failures = 0,
            Waiting = null,
            MoveTo = null,
            Adopted = 0,
            StartedByHand = false,
            RanByHand = false,
            Operation = null,
            Move = null,
            FailedMove = null,
            IsStopForced = false,
            Health = v.Health?.ForNewProcess(),
            SavedOn = s.MayRestore(Vm, Host) ? Host : null,
            KeptOn = v.KeptOn.Contains(Host) ? [Host] : [],
            // A host that reports or adopts a process keeps what was known of its disks.
            Writes = v.Owner == new Owner(Host, Incarnation) || v.Search is not null ? v.Writes : null,
            Since = index,
        });

    internal static Epoch Max(Epoch a, Epoch b) => a.Number > b.Number ? a : b;
}

/// <summary>The owner's agent process authorises itself for one start. Every start and restart has its own event.</summary>
public sealed record VmStarting(VmName Vm, Epoch Epoch, Incarnation Incarnation, AgentRun Run) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Epoch != Epoch
        ? s
        : s.With(Vm, v => v with
        {
            Start = new StartPermission(Run, index),
            Stop = null,
            Active = false,
            Adopted = 0,
            RanByHand = false,
            StartedWith = null,
            Writes = null,
            Since = index,
        });
}

/// <summary>
/// The owner's agent process authorises itself to stop it: for an operator's stop, a move, a shutdown, or too many failures.
/// </summary>
public sealed record VmStopping(VmName Vm, Epoch Epoch, AgentRun Run, string Reason) : Event
{
    /// <summary>The stop is planned work, which leaves a guest running that does not shut down.</summary>
    [Since("0.9.0")]
    public bool IsPlanned { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Epoch != Epoch
        ? s
        : s.With(Vm, v => v with
        {
            Stop = new StartPermission(Run, index),
            IsStopPlanned = IsPlanned,
            Start = null,
            Active = false,
            Since = index,
        });
}

/// <summary>Confirmed running under the epoch.</summary>
public sealed record VmActive(VmName Vm, Epoch Epoch, int Pid) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Epoch != Epoch
        ? s
        : s.With(Vm, v => v with
        {
            Active = true,
            Stop = null,
            Waiting = null,
            SavedOn = null,
            Health = v.Health?.ForNewProcess(),
            Since = index,
        });
}

/// <summary>Its process ended, or could not be started, while it was wanted here.</summary>
public sealed record VmFailed(VmName Vm, Epoch Epoch, string Reason) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Epoch != Epoch
        ? s
        : s.With(Vm, v => v with { Active = false, Start = null, Failures = v.Failures + 1, Since = index });
}

/// <summary>It has run for <c>steady-after</c>, so its failure counts are reset.</summary>
public sealed record VmSteady(VmName Vm, Epoch Epoch) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Epoch != Epoch
        ? s
        : s.With(Vm, v => v with { Failures = 0, GaveUpOn = [], Tries = 0, PowerOffs = 0 });
}

/// <summary>It failed on every host that may run it, and is tried again: what it lacked may be there by now.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Tries">How often this has happened since it was last steady.</param>
[Since("0.2.0")]
public sealed record VmTriedAgain(VmName Vm, int Tries) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Vm, v => v with
    {
        Failures = 0,
        GaveUpOn = [],
        Tries = Tries,
        Waiting = null,
        Since = index,
    });
}

/// <summary>The owner has released it: the process is reaped, the page cache flushed, and no earlier start can take effect.</summary>
public sealed record VmReleased(VmName Vm, Epoch Epoch, bool GaveUp) : Event
{
    /// <summary>Its guest did not shut down within its <c>stop-grace</c>.</summary>
    [Since("0.8.0")]
    public bool WasKilled { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Epoch != Epoch || s.Vm(Vm).Owner is not { } owner
        ? s
        : s.With(Vm, v => v with
        {
            Owner = null,
            Start = null,
            Stop = null,
            Active = false,
            Failures = 0,
            Clients = null,
            // A copy that is being searched for has the same disks.
            Writes = v.Search is null ? null : v.Writes,
            Operation = v.Operation is { IsMigration: true } ? v.Operation : null,
            GaveUpOn = GaveUp ? v.GaveUpOn.Add(owner.Host) : v.GaveUpOn,
            Since = index,
        });
}

/// <summary>It runs nowhere, and this is why. Recorded once per reason.</summary>
public sealed record VmWaiting(VmName Vm, string Reason) : Event
{
    /// <summary>It has waited since before, for another reason: the pause before its next try goes on.</summary>
    [Since("0.2.0")]
    public bool Still { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.With(Vm, v => v with { Waiting = Reason, Active = false, Since = Still ? v.Since : index });
}

/// <summary>An operator wants it running, or stopped.</summary>
public sealed record VmWanted(VmName Vm, bool Running, string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Vm, v => v with
    {
        Wanted = Running,
        IsStopForced = false,
        StartedByHand = false,
        Failures = Running ? 0 : v.Failures,
        GaveUpOn = Running ? [] : v.GaveUpOn,
        Tries = Running ? 0 : v.Tries,
        PowerOffs = 0,
        MoveTo = Running ? v.MoveTo : null,
        LastHost = Running && !s.IsOwned(Vm) && s.Config.Vms.GetValueOrDefault(Vm)?.Failover != false ? null : v.LastHost,
        Waiting = Running ? null : v.Waiting,
        Since = index,
    });
}

/// <summary>A new configuration removes it while a host runs it. This keeps its settings until its guest has shut down.</summary>
[Since("0.2.0")]
public sealed record VmTakenOut(VmName Vm, TimeSpan StopGrace, long MemoryMb) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vms.ContainsKey(Vm)
        ? s.With(Vm, v => v with { StopGrace = StopGrace, MemoryMb = MemoryMb, TimedOutStop = null })
        : s;
}

/// <summary>An operator wants it on another host: by stop and start, unless a <see cref="VmMovePlanned"/> follows.</summary>
public sealed record VmMoveOrdered(VmName Vm, MemberName Target, string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.With(Vm, v => v with { MoveTo = Target, GaveUpOn = v.GaveUpOn.Remove(Target), Move = null, FailedMove = null });
}

/// <summary>A move was dropped, because its target is gone or no longer allowed.</summary>
public sealed record VmMoveDropped(VmName Vm, string Reason) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Vm, v => v with { MoveTo = null, Move = null });
}

/// <summary>A process of the VM runs on a host without permission and will be stopped there.</summary>
public sealed record VmStrayFound(VmName Vm, MemberName Host, Incarnation Incarnation, AgentRun Run, int Pid) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.With(Vm, v => v with { Stray = new StrayOrder(Host, Incarnation, Run, index), SavedOn = null });
}

/// <summary>The process without permission is gone.</summary>
public sealed record VmStrayStopped(VmName Vm, MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Stray?.Host != Host ? s : s.With(Vm, v => v with { Stray = null });
}
