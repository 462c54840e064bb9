using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// A VM with two local disks that Proxmox VE replicates. The order of a run is that of pve-guest-common's Replication.pm: it asks the
/// target once, takes a snapshot of each disk, and sends one disk after the other, overwriting whatever the target has.
/// </summary>
public sealed class SimReplication
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Interval = TimeSpan.FromSeconds(10);

    private readonly WorldModel _world;
    private readonly Dictionary<SimMember, SimPool> _pools;
    private (SimMember Host, BootId Boot)? _lock;

    /// <summary>It begins on the first host, with complete replicas on up to two others.</summary>
    public SimReplication(WorldModel world, VmName vm)
    {
        (_world, Vm, Home, Audit) = (world, vm, world.Hosts[0], new(world, this));
        _pools = world.Hosts.ToDictionary(host => host, _ => new SimPool());
        Jobs = [.. world.Hosts.Skip(1).Take(2).Select((host, i) => new SimJob($"100-{i}") { Target = host })];
        foreach (var host in world.Hosts.Take(3)) Array.Fill(PoolOf(host).Disks, SimVolume.Empty.With(SnapshotNow("100-0")));
        world.Time.After(Second, Tick);
    }

    /// <summary>The VM.</summary>
    public VmName Vm { get; }

    /// <summary>The host with its configuration. Proxmox VE starts it nowhere else.</summary>
    public SimMember Home { get; private set; }

    /// <summary>Its jobs.</summary>
    public List<SimJob> Jobs { get; }

    /// <summary>A run fails when it has sent so many disks; null = it does not.</summary>
    public int? FailsAfter { get; set; }

    /// <summary>Whether a run has sent one disk, and not yet the other.</summary>
    public bool IsBetweenDisks { get; private set; }

    internal AuditReplication Audit { get; }

    /// <summary>Whether a run holds the VM's migration lock.</summary>
    internal bool IsLocked => _lock is var (host, boot) && host == Home && host.Machine.Powered && host.Machine.Boot == boot;

    /// <summary>A host's pool.</summary>
    public SimPool PoolOf(SimMember host) => _pools[host];

    /// <summary>Whether the VM is replicated, and Proxmox VE would not start it on this host.</summary>
    public static bool IsElsewhere(WorldModel world, VmName vm, SimMember host) => Of(world, vm) is { } it && it.Home != host;

    /// <summary>A VM's replication; null = it has none.</summary>
    public static SimReplication? Of(WorldModel world, VmName vm) => world.Storage.Replication is { } it && it.Vm == vm ? it : null;

    /// <summary>
    /// The end of <c>qm migrate</c>: the target has all data, and gets the configuration. It uses a disabled job too. False = it fails.
    /// </summary>
    internal bool Migrate(SimMember source, SimMember target, bool isByPeople)
    {
        if (source != Home || Jobs.Find(job => job.Target == target) is not { } job || FailsAfter is not null || !Reaches(source, target))
            return false;
        var snapshot = SnapshotNow(job.Id);
        for (var disk = 0; disk < 2; disk++)
            Set(target, disk, PoolOf(source).Disks[disk] = PoolOf(source).Disks[disk]!.With(snapshot), isByPeople);
        MoveHome(target);
        return true;
    }

    /// <summary>The scheduler reverses the job whose target has got the VM (ReplicationState.pm).</summary>
    internal void MoveHome(SimMember to)
    {
        foreach (var job in Jobs) (job.Target, job.Failure) = (job.Target == to ? Home : job.Target, null);
        (Home, _lock) = (to, null);
    }

    /// <summary>Replaces a volume, and checks that no write has gone for good.</summary>
    internal void Set(SimMember host, int disk, SimVolume volume, bool isByPeople = false)
    {
        var old = PoolOf(host).Disks[disk];
        PoolOf(host).Disks[disk] = volume;
        if (isByPeople) Audit.GiveUp(old);
        else if (old is not null) Audit.Overwritten(host, disk, old);
    }

    internal bool Reaches(SimMember from, SimMember to) => to.Machine is { Runs: true, Booted: true } && _world.Network.Linked(from, to);

    private ReplicaSnapshot SnapshotNow(string job) => new($"__replicate_{job}_{_world.Wall.ToUnixTimeSeconds()}__", _world.Wall);

    private void Tick()
    {
        _world.Time.After(Second, Tick);
        if (Home.Machine is not { Runs: true, Booted: true }) return;
        if (Home.Hypervisor.ProcessOf(Vm) is { Guest.IsExecuting: true }) Write(Home);
        Audit.Tick();
        if (!IsLocked && Jobs.Find(job => job.IsEnabled && _world.Time.Now >= job.Due) is { } due) Run(due);
    }

    private void Write(SimMember host)
    {
        var disks = PoolOf(host).Disks;
        for (var disk = 0; disk < 2; disk++) disks[disk] = disks[disk]! with { Writes = disks[disk]!.Writes.Add(_world.Wall) };
        Audit.Wrote(host);
    }

    private void Run(SimJob job)
    {
        var (source, target, snapshot, isByPeople) = (Home, job.Target, SnapshotNow(job.Id), job.ByPeopleFor is not null);
        var sent = Array.ConvertAll(PoolOf(source).Disks, disk => disk!.With(snapshot));
        (_lock, job.Due) = ((source, source.Machine.Boot), _world.Time.Now + Interval);
        Send(0);

        void Send(int disk) => source.Hypervisor.Later(Second / 2, () =>
        {
            // A migration would have waited for the lock.
            if (Home != source) return;
            job.Failure = !Reaches(source, target) || FailsAfter == disk ? "the connection is broken" : null;
            if (job.Failure is null) Set(target, disk, sent[disk], isByPeople);
            IsBetweenDisks = disk == 0 && job.Failure is null;
            if (IsBetweenDisks)
            {
                Send(1);
                return;
            }
            _lock = null;
            for (var each = 0; each < 2 && job.Failure is null; each++)
                PoolOf(source).Disks[each] = sent[each] with { Writes = PoolOf(source).Disks[each]!.Writes };
        });
    }
}

