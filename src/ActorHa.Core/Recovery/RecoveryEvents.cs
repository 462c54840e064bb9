using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// An operator has confirmed that every other host is disconnected from power, and this host goes on alone. The event follows a
/// <see cref="JournalRestored"/>. Its entry is the first one in a new store, and therefore a checkpoint.
/// </summary>
[Since("0.5.0")]
public sealed record ClusterRecovered(MemberName Host, string Operator) : Event
{
    /// <summary>See <see cref="ClusterState.RecoveredIn"/>.</summary>
    [Since("0.6.0")]
    public BootId? Boot { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        var lost = s.Config.Hosts.Keys.Concat(s.Config.Witnesses).Where(member => member != Host).ToImmutableSortedSet();
        var next = s with { Lost = lost, Agents = s.Agents.RemoveRange(lost), Checkpoint = new(index, index) };
        if (Boot is not null) next = next with { RecoveredIn = Boot };
        foreach (var host in s.Hosts.Keys.Where(host => host != Host))
            next = next.With(host, h => h with { Over = h.Joined, Reported = index });
        foreach (var (vm, _) in s.Config.Vms.Where(vm => vm.Value.MaxDataLoss is not null))
            next = next.With(vm, v => v with { IsReplicaUnknown = true });
        return next;
    }
}

/// <summary>Ends <see cref="VmState.IsReplicaUnknown"/>: the VM is running, or an operator has chosen a copy.</summary>
[Since("0.5.0")]
public sealed record ReplicaChosen(VmName Vm) : Event
{
    /// <summary>The host with the chosen copy; see <see cref="VmReplication.Chosen"/>. The source ends an earlier choice.</summary>
    [Since("0.7.0")]
    public MemberName? Host { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { IsReplicaUnknown = false, Replication = WithChoice(v.Replication) }) : s;

    private VmReplication? WithChoice(VmReplication? r)
    {
        if (r is null || Host is null) return r;
        return r with { Chosen = Host == r.Source ? null : Host };
    }
}

/// <summary>A rebuilt cluster takes over what a backup says about a VM.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Starts">See <see cref="VmState.StartsWithProtection"/>.</param>
/// <param name="Origin">How its hypervisor had it before the earlier cluster managed it; null = not known.</param>
[Since("0.5.0")]
public sealed record VmRestoredFromBackup(VmName Vm, bool Starts, VmOrigin? Origin) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Wanted = Starts, StartsWithProtection = Starts, Origin = Origin }) : s;
}
