using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// I8 for a replicated VM, by its disks' contents: it never starts on older data than the journal says, never beyond its bound without an
/// operator, and no write is destroyed unless it was kept or given up.
/// </summary>
internal sealed class ReplicationAudit(WorldModel world, SimReplication replication) : GuaranteeAudit(world, "I8")
{
    /// <summary>Within so many seconds a working agent disables a job that a person has enabled too soon.</summary>
    private const int NoticesWithin = 20;

    private readonly HashSet<string> _givenUp = [];

    /// <summary>The times of the failovers whose stated loss was within the bound.</summary>
    private readonly List<DateTimeOffset> _withinBound = [];

    private readonly HashSet<DateTimeOffset> _gone = [];
    private readonly List<VmSourceChanged> _stated = [];

    /// <summary>For how many seconds on end each host's agent could have held its outdated disks, until that was long enough.</summary>
    private readonly Dictionary<SimMember, int> _couldHoldFor = [];

    private readonly SeenClockErrors _seenClocks = new(world, replication);
    private ImmutableSortedSet<DateTimeOffset> _newest = [];
    private ClusterConfig _config = ClusterConfig.None;
    private bool _isAccepted;

    /// <summary>A source has vouched for the guest's volumes since it was last added to the configuration.</summary>
    private bool _isVouched;

    private bool _hasChosenUnvouched;

    /// <summary>The unknown clock error in the snapshot of the last takeover, which a run may replace before the VM starts.</summary>
    private TimeSpan? _takenOverAhead;

    /// <summary>A person has moved the configuration, and the journal does not name that host as the source yet.</summary>
    private bool _isMovedByHand;

    public void Committed(JournalEntry entry)
    {
        foreach (var applied in entry.Events.OfType<ConfigurationApplied>()) Follow(applied.Config);
        var isChoice = entry.Command == "use copy" && entry.Events.OfType<VmWanted>().Any(e => e.Vm == replication.Vm);
        _isAccepted |= isChoice;
        if (isChoice) _hasChosenUnvouched = !_isVouched;
        _isVouched |= entry.Events.OfType<VmVolumesVouched>().Any(e => e.Vm == replication.Vm && !e.Vouched.Volumes.IsEmpty);
        var changes = entry.Events.OfType<VmSourceChanged>().Where(e => e.Vm == replication.Vm).ToList();
        _stated.AddRange(changes);
        _withinBound.AddRange(changes.Where(e => e.Loss <= _config.Vms.GetValueOrDefault(e.Vm)?.MaxDataLoss).Select(e => e.At));
        if (changes is [.., var last])
        {
            _isMovedByHand = false;
            _takenOverAhead = _seenClocks.UnknownTo(World.Member(last.Host));
        }
        // In observe mode only people fail over. They may have run the VM on the old source again before an entry could say so.
        _isAccepted |= State.IsObserving && changes.Exists(change => LacksWrites(change.Host));
        _givenUp.UnionWith(entry.Events.OfType<KeptCopyGivenUp>().Where(e => e.Vm == replication.Vm).Select(e => e.Copy));
    }

    /// <summary>A person has chosen the disks for the next start.</summary>
    public void MovedByHand() => (_isAccepted, _isMovedByHand) = (true, true);

    public void Filled(SimMember host, bool isByPeople)
    {
        if (!Exempt(Exemption.ReplicatedByPeople, isByPeople)) Breach($"a new replica of {replication.Vm} fills the pool of {host.Name}");
    }

    /// <summary>A person may have chosen disks of different times. What only one of them has was lost then.</summary>
    public void Wrote(SimMember host)
    {
        if (IsOutdated(host) || Exempt(Exemption.WronglyConfirmedOff, Audit.Responsibility.IsWronglyConfirmed(host.Machine))) return;
        var (first, second) = (replication.PoolOf(host).Disks[0]!.Writes, replication.PoolOf(host).Disks[1]!.Writes);
        _newest = first.Count == second.Count ? first : first.Intersect(second);
    }

