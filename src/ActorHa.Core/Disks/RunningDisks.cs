using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Compares the disks of a VM's process on this host with those that the journal knows.</summary>
internal static class RunningDisks
{
    /// <summary>
    /// Whether the VM's process has, or had, other disks than the journal knows: it is neither restarted nor released then.
    /// </summary>
    public static bool IsUnrecorded(ClusterState s, View v, in SeenVm own) =>
        LiveOf(s, v, own) is { } live && Change(s, v, own, live) is not null;

    /// <summary>
    /// The disks of the process that runs, or ran last, under this ownership, or that an operator runs here as the only copy. Null if none
    /// are known.
    /// </summary>
    public static LiveDisks? LiveOf(ClusterState s, View v, in SeenVm found)
    {
        var (vm, state, seen, owned) = found;
        if (seen.Disks is not { } live || found.Config is null) return null;
        var isFoundAlone = !state.Active && Presence.Of(s, vm, v.Self).Reason == PresenceReason.Copy && seen.Activity.IsInert != true;
        if (isFoundAlone || Presence.IsReported(s, vm, v.Self)) return VmProcesses.RunsElsewhere(s, v, vm) ? null : live;
        // What an earlier ownership had on this host is older than what the VM has written elsewhere since.
        if (!owned || (seen.DisksEpoch != state.Epoch && live.Pid != state.Adopted)) return null;
        // So is what its process had, if an operator has run the VM elsewhere since that ended.
        if (seen.Condition != VmCondition.Running && state.RanByHand) return null;
        return state.Phase == VmPhase.Starting && seen.Order != state.Start!.Index ? null : live;
    }

    /// <summary>
    /// For a VM that is added again: its last process here had changed to another disk, and the VM was released before that was recorded.
    /// People may have run it elsewhere since, so only they can tell which disk is the newest. Null if there was no such change.
    /// </summary>
    public static VmDisksUnsettled? MissedAtRelease(ClusterState s, View v, VmName vm)
    {
        if (v.Vms[vm] is not { Condition: not VmCondition.Running, Disks: { } last } || last.Definition == last.BasedOn) return null;
        if (s.GivenBack.GetValueOrDefault(vm)?.Release is null || s.Vm(vm).Epoch != Epoch.None) return null;
        if (!s.Config.Vms.TryGetValue(vm, out var config)) return null;
        var unnamed = v.DisksOf(vm, config with { Definition = last.Definition }).Except(v.DisksOf(vm, config));
        return unnamed.IsEmpty ? null : new(vm, $"it last wrote to {unnamed} on {v.Self}, which its definition does not name");
    }

    public static VmDisksChanged? Change(ClusterState s, View v, in SeenVm own, LiveDisks live)
    {
        var (vm, state, config) = (own.Vm, own.State, own.Config!);
        if (state.Writes is null && live.Definition == config.Definition) return null;
        var configured = v.DisksOf(vm, config);
        var (before, now) = (state.Writes ?? configured, v.DisksOf(vm, config with { Definition = live.Definition }));
        var file = state.File ?? new FileDefinition(OlderDefinitions.DigestOf(config), configured);
        if (now.Equals(before)) return ReadOnlyChange(own, live, new(vm, state.Epoch, live.Definition, now, file, []));
        // A disk that was only detached is as new as it can be, and free for others.
        var left = now.Except(before).IsEmpty ? DiskSet.Empty : before.Except(now);
        ImmutableArray<ReplacedDisk> replaced =
            [.. left.Names.Select(disk => new ReplacedDisk(disk, vm, state.File?.Disks.Has(disk) != false))];
        return new(vm, state.Epoch, live.Definition, now, file.Disks.Equals(now) ? null : file, replaced);
    }

    /// <summary>
    /// The VM writes to the same disks, and reads others: its backing chain is shorter, or it has another read-only disk.
    /// </summary>
    private static VmDisksChanged? ReadOnlyChange(in SeenVm own, LiveDisks live, VmDisksChanged change)
    {
        // Otherwise the difference may come from a newer file, which the process does not know yet.
        var runsAsDefined = own.State is { Active: true, Writes: null, StartedWith: null } && live.BasedOn == own.Config!.Definition;
        return runsAsDefined ? change : null;
    }
}
