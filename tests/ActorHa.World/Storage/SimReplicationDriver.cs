using ActorHa.Core;

namespace ActorHa.World;

/// <summary>One host's driver for a replicated VM. Its agent can die between any two parts of a step.</summary>
internal sealed class SimReplicationDriver(SimReplication replication, SimMember host)
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(200), FilesLocked = TimeSpan.FromSeconds(3);

    private readonly int _life = host.Life;
    private readonly SimPool _pool = replication.PoolOf(host);
    private bool _isStopped;

    public ReplicationFacts Look() => new()
    {
        Home = replication.Home.Name,
        Jobs = [.. replication.Jobs.Select(Describe)],
        Snapshot = host.Machine.LacksPool ? null : _pool.Common,
        Kept = [.. _pool.Kept.Keys.Select(name => new KeptCopy(name, new([$"kept-{name}"]), 1))],
        LacksDisk = host.Machine.LacksPool || _pool.Disks.Contains(null),
        Volumes = [.. _pool.Disks.Select(Describe)],
    };

    public void Execute(ReplicationStep step, Action<ReplicationAnswer> answer) => Then(Moment, () =>
    {
        if (host.Machine.LacksPool && step.Action is not (ReplicationAction.DisableJobs or ReplicationAction.EnableJobs))
            answer(new("the pool is not imported"));
        else if (step.Action == ReplicationAction.TakeOver) TakeOver(step, answer);
        else if (step.Action == ReplicationAction.Migrate) Migrate(step, answer);
        else if (step.Action == ReplicationAction.Send) Send(step, answer);
        else if (step.Action == ReplicationAction.Keep) Keep(step, answer);
        else answer(new(Change(step)));
    });

    /// <summary>Ends the copying of disks.</summary>
    public void Stop() => _isStopped = true;

    private ReplicationJob Describe(SimJob job) => new(job.Id, job.Target.Name, job.IsEnabled)
    {
        Failure = replication.Home == host ? job.Failure : null,
        LastRun = replication.LastRunOf(job, host),
    };

    private ReplicaVolume Describe(SimVolume? own, int disk)
    {
        var name = $"tank/vm-{replication.Jobs[0].Id.Split('-')[0]}-disk-{disk}";
        if (host.Machine.LacksPool) return new(name, VolumeRole.Written, Space: null) { IsMissing = true };
        return new(name, VolumeRole.Written, replication.Zfs.SpaceOf(host))
        {
            Id = own is null ? null : $"{host.Name}-{own.Number}",
            Snapshots = [.. own?.Snapshots.Select(one => $"{one.Job}-{one.Snapshot.TakenAt.UtcTicks}") ?? []],
            NewestAt = own?.Snapshots.LastOrDefault()?.Snapshot.TakenAt,
            IsMissing = own is null,
            WholeBytes = own is not null || _pool.Kept.Values.Any(copy => copy[disk] is not null) ? SimZfs.VolumeSize : 0,
            UsedBytes = own is not null || (disk == 1 && _pool.LacksADiskSince is not null) ? SimZfs.VolumeSize : 0,
        };
    }

    private void TakeOver(ReplicationStep step, Action<ReplicationAnswer> answer)
    {
        if (IsOver()) return;
        Then(FilesLocked, () =>
        {
            if (IsOver()) return;
            replication.Jobs.ForEach(job => job.Switch(on: false, isByPeople: false));
            if (step.RollbackTarget(_pool.Common) is { } snapshot && !RollBack(snapshot))
            {
                answer(new("zfs rollback has failed"));
                return;
            }

            replication.Hold(host);
            replication.Stepped(host, "roll-back");
            Then(Moment, () =>
            {
                if (IsOver()) return;
                replication.MoveHome(host);
                replication.Stepped(host, "move-configuration");
                Then(Moment, () => answer(ReplicationAnswer.Done with { Snapshot = _pool.Common }));
            });
        });

        bool IsOver()
        {
            if (replication.Home == host) replication.Hold(host);
            if (replication.Home == host) answer(ReplicationAnswer.Done with { Snapshot = _pool.Common });
            else if (WhyNoTakeover(step) is { } why) answer(new(why));
            else return false;
            return true;
        }
    }

    private bool RollBack(ReplicaSnapshot snapshot)
    {
        _pool.Hold = null;
        if (replication.Zfs.RefusingRollbacks.Contains(host)) return false;
        for (var disk = 0; disk < 2; disk++) replication.Set(host, disk, _pool.Disks[disk]!.RolledBack(snapshot));
        return true;
    }

    private string? WhyNoTakeover(ReplicationStep step)
    {
        if (replication.Home.Name != step.Peer) return $"its configuration is on {replication.Home.Name}";
        if (host.Mind?.State.Config.Hosts.ContainsKey(replication.Home.Name) == false)
            return $"Proxmox has it on {replication.Home.Name}, which is not a host of this cluster";
        if (step.WhyNoStart(host.Machine.Lacks(replication.Vm) ? "its disk" : null) is { } lack) return lack;
        if (!step.IsPeerRunning && replication.Reaches(host, replication.Home)) return $"{step.Peer} is online";
        if (step.IsPeerRunning && replication.Home.Hypervisor.HasTask(replication.Vm)) return $"a task on {step.Peer} has locked it";
        return _pool.Disks.Contains(null) ? "a disk is missing" : step.WhyNot(_pool.Common);
    }

    private void Migrate(ReplicationStep step, Action<ReplicationAnswer> answer)
    {
        if (replication.IsLocked)
        {
            Then(Moment, () => Migrate(step, answer));
            return;
        }
        var isIdle = host.Hypervisor.ProcessOf(replication.Vm) is null && !host.Hypervisor.HasTask(replication.Vm);
        if (isIdle && replication.Jobs.Find(job => job.Target.Name == step.Peer) is { } job)
            replication.Migrate(host, job.Target, isByPeople: false);
        replication.Stepped(host, "send");
        Then(Moment, () => answer(new(replication.Home.Name == step.Peer ? null : "the migration has failed")));
    }

    private void Send(ReplicationStep step, Action<ReplicationAnswer> answer)
    {
        var job = replication.Jobs.Find(job => job.IsEnabled && job.Target.Name == step.Peer);
        if (replication.IsLocked) Then(Moment, () => Send(step, answer));
        else if (WhyNotStopped() is { } why) answer(new(why));
        else if (job is null) answer(new($"no enabled job leads to {step.Peer}"));
        else replication.Run(job, () => Then(Moment, () => answer(new(job.Failure ?? WhyNotStopped()) { Snapshot = _pool.Common })));

        string? WhyNotStopped() => replication.Home == host && host.Hypervisor.ProcessOf(replication.Vm) is null ? null : "it is in use";
    }

    private void Keep(ReplicationStep step, Action<ReplicationAnswer> answer)
    {
        var copy = step.Copy!;
        var common = step.Aside?.Snapshot ?? "";
        var inPlace = Array.ConvertAll(_pool.Disks, disk => disk?.Find(common) is null ? null : disk);
        if (replication.Home == host) answer(new("its configuration is here"));
        else if (host.Hypervisor.ProcessOf(replication.Vm) is not null) answer(new("it has a process here"));
        else if (_pool.Kept.ContainsKey(copy)) answer(ReplicationAnswer.Done);
        else if (step.Aside is not { Need: not CopyNeed.None } terms) End(ReplicationAnswer.Done, isCopied: false);
        else if (inPlace.All(disk => disk is null || disk.Writes.SetEquals(disk.Find(terms.Snapshot)!.Writes)))
            End(ReplicationAnswer.Done with { Copied = CopyOutcome.NothingWritten }, isCopied: false);
        else CopyAside(terms, inPlace.Count(disk => disk is not null), End);

        void End(ReplicationAnswer result, bool isCopied)
        {
            if (_isStopped) result = new("the copying was stopped");
            if (result.Failure is null) PutAway(copy, inPlace, isCopied);
            var isGivenUp = result is { Failure: null, Copied: not CopyOutcome.NothingWritten } && !isCopied && step.Aside is not null;
            if (isGivenUp) replication.Audit.Discarded(copy, [.. _pool.Disks], wasRenamed: false);
            // As in KeptZfsCopies, a disk that was renamed is a copy.
            var isRenamed = result.Copied == CopyOutcome.NothingWritten && _pool.Kept.ContainsKey(copy);
            answer(isRenamed ? ReplicationAnswer.Done : result);
        }
    }

    private void CopyAside(CopyTerms terms, int volumes, Action<ReplicationAnswer, bool> end)
    {
        int VolumesOf(string copy) => _pool.Kept.GetValueOrDefault(copy)?.Count(disk => disk is not null) ?? 0;
        var withoutRoom = terms.WithoutRoom(volumes * SimZfs.VolumeSize);
        if (_pool.Hold is null) replication.Hold(host);
        if (terms.GivingWay(older => replication.Zfs.Fits(host, volumes, older.Sum(VolumesOf)), _pool.Renamed.Contains) is not { } replaced)
        {
            end(withoutRoom, false);
            return;
        }

        foreach (var older in replaced) Discard(older);
        Copy(left: replication.Zfs.WholeVolume * volumes);

        void Copy(TimeSpan left)
        {
            var fits = replication.Zfs.Fits(host, volumes, destroyed: 0);
            if (fits && left > TimeSpan.Zero && !_isStopped) Then(Moment, () => Copy(left - Moment));
            else end((fits ? ReplicationAnswer.Done : withoutRoom) with { Replaced = [.. replaced] }, fits);
        }
    }

    /// <summary>The disks that do not stay in place are renamed.</summary>
    private void PutAway(string copy, SimVolume?[] inPlace, bool isCopied)
    {
        SimVolume?[] kept = [.. _pool.Disks.Select((disk, i) => isCopied || inPlace[i] is null ? disk : null)];
        if (kept.Any(disk => disk is not null)) _pool.Kept[copy] = kept;
        if (_pool.Disks.Where((disk, i) => disk is not null && inPlace[i] is null).Any()) _pool.Renamed.Add(copy);
        for (var disk = 0; disk < inPlace.Length; disk++)
            if (inPlace[disk] is null) _pool.Disks[disk] = null;
        _pool.Hold = null;
    }

    private void Discard(string name)
    {
        if (_pool.Kept.Remove(name, out var copy)) replication.Audit.Discarded(name, copy, wasRenamed: _pool.Renamed.Remove(name));
    }

    private string? Change(ReplicationStep step)
    {
        switch (step.Action)
        {
            case ReplicationAction.EnableJobs when replication.Home != host:
                return "its configuration is not here";
            case ReplicationAction.Discard:
                Discard(step.Copy!);
                break;
            default:
                foreach (var job in replication.Jobs.Where(job => step.Jobs.Contains(job.Id)))
                {
                    job.Switch(step.Action == ReplicationAction.EnableJobs, isByPeople: false);
                    job.Due = default;
                }
                break;
        }
        return null;
    }

    private void Then(TimeSpan after, Action action) => host.Hypervisor.Later(after, () =>
    {
        if (_life == host.Life) action();
    });
}
