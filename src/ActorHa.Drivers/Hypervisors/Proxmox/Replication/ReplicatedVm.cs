using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Storage.Zfs;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>A volume that a job sends.</summary>
/// <param name="Pool">The dataset of its storage.</param>
/// <param name="Name">The volume's name there.</param>
internal sealed record ReplicatedDisk(string Pool, string Name)
{
    /// <summary>Whether its storage reserves no space for it.</summary>
    internal bool IsSparse { get; init; }

    /// <summary>Whether it is a container's file system.</summary>
    internal bool IsFileSystem => Name.StartsWith("subvol-", StringComparison.Ordinal);

    internal string Dataset => $"{Pool}/{Name}";

    /// <summary>The volume of a drive on a ZFS storage.</summary>
    internal static ReplicatedDisk Of(ProxmoxDrive drive, ProxmoxStorage storage) =>
        new(storage.ZfsPool!, ProxmoxVolume.NameOf(drive.Volume)) { IsSparse = storage.IsSparse };

    /// <summary>This host's copy; null = it has none.</summary>
    internal ZfsVolume? In(ZfsPools zfs) => zfs.Find(Pool)?.Volumes.FirstOrDefault(volume => volume.Name == Name);
}

/// <summary>One VM's replicated disks and replication jobs, read from the cluster file system.</summary>
internal sealed class ReplicatedVm
{
    private readonly ProxmoxClusterFiles _files;
    private readonly List<string> _unreplicated = [];

    /// <exception cref="IOException">The cluster's files cannot be read.</exception>
    internal ReplicatedVm(string id, VmFile file, ProxmoxClusterFiles files)
    {
        (Id, File, _files, Home, Jobs) = (id, file, files, files.NodeOf(file.Node), files.JobsOf(id));
        var storages = files.Storages();
        _unreplicated.AddRange(file.Ties(storages));
        HasSharedDisks = file.Folders.Any(folder => ProxmoxDisks.IsShared(folder, storages)) || file.SharedEntries(storages).Any();
        foreach (var drive in file.AllDrives.Where(drive => drive.IsWritable))
        {
            var storage = storages.GetValueOrDefault(drive.Storage ?? "");
            if (ProxmoxDisks.IsShared(drive, storages)) HasSharedDisks = true;
            else if (ProxmoxVolume.WhyNotReplicated(id, drive.Value, storage) is { } why) _unreplicated.Add($"{drive.Label} {why}");
            else Add(drive, storage!);
        }

        Named = [.. NamedVolume.In(id, file, storages)];
        Volumes = [.. Disks.Concat(Named.Select(named => named.Volume)).DistinctBy(volume => volume.Dataset)];

        if (file.AllDrives.FirstOrDefault(drive => drive.IsCloudInit) is not { } image) return;
        if (storages.GetValueOrDefault(image.Storage ?? "")?.ZfsPool is { } pool) CloudInit = new(pool, ProxmoxVolume.NameOf(image.Volume));
    }

    internal string Id { get; }

    internal VmFile File { get; }

    /// <summary>Proxmox's name of the node that has it.</summary>
    internal string Home { get; }

    internal List<ProxmoxReplicationJob> Jobs { get; }

    /// <summary>The disks that it writes to and that a job would send.</summary>
    internal List<ReplicatedDisk> Disks { get; } = [];

    /// <summary>All volumes that a job sends: also detached disks, saved memory, and disks that only a snapshot has.</summary>
    internal List<ReplicatedDisk> Volumes { get; }

    /// <summary>The lines of its file that name those volumes.</summary>
    internal List<NamedVolume> Named { get; }

    /// <summary>The VM's cloud-init image, if it is on ZFS. No job sends it, because Proxmox rewrites it at each start.</summary>
    internal ReplicatedDisk? CloudInit { get; }

    /// <summary>See <see cref="ReplicationFacts.Immovable"/>.</summary>
    internal string? Immovable { get; private set; }

    internal bool HasSharedDisks { get; }

    internal bool HasLocalDisks => Disks.Count + _unreplicated.Count > 0;

    /// <summary>See <see cref="ReplicationFacts.Unreplicated"/>.</summary>
    internal string? Unreplicated => _unreplicated.Count == 0 ? null : string.Join("; ", _unreplicated);

