namespace ActorHa.Core.Wire;

/// <summary>
/// When this agent's newest heartbeats were sent. An echo is evidence only from that moment: the time of its own arrival says nothing,
/// because it may have been held up on its way.
/// </summary>
/// <remarks>One thread notes, and any thread may ask without a lock, because each record is a single 64-bit word.</remarks>
public sealed class SentBeats
{
    /// <summary>About 25 s of heartbeats. An older echo counts for nothing.</summary>
    private const int Kept = 256;

    private const int SequenceBits = 20;
    private const long SequenceMask = (1 << SequenceBits) - 1;

    /// <summary>Each has the time in whole milliseconds, rounded down, above the low bits of the sequence.</summary>
    private readonly long[] _records = new long[Kept];

    private long _newest;

    /// <summary>Notes a heartbeat before it is sent.</summary>
    public void Note(long sequence, Instant now)
    {
        var milliseconds = now.Ticks / TimeSpan.TicksPerMillisecond;
        _records[sequence % Kept] = (milliseconds << SequenceBits) | (sequence & SequenceMask);
        _newest = sequence;
    }

    /// <summary>When that heartbeat was sent; null if it is too old, or was not sent by this agent.</summary>
    public Instant? At(long sequence)
    {
        if (sequence <= 0 || _newest - sequence is < 0 or >= Kept) return null;

        var record = _records[sequence % Kept];
        var isOfThatBeat = (record & SequenceMask) == (sequence & SequenceMask);
        return isOfThatBeat ? new Instant((record >> SequenceBits) * TimeSpan.TicksPerMillisecond) : null;
    }
}
