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
        Jobs = [.. replication.Jobs.Select(job => new ReplicationJob(job.Id, job.Target.Name, job.IsEnabled) { Failure = job.Failure })],
        Snapshot = _pool.Common,
        Kept = [.. _pool.Kept.Keys.Select(name => new KeptCopy(name, new([$"kept-{name}"]), 1))],
        LacksRoom = _pool is { IsSmall: true, Kept.Count: > 0, Disks: [null, null] },
    };

    public void Execute(ReplicationStep step, Action<ReplicationAnswer> answer) => Then(Moment, () =>
    {
        if (step.Action == ReplicationAction.TakeOver) TakeOver(step, answer);
        else if (step.Action == ReplicationAction.Migrate) Migrate(step, answer);
        else answer(new(Change(step)));
    });

    private void TakeOver(ReplicationStep step, Action<ReplicationAnswer> answer)
    {
        if (IsOver()) return;
        Then(FilesLocked, () =>
        {
            if (IsOver()) return;
            replication.Jobs.ForEach(job => job.Switch(on: false, isByPeople: false));
            if (step.RollbackTarget(_pool.Common) is { } snapshot)
                for (var disk = 0; disk < 2; disk++) replication.Set(host, disk, _pool.Disks[disk]!.RolledBack(snapshot));
            Then(Moment, () =>
            {
                if (IsOver()) return;
                replication.MoveHome(host);
                Then(Moment, () => answer(ReplicationAnswer.Done with { Snapshot = _pool.Common }));
            });
        });

        bool IsOver()
        {
            if (replication.Home == host) answer(ReplicationAnswer.Done with { Snapshot = _pool.Common });
            else if (WhyNoTakeover(step) is { } why) answer(new(why));
            else return false;
            return true;
        }
    }

    private string? WhyNoTakeover(ReplicationStep step)
    {
        if (replication.Home.Name != step.Peer) return $"its configuration is on {replication.Home.Name}";
        if (replication.Reaches(host, replication.Home)) return $"{step.Peer} is online";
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

    private string? Change(ReplicationStep step)
    {
        switch (step.Action)
        {
            case ReplicationAction.Keep when replication.Home == host:
                return "its configuration is here";
            case ReplicationAction.Keep:
                if (_pool.Kept.TryAdd(step.Copy!, [.. _pool.Disks])) Array.Clear(_pool.Disks);
                break;
            case ReplicationAction.Discard:
                if (_pool.Kept.Remove(step.Copy!, out var copy)) replication.Audit.Discarded(step.Copy!, copy);
                break;
            default:
                foreach (var job in replication.Jobs.Where(job => step.Jobs.Contains(job.Id)))
                    job.Switch(step.Action == ReplicationAction.EnableJobs, isByPeople: false);
                break;
        }
        return null;
    }

    private void Then(TimeSpan after, Action action) => host.Hypervisor.Later(after, () =>
    {
        if (_life == host.Life) action();
    });
}
