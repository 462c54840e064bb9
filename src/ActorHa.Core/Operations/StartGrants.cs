namespace ActorHa.Core;

/// <summary>A hypervisor's hook asks whether a process of the VM may be created on this member's host.</summary>
/// <param name="Vm">Which.</param>
/// <param name="Task">The task that wants it. For a migration, this host is the target.</param>
public sealed record RequestStart(VmName Vm, HypervisorTask Task) : Command(Task.User)
{
    /// <summary>The process would continue from memory that was saved on this host.</summary>
    public bool RestoresMemory { get; init; }

    /// <summary>The disks that it would write to, if the hook was given them.</summary>
    public DiskSet? Disks { get; init; }
}

/// <summary>Decides whether a start by a person or a tool may pass the hook. It never needs an answer from the hypervisor.</summary>
internal static class StartGrants
{
    /// <summary>The entry that grants it, or the reason against it.</summary>
    public static Decision Decide(ClusterState s, View v, RequestStart c)
    {
        if (!s.Config.Vms.TryGetValue(c.Vm, out var config)) return No($"{c.Vm} is being removed from the cluster: try again in a moment");
        if (s.Maintenance is not null) return Later("maintenance has just begun");
        if (!OperationRules.CanRecord(s)) return No($"not all members run version 0.3.0 yet: use actorha vm start or move for {c.Vm}");
        if (WhyNotHere(s, v, c.Vm, config) is { } why) return No(why);
        if (s.HasStray(c.Vm)) return Later($"a process of {c.Vm} without permission is being stopped on {s.Vm(c.Vm).Stray!.Host}");
        if (s.WhySearched(c.Vm) is { } searched) return Later($"{c.Vm} {searched}");
        var decision = c.Task.Kind == OperationKind.Migration ? Migration(s, v, c) : Start(s, v, c);
        return decision.Acts && WatchdogRules.WhyNotStart(s, v) is { } unarmed ? Later(unarmed) : decision;
    }

    /// <summary>Why this host may not have the VM, whoever starts it; null if it may.</summary>
    public static string? WhyNotHere(ClusterState s, View v, VmName vm, VmConfig config)
    {
        var me = s.Host(v.Self);
        if (!v.IsHost || me.Boot != v.Boot || !me.IsFit) return $"{v.Self} is not admitted, or has a fence pending";
        if (v.Stopping || me.Leaving) return $"{v.Self} or its agent is being shut down";
        if (!v.Well) return $"{v.Self} is unhealthy: {v.WhyUnwell}";
        if (RestoreRules.Awaited(s) is { } awaited)
            return $"the journal was restored from a backup, and {awaited} has not reported its VMs";
        if (!config.MayRunOn(v.Self)) return $"{vm} may not run on {v.Self}: its hosts are {string.Join(", ", config.Hosts)}";
        var hasItsMemory = s.Owns(v.Self, vm) || s.OperationOf(vm)?.Involves(s, v.Self) == true;
        if (hasItsMemory || Placer.HasRoom(s, v.Self, config)) return null;
        var free = Math.Max(0, s.Config.Hosts[v.Self].MemoryMb - Placer.MemoryUsed(s, v.Self));
        return $"{vm} needs {config.MemoryMb} MiB, {v.Self} has {free}";
    }

    /// <summary>The operation for a migration by others to this host, or the reason against it.</summary>
    public static Decision Migration(ClusterState s, View v, RequestStart c)
    {
        var (vm, state, open) = (c.Vm, s.Vm(c.Vm), s.OperationOf(c.Vm));
        var granted = new VmStartGranted(vm, v.Self, c.Task);
        if (open is { IsEnding: false, Migration: { IsOurs: true, Phase: MigrationPhase.Sending } ours } && ours.Target == v.Self)
            return Decision.Record("grant", $"{v.Self} starts the process that receives {vm}", granted);
        if (open is { IsMigration: false } or { Migration: not null } or { IsEnding: true }) return Later($"{vm} is busy with {open}");
        if (!s.IsOwned(vm) || state.Owner!.Host == v.Self) return No($"{vm} does not run on another host");
        if (state.Stop is not null) return No($"{vm} is being stopped on {state.Owner.Host}");
        if (!state.Active) return Later($"{vm} is not running on {state.Owner.Host}");
        if (s.Host(v.Self).Standby is { } person) return No($"{v.Self} is in standby, set by {person} (actorha standby off {v.Self})");
        // The source knows who asked. The target's task is started by the hypervisor itself.
        var task = open?.Task ?? c.Task;
        var began = new VmOperationBegan(vm, state.Owner.Host, state.Owner.Incarnation, task)
        {
            Migration = new VmMigration(v.Self, s.Host(v.Self).Joined) { IsCommittedByHypervisor = true, Phase = MigrationPhase.Sending },
        };
        return Decision.Record("grant", $"{vm} on {state.Owner.Host}: {task} to {v.Self} has begun", began, granted).On(task.Id);
    }

