using System.Net;
using ActorHa.Configuration.Proxmox;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// What corosync.conf says of a cluster of Proxmox VE: its name, which nodes are members, and where they hear each other. A node that was
/// removed leaves its folder.
/// </summary>
internal sealed class CorosyncConf
{
    private readonly Dictionary<string, CorosyncNode> members = new(StringComparer.Ordinal);

    public CorosyncConf(SourceFile file)
    {
        var read = new CorosyncFile(file.Text);
        (Name, NameAt, NeedsBothNodes) = (read.Name, new(file.Name, read.NameLine, 1), read.NeedsBothNodes);
        Nodes = read.Nodes;
        foreach (var node in read.Nodes.Where(n => n.Name.Length > 0))
        {
            // Of several links the first one; a name would need a name server, which may be lost with a host.
            var address = node.Links.Select(MemberDraft.AddressIn).FirstOrDefault(a => a is not null);
            members[node.Name] = new(new(file.Name, node.Line, 1), address);
        }
    }

    /// <summary>The cluster's name; null where it says none.</summary>
    public string? Name { get; }

    /// <summary>Where that stands.</summary>
    public Origin NameAt { get; }

    /// <summary>Two nodes and no QDevice.</summary>
    public bool NeedsBothNodes { get; }

    /// <summary>The nodes as the file has them.</summary>
    public IReadOnlyList<CorosyncMember> Nodes { get; }

    /// <summary>The names of all members.</summary>
    public IEnumerable<string> Members => members.Keys;

    /// <summary>A member by its name; null where it is none.</summary>
    public CorosyncNode? Find(string name) => members.GetValueOrDefault(name);
}

/// <summary>One node.</summary>
/// <param name="At">Where its block begins.</param>
/// <param name="Address">Where the others hear it; null where a name stands there.</param>
internal sealed record CorosyncNode(Origin At, IPAddress? Address);
