using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// A power-off that ActorHa has authorised by itself, and that <see cref="PowerOnPolicy.Restore"/> is to undo. It lasts until the host
/// has its power back and no command can cut it again, until an operator takes the decision over, or until it lapses.
/// </summary>
/// <param name="Request">The fence request.</param>
/// <param name="Found">
/// "On" if a device was on before its first command, or was seen on since. "Off" if it was off already, so that there is nothing to undo.
/// </param>
public sealed record PowerCut(Epoch Request, Power Found)
{
    /// <summary>If the host was being shut down for good: the boots of the other hosts that were running then.</summary>
    public ImmutableSortedDictionary<MemberName, Incarnation>? BootsAtShutdown { get; init; }

    /// <summary>The last fence level that was tried, see <see cref="FenceRequest.Level"/>. It is set with the proof.</summary>
    public int Level { get; init; }

    /// <summary>The host has had its power again since, but a late command may cut it once more.</summary>
    public bool IsUndone { get; init; }

    /// <summary>The number of power-on orders that have ended.</summary>
    public int Tries { get; init; }

    /// <summary>The entry of the newest of them, or of the proof.</summary>
    public long TriedIndex { get; init; }

    /// <summary>The record after a proof. Any other request, and an operator's confirmation, end it.</summary>
    internal PowerCut? AfterProof(FenceRequest request, Proof proof, long index) =>
        request.Number == Request && proof.Method != Proof.Person ? this with { Level = request.Level, TriedIndex = index } : null;

    /// <summary>The record after the host has joined with a new boot.</summary>
    internal PowerCut AfterJoin() => this with { Found = Power.On, BootsAtShutdown = null, IsUndone = true };

    /// <summary>The record after a power-on order.</summary>
    internal PowerCut? AfterPowerOn(HostState host, bool isDone, long index)
    {
        if (isDone && host.OpenSwitches.IsEmpty) return null;

        var tried = this with { Tries = Tries + 1, TriedIndex = index };
        return isDone ? tried.AfterJoin() : tried;
    }
}

/// <summary>What a fence device has shown of a host's power. The first one for a request is in the entry that authorises its cut.</summary>
[Since("0.7.0")]
public sealed record PowerFound(Epoch Request, MemberName Host, Power Power) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        var host = s.Host(Host);
        if (host.Request?.Number != Request) return s;

        var isToStayOff = host is { Leaving: true, IsRebooting: false };
        var cut = host.OpenCut ?? new(Request, Power) { BootsAtShutdown = isToStayOff ? OtherBoots(s) : null };
        return s.With(Host, h => h with { Cut = cut with { Found = Power } });
    }

    private ImmutableSortedDictionary<MemberName, Incarnation> OtherBoots(ClusterState s) => s.Config.Hosts.Keys
        .Where(other => other != Host && s.Host(other).IsLiving)
        .ToImmutableSortedDictionary(other => other, other => s.Host(other).Joined);
}

/// <summary>A host that was off before its fence has power again, and a command of that fence may still take effect.</summary>
[Since("0.9.0")]
public sealed record PowerFoundAfterProof(MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Host(Host).Cut is { } cut ? s.With(Host, h => h with { Cut = cut with { Found = Power.On } }) : s;
}

/// <summary>No device has ever answered for a host's power-off, and its commands have long expired. The host is not powered on.</summary>
[Since("0.8.0")]
public sealed record PowerCutLapsed(MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Cut = null });
}
