using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Proxmox.Replication;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>The parameters of one start of a Proxmox guest.</summary>
/// <param name="Id">The VM's number.</param>
/// <param name="ClearHosts">See <see cref="Ports.StartOrder.ClearHosts"/>.</param>
/// <param name="Run"><c>qm start ID</c> with these arguments; null, or its error.</param>
/// <param name="Cancel">Checked before each step.</param>
internal sealed record ProxmoxStartRequest(
    string Id, IReadOnlySet<MemberName>? ClearHosts, Func<string[], string?> Run, CancellationToken Cancel)
{
    /// <summary>See <see cref="Ports.StartOrder.RestoresMemory"/>.</summary>
    internal bool RestoresMemory { get; init; }
}

/// <summary>
/// Starts a VM, whichever node has its configuration. If that node is proven off, the VM starts at once from its directory, as in Proxmox's
/// own migrations, and <see cref="VmConfigRelocator"/> moves the file later. Otherwise, or if that fails, the file is moved first.
/// </summary>
/// <remarks>Blocks: <see cref="DelegatedStart"/> gives it a thread.</remarks>
internal sealed class ProxmoxVmStarter(
    ProxmoxClusterFiles files,
    ProxmoxVmIdMap numbers,
    HostFenceStates hosts,
    MemberName self,
    VmConfigRelocator relocator,
    ProxmoxQuorumControl quorum,
    ProxmoxLocks locks,
    SavedMemoryGuard memory,
    ProxmoxVmNetwork network,
    Action<string> log)
{
    /// <summary>Carries out an order; null when the VM was started, else why not.</summary>
    internal StartRefusal? Start(ProxmoxStartRequest start)
    {
        var id = start.Id;
        if (files.Find(id) is not { } file) return new StartRefusal($"Proxmox has no configuration of VM {id}");
        if (locks.AwaitIdle(id, file, start.Cancel) is { } busy) return busy;
        if (WhyNever(id, file) is { } never) return new StartRefusal(never);
        if (file.Node == self) return MoveHereAndStart(start, self);
        if (WhyNotFetch(start, file) is { } refused) return refused;

        var startsInPlace = hosts.IsProvenOff(file.Node) && MayStartInPlace(id, file);
        if (!startsInPlace) return MoveHereAndStart(start, file.Node);
        if (quorum.Ensure(start.Cancel) is { } noQuorum) return noQuorum;
        var why = relocator.WhileReading(() => start.Run(["--migratedfrom", files.NodeOf(file.Node)]));
        if (why is null)
        {
            relocator.RequestMove(id, file.Node);
            return null;
        }

        log($"VM {id} could not be started from {file.Node}'s folder ({why}): its configuration is moved first");
        return MoveHereAndStart(start, file.Node);
    }

    /// <summary>Refuses a configuration that is another guest's; null where it is the VM's, or that is not known.</summary>
    internal StartRefusal? WhyOther(string id, VmFile? file) => numbers.IsOther(id, file)
        ? new StartRefusal($"Proxmox's VM {id} is now another guest: it has another {files.Kind.KnownBy}") { IsBlocked = true }
        : null;

    /// <summary>An obstacle to the start that only an operator can remove; null if there is none.</summary>
    internal string? WhyNever(string id, VmFile file)
    {
        if (files.IsUnderOwnHa(id)) return $"Proxmox's own HA manages VM {id}, too: ha-manager remove {file.Kind.ResourceOf(id)}";
        if (file.IsTemplate) return $"Proxmox has VM {id} as a template: it never runs";
        if (!hosts.Has(file.Node))
            return $"Proxmox has VM {id} on {file.Node}, which is not a host of this cluster: "
                + $"move it to one ({file.Kind.Program} migrate {id})";
        return file.Lock is { } held && ProxmoxLocks.NeedsAPerson(held) ? ProxmoxLocks.UnlockAdvice(id, file) : null;
    }

    /// <summary>Why a VM may not be taken from the node that has its configuration; null where it may.</summary>
    private StartRefusal? WhyNotFetch(ProxmoxStartRequest start, VmFile file)
    {
        var (id, from) = (start.Id, file.Node);
        if (WhyOther(id, file) is { } other) return other;
        if (WhyNever(id, file) is { } never) return new StartRefusal(never);
        var mayRunThere = !hosts.IsProvenOff(from) && start.ClearHosts?.Contains(from) == false;
        if (mayRunThere)
            return new StartRefusal($"Proxmox has VM {id} on {from}, where it may be running") { MayHaveMoved = true };
        // The configuration of a replicated VM comes by a takeover or a migration, which the start waits for.
        if (ProxmoxDisks.WhyLocal(id, file, files) is { Length: > 0 } local)
            return new($"VM {id} cannot leave {from}: {local}") { IsBlocked = new ReplicatedVm(id, file, files).IsSentTo(self) };
        if (hosts.IsProvenOff(from)) return WhyMigrationMayLive(start, file);
        // A worker on that node can be seen only there.
        return file.Lock is not null ? ProxmoxLocks.HeldElsewhere(id, file, from) : null;
    }

    /// <summary>
    /// Refuses the start while a migration may be running. The file does not name the migration's other node, and only the source has its
    /// task. So any running host may be involved until it has scanned for the VM.
    /// </summary>
    private StartRefusal? WhyMigrationMayLive(ProxmoxStartRequest start, VmFile file)
    {
        if (!file.IsMigrating) return null;
        var unclear = hosts.LivingOthers.FindAll(host => start.ClearHosts?.Contains(host) != true);
        if (unclear.Count == 0) return null;
        if (start.ClearHosts is null) return ProxmoxLocks.HeldElsewhere(start.Id, file, unclear[0]);
        var why = $"Proxmox has locked VM {start.Id} (migrate): it may be running on {string.Join(" or ", unclear)}";
        return new StartRefusal(why) { MayHaveMoved = true };
    }

    /// <summary>A start with <c>--migratedfrom</c> does not write the cloud-init image, which a local storage then lacks.</summary>
    private bool MayStartInPlace(string id, VmFile file)
    {
        if (!file.MayStartInPlace) return false;
        if (file.AllDrives.Any(d => d.IsCloudInit && !ProxmoxDisks.IsShared(d, files.Storages()))) return false;
        return !network.NeedsOrdinaryStart(id, file);
    }

    private StartRefusal? MoveHereAndStart(ProxmoxStartRequest start, MemberName from)
    {
        var id = start.Id;
        StartRefusal? WhyNot(VmFile now)
        {
            from = now.Node;
            return WhyNotFetch(start, now);
        }

        if (relocator.MoveHere(id, WhyNot, start.Cancel) is { } stays) return stays;
        if (from != self) network.Fetched(id);
        if (files.Find(id) is not { } file || file.Node != self)
            return new StartRefusal($"the configuration of VM {id} has just left {self}") { MayHaveMoved = true };
        // Check the identity again: the start may have waited for a task that created another guest under this ID.
        if (WhyOther(id, file) is { } other) return other;
        // qm start itself removes the lock of a hibernated VM.
        if (file is { Lock: { } held, IsHibernated: false } && Unlock(start, file, held, from) is { } locked) return locked;
        if (memory.Prepare(id, file, start.RestoresMemory) is { } outdated) return outdated;
        network.AwaitFirewall(id, file, start.Cancel);
        if (start.Cancel.IsCancellationRequested) return StartRefusal.Cancelled;

        var why = start.Run([]);
        if (why is null) return null;
        // Quorum may have been lost, or a task may have taken the VM, while qm was loading.
        if (!files.HasQuorum) return quorum.Ensure(start.Cancel) ?? new StartRefusal(why) { IsBlocked = true };
        return new StartRefusal(why) { IsBlocked = ProxmoxLocks.SaysLocked(why) };
    }

    private StartRefusal? Unlock(ProxmoxStartRequest start, VmFile file, string held, MemberName from)
    {
        // The file had no lock just before it was moved, so a task on that node has just begun.
        if (from != self && !hosts.IsProvenOff(from))
            return new StartRefusal($"{from} locked VM {start.Id} ({held}) while its configuration was moved") { MayHaveMoved = true };
        return WhyMigrationMayLive(start, file) ?? locks.Remove(start.Id, file, from);
    }
}
