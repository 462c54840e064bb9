namespace ActorHa.Core;

/// <summary>When a peer was heard. For a host, all times are about its newest joined boot, and they only move forward within it.</summary>
internal sealed class SignsOfLife(Instant started)
{
    /// <summary>The highest heartbeat sequence of <see cref="Boot"/>.</summary>
    private long _sequence;

    /// <summary>See <see cref="BootKeys"/>; 0 before the peer has joined.</summary>
    public ulong Boot { get; private set; }

    public Instant BootLearnedAt { get; private set; } = started;

    public Instant? FirstHeardAt { get; private set; }

    public Instant? HeardAt { get; private set; }

    /// <summary>When we sent the newest heartbeat that the peer has echoed.</summary>
    public Instant? HeardUsAt { get; private set; }

    /// <summary>The journal position that came with that echo.</summary>
    public long EchoPosition { get; private set; }

    /// <summary>The join counts as a sign of life, because earlier queries were about the previous boot.</summary>
    public Instant Last => HeardAt ?? BootLearnedAt;

    public void BeginBoot(ulong boot, Instant now)
    {
        Boot = boot;
        BootLearnedAt = now;
        _sequence = 0;
        FirstHeardAt = null;
        HeardAt = null;
        HeardUsAt = null;
    }

    /// <summary>A heartbeat counts once, whether direct or sighted by another member: only a higher sequence of the boot is new.</summary>
    public bool TryAdd(ulong boot, long sequence, Instant at, bool isHost)
    {
        // A witness does not join, so any boot of it is the current one.
        if (!isHost && boot != Boot)
        {
            Boot = boot;
            _sequence = 0;
        }

        if (boot != Boot || sequence <= _sequence) return false;
        _sequence = sequence;
        if (at.IsNewerThan(HeardAt)) HeardAt = at;
        FirstHeardAt ??= at;
        return true;
    }

    public void AddEcho(Instant? heardUsAt, long position)
    {
        if (heardUsAt is not { } at || !at.IsNewerThan(HeardUsAt)) return;

        HeardUsAt = at;
        EchoPosition = position;
    }
}
