namespace ActorHa.Core;

/// <summary>
/// Tracks when a majority has accepted this member's writes. A write makes it quorate only once it has read all entries before that write,
/// because one of them may have revoked an order. All times are those at which the writes were sent.
/// </summary>
internal sealed class Majority
{
    /// <summary>The newest accepted write.</summary>
    private Instant? _taken;

    /// <summary>The newest accepted write that no unread entry precedes.</summary>
    private Instant? _current;

    /// <summary>An accepted write that unread entries precede, and the newest of those entries.</summary>
    private (Instant Sent, JournalHead Head)? _ahead;

    /// <summary>A newer generation than the one read here, and when this member first heard of it.</summary>
    private (long Line, Instant At)? _laterLine;

    /// <summary>Whether a majority accepts this member's writes.</summary>
    public bool IsThere(Instant now, Timers timers) => now - _taken < timers.QuorumTimeout;

    /// <summary>Whether it does, and the journal has been read up to such a write.</summary>
    public bool IsQuorate(Instant now, Timers timers)
    {
        // A write from before a newer generation began no longer counts.
        if (_current < _laterLine?.At) return false;
        return now - _current < timers.QuorumTimeout;
    }

    /// <summary>
    /// Since when there has been no majority, given when that was noticed. A late response can show that there was one afterwards.
    /// </summary>
    public Instant MissingSince(Instant noticed, Timers timers) =>
        _taken + timers.QuorumTimeout is { } lapsed && lapsed > noticed ? lapsed : noticed;

    /// <summary>A write was accepted, and no unread entry precedes it.</summary>
    public void NoteAccepted(Instant sent) => (_taken, _current) = (Later(_taken, sent), Later(_current, sent));

    /// <summary>A write was accepted after an entry that has not been read yet.</summary>
    public void NoteAcceptedAhead(Instant sent, JournalHead head) => (_taken, _ahead) = (Later(_taken, sent), (sent, head));

    /// <summary>The journal has been read up to this head.</summary>
    public void HasRead(JournalHead head)
    {
        if (_ahead is not { } ahead || ahead.Head.Position > head.Position) return;
        (_current, _ahead) = (Later(_current, ahead.Sent), null);
    }

    /// <summary>
    /// A newer generation has begun. Earlier writes, and the orders that depend on them, no longer count, even before it can be read (rule
    /// 18). Each generation is noted only once: a peer keeps reporting it even if it is lost in turn, and later writes must count.
    /// </summary>
    public void NoteGeneration(long line, Instant at)
    {
        if (!(line <= _laterLine?.Line)) _laterLine = (line, at);
    }

    private static Instant Later(Instant? known, Instant sent) => known > sent ? known.Value : sent;
}
