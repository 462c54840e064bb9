using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// A VM with two local disks that Proxmox VE replicates. The order of a run is that of pve-guest-common's Replication.pm: it asks the
/// target once, takes a snapshot of each disk, and sends one disk after the other, overwriting whatever the target has.
/// </summary>
public sealed class SimReplication
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>Proxmox VE's pause after a failed run is longer than the bound of a short schedule.</summary>
    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(60);

    private readonly WorldModel _world;
    private readonly Dictionary<SimMember, SimPool> _pools;
    private readonly HashSet<VmName> _names;

    /// <summary>Each host's <c>pve-replication-state.json</c>.</summary>
    private readonly Dictionary<(SimMember From, SimMember To), DateTimeOffset> _lastRuns = [];

    private SimMember _home;
    private string? _definition;
    private (SimMember Host, BootId Boot)? _lock;
    private long _ticks;
    private int _holds;
    private int _volumes;

    /// <summary>It begins on its home, with complete replicas on up to two others.</summary>
    internal SimReplication(WorldModel world, VmName vm, int id, SimMember home)
    {
        (_world, Vm, _names, _home, Audit) = (world, vm, [vm], home, new(world, this));
        _pools = world.Hosts.ToDictionary(host => host, _ => new SimPool());
        Jobs = [.. world.Hosts.Remove(home).Take(2).Select((host, i) => new SimJob($"{id}-{i}", Zfs.Files) { Target = host })];
        foreach (var host in world.Hosts.Take(3)) Array.Fill(PoolOf(host).Disks, SimVolume.Empty.With(SnapshotNow(Jobs[0])));
        world.Time.After(Second, Tick);
    }

    /// <summary>Its newest name in ActorHa's configuration.</summary>
    public VmName Vm { get; private set; }

    /// <summary>The host with its configuration, by the files of the hosts that are up. Proxmox VE starts it nowhere else.</summary>
    public SimMember Home
    {
        get
        {
            Zfs.Files.Merge();
            return _home;
        }
    }

    /// <summary>Its jobs.</summary>
    public List<SimJob> Jobs { get; }

    /// <summary>A run fails when it has sent so many disks; null = it does not.</summary>
    public int? FailsAfter { get; set; }

    /// <summary>Whether a run has sent one disk, and not yet the other.</summary>
    public bool IsBetweenDisks { get; private set; }

    /// <summary>How many writes the guest has completed, on whichever host.</summary>
    public int Writes { get; private set; }

    internal ReplicationAudit Audit { get; }

    /// <summary>Its definition, also while it is released; null until it was configured.</summary>
    internal string? Definition => _definition;

    internal SimZfs Zfs => _world.Storage.Zfs;

    /// <summary>Whether a run holds the VM's migration lock.</summary>
    internal bool IsLocked => _lock is var (host, boot) && host == Home && host.Machine.Powered && host.Machine.Boot == boot;

    /// <summary>What a host has of it.</summary>
    public SimPool PoolOf(SimMember host) => _pools[host];

    /// <summary>Whether the VM is replicated, and Proxmox VE would not start it on this host.</summary>
    public static bool IsElsewhere(WorldModel world, VmName vm, SimMember host) => Of(world, vm) is { } it && it.Home != host;

    /// <summary>A VM's replication; null = it has none.</summary>
    public static SimReplication? Of(WorldModel world, VmName vm) => world.Storage.Zfs.Guests.Find(guest => guest._names.Contains(vm));

    /// <summary>A person moves the configuration file, and thereby accepts the loss of whatever that host's disks lack.</summary>
    public void MoveByHand(SimMember to)
    {
        Audit.MovedByHand();
        _world.Audit.Choices.Overruled(Vm);
        // ActorHa could not have disabled them.
        foreach (var job in Jobs.Where(job => job.IsEnabled)) job.ByPeopleFor = 0;
        MoveHome(to);
    }

    /// <summary>Just after a run, the guest gets a disk that no other host has yet. Its second disk stands for that.</summary>
    public void AddDisk()
    {
        foreach (var job in Jobs) job.Due = _world.Time.Now + Zfs.Interval;
        // Other copies with writes of their own stay as they are.
        var current = PoolOf(Home).Disks[1];
        foreach (var pool in Jobs.Select(job => PoolOf(job.Target)))
            if (!IsLocked && pool.Hold is null && current is not null && pool.Disks[1]?.Writes.IsSubsetOf(current.Writes) == true)
                (pool.Disks[1], pool.LacksADiskSince) = (null, _world.Time.Now);
    }

    /// <summary>The guest is new, and has the ID of a destroyed one.</summary>
    public void ReuseId()
    {
        Array.Fill(PoolOf(Home).Disks, SimVolume.Empty with { Number = ++_volumes });
        foreach (var job in Jobs) LeaveForeign(job.Target);
    }

    /// <summary>In the place of its replica, a host has that of a destroyed guest, which was sent five minutes ago.</summary>
    public void LeaveForeign(SimMember host)
    {
        var sent = _world.Wall - TimeSpan.FromMinutes(5);
        var snapshot = new SimSnapshot(new($"__replicate_{Jobs[0].Id}_{sent.ToUnixTimeSeconds()}__", sent), Jobs[0].Id, TimeSpan.Zero);
        Array.Fill(PoolOf(host).Disks, SimVolume.Empty.With(snapshot) with { IsForeign = true, Number = ++_volumes });
    }

    /// <summary>A host's volumes of a destroyed guest are this guest's from now on.</summary>
    internal void AdoptForeign(SimMember host)
    {
        var disks = PoolOf(host).Disks;
        for (var disk = 0; disk < 2; disk++) disks[disk] = disks[disk]! with { IsForeign = false };
    }

    /// <summary>A host's disks lose all their snapshots.</summary>
    public void LoseSnapshots(SimMember host)
    {
        var disks = PoolOf(host).Disks;
        for (var disk = 0; disk < 2; disk++) disks[disk] = disks[disk] is { } volume ? volume with { Snapshots = [] } : null;
    }

    /// <summary>A person destroys a host's volumes of the guest that had its ID before, and has the jobs run now.</summary>
    public void RemoveForeign(SimMember host)
    {
        var disks = PoolOf(host).Disks;
        for (var disk = 0; disk < 2; disk++)
            if (disks[disk] is { IsForeign: true }) disks[disk] = null;
        Mend();
    }

    /// <summary>The cause of failing runs is removed, and a person has the jobs run now.</summary>
    public void Mend()
    {
        FailsAfter = null;
        foreach (var job in Jobs.Where(job => job.Failure is not null)) job.Due = default;
    }

    /// <summary>A person has all jobs run now.</summary>
    public void RunNow() => Jobs.ForEach(job => job.Due = default);

    /// <summary>
    /// A person rolls the stopped guest back, or restores it. That changes its disks, and removes the snapshots of its jobs. It fails
    /// during a run, and on disks that are held.
    /// </summary>
    internal void RollBackByHand(SimMember host)
    {
        var pool = PoolOf(host);
        if (host != Home || IsLocked || pool.Hold is not null || host.Machine.LacksPool) return;
        _world.Audit.Choices.Overruled(Vm);
        Write(host);
        LoseSnapshots(host);
    }

    /// <summary>Holds a new snapshot of a host's disks.</summary>
    internal void Hold(SimMember host)
    {
        var (pool, hold) = (PoolOf(host), ++_holds);
        pool.Hold = hold;
        for (var disk = 0; disk < 2; disk++)
            if (pool.Disks[disk] is { } volume) pool.Disks[disk] = volume with { HoldSnapshots = volume.HoldSnapshots.Add(hold) };
    }

    /// <summary>Follows a change of its name: the guest stays the same.</summary>
    internal void Configured(ClusterConfig before, ClusterConfig after)
    {
        _definition = before.Vms.GetValueOrDefault(Vm)?.Definition ?? _definition;
        if (after.Vms.ContainsKey(Vm)) return;
        foreach (var (name, config) in after.Vms)
            if (_names.Contains(name) || (config.Definition == _definition && !before.Vms.ContainsKey(name))) _names.Add(Vm = name);
    }

    /// <summary>
    /// The end of <c>qm migrate</c>: the target has all data, and gets the configuration. It uses a disabled job too. False = it fails.
    /// </summary>
    internal bool Migrate(SimMember source, SimMember target, bool isByPeople)
    {
        if (source != Home || Jobs.Find(job => job.Target == target) is not { } job || FailsAfter is not null || !Reaches(source, target))
            return false;
        if (!HavePools(source, target)) return false;
        var snapshot = SnapshotNow(job);
        for (var disk = 0; disk < 2; disk++)
        {
            var sent = PoolOf(source).Disks[disk]!.With(snapshot).Pruned(job.Id);
            if (SharesNoSnapshot(target, disk, sent)) return false;
            if (IsRefused(target, disk, sent) || !Receive(target, disk, PoolOf(source).Disks[disk] = sent, isByPeople)) return false;
        }

        _lastRuns[(target, source)] = snapshot.Snapshot.TakenAt;
        MoveHome(target);
        return true;
    }

    /// <summary>The scheduler reverses the job whose target has got the VM (ReplicationState.pm).</summary>
    internal void MoveHome(SimMember to)
    {
        Zfs.Files.Write();
        foreach (var job in Jobs) (job.Target, job.Failure) = (job.Target == to ? _home : job.Target, null);
        foreach (var job in Jobs.Where(job => job.Due > _world.Time.Now + Zfs.Interval)) job.Due = default;
        (_home, _lock) = (to, null);
    }

    /// <summary>Returns what puts its configuration and its jobs back as they are now.</summary>
    internal Action SaveFiles()
    {
        var (home, jobs) = (_home, Jobs.ConvertAll(job => job.Save()));
        return () =>
        {
            if (_home != home) (_home, _lock) = (home, null);
            jobs.ForEach(restore => restore());
        };
    }

    /// <summary>See <see cref="ReplicationJob.LastRun"/>.</summary>
    internal DateTimeOffset? LastRunOf(SimJob job, SimMember on) =>
        on == Home && _lastRuns.TryGetValue((on, job.Target), out var time) ? time : null;

    /// <summary>Replaces a volume, and checks that no write has gone for good.</summary>
    internal void Set(SimMember host, int disk, SimVolume volume, bool isByPeople = false)
    {
        var old = PoolOf(host).Disks[disk];
        PoolOf(host).Disks[disk] = volume with { Number = old?.Number ?? ++_volumes };
        if (old is not null) Audit.Overwritten(host, disk, old, isByPeople);
    }

    /// <summary>A host has done one part of a step, after which a fault may interrupt it.</summary>
    internal void Stepped(SimMember host, string part) => _world.Stepped(host, StepKind.Task, part);

    private static bool HavePools(SimMember from, SimMember to) => !from.Machine.LacksPool && !to.Machine.LacksPool;

    internal bool Reaches(SimMember from, SimMember to) => to.Machine is { Runs: true, Booted: true } && _world.Network.Linked(from, to);

    /// <summary>Runs a job. It says nothing if its host is lost meanwhile.</summary>
    internal void Run(SimJob job, Action? ended = null)
    {
        var (source, target, snapshot, isByPeople) = (Home, job.Target, SnapshotNow(job), job.ByPeopleFor is not null);
        var sent = Array.ConvertAll(PoolOf(source).Disks, disk => disk?.With(snapshot));
        (_lock, job.Due) = ((source, source.Machine.Boot), _world.Time.Now + Zfs.Interval);
        Send(0);

        void Send(int disk) => source.Hypervisor.Later(PoolOf(target).Disks[disk] is null ? Zfs.WholeVolume : Second / 2, () =>
        {
            // A migration would have waited for the lock.
            job.Failure = Home == source ? WhyNotSent(disk) : job.Failure;
            IsBetweenDisks = Home == source && disk == 0 && job.Failure is null;
            if (IsBetweenDisks) Send(1);
            else End();
        });

        string? WhyNotSent(int disk)
        {
            if (sent[disk] is not { } volume || !HavePools(source, target)) return "a volume does not exist";
            if (!Reaches(source, target) || FailsAfter == disk) return "the connection is broken";
            if (SharesNoSnapshot(target, disk, volume)) return "No common base snapshot";
            if (IsRefused(target, disk, volume)) return "the dataset is busy";
            return Receive(target, disk, volume, isByPeople) ? null : "out of space";
        }

        void End()
        {
            if (Home == source) _lock = null;
            if (Home == source && job.Failure is null) Complete();
            else job.Due = _world.Time.Now + (Zfs.Interval > ShortestPause ? Zfs.Interval : ShortestPause);
            ended?.Invoke();
        }

        void Complete()
        {
            _lastRuns[(source, target)] = snapshot.Snapshot.TakenAt;
            for (var disk = 0; disk < 2; disk++)
            {
                PoolOf(source).Disks[disk] = PoolOf(source).Disks[disk]! with { Snapshots = sent[disk]!.Pruned(job.Id).Snapshots };
                PoolOf(target).Disks[disk] = PoolOf(target).Disks[disk]?.Pruned(job.Id);
            }
        }
    }

    /// <summary>Replication.pm, <c>find_common_replication_snapshot</c>.</summary>
    private bool SharesNoSnapshot(SimMember target, int disk, SimVolume sent) =>
        PoolOf(target).Disks[disk] is { } own && own.IsForeign != sent.IsForeign;

    /// <summary>A receive destroys the snapshots that its sender lacks, and fails on a held one (OpenZFS, dmu_recv_end_check).</summary>
    private bool IsRefused(SimMember target, int disk, SimVolume sent) =>
        PoolOf(target) is { Hold: { } hold } pool
        && pool.Disks[disk]?.HoldSnapshots.Contains(hold) == true
        && !sent.HoldSnapshots.Contains(hold);

    private bool Receive(SimMember target, int disk, SimVolume volume, bool isByPeople)
    {
        var isWhole = PoolOf(target).Disks[disk] is null;
        if (isWhole) Zfs.SentWhole++;
        if (disk == 1) PoolOf(target).LacksADiskSince = null;
        var fits = !isWhole || Zfs.Free(target) > SimZfs.VolumeSize;
        if (fits) Set(target, disk, volume, isByPeople);
        else Audit.Filled(target, isByPeople);
        return fits;
    }

    private SimSnapshot SnapshotNow(SimJob job)
    {
        var error = _home.Machine.WallError;
        var now = _world.Wall + error;
        return new(new($"__replicate_{job.Id}_{now.ToUnixTimeSeconds()}__", now), job.Id, error);
    }

    private void Tick()
    {
        _world.Time.After(Second, Tick);
        if (++_ticks % 30 == 0) ForgetRunsOfOtherHosts();
        if (Home.Machine is not { Runs: true, Booted: true }) return;
        if (_names.Any(name => _home.Hypervisor.ProcessOf(name) is { Guest.IsExecuting: true })) Write(_home);
        Audit.Tick();
        if (Jobs.Find(job => job.IsEnabled && _world.Time.Now >= job.Due) is { } due && !Zfs.IsSending(_home)) Run(due);
    }

    /// <summary>ReplicationState.pm, <c>purge_old_states</c>.</summary>
    private void ForgetRunsOfOtherHosts()
    {
        foreach (var run in _lastRuns.Keys.Where(run => run.From != Home && run.From.Machine is { Runs: true, Booted: true }).ToList())
            _lastRuns.Remove(run);
    }

    private void Write(SimMember host)
    {
        var disks = PoolOf(host).Disks;
        if (disks.Contains(null)) return;
        for (var disk = 0; disk < 2; disk++) disks[disk] = disks[disk]! with { Writes = disks[disk]!.Writes.Add(_world.Wall) };
        Writes++;
        Audit.Wrote(host);
    }
}

/// <summary>A replication job.</summary>
public sealed class SimJob(string id, SimClusterFiles files)
{
    /// <summary>Its name.</summary>
    public string Id => id;

    /// <summary>Where it sends to.</summary>
    public required SimMember Target { get; set; }

    /// <summary>Whether it runs.</summary>
    public bool IsEnabled { get; private set; } = true;

    /// <summary>For how many seconds ActorHa could have undone that others have enabled it; null = it answers for the job.</summary>
    internal int? ByPeopleFor { get; set; }

    internal Instant Due { get; set; }

    internal string? Failure { get; set; }

    /// <summary>Enables or disables it.</summary>
    public void Switch(bool on, bool isByPeople)
    {
        files.Merge();
        if (on == IsEnabled) return;
        files.Write();
        (IsEnabled, ByPeopleFor, Due) = (on, isByPeople ? 0 : null, default);
    }

    /// <summary>Returns what puts it back as it is now. An agent needs as long to notice that as for a person's change.</summary>
    internal Action Save()
    {
        var saved = (Target, IsEnabled);
        return () =>
        {
            if ((Target, IsEnabled) == saved) return;
            (Target, IsEnabled) = saved;
            (ByPeopleFor, Failure, Due) = (0, null, default);
        };
    }
}
