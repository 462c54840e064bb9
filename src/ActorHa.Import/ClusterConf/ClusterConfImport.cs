using System.Xml.Linq;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// Imports hosts, fencing and VM placement from a <c>cluster.conf</c> of cman and rgmanager (Red Hat Cluster 5 and 6, Proxmox VE 2 and 3).
/// </summary>
internal sealed class ClusterConfImport(ImportReport report, ImportedSecretFiles secrets)
{
    /// <summary>The children of <c>cluster</c> that ActorHa has no equivalent for, each with the reason for the report.</summary>
    private static readonly Dictionary<string, string> LeftOut = new(StringComparer.Ordinal)
    {
        ["totem"] = "ActorHa has its own timeouts in cluster.timers",
        ["quorumd"] = "the witness replaces a quorum disk",
        ["fence_daemon"] = "startup-grace in cluster.timers replaces its delays",
        ["fence_xvmd"] = "ActorHa does not fence VMs as cluster nodes",
        ["dlm"] = "ActorHa needs no lock manager; keep it if your storage uses it",
        ["gfs_controld"] = "ActorHa needs no cluster file system; keep it if your storage uses it",
        ["gfs2"] = "ActorHa needs no cluster file system; keep it if your storage uses it",
        ["clvmd"] = "ActorHa needs no cluster LVM; keep it if your storage uses it",
        ["group"] = "it tunes a daemon that is not needed",
        ["logging"] = "the agent logs to the systemd journal",
        ["cman"] = "heartbeats, keys and votes are set in the member settings",
    };

    /// <exception cref="HoconException">The file is not a cluster.conf.</exception>
    public ClusterDraft Read(ImportFile file)
    {
        if (Path.GetFileName(file.Name) == "corosync.conf")
            throw ImportError.Of(file.Start, "a corosync.conf", "a cluster.conf", "actorha import proxmox reads its members");
        var cluster = ImportXml.Root(file, "cluster", "<cluster> of a cluster.conf");
        var draft = new ClusterDraft();
        ReadName(file, cluster, draft);
        ReadHosts(file, cluster, draft);
        foreach (var element in cluster.Elements()) ReadOther(file, element);
        new ClusterConfVms(file, report, draft).Read(cluster);
        return draft;
    }

    private void ReadName(ImportFile file, XElement cluster, ClusterDraft draft)
    {
        var at = cluster.At(file);
        var said = cluster.AttributeText("name") ?? cluster.AttributeText("alias");
        if (said is null) return;
        draft.Name = new UniqueNameGenerator("cluster").For(said);
        if (draft.Name != said) report.Changed(at, $"the cluster {said} is called {draft.Name}: names may contain only a-z, 0-9 and -");
        var version = cluster.AttributeText("config_version") is { } number ? $", version {number}" : "";
        var pending = file.Name.EndsWith(".new", StringComparison.Ordinal) ? "; a cluster.conf.new may never have been applied" : "";
        report.TakenOver(at, $"the cluster {draft.Name}{version}{pending}");
    }

    private void ReadHosts(ImportFile file, XElement cluster, ClusterDraft draft)
    {
        var nodes = cluster.One("clusternodes").All("clusternode").ToList();
        if (nodes.Count == 0) throw ImportError.Of(cluster.At(file), "no <clusternode>", "the hosts of the cluster in <clusternodes>");
        if (nodes.Count > ClusterDraft.MaxHosts)
            throw ImportError.Of(nodes[ClusterDraft.MaxHosts].At(file), $"{nodes.Count} hosts", $"at most {ClusterDraft.MaxHosts}");
        var fencing = new ClusterConfFencing(file, cluster, report, secrets, draft);
        foreach (var node in nodes)
        {
            var at = node.At(file);
            if (node.AttributeText("name") is not { } name) throw ImportError.Of(at, "a <clusternode> without a name", "name=\"HOST\"");
            if (draft.AddHost(name, at) is not { } host)
            {
                report.LeftOut(at, $"a second host {name}");
                continue;
            }
            if (host.Name != name) report.Changed(at, $"the host {name} is called {host.Name}: names may contain only a-z, 0-9 and -");
            if (node.AttributeText("votes") is { } votes and not "1")
                report.LeftOut(at, $"votes = {votes} of {host.Name}: each member has one vote");
            host.Address = MemberDraft.AddressIn(name) ?? MemberDraft.AddressIn(node.One("altname").AttributeText("name"));
            fencing.Read(node, host);
            var plugs = string.Join(", then ", host.Fencing.Select(l => string.Join(" with ", l.Select(Describe))));
            report.TakenOver(at, $"the host {host.Name}{(plugs.Length > 0 ? $", fenced by {plugs}" : "")}");
        }
    }

    private static string Describe(PlugDraft plug) => plug.Plug is null or "-" ? $"{plug.Device}" : $"{plug.Device} {plug.Plug}";

    private void ReadOther(ImportFile file, XElement element)
    {
        var name = element.Name.LocalName;
        if (name is "clusternodes" or "fencedevices" or "rm") return;
        if (name == "cman" && element.AttributeText("two_node") == "1")
            report.Changed(element.At(file),
                "two_node: it let both halves of a split cluster continue; ActorHa uses a witness to break the tie");
        else report.LeftOut(element.At(file), $"<{name}>: {LeftOut.GetValueOrDefault(name, "ActorHa has no equivalent")}");
    }
}
