using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>What the cluster has proven of its hosts: without a proof another node may live, however silent Proxmox finds it.</summary>
internal sealed class ClusterHosts(MemberName self)
{
    private volatile ImmutableDictionary<MemberName, bool> _over = ImmutableDictionary<MemberName, bool>.Empty;

    internal void Know(IReadOnlyDictionary<MemberName, bool> hosts) => _over = hosts.ToImmutableDictionary();

    /// <summary>Whether it is a host of the cluster: else nobody can prove anything of it.</summary>
    internal bool Has(MemberName node) => node == self || _over.ContainsKey(node);

    /// <summary>Its life is proven over.</summary>
    internal bool IsOver(MemberName node) => _over.GetValueOrDefault(node);

    /// <summary>The other hosts that are not proven off.</summary>
    internal List<MemberName> LivingOthers => [.. _over.Where(host => host.Key != self && !host.Value).Select(host => host.Key).Order()];
}
