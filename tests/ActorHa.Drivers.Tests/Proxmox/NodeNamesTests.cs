using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Proxmox;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>Which member a node is: a wrong answer frees the VMs of a node that lives.</summary>
public sealed class NodeNamesTests : IDisposable
{
    private readonly DirectoryInfo _nodes = Directory.CreateTempSubdirectory("ah-nodes-");

    public void Dispose() => _nodes.Delete(recursive: true);

    private ProxmoxNodeNames Of(params string[] nodes)
    {
        foreach (var node in nodes) _nodes.CreateSubdirectory(node);
        return new ProxmoxNodeNames(_nodes.FullName);
    }

    [Theory]
    [InlineData("PVE1", "pve1")]
    [InlineData("pve2", "pve2")]
    public void A_member_matches_its_node_regardless_of_case(string node, string member)
    {
        var names = Of("PVE1", "pve2");
        Assert.Equal((new MemberName(member), node), (names.MemberOf(node), names.NodeOf(new MemberName(member))));
    }

    /// <summary>A file system that takes both for one has no two such nodes.</summary>
    [Fact]
    public void Of_two_nodes_that_differ_only_in_case_only_the_exact_name_matches()
    {
        if (OperatingSystem.IsWindows() || OperatingSystem.IsMacOS()) return;
        var names = Of("PVE1", "pve1", "PVE2", "Pve2");
        Assert.Equal((new MemberName("PVE1"), "pve1"), (names.MemberOf("PVE1"), names.NodeOf(new MemberName("pve1"))));
        Assert.Equal((new MemberName("Pve2"), "pve2"), (names.MemberOf("Pve2"), names.NodeOf(new MemberName("pve2"))));
    }
}
