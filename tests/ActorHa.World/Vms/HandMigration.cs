using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What becomes of a migration.</summary>
public enum MigrationEnd
{
    /// <summary>The destination goes on, the source's process ends.</summary>
    Succeeds,

    /// <summary>The destination's process ends, the source goes on.</summary>
    Fails,

    /// <summary>The destination waits for what never comes; the source goes on.</summary>
    Hangs,

    /// <summary>The destination goes on, and the source's process, which runs no more, stays for a while.</summary>
    HalfSucceeds,
}

/// <summary>
/// Somebody migrates a running VM past ActorHa (<c>virsh migrate --live</c>, <c>qm migrate --online</c>, QMP's <c>migrate</c>): a
/// process of the destination appears and waits (QEMU's <c>-incoming</c>), what marks the VM's ownership goes along where the
/// hypervisor keeps it with the definition, and at the switch-over one of the two goes on. A destination that is killed
/// before costs nothing: QEMU's source resumes. As with each copy by hand, it is not our act; to start another beside it, once it is known, is.
/// </summary>
public static class HandMigration
{
    /// <summary>How long a source's process stays that has handed its VM over.</summary>
    private static readonly TimeSpan Lingers = TimeSpan.FromSeconds(5);

    /// <summary>Begins one, where the VM runs on the source and not on the destination.</summary>
    /// <param name="source">Where it runs.</param>
    /// <param name="destination">Where it shall go.</param>
    /// <param name="vm">Which.</param>
    /// <param name="takes">Until the switch-over.</param>
    /// <param name="end">What becomes of it.</param>
    /// <param name="marked">The mark of its ownership goes along.</param>
    public static void Begin(WorldModel world, SimMember source, SimMember destination, VmName vm, TimeSpan takes, MigrationEnd end, bool marked)
    {
        if (SimReplication.Of(world, vm) is not null || world.IsContainer(vm)) return;
        // libvirt runs one migration of a domain at a time.
        if (world.Outside.IsTaking(source, vm)) return;
        if (source.Machine.Processes.Exists(p => p.Vm == vm && p.Guest is not { BlockJob: "", IsExecuting: true, IsMigrating: false }))
            return;
        if (!destination.Machine.Runs || !source.Machine.Runs || source.Machine.Processes.Find(p => p.Vm == vm) is not { } from || destination.Machine.Processes.Exists(p => p.Vm == vm)) return;
        var to = destination.Machine.Spawn(vm, marked ? from.Epoch : null, byHand: true, disks: from.Guest.Disks);
        to.Guest.CameByMigration = true;
        to.Guest.AwaitsHandMigration = true;
        if (end == MigrationEnd.Hangs) return;
        world.Time.After(takes, () => source.Machine.OnRunning(() => destination.Machine.OnRunning(() =>
        {
            // Killed meanwhile: the source goes on.
            if (!destination.Machine.Has(to)) return;
            // Its source is gone, or it fails: what waits has nothing to go on with.
            if (end == MigrationEnd.Fails || !source.Machine.Has(from)) { Vanish(world, destination, to); return; }
            world.Say("hand", $"{vm} has been migrated from {source.Name} to {destination.Name}");
            from.Guest.HasMoved = true;
            to.Guest.AwaitsHandMigration = false;
            world.Audit.SingleWriter.Migrated(source, from, destination, to);
            if (end == MigrationEnd.Succeeds) Leave(world, source, from);
            else world.Time.After(Lingers, () => source.Machine.OnRunning(() => Leave(world, source, from)));
        })));
    }

    /// <summary>An agent that has adopted it, after a search or a restore, notices.</summary>
    private static void Vanish(WorldModel world, SimMember host, SimProcess process)
    {
        if (!Responsibility.IsTheOwners(world.Journal.State, host.Name, process))
        {
            host.Machine.End(process.Vm);
            return;
        }
        world.Audit.Counts.Departures++;
        WorldModel.EndVm(host, process, byGuest: false);
    }

    private static void Leave(WorldModel world, SimMember source, SimProcess process)
    {
        if (!source.Machine.Has(process)) return;
        world.Audit.Counts.Departures++;
        WorldModel.EndVm(source, process, byGuest: false);
    }
}
