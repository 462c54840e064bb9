namespace ActorHa.Core;

/// <summary>A host has lost the link that its guests are on.</summary>
/// <param name="Vms">How many VMs it had at the last entry about that.</param>
/// <param name="Index">That entry.</param>
public sealed record Isolation(int Vms, long Index);

/// <summary>
/// The host has lost its guests' link, which another host has. Recorded again when VMs have left it, or a migration makes progress.
/// </summary>
[Since("0.4.0")]
public sealed record HostIsolated(MemberName Host, int Vms) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Isolation = new(Vms, index) });
}

/// <summary>The host has its guests' link again.</summary>
[Since("0.4.0")]
public sealed record HostReconnected(MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Isolation = null });
}
