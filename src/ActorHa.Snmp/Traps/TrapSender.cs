using System.Net;
using System.Net.Sockets;
using ActorHa.Snmp.Manager;
using ActorHa.Snmp.Security;
using ActorHa.Snmp.Wire;

namespace ActorHa.Snmp.Traps;

/// <summary>Sends traps to one receiver. Nobody answers a trap: whether it arrived is not known.</summary>
public sealed class TrapSender : IDisposable
{
    private readonly Socket _socket;
    private readonly Func<Notification, byte[]> _encode;

    /// <summary>SNMPv1 or v2c.</summary>
    public TrapSender(IPEndPoint to, Community community) : this(to, trap => Encode(community, trap))
    {
    }

    /// <summary>SNMPv3: the sender's engine and time count, the user's level is the trap's.</summary>
    /// <param name="to">The receiver.</param>
    /// <param name="user">The user whose keys sign the traps.</param>
    /// <param name="now">The sender's engine and its time by now.</param>
    public TrapSender(IPEndPoint to, UsmUser user, Func<EngineMoment> now) : this(to, trap => Encode(user, now(), trap))
    {
    }

    private TrapSender(IPEndPoint to, Func<Notification, byte[]> encode)
    {
        _encode = encode;
        _socket = new Socket(to.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            _socket.Connect(to);
        }
        catch (SocketException)
        {
            _socket.Dispose();
            throw;
        }
    }

    /// <summary>Sends one. False: the network would not take it.</summary>
    public bool Send(Notification trap)
    {
        var datagram = _encode(trap);
        // A send can fail with the "port unreachable" error of an earlier trap, so try twice.
        return Try(datagram) || Try(datagram);
    }

    private bool Try(byte[] datagram)
    {
        try
        {
            _socket.Send(datagram);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose();

    internal static byte[] Encode(Community community, Notification trap) => community.Version == SnmpVersion.V1
        ? new CommunityMessage(SnmpVersion.V1, community.Octets, null, trap).Encode()
        : new CommunityMessage(SnmpVersion.V2c, community.Octets, trap.ToPdu(PduType.Trap, PendingSnmpRequest.RandomId()), null).Encode();

    internal static byte[] Encode(UsmUser user, EngineMoment at, Notification trap) => UsmMessageProtection.Seal(
        user, at, user.Level, reportable: false, PendingSnmpRequest.RandomId(), V3Message.LargestSize,
        new ScopedPdu(at.Engine.Octets.ToArray(), "", trap.ToPdu(PduType.Trap, PendingSnmpRequest.RandomId())));
}
