namespace ActorHa.Core;

/// <summary>How a live migration ends: with the hand-over, or without it.</summary>
internal static class MigrationEnd
{
    /// <summary>Whether the source can no longer have run the guest since a complete copy on the target was made.</summary>
    public static bool MayHandOver(ClusterState s, VmOperation operation)
    {
        if (operation is not { IsEnding: false, Migration: { Failure: null } m }) return false;
        if (m.Phase == MigrationPhase.Sent) return true;
        if (m.Phase != MigrationPhase.Sending || !s.IsOver(operation.Host, operation.Incarnation)) return false;
        // libvirt resumes the source by itself if the target's last answer is lost: a paused copy there may be out of date.
        return m.SourceWaits || m.IsCommittedByHypervisor;
    }

    /// <summary>The end of a migration whose source cannot say where the guest has gone.</summary>
    public static Decision AfterLoss(ClusterState s, in SeenVm found, string because)
    {
        var end = Record(s, found.Vm, because);
        return end with { Events = [.. end.Events, .. OutsideRules.AfterLoss(found, found.State.Operation!)] };
    }

    /// <summary>The entry after which nobody works on the migration. It settles the move that was ordered.</summary>
    public static Decision Record(ClusterState s, VmName vm, string because)
    {
        var (state, migration) = (s.Vm(vm), s.Vm(vm).Operation!.Migration);
        List<Event> events = [new VmMigrationEnded(vm), Searches.AfterMigration(s, vm)];
        if (migration is not { IsOurs: true } || state.Move?.Index != migration.Id || state.MoveTo is null)
            return Decision.Record("migration-end", because, events);
        if (migration.Failure is not { } failure)
            return Decision.Record("migration-end", because, [.. events, new VmMoveDropped(vm, "its migration is over")]);
        var outcome = MoveRules.GiveUp(s, vm, failure, migration.IsImpossible);
        return Decision.Record("migration-end", outcome.Because, [.. events, .. outcome.Events]);
    }
}
