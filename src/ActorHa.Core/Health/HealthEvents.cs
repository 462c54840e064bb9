namespace ActorHa.Core;

/// <summary>An event about the guest of one ownership.</summary>
internal static class HealthChange
{
    /// <summary>Changes nothing if the VM has been assigned again since.</summary>
    public static ClusterState WithHealth(this ClusterState s, VmName vm, Epoch epoch, Func<GuestHealth, GuestHealth> change) =>
        s.Vm(vm).Epoch != epoch || !s.Vms.ContainsKey(vm) ? s : s.With(vm, v => v with { Health = change(v.Health ?? GuestHealth.New) });

    /// <summary>A restart can be called off until the stop has begun.</summary>
    public static GuestRestart? RestartUnderWay(this ClusterState s, VmName vm) => s.Vm(vm).Stop is null ? null : s.Vm(vm).Health?.Restart;
}

/// <summary>All probes of a guest answer.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Epoch">Its ownership.</param>
/// <param name="Probes">See <see cref="GuestHealth.Verified"/>.</param>
/// <param name="After">See <see cref="GuestHealth.AnsweredAfter"/>.</param>
[Since("0.3.0")]
public sealed record GuestAnswered(VmName Vm, Epoch Epoch, string Probes, TimeSpan? After) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.WithHealth(Vm, Epoch, h => h with
    {
        Answers = true,
        AnsweredAfter = After ?? h.AnsweredAfter,
        Verified = Probes,
        Failure = null,
        Restart = s.RestartUnderWay(Vm),
        Since = index,
    });
}

/// <summary>A guest's host has noticed that it has failed.</summary>
[Since("0.3.0")]
public sealed record GuestFailed(VmName Vm, Epoch Epoch, FailureCause Cause, string Reason) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.WithHealth(Vm, Epoch, h => h with
    {
        Answers = false,
        Failure = new GuestFailure(Cause, Reason, index),
        Restart = s.RestartUnderWay(Vm),
        Since = index,
    });
}

/// <summary>A failure no longer counts: its cause is gone, or the guest cannot be judged now.</summary>
[Since("0.3.0")]
public sealed record GuestFailureEnded(VmName Vm, Epoch Epoch) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.WithHealth(Vm, Epoch, h => h with { Failure = null, Restart = s.RestartUnderWay(Vm), Since = index });
}

/// <summary>Another member has checked the failure that the entry <paramref name="Failure"/> recorded.</summary>
[Since("0.3.0")]
public sealed record GuestChecked(VmName Vm, Epoch Epoch, long Failure, MemberName Member, CheckResult Result) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Health?.Failure is not { } open || open.Index != Failure
        ? s
        : s.WithHealth(Vm, Epoch, h => h with { Failure = open with { Checks = open.Checks.SetItem(Member, new(Result, index)) } });
}

/// <summary>A failed guest is to be stopped, released, and started on <paramref name="Host"/>.</summary>
[Since("0.3.0")]
public sealed record GuestRestartOrdered(VmName Vm, Epoch Epoch, FailureCause Cause, string Reason, MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.WithHealth(Vm, Epoch, h => h with { Restart = new GuestRestart(Reason, Cause, Host, Host != s.Vm(Vm).Owner?.Host, index) });
}

/// <summary>A guest has worked for its whole steady time: earlier restarts are forgotten.</summary>
[Since("0.3.0")]
public sealed record GuestSteady(VmName Vm, Epoch Epoch) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.WithHealth(Vm, Epoch, h => h with { Restarts = 0, WasMoved = false });
}
