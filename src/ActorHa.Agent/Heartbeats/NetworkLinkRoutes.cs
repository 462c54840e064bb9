using System.Net;
using System.Net.Sockets;
using ActorHa.Hooks;

namespace ActorHa.Agent.Heartbeats;

/// <summary>
/// Sends TCP for a peer's main address over another link. Open connections go on, so etcd, the management cluster and migrations need no
/// second address (decision 0056). Heartbeats are UDP, and stay on their links. The routes outlast the agent, but not a reboot.
/// </summary>
/// <param name="host">This machine.</param>
/// <param name="own">This member's main address.</param>
/// <param name="marker">A file that exists while there may be routes.</param>
public sealed class NetworkLinkRoutes(LocalMachine host, IPAddress own, string marker)
{
    /// <summary>The routing table, and the priority of its rules.</summary>
    private const string Table = "7411";

    /// <summary>Routes a peer's connections via its address on another link, or with null the usual way. Returns why that failed.</summary>
    public string? Set(IPAddress peer, string? via)
    {
        string[] rule = ["to", $"{peer}", "ipproto", "tcp", "table", Table, "priority", Table];
        if (via is null)
        {
            if (File.Exists(marker)) Ip(["rule", "del", .. rule]);
            return null;
        }

        File.WriteAllText(marker, "");
        // etcd compares a peer's source address with its certificate. A card without a carrier may have lost ours.
        string[] route = ["route", "replace", $"{peer}", "via", via, "table", Table];
        if (Ip([.. route, "src", $"{own}"]) is not null && Ip(route) is { } why) return why;
        return Ip(["rule", "add", .. rule]) is { } failure && !failure.Contains("exists", StringComparison.Ordinal) ? failure : null;
    }

    /// <summary>Removes all routes.</summary>
    public void Clear()
    {
        if (!File.Exists(marker)) return;
        Ip(["rule", "flush", "table", Table]);
        File.Delete(marker);
    }

    private string? Ip(string[] words) => host.Run("ip", [own.AddressFamily == AddressFamily.InterNetworkV6 ? "-6" : "-4", .. words]);
}
