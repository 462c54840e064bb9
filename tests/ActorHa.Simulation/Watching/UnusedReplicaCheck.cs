using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Watching;

/// <summary>A guest that has not run on its replica yet goes back to its old host's disks once that host has returned.</summary>
internal sealed class UnusedReplicaCheck(WorldModel world) : ISiteCheck
{
    private static readonly TimeSpan GoesBackWithin = TimeSpan.FromMinutes(1);

    /// <summary>The automatic failovers after which nobody has touched the guest, and its new host has kept its agent.</summary>
    private readonly Dictionary<VmName, Failover> _unused = [];

    public void Read(JournalEntry entry)
    {
        foreach (var e in entry.Events)
        {
            switch (e)
            {
                case ReplicationStepBegan { Step: { Action: ReplicationAction.TakeOver, NotBefore: not null } } step:
                    _unused[step.Vm] = new(world.Member(step.Host), world.Member(step.Host).Mind, SoundSince: world.Time.Now);
                    break;
                case VmSourceChanged changed when changed.Host != _unused.GetValueOrDefault(changed.Vm)?.Host.Name:
                    _unused.Remove(changed.Vm);
                    break;
                case ConfigurationApplied:
                    _unused.Clear();
                    break;
            }
        }
    }

    public void Look()
    {
        foreach (var (vm, failover) in _unused.ToList())
        {
            var old = world.OtherHost(failover.Host, salt: 0);
            if (!IsUntouched(vm, failover)) _unused.Remove(vm);
            else if (!CouldGoBack(vm, failover.Host, old)) _unused[vm] = failover with { SoundSince = world.Time.Now };
            else if (world.Time.Now - failover.SoundSince > GoesBackWithin)
                world.Audit.Breach("I8", $"{vm} has not run on its replica, and does not go back to its writes on {old.Name}");
        }
    }

    private bool IsUntouched(VmName vm, Failover failover) =>
        failover.Host.Mind == failover.Agent
        && world.WantedGuests.Contains(vm)
        && !world.IsInPeoplesHands(vm)
        && !world.Recovery.HasHappened
        && world.Hosts.All(host => !host.Machine.Runs || host.Hypervisor.ProcessOf(vm) is null);

    private bool CouldGoBack(VmName vm, SimMember host, SimMember old)
    {
        var s = world.Journal.State;
        var hasBothHosts = world.Hosts.All(one => world.CanRecord(one) && one.Machine is { LacksPool: false, StorageStalls: false });
        var takesGuests = s.Host(old.Name) is { IsFit: true, IsAvoided: false, Leaving: false } && s.Config.Vms[vm].MayRunOn(old.Name);
        var hasFailedOver = s.Vm(vm).Replication is { Chosen: null } r && r.Source == host.Name;
        return hasBothHosts && takesGuests && hasFailedOver && world.HasUnsentWrites(old, vm);
    }

    private sealed record Failover(SimMember Host, DecisionEngine? Agent, Instant SoundSince);
}
