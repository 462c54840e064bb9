namespace ActorHa.Core;

/// <summary>
/// What operators and tools do to a VM through its hypervisor is recorded as an operation, and is not undone. The owner follows it: it
/// adopts the process that the operation starts, and records what is left when the task is over. For migrations see
/// <see cref="MigrationRules"/>.
/// </summary>
internal static class OperationRules
{
    /// <summary>The owner records a task that its hypervisor is running.</summary>
    public static Decision? Begin(ClusterState s, View v, Refusals no)
    {
        foreach (var own in s.Own(v))
        {
            var (vm, state, seen, _) = own;
            if (seen.Activity.Task is not { } task || own.Config is null) continue;
            // Our own start or stop is under way, and waits for the task by itself.
            if (state.Phase is VmPhase.Starting or VmPhase.Stopping) continue;
            if (s.OperationOf(vm) is { } open && !IsFollowedBy(open, task, own)) continue;
            return Decision.Record("operation", $"{vm} on {v.Self}: {task} has begun", OperationRecords.Began(s, v, vm, task)).On(task.Id);
        }
        return null;
    }

    /// <summary>The owner adopts what an operation has started, and ends the operation when its task is over.</summary>
    public static Decision? AdoptOrEnd(ClusterState s, View v, Refusals no)
    {
        if (s.Derived.Operated.Length == 0) return null;
        foreach (var vm in s.Derived.Operated) Warn(s, v, vm, no);
        if (s.Maintenance is not null) return null;
        foreach (var own in s.Own(v))
        {
            var (vm, state, seen, _) = own;
            if (s.OperationOf(vm) is not { IsMigration: false } operation) continue;
            // A release ends the operation. After a stop whose move was dropped none follows, and the VM could never start again.
            var isStopOver = seen.IsGone && StopReasons.WhyLeave(s, v, own) is null;
            if (state.Stop is not null && !isStopOver) continue;
            if (IsToAdopt(s, own)) return Adopt(v, own, operation);
            if (OperationRecords.IsIdle(seen, operation)) return End(v, own, operation);
        }
        return null;
    }

