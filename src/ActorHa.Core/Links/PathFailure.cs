namespace ActorHa.Core;

/// <summary>
/// Whether a path has failed: its peer was heard only on other links for a minute in all, and it has not worked for ten minutes on end
/// since. A path that flaps therefore fails once, and stays so.
/// </summary>
internal sealed class PathFailure
{
    /// <summary>A path that is heard for this long without a break is repaired.</summary>
    public static readonly TimeSpan RepairedAfter = TimeSpan.FromMinutes(10);

    private TimeSpan _earlierOutages;
    private Instant? _downSince;

    /// <summary>The result of the last <see cref="Look"/>.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Updates <see cref="HasFailed"/>; false if it is as it was.</summary>
    /// <param name="now">The time.</param>
    /// <param name="heardSince">Since when the peer is heard on this path; null = it is not.</param>
    /// <param name="isPeerHeard">The peer is heard on some link. A peer that is off says nothing about a link.</param>
    public bool Look(Instant now, Instant? heardSince, bool isPeerHeard)
    {
        var down = _earlierOutages + (now - (_downSince ?? now));
        if (now - heardSince >= RepairedAfter) down = TimeSpan.Zero;
        _earlierOutages = down;
        _downSince = heardSince is null && isPeerHeard ? now : null;

        var hadFailed = HasFailed;
        HasFailed = down >= Timers.DamagedAfter;
        return HasFailed != hadFailed;
    }
}
