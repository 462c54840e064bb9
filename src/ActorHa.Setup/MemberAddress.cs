using System.Net;
using System.Text.Json.Serialization;
using ActorHa.Configuration;

namespace ActorHa.Setup;

/// <summary>Where a member is reached.</summary>
/// <param name="Name">The member.</param>
/// <param name="Heartbeat">Address and port of its heartbeats.</param>
/// <param name="Etcd">Client URL of its etcd; null if it has none.</param>
public sealed record MemberAddress(string Name, string Heartbeat, string? Etcd)
{
    /// <summary>The ports of a member that was set up by <c>init</c> or <c>join</c>.</summary>
    public const int HeartbeatPort = 7411, JoinPort = 7412, EtcdPort = 2379, EtcdPeerPort = 2380;

    /// <summary>The member's IP address.</summary>
    [JsonIgnore]
    public IPAddress Address => IPEndPoint.Parse(Heartbeat).Address;

    /// <summary>The URL at which other etcd members reach its etcd.</summary>
    [JsonIgnore]
    public string EtcdPeer => $"https://{new IPEndPoint(Address, EtcdPeerPort)}";

    /// <summary>Where its dashboard listens if it gets one.</summary>
    [JsonIgnore]
    public IPEndPoint Dashboard => new(Address, DashboardSettings.UsualPort);

    /// <summary>A member with the standard ports.</summary>
    public static MemberAddress At(string name, IPAddress address) =>
        new(name, $"{new IPEndPoint(address, HeartbeatPort)}", $"https://{new IPEndPoint(address, EtcdPort)}");

    /// <summary>This member first, then its peers.</summary>
    public static IReadOnlyList<MemberAddress> AllOf(MemberSettings settings) =>
    [
        new(settings.Name.Value, $"{settings.Heartbeat.Listen}", Url(settings.Etcd.Endpoint)),
        .. settings.Peers.Select(peer => new MemberAddress(peer.Key.Value, $"{peer.Value.Heartbeat}", Url(peer.Value.Etcd))),
    ];

    private static string? Url(Uri? uri) => uri?.GetLeftPart(UriPartial.Authority);
}
