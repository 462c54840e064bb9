using System.Net;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Warns of host names in place of IP addresses. The DNS server often runs in the cluster itself, so it may be down just when a failover
/// needs it. A name in <c>/etc/hosts</c> is safe but cannot be checked here, so this is no error.
/// </summary>
internal static class DnsDependencyCheck
{
    private const string Expected = "an IP address, or a name in /etc/hosts";
    private const string WhyForDevice = "DNS may fail together with a host, and the fence device could then not be reached";
    private const string WhyForEtcd = "DNS may fail together with a host, and this etcd member could then not be reached";

    /// <summary>Options by which fence agents are told where their device is.</summary>
    private static readonly string[] Addresses = ["ip", "ipaddr", "address", "hostname"];

    /// <summary>Warns of a fence device that is found by its name.</summary>
    public static void LookAtDevices(HoconObject root, ConfigWarnings doubts)
    {
        if (Inside(Inside(root, "cluster"), "devices") is not { } devices) return;
        foreach (var name in devices.Fields.Keys)
        {
            var options = Inside(Inside(devices, name), "options");
            foreach (var key in Addresses)
                if (options?.Fields.GetValueOrDefault(key)?.Value is HoconScalar { Text: var text } at && IsName(text))
                    doubts.Warn(at.Origin, $"cluster.devices.{name}.options.{key}", text, Expected, WhyForDevice);
        }
    }

    /// <summary>Warns of an etcd member that is found by its name.</summary>
    public static void LookAtMember(Origin at, string part, MemberSettings settings, ConfigWarnings doubts)
    {
        var journals = settings.Peers
            .Select(p => (Key: $"peers.{p.Key}.etcd", At: p.Value.Etcd))
            .Prepend(("etcd.endpoint", settings.Etcd.Endpoint));
        foreach (var (key, address) in journals)
            if (address is not null && IsName(address.IdnHost))
                doubts.Warn(at, $"{part}.{key}", address.IdnHost, Expected, WhyForEtcd);
    }

    private static HoconObject? Inside(HoconObject? outer, string key) => outer?.Fields.GetValueOrDefault(key)?.Value as HoconObject;

    private static bool IsName(string host) => host.Length > 0 && host != "localhost" && !IPAddress.TryParse(host.Trim('[', ']'), out _);
}