    /// <summary>A stopped VM that was migrated offline belongs to the host that has its definition now.</summary>
    public static Decision? Relocate(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, told, state, config) in s.Derived.Described(v))
        {
            if (!told.WasDefinedHere || s.PhaseOf(vm) != VmPhase.Stopped) continue;
            if (state.SavedOn is not null || state.LastHost == v.Self) continue;
            if (config.MayRunOn(v.Self))
                return Decision.Record("relocate", $"{vm} was migrated offline to {v.Self}", new VmRelocated(vm, v.Self));
        }
        return null;
    }

    /// <summary>Whether a process on the owner was started by its open operation. During a search, the search decides.</summary>
    public static bool IsToAdopt(ClusterState s, in SeenVm found)
    {
        var (vm, state, seen, owned) = found;
        if (!owned || seen.Condition != VmCondition.Running) return false;
        // libvirt restores a snapshot or saved memory with the epoch that it had then, which may be the current one.
        if (seen.Epoch == state.Epoch && (state.Active || state.Start is not null)) return false;
        return s.OperationOf(vm) is { IsMigration: false } && state.Search is null && !s.HasStray(vm);
    }

    /// <summary>The end of the owner's process, if it is no failure; otherwise null.</summary>
    public static Decision? Exit(ClusterState s, View v, in SeenVm own)
    {
        var (vm, state, seen, _) = own;
        var open = s.OperationOf(vm);
        var exited = new VmExited(vm, state.Epoch, ByGuest: false);
        if (open is { IsMigration: true }) return Decision.Record("exit", $"the process of {vm} on {v.Self} has ended", exited);
        if (seen.Condition == VmCondition.StartFailed || own.Config is not { } config) return null;
        // Absent is what ended while no agent was watching.
        var isUnwatched = seen.Condition == VmCondition.Absent;
        var by = seen.EndedBy ?? (isUnwatched ? open?.Task : null);
        if (by is null && open is null) return GuestPoweredOff(s, v, own, config);
        var search = isUnwatched || (by is null && seen.MayHaveMoved) ? Searches.Begin(s, v, vm) : [];
        if (by is null) return Decision.Record("exit", $"{vm} has ended on {v.Self} during {open} ({seen.Detail})", [exited, .. search]);
        // In maintenance nobody follows an operation.
        var opens = open?.Task != by && s.Maintenance is null;
        List<Event> events = opens ? [OperationRecords.Began(s, v, vm, by), exited, .. search] : [exited, .. search];
        // A process that operators have started since, here or elsewhere, is newer than this stop.
        var isOvertaken = s.Config.Hosts.Keys.Any(host => Presence.IsReported(s, vm, host));
        var stays = isOvertaken ? [] : OperationRecords.StaysStopped(s, v, vm, by, config);
        if (stays.Length == 0) return Decision.Record("exit", $"{vm} was shut down on {v.Self} for {by}", events).On(by.Id);
        events.AddRange(stays);
        var how = by.Kind switch
        {
            OperationKind.Stop => $"stopped by {by.User}",
            OperationKind.Hibernate => $"hibernated by {by.User}",
            _ => $"stopped for {by}",
        };
        return Decision.Record("exit", $"{vm} was {how} on {v.Self}", events).On(by.Id);
    }

    /// <summary>One task has followed another without a pause. An operation that has started no process yet keeps its purpose.</summary>
    private static bool IsFollowedBy(VmOperation open, HypervisorTask task, in SeenVm own)
    {
        if (open.IsMigration || open.IsOverridden || open.Task.Kind == task.Kind) return false;
        return own.State.Active && own.Seen.Epoch == own.State.Epoch && own.Seen.SearchedSince >= open.Index;
    }

    private static Decision? GuestPoweredOff(ClusterState s, View v, in SeenVm own, VmConfig config)
    {
        var (vm, state, seen, _) = own;
        if (seen.Condition != VmCondition.GuestShutdown || seen.MayHaveMoved) return null;
        if (TimedOutStop.Of(state) is { } stop) return PlannedStops.FinishLate(s, v, own, stop);
        var what = $"the guest of {vm} has powered itself off on {v.Self}";
        if (config.OnGuestShutdown == GuestShutdownPolicy.Restart || s.IsGoingDown(v.Self))
            return Decision.Record("exit", what, new VmExited(vm, state.Epoch, ByGuest: true));
        return Decision.Record(
            "exit", $"{what}: it stays off", new VmExited(vm, state.Epoch, ByGuest: false), new VmWanted(vm, false, "its guest"));
    }

    private static Decision Adopt(View v, in SeenVm own, VmOperation operation)
    {
        var (vm, state, seen, _) = own;
        // These leave the VM stopped, so a new process comes from a snapshot with memory, or from an operator's start just afterwards.
        var isWanted = operation.Task.Kind is OperationKind.Rollback or OperationKind.Stop or OperationKind.Hibernate
            || operation is { WasStopped: true, Task.Kind: not (OperationKind.Backup or OperationKind.Reboot) };
        Event[] wanted = isWanted && !state.Wanted ? [new VmWanted(vm, true, operation.Task.User)] : [];
        return Decision.Record(
            "operation-adopt",
            $"{vm} runs on {v.Self} ({state.Epoch}, pid {seen.Pid}) after {operation}",
            [new VmProcessAdopted(vm, state.Epoch, seen.Pid), .. wanted]);
    }

    private static Decision End(View v, in SeenVm own, VmOperation operation)
    {
        var (vm, state, _, _) = own;
        // A backup of a stopped VM ends the process that it has started, unless somebody has started the guest meanwhile.
        var isStarted = state is { Active: true, Wanted: false, StartedByHand: false }
            && operation is { WasStopped: true, Task.Kind: OperationKind.Backup };
        Event[] wanted = isStarted ? [new VmWanted(vm, true, operation.Task.User)] : [];
        var outcome = state.Active ? "it is running" : "it is not running";
        return Decision.Record(
            "operation-end", $"{vm} on {v.Self}: {operation} is over, and {outcome}", [new VmOperationEnded(vm, v.Self), .. wanted]);
    }

    private static void Warn(ClusterState s, View v, VmName vm, Refusals no)
    {
        var operation = s.OperationOf(vm)!;
        var usual = operation.Task.Kind switch
        {
            OperationKind.Start or OperationKind.Stop or OperationKind.Reboot => TimeSpan.FromMinutes(15),
            OperationKind.Backup or OperationKind.Other => TimeSpan.FromHours(12),
            _ => TimeSpan.FromHours(1),
        };
        if (v.SinceLearned(operation.Index) > usual)
            no.Alarm(
                AlarmKind.LongOperation,
                vm.Value,
                $"{vm} on {operation.Host}: {operation} has been running for more than {Spans.Of(usual)}, "
                + "and the VM is not restarted or moved until it ends");
    }
}
