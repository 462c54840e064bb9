using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using ActorHa.Drivers.Fencing.Http;
using ActorHa.Import;

namespace ActorHa.Cli.Setup;

/// <summary>The network as this machine sees it.</summary>
/// <param name="HostName">This machine's name, as a member would be called.</param>
/// <param name="Own">The machine's addresses, without loopback and link-local ones.</param>
/// <param name="SourceTo">The address from which it would send to another; null if it has no route.</param>
/// <param name="Lookup">The addresses of a host name; none if it is unknown.</param>
internal sealed record LocalNetwork(
    string HostName,
    IReadOnlyList<(IPAddress Address, int PrefixLength)> Own,
    Func<IPAddress, IPAddress?> SourceTo,
    Func<string, IReadOnlyList<IPAddress>> Lookup)
{
    private const int HttpsPort = 443;

    /// <summary>A smart plug has a slow processor, and is on Wi-Fi.</summary>
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(0.5);

    /// <summary>How the names begin of the bridges that libvirt and container engines make for one machine.</summary>
    private static readonly string[] PrivateBridges = ["virbr", "docker", "podman", "lxcbr"];

    /// <summary>Measures the round trip to an address; null if nothing answers there.</summary>
    public Func<IPAddress, TimeSpan?> RoundTripTo { get; init; } = _ => null;

    /// <summary>The fingerprint of the certificate at an address's HTTPS port; null if it offers no HTTPS.</summary>
    public Func<IPAddress, string?> CertificateOf { get; init; } = _ => null;

    /// <summary>This machine's addresses on interfaces without a MAC address, such as those of WireGuard and OpenVPN.</summary>
    public IReadOnlyList<IPAddress> InTunnels { get; init; } = [];

    /// <summary>This machine's addresses on bridges that lead only to its own guests or containers.</summary>
    public IReadOnlyList<IPAddress> OnPrivateBridges { get; init; } = [];

    public static LocalNetwork OfThisMachine()
    {
        var cards = NetworkInterface.GetAllNetworkInterfaces();
        var tunnels = cards.Where(card => card.GetPhysicalAddress().GetAddressBytes().Length == 0);
        var bridges = cards.Where(card => IsPrivateBridge(card.Name));
        var own = cards
            .SelectMany(card => card.GetIPProperties().UnicastAddresses)
            .Where(unicast => !IPAddress.IsLoopback(unicast.Address) && !unicast.Address.IsIPv6LinkLocal);
        Dictionary<string, IReadOnlyList<IPAddress>> known = [];
        return new(
            SetupMachine.Name,
            [.. own.Select(unicast => (unicast.Address, unicast.PrefixLength))],
            AskKernel,
            name => known.TryGetValue(name, out var addresses) ? addresses : known[name] = AskResolver(name))
        {
            RoundTripTo = Measure,
            CertificateOf = AskForCertificate,
            InTunnels = AddressesOn(tunnels),
            OnPrivateBridges = AddressesOn(bridges),
        };

        static IPAddress[] AddressesOn(IEnumerable<NetworkInterface> some) =>
            [.. some.SelectMany(card => card.GetIPProperties().UnicastAddresses).Select(unicast => unicast.Address)];
    }

    public static bool IsPrivateBridge(string name) => PrivateBridges.Any(start => name.StartsWith(start, StringComparison.Ordinal));

    /// <summary>The address that a text is, or the addresses of the host that it names, IPv4 first.</summary>
    public IReadOnlyList<IPAddress> AddressesOf(string text)
    {
        if (MemberDraft.AddressIn(text) is { } address) return [address];
        // The resolver reads 010.0.0.1 and 10 as addresses, and the name of this machine as 127.0.1.1.
        if (IPAddress.TryParse(text, out _) || !text.Any(char.IsAsciiLetter) || Uri.CheckHostName(text) != UriHostNameType.Dns) return [];
        return [.. Lookup(text).Where(found => !IPAddress.IsLoopback(found)).OrderBy(IsNoVersion4)];
    }

    /// <summary>The first result of <see cref="AddressesOf"/>; null if there is none.</summary>
    public IPAddress? AddressOf(string text) => AddressesOf(text) is [var first, ..] ? first : null;

    public string? WhyNoAddress(string text) =>
        AddressOf(text) is null ? "an IP address, such as 192.0.2.11, or a host name that resolves here" : null;

    public bool IsOwn(IPAddress address) => Own.Any(own => own.Address.Equals(address));

    /// <summary>This machine's address towards the first of these that it has a route to, or else its first address.</summary>
    public IPAddress? OwnTowards(IEnumerable<IPAddress> others) =>
        others.Select(SourceTo).OfType<IPAddress>().Concat(Own.Select(own => own.Address).OrderBy(IsNoVersion4)).FirstOrDefault(IsOwn);

    /// <summary>Whether an address is in the network through which this machine reaches another one.</summary>
    public bool IsOnTheWayTo(IPAddress other, IPAddress address) =>
        SourceTo(other) is { } source && Own.Any(own => own.Address.Equals(source) && NetworkOf(own).Contains(address));

    /// <summary>The networks besides the main one in which this machine could meet another host, with its address in each.</summary>
    public IReadOnlyList<(IPAddress Own, IPNetwork Network)> FurtherNetworks(IPAddress main)
    {
        var mainNetworks = Own.Where(own => own.Address.Equals(main)).Select(NetworkOf).ToList();
        var further = Own
            .Where(own => own.Address.AddressFamily == main.AddressFamily)
            .Where(own => !mainNetworks.Exists(network => network.Contains(own.Address)))
            .Where(own => !InTunnels.Contains(own.Address) && !OnPrivateBridges.Contains(own.Address))
            .Where(HasRoomForAnother);
        return [.. further.Select(own => (own.Address, NetworkOf(own)))];
    }

    private static bool HasRoomForAnother((IPAddress Address, int PrefixLength) own) =>
        own.PrefixLength < own.Address.GetAddressBytes().Length * 8;

    private static IPNetwork NetworkOf((IPAddress Address, int PrefixLength) own)
    {
        var bytes = own.Address.GetAddressBytes();
        for (var bit = own.PrefixLength; bit < bytes.Length * 8; bit++) bytes[bit / 8] &= (byte)~(0x80 >> (bit % 8));
        return new(new IPAddress(bytes), own.PrefixLength);
    }

    private static bool IsNoVersion4(IPAddress address) => address.AddressFamily != AddressFamily.InterNetwork;

    /// <summary>Connecting a UDP socket chooses the route and sends nothing.</summary>
    private static IPAddress? AskKernel(IPAddress to)
    {
        try
        {
            using var socket = new Socket(to.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(to, ActorHa.Setup.MemberAddress.HeartbeatPort);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            return null;
        }
    }

    /// <summary>The shortest of some attempts to connect. Nothing listens there yet, but a refusal takes one round trip too.</summary>
    private static TimeSpan? Measure(IPAddress to) =>
        Enumerable.Range(0, 5).Select(_ => TimeConnection(to)).TakeWhile(time => time is not null).Min();

    private static TimeSpan? TimeConnection(IPAddress to)
    {
        using var socket = new Socket(to.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
        try
        {
            socket.Connect(to, ActorHa.Setup.MemberAddress.EtcdPeerPort);
        }
        catch (SocketException e)
        {
            if (e.SocketErrorCode != SocketError.WouldBlock) return null;
        }

        var began = Stopwatch.GetTimestamp();
        if (!socket.Poll(ConnectTimeout, SelectMode.SelectWrite)) return null;
        var time = Stopwatch.GetElapsedTime(began);
        var result = (SocketError)(int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
        return result is SocketError.Success or SocketError.ConnectionRefused ? time : null;
    }

    private static string? AskForCertificate(IPAddress device) =>
        DeviceCertificate.FingerprintAsync(new(device, HttpsPort), HandshakeTimeout).GetAwaiter().GetResult();

    private static IPAddress[] AskResolver(string name)
    {
        try
        {
            return Dns.GetHostAddressesAsync(name).WaitAsync(LookupTimeout).GetAwaiter().GetResult();
        }
        catch (Exception e) when (e is SocketException or TimeoutException or ArgumentException)
        {
            return [];
        }
    }
}
