namespace ActorHa.Core;

/// <summary>Pauses a VM's health checks for a time, or resumes them if that is null.</summary>
public sealed record PauseChecks(VmName Vm, TimeSpan? For, string Operator) : Command(Operator);

/// <summary>An operator works inside a guest. It ends with the ownership, so that a guest is checked after a failover.</summary>
/// <param name="Epoch">That ownership.</param>
/// <param name="For">How long at most.</param>
/// <param name="Operator">Who.</param>
/// <param name="Index">The entry that began it.</param>
public sealed record CheckPause(Epoch Epoch, TimeSpan For, string Operator, long Index)
{
    /// <summary>The pause that is in force; null = none.</summary>
    public static CheckPause? Of(VmState vm) =>
        vm.CheckPause is { } pause && pause.Epoch == vm.Epoch && vm.Owner is not null ? pause : null;
}

/// <summary>See <see cref="CheckPause"/>; without a time it ends.</summary>
[Since("0.4.0")]
public sealed record GuestChecksPaused(VmName Vm, TimeSpan? For, string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vms.ContainsKey(Vm)
        ? s.With(Vm, v => v with { CheckPause = For is { } time ? new(v.Epoch, time, Operator, index) : null })
        : s;
}

/// <summary>Begins and ends a <see cref="CheckPause"/>.</summary>
internal static class CheckPauseRules
{
    /// <summary>Decides <c>actorha vm pause-checks</c> and <c>resume-checks</c>.</summary>
    public static Decision Decide(ClusterState s, PauseChecks c)
    {
        if (!s.Config.Vms.TryGetValue(c.Vm, out var config)) return Decision.Refused($"there is no VM {c.Vm}");
        var paused = new GuestChecksPaused(c.Vm, c.For, c.Operator);
        if (c.For is not { } time)
            return CheckPause.Of(s.Vm(c.Vm)) is null
                ? Decision.Already($"the health checks of {c.Vm} are not paused")
                : Decision.Record("vm resume-checks", $"{c.Operator} resumes the health checks of {c.Vm}", paused);
        if (config.Health is null) return Decision.Already($"{c.Vm} has no health checks");
        if (s.PhaseOf(c.Vm) != VmPhase.Active) return Decision.Refused($"{c.Vm} is not running");
        if (s.RestartUnderWay(c.Vm) is not null) return Decision.Refused($"it is too late: {c.Vm} is being restarted");
        // In the same entry, or a restart that has been ordered could still begin.
        Event[] ended = s.Vm(c.Vm).Health?.Failure is null ? [] : [new GuestFailureEnded(c.Vm, s.Vm(c.Vm).Epoch)];
        return Decision.Record(
            "vm pause-checks", $"{c.Operator} pauses the health checks of {c.Vm} for {Spans.Of(time)}", [paused, .. ended]);
    }

    /// <summary>The owner ends a pause whose time is over.</summary>
    public static Decision? End(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, state, _, _) in s.Own(v))
            if (CheckPause.Of(state) is { } pause && v.SinceLearned(pause.Index) > pause.For)
                return Decision.Record(
                    "guest", $"the health checks of {vm} resume: their pause is over", new GuestChecksPaused(vm, null, "time"));
        return null;
    }
}
