using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Isolates a host of a site that has recovered. With a second link, no VM may fare worse than a failover would have it.</summary>
internal sealed class IsolationAftermath(WorldModel world, Fault fault, Liveness liveness)
{
    /// <summary>Further seconds for a watchdog's proof, a file server's lease, and the start order.</summary>
    private const int Patience = 150;

    private ClusterState State => world.Journal.State;

    /// <summary>Plays the fault, leaves it in place, and checks the outcome.</summary>
    public void Play()
    {
        // One of the faults applies a configuration without the second link.
        if (State.Config.Links.IsEmpty) return;
        IsolationFaults.Kind.Start(world, fault);
        world.Run(IsolationFaults.Preparation + 1);
        if (world.Hosts.FirstOrDefault(IsCutOff) is not { } host) return;
        List<VmName> vms = [.. State.Config.Vms.Keys.Where(vm => State.Owns(host.Name, vm))];
        world.Run(IsolationFaults.Length - IsolationFaults.Preparation);

        for (var waited = 0; waited < Patience && WhatIsWrong(host, vms) is not null; waited += 5) world.Run(5);
        if (WhatIsWrong(host, vms) is not { } wrong) return;
        world.Audit.Breach("I6", $"{wrong}; {liveness.Refusals()}");
        world.Audit.Throw();
    }

    private bool IsCutOff(SimMember host) => world.Members.All(other => other == host || !world.Network.Passes(host, other));

    private string? WhatIsWrong(SimMember host, List<VmName> vms)
    {
        if (!host.Machine.Powered && MovesByItself(vms)) return $"{host.Name} was fenced, although its VMs could have been migrated";
        if (!host.Machine.Powered) return IsToComeBack(host) ? $"{host.Name} was fenced by a policy, and is not powered on again" : null;
        if (!IsCutOff(host)) return State.Host(host.Name).IsClosed ? $"the fence of {host.Name} has outlived its reason" : null;

        var left = vms.FindAll(vm => State.IsOwned(vm) && !State.Owns(host.Name, vm));
        var judge = world.Hosts.First(other => other != host && other is { IsConfigured: true, Mind: not null });
        var forecast = SimForecast.Of(world, judge, host.Name);
        if (forecast.Obstacle is not null) return null;
        foreach (var outcome in forecast.Vms.Where(outcome => vms.Contains(outcome.Vm) && IsOrdinary(host, outcome.Vm)))
        {
            var vm = outcome.Vm;
            if (outcome.Target is { } target) return $"{vm} stays on {host.Name}, which is isolated, and would fail over to {target}";
            if (left.Where(other => HasTakenItsRoom(other, vm)).ToList() is [var other, ..])
                return $"{vm} stays on {host.Name}, which is isolated, because {other} has taken its room";
        }
        return null;
    }

    /// <summary>A host in standby is no obstacle to a move. Placement rules and replicas may be.</summary>
    private bool MovesByItself(List<VmName> vms)
    {
        if (IsolationFaults.ObstacleOf(fault) is not (IsolationObstacle.Standby or IsolationObstacle.CableOnlyReceives)) return false;
        var rules = VmRelations.Of(State.Config.Vms);
        return vms.TrueForAll(vm => !rules.HasPlacementRules(vm) && State.Vm(vm).Replication is null);
    }

    private bool IsToComeBack(SimMember host)
    {
        var policies = State.Config.Policies;
        return policies.PowerOnAfterFence == PowerOnPolicy.On && State.Host(host.Name).Fences < policies.MaxFences;
    }

    /// <summary>
    /// A VM is not sent to a host on which it has failed, although a failover would try that host.
    /// One that may run outside the cluster gets no room kept for it.
    /// </summary>
    private bool IsOrdinary(SimMember host, VmName vm) =>
        State.Owns(host.Name, vm) && State.MayMove(vm) && !world.Audit.Exempt(
            Exemption.StaysOnIsolatedHost, State.Vm(vm) is not { GaveUpOn.IsEmpty: true, Left.IsEmpty: true, Outside: null });

    private bool HasTakenItsRoom(VmName other, VmName vm)
    {
        var (config, there) = (State.Config.Vms[vm], State.Vm(other).Owner!.Host);
        if (State.Config.Vms[other].Priority >= config.Priority || !config.MayRunOn(there)) return false;
        // The other VM may have moved with a group that is more important.
        var rules = VmRelations.Of(State.Config.Vms);
        var hasOtherReasons = rules.HasPlacementRules(vm) || rules.HasPlacementRules(other);
        // A DRBD copy without the handler is good for a move, but the forecast gives it no failover.
        var hasItsData = DiskContents.AreNewestOn(world, vm, world.Member(there)) && !DiskContents.DrbdResources(world, vm).Any();
        return !hasOtherReasons && hasItsData && !world.Member(there).Machine.Lacks(vm);
    }
}
