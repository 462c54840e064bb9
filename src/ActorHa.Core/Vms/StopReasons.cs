namespace ActorHa.Core;

/// <summary>Why a host has to stop and release a VM.</summary>
internal static class StopReasons
{
    /// <summary>Why the owner must release the VM; null when it stays.</summary>
    public static string? WhyLeave(ClusterState s, View v, in SeenVm own)
    {
        var (vm, state, seen, _) = own;
        // A stop that has failed is not repeated, unless the guest has to end now.
        var hasTimedOut = TimedOutStop.Of(state) is not null && !s.IsGoingDown(v.Self);
        if (own.Config is not { } config) return hasTimedOut ? null : "it is no longer configured";
        if (!state.Wanted && !hasTimedOut && state is not { StartedByHand: true, Active: true }) return "an operator stopped it";
        if (s.IsStopped) return ClusterStop.Reason;
        if (state.Health?.Restart is { } restart && restart.IsDue(state, seen)) return restart.Reason;
        if (state.MoveTo is { } target && target != v.Self && !state.IsMovingLive) return $"it moves to {target}";
        if (s.Host(v.Self).Leaving && !Evacuation.IsPending(s, v, own)) return $"{v.Self} is being shut down";
        if (config.Preemptible && DisplacedBy(s, v, vm) is { } other) return $"it makes room for {other}";
        // A stop that was begun for one of these reasons finds the VM stopping or absent: the reason must hold until it is released.
        if (!state.Active && seen.Condition != VmCondition.Running && (seen.IsGone || state.Stop is not null))
        {
            if (state.Search is not null && Searches.CopyElsewhere(s, vm, v.Self) is { } host) return $"it runs on {host}";
            // It would only hold memory here. During a search it may still be found on a member.
            if (state.Search is null && state.Outside is not null) return "it may run outside the cluster";
            if (state.Destroyed is not null) return "its hypervisor no longer has it";
            if (Eligibility.Of(Purpose.Keep, s, v, vm, v.Self) is { } disks) return disks.Text;
            // Its group may have gone elsewhere while it was being stopped.
            if (state.Stop is not null && new Affinity(s).WhyNotWith(vm, v.Self) is { } rule) return $"it {rule}";
        }
        if (state.Failures == 0) return null;
        return s.HasFailedTooOften(vm) && s.MayMove(vm) ? $"it failed {state.Failures} times on {v.Self}" : null;
    }

    /// <summary>A VM of an isolated host keeps running there if this host cannot start it, so nothing is stopped for it.</summary>
    private static VmName? DisplacedBy(ClusterState s, View v, VmName vm)
    {
        if (!Placer.Displaced(s, Eligibility.UsableHosts(s, v)).TryGetValue(vm, out var other)) return null;
        var couldNotCome = s.IsOwned(other) && v.FailoverLacks.Missing.GetValueOrDefault(other) is { Length: > 0 };
        return couldNotCome ? null : other;
    }
}
