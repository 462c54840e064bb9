using ActorHa.Core;
using ActorHa.Core.Wire;

namespace ActorHa.Agent.Heartbeats;

/// <summary>
/// The last heartbeat of one peer. The receiving thread writes it and the sending thread reads it, through a sequence lock, so that
/// sending never blocks. A reader that meets a writer retries a few times, and then uses its previous copy.
/// </summary>
internal sealed class PeerHeartbeatSlot(WireName name)
{
    // After this much silence, another boot of the peer may replace the known one even without a higher incarnation.
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromSeconds(10);

    private int _version; // odd while being written
    private ulong _boot;
    private long _incarnation, _sequence, _at;
    private long _newest;
    private Sighting _copy;
    private Instant _copyAt;
    private long _doubtedSince, _doubtedAt;

    public WireName Name => name;

    /// <summary>The peer's newest incarnation by the journal.</summary>
    public Incarnation Newest
    {
        get => new(Volatile.Read(ref _newest));
        set => Volatile.Write(ref _newest, value.Number);
    }

    /// <summary>Notes a heartbeat in this peer's name with a wrong signature. Receiving thread only.</summary>
    public void NoteBadSignature(Instant at)
    {
        if (_doubtedSince == 0) Volatile.Write(ref _doubtedSince, at.Ticks);
        Volatile.Write(ref _doubtedAt, at.Ticks);
    }

    /// <summary>
    /// Whether only wrong signatures have come for a while, which means that the keys differ. A single one proves nothing.
    /// </summary>
    public bool UsesOtherKey(Instant now)
    {
        var (since, last) = (new Instant(Volatile.Read(ref _doubtedSince)), new Instant(Volatile.Read(ref _doubtedAt)));
        return last - since > ForgetAfter / 2 && now - last < ForgetAfter;
    }

    /// <summary>Whether a heartbeat in this peer's name has arrived lately, with whichever key.</summary>
    public bool HasArrived(Instant now)
    {
        var last = Math.Max(Volatile.Read(ref _at), Volatile.Read(ref _doubtedAt));
        return last != 0 && now - new Instant(last) < ForgetAfter;
    }

    /// <summary>Stores a new heartbeat, and returns its time of arrival, which never decreases. Receiving thread only.</summary>
    public Instant Hear(in Beat beat, Instant at)
    {
        at = new Instant(Math.Max(at.Ticks, _at));
        if (_doubtedSince != 0) (_doubtedSince, _doubtedAt) = (0, 0);
        var boot = WireIds.PrefixOf(beat.Boot);
        // A recording of an older boot must not take the place of the running one; a restarted agent does not know its
        // incarnation for a while, but its boot has one.
        var sameBoot = boot == _boot;
        var mayBeOlderBoot = !sameBoot && beat.Incarnation.Number <= _incarnation;
        var wasHeardRecently = _sequence > 0 && at - new Instant(_at) < ForgetAfter;
        if (mayBeOlderBoot && wasHeardRecently) return at;
        var incarnation = sameBoot && beat.Incarnation == Incarnation.None ? _incarnation : beat.Incarnation.Number;
        Volatile.Write(ref _version, _version + 1);
        Interlocked.MemoryBarrier();
        _boot = boot;
        _incarnation = incarnation;
        _sequence = beat.Sequence;
        _at = at.Ticks;
        Interlocked.MemoryBarrier();
        Volatile.Write(ref _version, _version + 1);
        return at;
    }

    /// <summary>The sighting as of now; false when the peer was never heard. Sending thread only.</summary>
    public bool TryGetSighting(Instant now, out Sighting sighting)
    {
        for (var attempt = 0; attempt < 4; attempt++)
        {
            var version = Volatile.Read(ref _version);
            if ((version & 1) != 0) continue;
            Interlocked.MemoryBarrier();
            var copy = new Sighting(name, _boot, new Incarnation(_incarnation), _sequence, 0);
            var at = new Instant(_at);
            Interlocked.MemoryBarrier();
            if (Volatile.Read(ref _version) != version) continue;
            _copy = copy;
            _copyAt = at;
            break;
        }
        sighting = _copy with { AgeMs = WireIds.Milliseconds(now - _copyAt) };
        return _copy.Sequence > 0;
    }
}
