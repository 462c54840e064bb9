using ActorHa.Snmp.Agent;
using ActorHa.Snmp.Security;
using ActorHa.Snmp.Wire;

namespace ActorHa.Snmp.Traps;

/// <summary>The result of processing one datagram in a trap receiver.</summary>
/// <param name="What">The notification, trusted as far as its version and user allow; null when it was dropped or is no news.</param>
/// <param name="Answer">To be sent back: the answer to an inform, or a report; null where none is due.</param>
/// <param name="Dropped">Why it was not trusted.</param>
internal readonly record struct TrapOutcome(TrapHeard? What, byte[]? Answer, DropReason? Dropped)
{
    public static TrapOutcome Drop(DropReason why) => new(null, null, why);
}

/// <summary>
/// The receiver's side of traps and informs, without sockets. For informs it is the authoritative engine itself and
/// answers as an agent does; for SNMPv3 traps the sender is, with keys and a clock of its own (RFC 3414 section 1.5.1).
/// </summary>
internal sealed class TrapSession
{
    /// <summary>Limits the senders whose clocks are kept. Only authenticated senders get a clock.</summary>
    private const int MaxEngines = 256;

    private readonly EngineId _self;
    private readonly IReadOnlyList<Community> _communities;
    private readonly Dictionary<string, UsmUser> _users;
    private readonly Dictionary<EngineId, EngineClock> _clocks = [];
    private readonly AgentSession _informs;
    private readonly TimeProvider _time;
    private TrapHeard? _informed;

    public TrapSession(EngineId self, int boots, IReadOnlyList<UsmUser> users, IReadOnlyList<Community> communities, TimeProvider time)
    {
        (_self, _communities, _time) = (self, communities, time);
        _users = users.ToDictionary(user => user.Name);
        _informs = new AgentSession(self, boots, [.. users.Select(user => new AgentUser(user, MayWrite: false))], Inform, time);
    }

    /// <summary>Engines whose clock is kept.</summary>
    public IReadOnlyCollection<EngineClock> Clocks => _clocks.Values;

    public TrapOutcome Hear(ReadOnlySpan<byte> datagram) => CommunityMessage.VersionOf(datagram) switch
    {
        SnmpVersion.V3 => V3(datagram),
        SnmpVersion.V1 or SnmpVersion.V2c => Open(datagram),
        _ => TrapOutcome.Drop(DropReason.Malformed),
    };

    private TrapOutcome Open(ReadOnlySpan<byte> datagram)
    {
        if (!CommunityMessage.TryDecode(datagram, out var message, out _)) return TrapOutcome.Drop(DropReason.Malformed);
        if (!_communities.Any(c => c.Version == message.Version && c.Octets.AsSpan().SequenceEqual(message.Community)))
            return TrapOutcome.Drop(DropReason.UnknownUser);
        if ((message.V1Trap ?? Notification.Of(message.Pdu!)) is not { } what) return TrapOutcome.Drop(DropReason.WrongContent);
        var answer = message.Pdu is { Type: PduType.Inform } inform ? message with { Pdu = inform with { Type = PduType.Response } } : null;
        return new TrapOutcome(new TrapHeard(message.Version, what, null, false), answer?.Encode(), null);
    }

    private TrapOutcome V3(ReadOnlySpan<byte> datagram)
    {
        if (!V3Message.TryDecode(datagram, out var message, out _)) return TrapOutcome.Drop(DropReason.Malformed);
        // A reportable message is a request: an inform, or the discovery before one.
        return message.Has(MessageFlags.Reportable) || _self.Octets.SequenceEqual(message.Security.Engine)
            ? Informed(datagram)
            : Trap(message, datagram);
    }

    private TrapOutcome Informed(ReadOnlySpan<byte> datagram)
    {
        _informed = null;
        var answer = _informs.Answer(datagram);
        return new TrapOutcome(_informed, answer, _informed is null ? DropReason.WrongContent : null);
    }

    private Pdu? Inform(Pdu pdu, AgentUser who)
    {
        if (pdu.Type != PduType.Inform || Notification.Of(pdu) is not { } what) return null;
        _informed = new TrapHeard(SnmpVersion.V3, what, null, who.User.Auth != AuthProtocol.None);
        return pdu with { Type = PduType.Response };
    }

    /// <summary>RFC 3414 section 3.2, for messages whose authoritative engine is the sender.</summary>
    private TrapOutcome Trap(V3Message message, ReadOnlySpan<byte> datagram)
    {
        var security = message.Security;
        if (security.Engine.Length == 0) return TrapOutcome.Drop(DropReason.WrongSource);
        if (!_users.TryGetValue(security.User, out var user)) return TrapOutcome.Drop(DropReason.UnknownUser);
        if ((message.Flags & (MessageFlags.Auth | MessageFlags.Priv)) != user.Level) return TrapOutcome.Drop(DropReason.WrongLevel);
        var (engine, signs) = (EngineId.Of(security.Engine), user.Auth != AuthProtocol.None);
        var keys = user.KeysFor(engine);
        if (signs)
        {
            if (!UsmMessageProtection.IsGenuine(datagram, message, keys)) return TrapOutcome.Drop(DropReason.WrongDigest);
            user.Remember(keys);
            if (!_clocks.TryGetValue(engine, out var clock))
            {
                if (_clocks.Count == MaxEngines) _clocks.Clear();
                _clocks[engine] = clock = new EngineClock(engine, _time);
            }
            if (clock.IsLate(security.Boots, security.Seconds)) return TrapOutcome.Drop(DropReason.OutsideTimeWindow);
            clock.Hear(security.Boots, security.Seconds);
        }
        if (!UsmMessageProtection.TryOpen(message, keys, out var scoped, out _)) return TrapOutcome.Drop(DropReason.DecryptionError);
        return scoped.Pdu.Type == PduType.Trap && Notification.Of(scoped.Pdu) is { } what
            ? new TrapOutcome(new TrapHeard(SnmpVersion.V3, what, new EngineMoment(engine, security.Boots, security.Seconds), signs), null,
                null)
            : TrapOutcome.Drop(DropReason.WrongContent);
    }
}
