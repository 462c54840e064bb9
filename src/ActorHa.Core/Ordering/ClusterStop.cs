using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Stops all VMs, so that the hosts can be shut down.</summary>
public sealed record StopCluster(string Operator) : Command(Operator)
{
    /// <summary>See <see cref="ClusterStop.IsHeld"/>.</summary>
    public bool Hold { get; init; }

    /// <summary>See <see cref="ClusterStop.For"/>.</summary>
    public TimeSpan? For { get; init; }
}

/// <summary>Ends a <see cref="ClusterStop"/>.</summary>
public sealed record StartCluster(string Operator) : Command(Operator);

/// <summary>All VMs are to be stopped. None is started or moved, and no host is fenced.</summary>
/// <param name="Operator">Who ordered it.</param>
/// <param name="IsHeld">It does not end when the hosts have booted again.</param>
/// <param name="For">It ends after this, measured from when the entry was learned; null = time alone does not end it.</param>
/// <param name="Boots">The hosts that were up, with their incarnations.</param>
/// <param name="Index">The entry that began it.</param>
public sealed record ClusterStop(
    string Operator, bool IsHeld, TimeSpan? For, ImmutableSortedDictionary<MemberName, Incarnation> Boots, long Index)
{
    /// <summary>Why a VM is stopped, or does not start.</summary>
    public const string Reason = "the cluster is stopped";

    /// <summary>The entry that ended it; 0 = none has.</summary>
    public long Ended { get; init; }
}

/// <summary>See <see cref="ClusterStop"/>.</summary>
[Since("0.3.0")]
public sealed record ClusterStopBegan(string Operator, bool IsHeld, TimeSpan? For) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        var boots = s.Hosts.Where(h => h.Value.IsLiving).ToImmutableSortedDictionary(h => h.Key, h => h.Value.Joined);
        return s with { Stop = new ClusterStop(Operator, IsHeld, For, boots, index) };
    }
}

/// <summary>The VMs start again, each on the host that it last had if that is there.</summary>
[Since("0.3.0")]
public sealed record ClusterStopEnded(string By) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Stop is not { Ended: 0 } stop ? s : s with
    {
        Stop = stop with { Ended = index },
        Vms = s.Vms.SetItems(s.Vms
            .Where(vm => vm.Value is { Wanted: true, LastHost: not null } && !s.IsOwned(vm.Key))
            .Select(vm => KeyValuePair.Create(vm.Key, vm.Value with { MoveTo = vm.Value.LastHost, Move = null, Waiting = null }))),
    };
}
