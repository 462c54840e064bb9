namespace ActorHa.Core;

/// <summary>
/// Whether a watchdog may rely on a path. This agent must have seen it work. It has failed once its peer was heard only on other links for
/// a minute in all, and then stays so until it has worked for ten minutes on end.
/// </summary>
internal sealed class PathEvidence
{
    /// <summary>A path that is heard for this long without a break is repaired.</summary>
    public static readonly TimeSpan RepairedAfter = TimeSpan.FromMinutes(10);

    /// <summary>Shorter than the evidence of the voters takes, so that a sound host arms only once.</summary>
    private static readonly TimeSpan WorksAfter = TimeSpan.FromSeconds(5);

    private TimeSpan _earlierOutages;
    private Instant? _downSince;
    private bool _hasWorked;

    /// <summary>The result of the last <see cref="Look"/>.</summary>
    public bool IsSufficient { get; private set; }

    /// <summary>Updates <see cref="IsSufficient"/>; false if it is as it was.</summary>
    /// <param name="now">The time.</param>
    /// <param name="heardSince">Since when the peer is heard on this path; null = it is not.</param>
    /// <param name="isPeerHeard">The peer is heard on some link. A peer that is off says nothing about a link.</param>
    public bool Look(Instant now, Instant? heardSince, bool isPeerHeard)
    {
        var down = _earlierOutages + (now - (_downSince ?? now));
        if (now - heardSince >= RepairedAfter) down = TimeSpan.Zero;
        _earlierOutages = down;
        _downSince = heardSince is null && isPeerHeard ? now : null;
        _hasWorked |= now - heardSince >= WorksAfter;

        var wasSufficient = IsSufficient;
        IsSufficient = _hasWorked && down < Timers.DamagedAfter;
        return IsSufficient != wasSufficient;
    }
}