/// <summary>A replication job.</summary>
public sealed class SimJob(string id)
{
    /// <summary>Its name.</summary>
    public string Id => id;

    /// <summary>Where it sends to.</summary>
    public required SimMember Target { get; set; }

    /// <summary>Whether it runs.</summary>
    public bool IsEnabled { get; private set; } = true;

    /// <summary>For how many seconds ActorHa could have undone that a person has enabled it; null = it answers for the job.</summary>
    internal int? ByPeopleFor { get; set; }

    internal Instant Due { get; set; }

    internal string? Failure { get; set; }

    /// <summary>Enables or disables it.</summary>
    public void Switch(bool on, bool isByPeople)
    {
        if (on != IsEnabled) (IsEnabled, ByPeopleFor, Due) = (on, isByPeople ? 0 : null, default);
    }
}

/// <summary>What one host has of the VM.</summary>
public sealed class SimPool
{
    /// <summary>Its two disks; null = missing.</summary>
    public SimVolume?[] Disks { get; } = new SimVolume?[2];

    /// <summary>The copies that were kept, by name.</summary>
    public SortedDictionary<string, SimVolume?[]> Kept { get; } = new(StringComparer.Ordinal);

    /// <summary>It has no room for a replica beside a kept copy.</summary>
    public bool IsSmall { get; set; }

    internal ReplicaSnapshot? Common => ReplicaSnapshot.NewestCommon([.. Disks.Select(disk => disk?.Snapshots.Keys.ToList() ?? [])]);
}

/// <summary>A volume's contents: the times of the writes that it has, now and in each snapshot.</summary>
public sealed record SimVolume(
    ImmutableSortedSet<DateTimeOffset> Writes, ImmutableDictionary<ReplicaSnapshot, ImmutableSortedSet<DateTimeOffset>> Snapshots)
{
    internal static readonly SimVolume Empty = new([], ImmutableDictionary<ReplicaSnapshot, ImmutableSortedSet<DateTimeOffset>>.Empty);

    internal SimVolume With(ReplicaSnapshot snapshot) => this with { Snapshots = Snapshots.SetItem(snapshot, Writes) };

    internal SimVolume RolledBack(ReplicaSnapshot to) =>
        new(Snapshots[to], Snapshots.RemoveRange(Snapshots.Keys.Where(snapshot => snapshot.TakenAt > to.TakenAt)));
}
