using System.Net;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Finds addresses in a member's settings that point to the wrong machine. The mistake shows only when a host dies: another machine's etcd
/// answers, this counts as a sign of life, and the host's VMs never fail over.
/// </summary>
internal static class MemberAddressCheck
{
    /// <summary>The text for "expected" in an error about a loopback or wildcard address.</summary>
    public const string Reached = "an address that the other members reach";

    /// <summary>Whether this is a loopback or wildcard address, which other machines cannot reach.</summary>
    public static bool IsLoopbackOrAny(IPAddress address) =>
        IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>Warns of peers whose etcd address belongs to a different member. This is no error, because it may be a tunnel.</summary>
    /// <param name="key">Path of the member's part.</param>
    /// <param name="part">The member's section.</param>
    /// <param name="settings">The parsed content.</param>
    public static IEnumerable<HoconError> OfEtcd(string key, HoconValue part, MemberSettings settings)
    {
        foreach (var (name, peer) in settings.Peers)
        {
            // A test cluster may have all members on one machine.
            if (peer.Etcd is null || IsLoopbackOrAny(peer.Heartbeat.Address)) continue;
            if (AddressOf(peer.Etcd) is not { } address || address.Equals(peer.Heartbeat.Address)) continue;
            if (Whose(address, settings) is not { } other) continue;
            yield return new(
                At(part, "peers", name.Value, "etcd"),
                $"{key}.peers.{name}.etcd",
                $"{peer.Etcd.Host}, which is {other}",
                $"an address of {name}",
                $"its answer would be taken for a sign of life of {name}, which would block its failover");
        }
    }

    /// <summary>
    /// Warns of peers whose etcd address differs from the one in their own section. This is no error, because etcd may listen on two
    /// networks.
    /// </summary>
    /// <param name="key">Path of the member's part.</param>
    /// <param name="part">The member's section.</param>
    /// <param name="settings">The parsed content.</param>
    /// <param name="all">The settings of all members.</param>
    public static IEnumerable<HoconError> OfPeers(string key, HoconValue part, MemberSettings settings, IEnumerable<MemberSettings> all)
    {
        foreach (var other in all)
        {
            if (settings.Peers.GetValueOrDefault(other.Name) is not { Etcd: { } etcd } peer || IsWhereItSays(etcd, other)) continue;
            // OfEtcd already reports this address, and names its owner.
            if (IsAnothers(peer, settings)) continue;
            yield return new(
                At(part, "peers", other.Name.Value, "etcd"),
                $"{key}.peers.{other.Name}.etcd",
                etcd.GetLeftPart(UriPartial.Authority),
                OwnAddress(other).GetLeftPart(UriPartial.Authority),
                $"where {other.Name} says that its etcd is; if nothing answers, {other.Name} is fenced when only its agent is down");
        }
    }

    private static bool IsWhereItSays(Uri etcd, MemberSettings other) =>
        Uri.Compare(etcd, OwnAddress(other), UriComponents.SchemeAndServer, UriFormat.Unescaped, StringComparison.OrdinalIgnoreCase) == 0;

    /// <summary>A member that reaches its own etcd by loopback is taken to have it at the address of its heartbeats.</summary>
    private static Uri OwnAddress(MemberSettings member)
    {
        var (endpoint, heard) = (member.Etcd.Endpoint, member.Heartbeat.Listen.Address);
        return endpoint.IsLoopback && !IsLoopbackOrAny(heard) ? new UriBuilder(endpoint) { Host = $"{heard}" }.Uri : endpoint;
    }

    private static bool IsAnothers(PeerSettings peer, MemberSettings settings)
    {
        if (IsLoopbackOrAny(peer.Heartbeat.Address) || AddressOf(peer.Etcd!) is not { } address) return false;
        return !address.Equals(peer.Heartbeat.Address) && Whose(address, settings) is not null;
    }

    /// <summary>Warns of loopback or wildcard heartbeat addresses, unless all heartbeat addresses are such.</summary>
    public static IEnumerable<HoconError> OfBeats(string key, HoconValue part, MemberSettings settings)
    {
        var all = settings.Peers
            .Select(p => (Path: new[] { "peers", p.Key.Value, "heartbeat" }, p.Value.Heartbeat.Address))
            .Append((["heartbeat", "listen"], settings.Heartbeat.Listen.Address))
            .ToList();
        if (all.TrueForAll(a => IsLoopbackOrAny(a.Address))) return [];
        return all.Where(a => IsLoopbackOrAny(a.Address))
            .Select(a => new HoconError(At(part, a.Path), $"{key}.{string.Join('.', a.Path)}", $"{a.Address}", Reached));
    }

    private static string? Whose(IPAddress address, MemberSettings settings)
    {
        if (IsLoopbackOrAny(address) || address.Equals(settings.Heartbeat.Listen.Address)) return $"{settings.Name} itself";
        return settings.Peers.Where(p => p.Value.Heartbeat.Address.Equals(address)).Select(p => p.Key.Value).FirstOrDefault();
    }

    private static IPAddress? AddressOf(Uri etcd)
    {
        if (etcd.IsLoopback) return IPAddress.Loopback;
        return IPAddress.TryParse(etcd.IdnHost, out var address) ? address : null;
    }

    private static Origin At(HoconValue part, params string[] path) => path.Aggregate(part, SiteFileCheck.Inside).Origin;
}
