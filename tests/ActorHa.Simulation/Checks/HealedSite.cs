using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Which members are healed in the liveness phase, and which are lost.</summary>
internal sealed class HealedSite(WorldModel world, Plan plan)
{
    /// <summary>The host that is healed in every plan.</summary>
    public SimMember Core { get; } = world.Members[plan.Core];

    /// <summary>The hosts that meet the plan's fate.</summary>
    public SimMember[] Others { get; } = [.. plan.Others.Select(i => world.Members[i])];

    /// <summary>The hosts that are not healed.</summary>
    public SimMember[] Lost => plan.Fate == Fate.Healed ? [] : Others;

    /// <summary>The healed hosts that are members, and have joined.</summary>
    public SimMember[] Healed =>
        [Core, .. world.Hosts.Where(m => m != Core && m is { IsConfigured: true, IsInstalled: true }).Except(Lost)];

    /// <summary>Where the operator runs commands: at the witness, or else at a healed host.</summary>
    public SimMember Admin => world.Admin.IsHost ? Core : world.Admin;

    /// <summary>What the hosts say that are healed whatever the fate is.</summary>
    public IEnumerable<Refusal> Told => world.Hosts.Except(Others).SelectMany(m => m.Mind?.Refusals ?? []);

    public bool IsLost(MemberName host) => Array.Exists(Lost, m => m.Name == host);

    public bool HasUsableCopy(SimMember host, VmName vm) =>
        host.Storage.FactsOf(world.Storage.Configured(vm)!).Replicas.All(copy => copy.IsUsable)
        && SimReplication.Of(world, vm)?.PoolOf(host).Disks.Contains(null) != true;
}
