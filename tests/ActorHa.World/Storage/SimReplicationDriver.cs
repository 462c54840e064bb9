using ActorHa.Core;

namespace ActorHa.World;

/// <summary>One host's driver for a replicated VM. Its agent can die between any two parts of a step.</summary>
internal sealed class SimReplicationDriver(SimReplication replication, SimMember host)
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(200), FilesLocked = TimeSpan.FromSeconds(3);

    private readonly int _life = host.Life;
    private readonly SimPool _pool = replication.PoolOf(host);

    public ReplicationFacts Look() => new()
    {
        Home = replication.Home.Name,
        Jobs = [.. replication.Jobs.Select(Describe)],
        Snapshot = _pool.Common,
        Kept = [.. _pool.Kept.Keys.Select(name => new KeptCopy(name, new([$"kept-{name}"]), 1))],
        LacksRoom = replication.Zfs.LacksRoom(host, _pool),
    };

    public void Execute(ReplicationStep step, Action<ReplicationAnswer> answer) => Then(Moment, () =>
    {
        if (step.Action == ReplicationAction.TakeOver) TakeOver(step, answer);
        else if (step.Action == ReplicationAction.Migrate) Migrate(step, answer);
        else if (step.Action == ReplicationAction.Send) Send(step, answer);
        else answer(new(Change(step)));
    });

    private ReplicationJob Describe(SimJob job) => new(job.Id, job.Target.Name, job.IsEnabled)
    {
        Failure = replication.Home == host ? job.Failure : null,
        LastRun = replication.LastRunOf(job, host),
    };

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
            Then(Moment, () =>
            {
                if (IsOver()) return;
                replication.MoveHome(host);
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

    private string? Change(ReplicationStep step)
    {
        switch (step.Action)
        {
            case ReplicationAction.Keep when replication.Home == host:
                return "its configuration is here";
            case ReplicationAction.Keep when host.Hypervisor.ProcessOf(replication.Vm) is not null:
                return "it has a process here";
            case ReplicationAction.EnableJobs when replication.Home != host:
                return "its configuration is not here";
            case ReplicationAction.Keep:
                if (_pool.Kept.TryAdd(step.Copy!, [.. _pool.Disks])) Array.Clear(_pool.Disks);
                break;
            case ReplicationAction.Discard:
                if (_pool.Kept.Remove(step.Copy!, out var copy)) replication.Audit.Discarded(step.Copy!, copy);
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