    public void Executes(SimMember host, SimProcess process)
    {
        var (vm, disks) = (process.Vm, replication.PoolOf(host).Disks);
        if (disks is not [{ } first, { } second])
        {
            if (!process.ByHand) Breach($"{vm} starts on {host.Name}, which lacks its disks");
            return;
        }

        if (process.ByHand && IsOutdated(host)) return;
        if (first.IsForeign && !process.ByHand)
        {
            if (Exempt(Exemption.UnvouchedCopyChosen, _hasChosenUnvouched)) replication.AdoptForeign(host);
            else Breach($"{vm} starts on {host.Name} on the disks of another guest");
        }

        var lost = _newest.Except(first.Writes.Intersect(second.Writes));
        var newest = first.Snapshots.LastOrDefault();
        var ahead = (_takenOverAhead ?? _seenClocks.UnknownTo(host)) - host.Machine.WallError;

        // A single write, such as a rollback, is as far from the replica as the time since its snapshot.
        var sent = newest?.Snapshot.TakenAt - newest?.ClockError;
        var loss = lost.Max - (sent < lost.Min ? sent.Value : lost.Min);
        if (!process.ByHand && !lost.IsEmpty && WhyWrong(vm, loss, ahead, first.Writes.Max == second.Writes.Max) is { } why)
            Breach($"{vm} starts on {host.Name} without its writes from {lost.Min:T} to {lost.Max:T}, {why}");
        Wrote(host);
        (_isAccepted, _newest) = (false, _newest.Except(lost));
        _stated.Clear();
        _takenOverAhead = null;
    }

    public void Overwritten(SimMember host, int disk, SimVolume old, bool isByPeople)
    {
        if (OnlyIn(disk, old).Any(write => !_gone.Contains(write)) && !MayBeOverwritten(host, isByPeople))
            Breach($"unsent writes of {replication.Vm} on {host.Name} are overwritten");
        if (isByPeople) GiveUp(disk, old);
    }

    public void Discarded(string name, SimVolume?[] copy, bool wasRenamed)
    {
        var wasWithinBound = _withinBound.Exists(time => time.ToUnixTimeSeconds() == KeptCopy.TimeOf(name)?.ToUnixTimeSeconds());
        var isAllowed = wasWithinBound && !wasRenamed && _config.Policies.UnsentWrites == UnsentWritesPolicy.KeepIfRoom;
        if (!_givenUp.Contains(name) && !isAllowed) Breach($"the copy {name} is discarded, though nobody has given it up");
        // Writes that are given up for lack of room stay on their disks until the next run.
        for (var disk = 0; disk < copy.Length; disk++) GiveUp(disk, copy[disk], mayStillExist: true);
    }

    /// <summary>The journal's source is protected against anybody's job, unless people fail the VM over themselves.</summary>
    private bool MayBeOverwritten(SimMember host, bool isByPeople)
    {
        var recorded = State.Vm(replication.Vm).Replication;
        // A takeover that has moved the configuration has replaced the source, even if no majority can record its end.
        var isTakenOver = recorded?.Takeover?.Host == replication.Home.Name && replication.Home != host;
        var isSource = recorded?.Source == host.Name && !isTakenOver;
        if (!isSource) return Exempt(Exemption.ReplicatedByPeople, isByPeople && _couldHoldFor.GetValueOrDefault(host) < NoticesWithin);
        return Exempt(Exemption.FailoverByHand, isByPeople && (State.IsObserving || _isMovedByHand));
    }

    /// <summary>A person has destroyed this volume. What others have of its unsent writes need not be kept either.</summary>
    private void GiveUp(int disk, SimVolume? volume, bool mayStillExist = false)
    {
        if (volume is null) return;
        _newest = _newest.Except(OnlyIn(disk, volume, mayStillExist));
        _gone.UnionWith(volume.Writes.Except(_newest));
    }

