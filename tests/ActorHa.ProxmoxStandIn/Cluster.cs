using System.Globalization;

namespace ActorHa.ProxmoxStandIn;

/// <summary>Proxmox's programs for the cluster, as far as they are called.</summary>
internal static class Cluster
{
    /// <summary><c>pvecm expected N</c> runs <c>corosync-quorumtool -e N</c>; <c>pvecm status</c> says "Quorate: Yes".</summary>
    internal static int Pvecm(StandInNode node, string[] words)
    {
        var ring = new Ring(node);
        if (File.Exists(node.CorosyncStopped)) throw new PveException("Cannot initialize CMAP service", 1);
        switch (words)
        {
            case ["expected", var votes] when int.TryParse(votes, CultureInfo.InvariantCulture, out var number):
                ring.Expect(number);
                return 0;
            case ["status"]:
                Console.WriteLine($"Quorate:          {(ring.IsQuorate ? "Yes" : "No")}");
                return 0;
            default:
                node.Refuse($"pvecm {string.Join(' ', words)}");
                throw new PveException($"the stand-in does not know pvecm {string.Join(' ', words)}");
        }
    }

    /// <summary><c>ha-manager remove vm:ID</c>: the way out of Proxmox's own HA.</summary>
    internal static int HaManager(StandInNode node, string[] words)
    {
        if (words is not ["remove", var resource])
        {
            node.Refuse($"ha-manager {string.Join(' ', words)}");
            throw new PveException($"the stand-in does not know ha-manager {string.Join(' ', words)}");
        }
        var resources = Path.Combine(node.Mount, "ha", "resources.cfg");
        File.WriteAllLines(resources, File.ReadAllLines(resources).Where(l => l.Replace(" ", "", StringComparison.Ordinal) != resource));
        return 0;
    }

    /// <summary>Whether Proxmox's own HA has the VM.</summary>
    internal static bool IsUnderHa(StandInNode node, string id)
    {
        var resources = Path.Combine(node.Tree, "ha", "resources.cfg");
        return File.Exists(resources) && File.ReadLines(resources).Contains($"vm: {id}");
    }
}