    /// <summary>Where a job sends to; null = nowhere.</summary>
    internal MemberName? TargetOf(ProxmoxReplicationJob job) => job.TargetFrom(Home) is { } node ? _files.MemberOf(node) : null;

    /// <summary>Whether it has local disks, and a job would send all of them to this host.</summary>
    internal bool IsSentTo(MemberName host) => Disks.Count > 0 && Unreplicated is null && Jobs.Exists(job => TargetOf(job) == host);

    /// <summary>Null if that host has the configuration; otherwise says which has.</summary>
    internal string? WhyNotOn(MemberName? host) => File.Node == host ? null : $"Proxmox has VM {Id} on {File.Node}, not on {host}";

    /// <summary>Why its local disks rule out a migration to this host; null = they do not.</summary>
    internal string? WhyNotMigrate(MemberName host) =>
        HasLocalDisks && !IsSentTo(host) ? ProxmoxDisks.WhyLocal(Id, File, _files) : null;

    /// <summary>What the guest does with a dataset; null = no job sends it.</summary>
    internal VolumeRole? RoleOf(string dataset)
    {
        if (Disks.Exists(disk => disk.Dataset == dataset)) return VolumeRole.Written;
        var lines = Named.FindAll(named => named.Volume.Dataset == dataset);
        if (lines.Count == 0) return null;
        return lines.Exists(line => line.IsDetached) ? VolumeRole.Detached : VolumeRole.Other;
    }

    /// <summary>
    /// See <see cref="ReplicationFacts.Snapshot"/>. The guest starts without its other volumes, so they count only if they have a snapshot
    /// in common with its disks.
    /// </summary>
    internal ReplicaSnapshot? CommonSnapshot(ZfsPools zfs)
    {
        var counted = Disks.ConvertAll(disk => RunsOn(disk.In(zfs)));
        if (counted.Count == 0) return null;
        foreach (var runs in Volumes.Except(Disks).Select(volume => RunsOn(volume.In(zfs))))
            if (ReplicaSnapshot.NewestCommon([.. counted, runs]) is not null) counted.Add(runs);
        return ReplicaSnapshot.NewestCommon(counted);
    }

    /// <summary>Its pools on a host, and that host's others that work, because its disks may have changed their storage since.</summary>
    internal List<ZfsPool> PoolsIn(ZfsPools zfs, MemberName host)
    {
        var own = Disks.Select(disk => disk.Pool).Distinct().ToList();
        return [.. own.Select(zfs.Find).Concat(_files.ZfsPoolsOf(host).Except(own).Select(zfs.FindIfWorking)).OfType<ZfsPool>()];
    }

    /// <summary>The volumes in those pools that have its ID, whether its file names them or not.</summary>
    internal List<ZfsVolume> OwnedIn(ZfsPools zfs, MemberName host) =>
        [.. PoolsIn(zfs, host).SelectMany(pool => pool.Volumes).Where(volume => ProxmoxVolume.BelongsTo(Id, volume.Name))];

    internal bool IsCloudInit(ZfsVolume volume) => volume.Name == $"vm-{Id}-cloudinit";

    /// <summary>The snapshots that its jobs have made of a volume, the newest last.</summary>
    internal List<ReplicaSnapshot> RunsOn(ZfsVolume? volume) => [.. (volume?.Snapshots ?? []).Select(SnapshotOf).OfType<ReplicaSnapshot>()];

    /// <summary>Whether any disk on this host has a snapshot of a later run.</summary>
    internal bool HasSnapshotAfter(ReplicaSnapshot snapshot, ZfsPools zfs) =>
        Disks.Exists(disk => RunsOn(disk.In(zfs)) is [.., var last] && last != snapshot);

    private void Add(ProxmoxDrive drive, ProxmoxStorage storage)
    {
        Disks.Add(ReplicatedDisk.Of(drive, storage));
        if (ProxmoxVolume.WhyNotMigrated(drive.Volume) is { } why) Immovable ??= $"{drive.Label} {why}";
    }

    private ReplicaSnapshot? SnapshotOf(string name) => ProxmoxReplicationJob.SnapshotOf(Id, name);
}
