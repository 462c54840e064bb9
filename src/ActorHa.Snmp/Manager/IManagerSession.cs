using ActorHa.Snmp.Security;

namespace ActorHa.Snmp.Manager;

/// <summary>The meaning of a received datagram for the pending request.</summary>
internal closed record DatagramOutcome
{
    /// <summary>The datagram is ignored.</summary>
    public sealed record Dropped(DropReason Reason, string Why) : DatagramOutcome;

    /// <summary>Engine or time are known now: ask again at once.</summary>
    public sealed record AskAgain : DatagramOutcome;

    /// <summary>The request is complete.</summary>
    public sealed record Answer(SnmpAnswer What) : DatagramOutcome;
}

/// <summary>
/// A manager's side towards one device, without sockets: builds the datagrams of a request and judges what comes back.
/// Not thread-safe: one request at a time.
/// </summary>
internal interface IManagerSession
{
    /// <summary>Which version it speaks.</summary>
    SnmpVersion Version { get; }

    /// <summary>The device's engine and time; null before it was heard, authenticated where the user signs, and without engines.</summary>
    EngineMoment? Now { get; }

    /// <summary>
    /// How often the device's clock went back. Such a device loses its boot counter, so old timestamps may become valid again.
    /// </summary>
    int ClockWentBack { get; }

    /// <summary>The next datagram of a request.</summary>
    byte[] Build(PendingSnmpRequest question);

    /// <summary>Validates a received datagram against the pending request.</summary>
    DatagramOutcome Hear(PendingSnmpRequest question, ReadOnlySpan<byte> datagram);
}
