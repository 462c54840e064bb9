using System.Net;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Addresses that are names. The name server is mostly a virtual machine, or a host, of the very site: when it is lost, what would bring it
/// back cannot be found. A name in <c>/etc/hosts</c> is well, and cannot be seen from here: so it is a warning.
/// </summary>
internal static class NameServers
{
    private const string Expected = "an IP address, or a name in /etc/hosts";
    private const string Why = "DNS may fail together with a host, and the fence device could then not be reached";

    /// <summary>Options by which fence agents are told where their device is.</summary>
    private static readonly string[] Addresses = ["ip", "ipaddr", "address", "hostname"];

    /// <summary>Warns of a fence device that is found by its name.</summary>
    public static void LookAtDevices(HoconObject root, Doubts doubts)
    {
        if (Inside(Inside(root, "cluster"), "devices") is not { } devices) return;
        foreach (var name in devices.Fields.Keys)
        {
            var options = Inside(Inside(devices, name), "options");
            foreach (var key in Addresses)
                if (options?.Fields.GetValueOrDefault(key)?.Value is HoconScalar { Text: var text } at && IsName(text))
                    doubts.Warn(at.Origin, $"cluster.devices.{name}.options.{key}", text, Expected, Why);
        }
    }

    /// <summary>Warns of an etcd member that is found by its name.</summary>
    public static void LookAtMember(Origin at, string part, MemberSettings settings, Doubts doubts)
    {
        var journals = settings.Peers
            .Select(p => (Key: $"peers.{p.Key}.etcd", At: p.Value.Etcd))
            .Prepend(("etcd.endpoint", settings.Etcd.Endpoint));
        foreach (var (key, address) in journals)
            if (address is not null && IsName(address.IdnHost))
                doubts.Warn(at, $"{part}.{key}", address.IdnHost, Expected, Why);
    }

    private static HoconObject? Inside(HoconObject? outer, string key) => outer?.Fields.GetValueOrDefault(key)?.Value as HoconObject;

    private static bool IsName(string host) => host.Length > 0 && host != "localhost" && !IPAddress.TryParse(host.Trim('[', ']'), out _);
}
