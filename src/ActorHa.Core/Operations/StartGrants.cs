namespace ActorHa.Core;

/// <summary>A hypervisor's hook asks whether a process of the VM may be created on this member's host.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Task">The task that wants it. For a migration, this host is the target.</param>
public sealed record RequestStart(VmName Vm, HypervisorTask Task) : Command(Task.User)
{
    /// <summary>The process would continue from memory that was saved on this host.</summary>
    public bool RestoresMemory { get; init; }

    /// <summary>The disks that it would write to, if the hook was given them.</summary>
    public DiskSet? Disks { get; init; }

    /// <summary>A share that should hold one of its folders and is not mounted, as the end of "… lacks"; null = none.</summary>
    public string? UnmountedShare { get; init; }
}

/// <summary>Decides whether a start by an operator or a tool may pass the hook. It never needs an answer from the hypervisor.</summary>
internal static class StartGrants
{
    /// <summary>The entry that grants it, or the reason against it.</summary>
    public static Decision Decide(ClusterState s, View v, RequestStart c)
    {
        var isRestart = IsRestartOnSource(s, v, c);
        if (isRestart && s.Vm(c.Vm).Active) return Later($"the end of {c.Vm} on {v.Self} is not recorded yet");
        if (isRestart) c = c with { Task = c.Task with { Kind = OperationKind.Reboot } };
        // The last step of a migration that restarts the VM is an ordinary start on its target.
        var isMigration = c.Task.Kind == OperationKind.Migration
            || (MigratesByRestart(s, c.Vm) && s.IsOwned(c.Vm) && !s.Owns(v.Self, c.Vm));
        var own = Array.Find(s.Own(v), seen => seen.Vm == c.Vm);
        var purpose = isMigration ? Purpose.Hook : Purpose.HookStart;
        if (isRestart) purpose = Purpose.HookRestart;
        // Our own migration may have begun beside a search that waits for a third host.
        if (isMigration && s.Maintenance is null && IsOursToHere(s, v, c.Vm)) purpose = Purpose.Receive;
        if (Eligibility.Of(purpose, new Question(s, v, c.Vm, v.Self) { Request = c, Disks = c.Disks, Own = own }) is { } obstacle)
            return Decision.Refused(obstacle.Text, obstacle.IsTemporary);
        var decision = isMigration ? Migration(s, v, c) : Start(s, v, c);
        return decision.Acts && HostEligibility.WhyUnarmed(s, v) is { } unarmed ? Later(unarmed) : decision;
    }

    /// <summary>The operation for a migration by others to this host, or the reason against it.</summary>
    public static Decision Migration(ClusterState s, View v, RequestStart c)
    {
        var (vm, state, open) = (c.Vm, s.Vm(c.Vm), s.OperationOf(c.Vm));
        var granted = new VmStartGranted(vm, v.Self, c.Task);
        if (IsOursToHere(s, v, vm)) return Decision.Record("grant", $"{v.Self} starts the process that receives {vm}", granted);
        if (open is { IsMigration: false } or { Migration: not null } or { IsEnding: true }) return Later($"{vm} is busy with {open}");
        if (state.Outside is { } outside) return Decision.Refused($"{vm} {outside.Explain(vm)}");
        if (!s.IsOwned(vm) || state.Owner!.Host == v.Self) return Decision.Refused($"{vm} does not run on another host");
        if (state.Stop is not null) return Decision.Refused($"{vm} is being stopped on {state.Owner.Host}");
        // Its process here writes at once, so the source must have recorded the end of its own.
        if (MigratesByRestart(s, vm) && !IsStoppedForMigration(s, vm))
            return Later(VmEligibility.Check(ObstacleKind.OwnedElsewhere, new(s, v, vm, v.Self) { Subject = Subject.Name })!);
        if (!state.Active && !MigratesByRestart(s, vm)) return Later($"{vm} is not running on {state.Owner.Host}");
        if (Eligibility.Of(Purpose.Target, new Question(s, null, vm, v.Self) { Request = c }) is { } obstacle)
            return Decision.Refused(obstacle.Text);
        // The source knows who asked. The target's task is started by the hypervisor itself.
        var task = open?.Task ?? c.Task;
        var began = new VmOperationBegan(vm, state.Owner.Host, state.Owner.Incarnation, task)
        {
            Migration = new VmMigration(v.Self, s.Host(v.Self).Joined) { IsCommittedByHypervisor = true, Phase = MigrationPhase.Sending },
        };
        return Decision.Record("grant", $"{vm} on {state.Owner.Host}: {task} to {v.Self} has begun", began, granted).On(task.Id);
    }

    /// <summary>Whether a migration that restarts the VM has ended its process on the source.</summary>
    public static bool IsStoppedForMigration(ClusterState s, VmName vm) =>
        MigratesByRestart(s, vm) && s.OperationOf(vm) is { IsMigrating: true } && s.Vm(vm) is { Active: false, Start: null };

    /// <summary>Whether a migration that restarts the VM has failed before it reached a target, and starts it here again.</summary>
    private static bool IsRestartOnSource(ClusterState s, View v, RequestStart c)
    {
        if (c.Task.Kind != OperationKind.Migration || !MigratesByRestart(s, c.Vm)) return false;
        return s.Owns(v.Self, c.Vm) && s.OperationOf(c.Vm) is { IsMigrating: true, Migration: null };
    }

    private static bool MigratesByRestart(ClusterState s, VmName vm) =>
        s.Config.Vms.GetValueOrDefault(vm)?.Capabilities.WhyNeverLive is not null;

    private static Decision Start(ClusterState s, View v, RequestStart c)
    {
        var (vm, open) = (c.Vm, s.OperationOf(c.Vm));
        // Proxmox VE starts a rebooted VM from its own cleanup, which does not know who asked.
        var task = open is not null && open.Task.Kind == c.Task.Kind && c.Task.Kind == OperationKind.Reboot ? open.Task : c.Task;
        Event[] assigned = s.Owns(v.Self, vm) ? [] : [new VmAssigned(vm, v.Self, s.Host(v.Self).Joined, s.LastEpoch.Next())];
        return Decision.Record(
            "grant",
            $"{vm} may start on {v.Self} for {task}",
            [.. assigned, OperationRecords.Began(s, v, vm, task), new VmStartGranted(vm, v.Self, task)]).On(task.Id);
    }

    private static bool IsOursToHere(ClusterState s, View v, VmName vm) =>
        s.OperationOf(vm) is { IsEnding: false, Migration: { IsOurs: true, Phase: MigrationPhase.Sending } ours } && ours.Target == v.Self;

    private static Decision Later(string because) => Decision.Refused(because, isTemporary: true);
}
