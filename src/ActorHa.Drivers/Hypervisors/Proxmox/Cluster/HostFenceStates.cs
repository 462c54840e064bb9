using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Which hosts ActorHa has proven off. Without that proof a node may be running, even if Proxmox sees it as offline.</summary>
internal sealed class HostFenceStates(MemberName self)
{
    private volatile ImmutableDictionary<MemberName, bool> _over = ImmutableDictionary<MemberName, bool>.Empty;
    private volatile bool _isCurrent;

    /// <summary>See <see cref="Ports.IKnowsVms.Confirm"/>.</summary>
    internal bool IsCurrent
    {
        get => _isCurrent;
        set => _isCurrent = value;
    }

    internal void Know(IReadOnlyDictionary<MemberName, bool> hosts) => _over = hosts.ToImmutableDictionary();

    /// <summary>Whether a node is one of ActorHa's hosts. Other nodes can never be proven off.</summary>
    internal bool Has(MemberName node) => node == self || _over.ContainsKey(node);

    /// <summary>Whether the node's last boot is proven to have ended.</summary>
    internal bool IsProvenOff(MemberName node) => _over.GetValueOrDefault(node);

    /// <summary>The other hosts that are not proven off.</summary>
    internal List<MemberName> LivingOthers => [.. _over.Where(host => host.Key != self && !host.Value).Select(host => host.Key).Order()];
}
