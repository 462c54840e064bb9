using System.Collections.Concurrent;
using System.Diagnostics;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Handles a VM's network needs beyond its tap device. A start with <c>--migratedfrom</c> adds no static MAC entry to a bridge without MAC
/// learning, and the firewall has rules only for configurations in its own node's directory.
/// </summary>
internal sealed class ProxmoxVmNetwork(ProxmoxClusterFiles files, ProxmoxOptions options)
{
    private const string NoLearning = "bridge-disable-mac-learning";
    private readonly ConcurrentDictionary<string, long> _fetched = new();
    private readonly ConcurrentDictionary<string, bool> _elsewhere = new();

    /// <summary>Whether the configuration must be moved before the start.</summary>
    internal bool NeedsOrdinaryStart(string id, VmFile file) =>
        HasFirewall(id, file) || file.Next("net").Any(net => net.Value["bridge"] is { } bridge && !Learns(bridge));

    /// <summary>The configuration has just arrived in this node's directory.</summary>
    internal void Fetched(string id) => (_fetched[id], _elsewhere[id]) = (Stopwatch.GetTimestamp(), false);

    /// <summary>Notes where a configuration is that another node may send here, as that of a replicated VM.</summary>
    internal void Seen(string id, bool isHere)
    {
        if (!isHere) _elsewhere[id] = true;
        else if (_elsewhere.GetValueOrDefault(id)) Fetched(id);
    }

    /// <summary>The firewall cannot be asked to load a VM's rules. It does so in its next cycle.</summary>
    internal void AwaitFirewall(string id, VmFile file, CancellationToken cancel)
    {
        Seen(id, isHere: true);
        if (!_fetched.TryGetValue(id, out var fetched) || !HasFirewall(id, file)) return;
        var left = options.FirewallCycle - Stopwatch.GetElapsedTime(fetched);
        if (left > TimeSpan.Zero) cancel.WaitHandle.WaitOne(left);
    }

    /// <summary>Rules exist only where the cluster, the VM and a network card all switch the firewall on.</summary>
    private bool HasFirewall(string id, VmFile file)
    {
        if (!file.Next("net").Any(net => net.Value.Is("firewall"))) return false;
        return IsEnabled(files.Text("firewall/cluster.fw")) && IsEnabled(files.Text($"firewall/{id}.fw"));
    }

    /// <summary>Whether a firewall file has <c>enable: 1</c> among its options. The cluster's file may hold a timestamp instead.</summary>
    internal static bool IsEnabled(string firewall)
    {
        var (inOptions, isEnabled) = (false, false);
        foreach (var line in firewall.ToLowerInvariant().Split('\n').Select(l => l.Split('#')[0].Trim()))
        {
            if (line.StartsWith('[')) inOptions = line == "[options]";
            else if (inOptions && line.Split(':', StringSplitOptions.TrimEntries) is ["enable", var value]) isEnabled = value != "0";
        }

        return isEnabled;
    }

    private bool Learns(string bridge)
    {
        var interfaces = $"{options.HostRoot}/etc/network/interfaces";
        if (File.Exists(interfaces) && DisablesLearning(File.ReadAllText(interfaces), bridge)) return false;
        var zone = files.Sections("sdn/vnets.cfg").FirstOrDefault(vnet => vnet.Id == bridge)?["zone"];
        return zone is null || !files.Sections("sdn/zones.cfg").Any(z => z.Id == zone && z.Is(NoLearning));
    }

    /// <summary>Whether <c>/etc/network/interfaces</c> switches MAC learning off for a bridge.</summary>
    internal static bool DisablesLearning(string interfaces, string bridge)
    {
        var stanza = "";
        foreach (var words in interfaces.Split('\n').Select(l => l.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)))
        {
            if (words is ["iface", var name, ..]) stanza = name;
            if (stanza != bridge || words is not [var key, var value, ..]) continue;
            // Proxmox VE takes every value but 0 as true.
            if (key.Replace('_', '-') == NoLearning && value != "0") return true;
        }

        return false;
    }
}
