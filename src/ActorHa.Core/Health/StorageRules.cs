namespace ActorHa.Core;

/// <summary>
/// A VM whose host has lost its storage moves only where its configuration asks for that. Writes that are queued on that host can land when
/// the storage returns, so the move is an ordinary release, which needs the images flushed, or else an ordinary fence.
/// </summary>
public static class StorageRules
{
    /// <summary>The name of this policy in messages, and in the fence requests of version 0.4.0.</summary>
    public const string Policy = "the storage policy";

    /// <summary>A kill and a flush that can succeed take seconds.</summary>
    private static readonly TimeSpan ReleaseWithin = TimeSpan.FromSeconds(30);

    /// <summary>The target of a move fences the owner if that cannot release the VM, and the VM's policy allows it.</summary>
    internal static Decision? Fence(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, state) in s.Derived.FailedGuests)
        {
            if (!IsStuck(s, v, vm) || state.Health!.Restart!.Host != v.Self) continue;
            if (!FenceNeeds.AllowsStorageFence(s, vm)) continue;
            if (s.OperationOf(vm) is not null || !v.Well || v.Stopping || v.IsLate(s.Config.Timers)) continue;
            // If the storage has gone here too, a fence would only stop the owner's other VMs.
            var canRead = v.Guests.Others.GetValueOrDefault(vm) == new CheckReport(state.Health.Failure!.Index, CheckResult.Works);
            if (!canRead || v.Now - v.Guests.At >= HealthRules.Stale) continue;
            var owner = state.Owner!.Host;
            if (s.Host(owner).IsClosed || v.Now - PolicyFences.LastRequestEnded(v, owner) <= ReleaseWithin) continue;
            var need = FenceNeeds.OfNew(s, v, owner, FenceReason.LostStorage);
            if (!need.BringsBack.Contains(vm))
            {
                no.Say(vm.Value, $"{owner} is not fenced for {vm}, which would not run on {v.Self} afterwards");
                continue;
            }
            var because = $"{owner} has lost its storage and cannot release {vm}";
            if (PolicyFences.Request(s, v, no, owner, FenceReason.LostStorage, need, because) is { } fence) return fence;
        }
        return null;
    }

    /// <summary>What follows for a VM that cannot use its disks.</summary>
    internal static Recovery Plan(ClusterState s, View v, VmName vm, GuestReport? report)
    {
        const string Waits = "it continues when they work again";
        var checks = s.Vm(vm).Health!.Failure!.Checks;
        if (!checks.IsEmpty && checks.Values.All(c => c.Result == CheckResult.Fails))
            return Recovery.Alarm($"no other host can read them either; {Waits}");
        if (s.Config.Vms[vm].Health?.StorageMoveAfter is not { } limit) return Recovery.Alarm(Waits);
        // After an outage of the storage itself, another host may have it back a moment sooner.
        bool HasRead(MemberName host) =>
            checks.GetValueOrDefault(host) is { Result: CheckResult.Works } check && v.SinceLearned(check.Index) >= limit;
        if (v.Now - report?.UnreadableSince >= limit && MoveTargets.ForRestart(s, v, vm, HasRead) is { } host)
            return Recovery.On(host, ", which can read them");
        return Recovery.Alarm($"{Waits}, or moves if for {Spans.Of(limit)} only another host can read them");
    }

    /// <summary>Why a move for lost storage does not go on; null = it does, or there is none.</summary>
    internal static Recovery? Stuck(ClusterState s, View v, VmName vm)
    {
        if (!IsStuck(s, v, vm)) return null;
        var owner = s.Vm(vm).Owner!.Host;
        return Recovery.Alarm(
            $"it cannot start elsewhere until {owner} has flushed its images, or after actorha power off {owner} --force");
    }

    private static bool IsStuck(ClusterState s, View v, VmName vm) =>
        s.Vm(vm).Health?.Restart is { Cause: FailureCause.Storage } restart && v.SinceLearned(restart.Index) > ReleaseWithin;
}
