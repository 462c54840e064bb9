namespace ActorHa.Core;

/// <summary>What the fencer of a host is to do.</summary>
/// <param name="Switch">The entry that ordered it; every report repeats it.</param>
/// <param name="Request">The request's epoch.</param>
/// <param name="Incarnation">The boot that it is about.</param>
/// <param name="Level">The level to try. It counts on past the last level, and the fencer takes it modulo their number.</param>
/// <param name="SwitchOn">Power on instead of off.</param>
/// <param name="StandDown">Whether a sign of life stops it.</param>
/// <param name="Listen">
/// It was decided by a member that had heard nobody until just now, so the fencer first waits for signs of life.
/// </param>
public sealed record FenceOrder(long Switch, Epoch Request, Incarnation Incarnation, int Level, bool SwitchOn, bool StandDown, bool Listen)
{
    /// <summary>It is the power-off of a drill, which waits for a late device in order to measure it.</summary>
    public bool IsDrill { get; init; }

    /// <summary>An earlier entry has authorised a power-off for the same request, and may be the one that takes effect.</summary>
    public bool FollowsAnAttempt { get; init; }
}