    public void Tick()
    {
        // A restore or a recovery may bring an older configuration back.
        Follow(State.Config);
        var works = Works(replication.Home);
        foreach (var job in replication.Jobs.Where(job => job.ByPeopleFor is not null))
            job.ByPeopleFor = job.ByPeopleFor >= NoticesWithin ? null : (job.ByPeopleFor + 1) * (works ? 1 : 0);
        foreach (var host in World.Hosts)
        {
            var readsDisks = Works(host) && !host.Machine.LacksPool;
            CountTowardsHold(host, readsDisks);
            _seenClocks.Tick(host, readsDisks && works);
        }
    }

    private bool Works(SimMember host) =>
        host is { Mind: { View.Quorate: true, ReadOnly: null } mind, MindStuck: false, Machine: { Runs: true, StorageStalls: false } }
        && mind.State.Index == State.Index && State is { IsObserving: false, Restored: 0 }
        && State.Host(host.Name) is { IsLiving: true, IsClosed: false } && State.Config.Vms.ContainsKey(replication.Vm)
        && !World.Journal.Faults.ContainsKey(host.Name);

    /// <summary>A hold outlasts observe mode and the guest's release.</summary>
    private void CountTowardsHold(SimMember host, bool readsDisks)
    {
        var seconds = _couldHoldFor.GetValueOrDefault(host);
        var needsHold = IsOutdated(host) || (seconds >= NoticesWithin && !State.Config.Vms.ContainsKey(replication.Vm));
        var goesOn = readsDisks || seconds >= NoticesWithin;
        _couldHoldFor[host] = needsHold && goesOn && State.Restored == 0 ? seconds + 1 : 0;
    }

    private void Follow(ClusterConfig config)
    {
        replication.Configured(_config, config);
        _isVouched &= _config.Vms.ContainsKey(replication.Vm);
        _config = config;
    }

    /// <summary>
    /// Old cluster files let a person start the VM on an outdated copy. Its writes must be kept, but are not the newest until the journal
    /// has made that host the source.
    /// </summary>
    private bool IsOutdated(SimMember host) => State.Vm(replication.Vm).Replication?.On(host.Name).Outdated is not null;

    private bool LacksWrites(MemberName host) =>
        replication.PoolOf(World.Member(host)).Disks[0] is { } disk && !_newest.IsSubsetOf(disk.Writes);

    /// <summary>The writes of a volume that has just been destroyed which no other copy has.</summary>
    private List<DateTimeOffset> OnlyIn(int disk, SimVolume volume, bool mayStillExist = false)
    {
        var copies = World.Hosts.SelectMany(host => replication.PoolOf(host).Copies).ToList();
        if (mayStillExist && copies.FindIndex(copy => ReferenceEquals(copy[disk], volume)) is >= 0 and var own) copies.RemoveAt(own);
        return [.. volume.Writes.Where(write => copies.TrueForAll(copy => copy[disk]?.Writes.Contains(write) != true))];
    }

    private string? WhyWrong(VmName vm, TimeSpan loss, TimeSpan clockAhead, bool areOfOneTime)
    {
        var s = State;
        if (_stated.Count == 0 && !Exempt(Exemption.TakeoverLostInRestore, Audit.Restores.AwaitsRun(vm))) return "and no entry says so";
        if (_stated is [{ Loss: { } stated }] && (Exceeds(stated) || stated == TimeSpan.Zero))
            return $"but the journal says {stated.TotalSeconds:0} s";
        if (_isAccepted) return null;
        if (!areOfOneTime) return "on disks of different times";
        return Exceeds(s.Config.Vms.GetValueOrDefault(vm)?.MaxDataLoss) ? "which is beyond its bound" : null;

        bool Exceeds(TimeSpan? limit) => loss > limit && !Exempt(Exemption.SendersClockAhead, loss - clockAhead <= limit);
    }
}