    private static Decision Start(ClusterState s, View v, RequestStart c)
    {
        var (vm, open) = (c.Vm, s.OperationOf(c.Vm));
        if (s.IsOwned(vm) && !s.Owns(v.Self, vm))
        {
            var owner = s.Vm(vm).Owner!.Host;
            // A VM that was just stopped there is released within moments.
            var why = $"{vm} is on {owner}; to have it here: actorha vm move {vm} {v.Self}";
            return s.Vm(vm).Active ? No(why) : Later(why);
        }
        if (open is { IsMigration: true }) return Later($"{vm} is busy with {open}");
        if ((WhyNotNow(s, v, vm, open) ?? WhyNotOnTheseDisks(s, v, c)) is { } refusal) return No(refusal);
        // Proxmox VE starts a rebooted VM from its own cleanup, which does not know who asked.
        var task = open is not null && open.Task.Kind == c.Task.Kind && c.Task.Kind == OperationKind.Reboot ? open.Task : c.Task;
        Event[] assigned = s.Owns(v.Self, vm) ? [] : [new VmAssigned(vm, v.Self, s.Host(v.Self).Joined, s.LastEpoch.Next())];
        return Decision.Record(
            "grant",
            $"{vm} may start on {v.Self} for {task}",
            [.. assigned, OperationRules.Began(s, v, vm, task), new VmStartGranted(vm, v.Self, task)]).On(task.Id);
    }

    private static string? WhyNotNow(ClusterState s, View v, VmName vm, VmOperation? open)
    {
        var state = s.Vm(vm);
        if (v.Vms.GetValueOrDefault(vm) is not { } seen) return $"{v.Self} has not searched its processes yet";
        if ((RestoreRules.Unlooked(s, vm) ?? RestoreRules.UpAndUnlooked(s, v, vm)) is { } host)
            return $"{vm} may be running on {host}, whose agent has not looked for it";
        if (!s.Owns(v.Self, vm)) return WhyNotTake(s, v, vm, seen);
        if (open is { IsOverridden: true } || (state.Stop is not null && state.Wanted)) return $"ActorHa is moving {vm} away from {v.Self}";
        var isOurStart =
            state.Phase == VmPhase.Starting && !(seen.Condition == VmCondition.StartFailed && seen.Order == state.Start!.Index);
        return isOurStart ? $"ActorHa is starting {vm} at this moment" : null;
    }

    private static string? WhyNotTake(ClusterState s, View v, VmName vm, VmObservation seen)
    {
        if (seen.Condition is VmCondition.Running or VmCondition.Unknown) return $"{vm} may already have a process on {v.Self}";
        return SearchRules.IsDue(s, v, vm) ? $"{vm} may have been migrated to a host whose agent is not running" : null;
    }

    private static string? WhyNotOnTheseDisks(ClusterState s, View v, RequestStart c)
    {
        var (vm, state) = (c.Vm, s.Vm(c.Vm));
        if (c.RestoresMemory && state.SavedOn != v.Self)
            return $"{vm} has run since its memory was saved, so restoring it would corrupt its disks: start it without the saved memory";
        if (state.Pin is { } pin && pin.Host != v.Self) return $"{vm} has a disk that only {pin.Host} has";
        if ((s.Derived.Disks(v).WhyWait(vm) ?? DiskRules.WhyUnsettled(vm, state)) is { } why) return $"{vm} {why}";
        if (s.ReplacedDisks.FirstOrDefault(old => c.Disks?.Has(old.Name) == true) is { } replaced)
            return $"{vm} would start on {replaced.Name}, which {replaced.Vm} has left for a newer disk";
        if (s.Derived.Disks(v).Conflict(vm, c.Disks ?? DiskSet.Empty) is { } conflict) return $"{vm} {conflict.Reason}";
        var own = Array.Find(VmRules.Own(s, v), seen => seen.Vm == vm);
        return own.Owned && DiskRules.IsUnrecorded(s, v, own) ? $"the newest disks of {vm} are not recorded yet" : null;
    }

    private static Decision No(string because) => Decision.Nothing("refused", because);

    private static Decision Later(string because) => Decision.Nothing(CommandDecider.Later, because);
}
