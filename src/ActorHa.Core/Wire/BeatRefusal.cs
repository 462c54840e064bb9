namespace ActorHa.Core.Wire;

/// <summary>Why a datagram was dropped. Each is counted; none has any other effect.</summary>
public enum BeatRefusal
{
    /// <summary>Not refused.</summary>
    None,

    /// <summary>Shorter than any heartbeat.</summary>
    TooShort,

    /// <summary>Longer than any heartbeat.</summary>
    TooLong,

    /// <summary>Not a heartbeat.</summary>
    BadMagic,

    /// <summary>A heartbeat of an unsupported version.</summary>
    BadVersion,

    /// <summary>A heartbeat of another cluster in the same network.</summary>
    OtherCluster,

    /// <summary>The authentication code is wrong: damaged, forged, or the members' keys differ.</summary>
    BadMac,

    /// <summary>Authentic, but its content is impossible: the sender has a bug.</summary>
    Malformed,

    /// <summary>Authentic, but from no member that we know.</summary>
    UnknownSender,

    /// <summary>As old as, or older than, one heard already from the same boot.</summary>
    Replay,

    /// <summary>It has this member's name: its own heartbeat came back, or two members have the same name.</summary>
    OwnEcho,

    /// <summary>From an incarnation that the journal has declared void.</summary>
    OldIncarnation,
}
