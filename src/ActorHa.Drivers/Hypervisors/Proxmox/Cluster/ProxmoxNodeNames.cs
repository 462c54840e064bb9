using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Maps member names, which are lowercase, to Proxmox's node names: the node PVE1 is the member pve1. An exact match wins. If two other
/// nodes differ only in case, neither matches, because this mapping decides whose VMs may be taken after a fence.
/// </summary>
/// <param name="folder">Holds a folder for each node, also for those that were removed.</param>
internal sealed class ProxmoxNodeNames(string folder)
{
    /// <summary>The member name of a node; the node's own name if there is no unique match.</summary>
    internal MemberName MemberOf(string node)
    {
        var lowercase = node.ToLowerInvariant();
        return new MemberName(lowercase != node && NodesIgnoringCase(node) is [var only] && only == node ? lowercase : node);
    }

    /// <summary>The node name of a member; the member's own name if there is no unique match.</summary>
    internal string NodeOf(MemberName member)
    {
        if (Directory.Exists(Path.Combine(folder, member.Value))) return member.Value;
        return NodesIgnoringCase(member.Value) is [var only] ? only : member.Value;
    }

    private string[] NodesIgnoringCase(string name)
    {
        if (!Directory.Exists(folder)) return [];
        var nodes = Directory.EnumerateDirectories(folder).Select(d => Path.GetFileName(d));
        return [.. nodes.Where(n => n.Equals(name, StringComparison.OrdinalIgnoreCase))];
    }
}
