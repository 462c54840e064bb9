using System.Net;
using ActorHa.Configuration.Proxmox;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// The name, the members and the addresses of a Proxmox VE cluster, from corosync.conf. The folders in /etc/pve do not show the members,
/// because a removed node keeps its folder.
/// </summary>
internal sealed class CorosyncConf
{
    private readonly Dictionary<string, CorosyncNode> _members = new(StringComparer.Ordinal);

    public CorosyncConf(ImportFile file)
    {
        var read = new CorosyncFile(file.ReadText());
        (Name, NameAt, NeedsBothNodes) = (read.Name, new(file.Name, read.NameLine, 1), read.NeedsBothNodes);
        Nodes = read.Nodes;
        foreach (var node in read.Nodes.Where(n => n.Name.Length > 0))
        {
            // The first link with an IP address is used. A name would need a DNS server, which may fail together with a host.
            var address = node.Links.Select(MemberDraft.AddressIn).FirstOrDefault(a => a is not null);
            _members[node.Name] = new(new(file.Name, node.Line, 1), address);
        }
    }

    /// <summary>The cluster's name; null where it says none.</summary>
    public string? Name { get; }

    /// <summary>The position of the cluster's name in the file.</summary>
    public Origin NameAt { get; }

    /// <summary>Two nodes and no QDevice.</summary>
    public bool NeedsBothNodes { get; }

    /// <summary>The nodes as the file has them.</summary>
    public IReadOnlyList<CorosyncMember> Nodes { get; }

    /// <summary>The names of all members.</summary>
    public IEnumerable<string> Members => _members.Keys;

    /// <summary>A member by its name; null where it is none.</summary>
    public CorosyncNode? Find(string name) => _members.GetValueOrDefault(name);
}

/// <summary>One node.</summary>
/// <param name="At">Where its block begins.</param>
/// <param name="Address">The node's IP address; null if the file has only host names.</param>
internal sealed record CorosyncNode(Origin At, IPAddress? Address);
