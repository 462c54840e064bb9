namespace ActorHa.Core;

/// <summary>
/// When a power command without effect is repeated: after three rounds of readings, and then each time after twice as many. Readings less
/// than <c>settle</c> apart count as one round, so faster polling does not repeat the command sooner.
/// </summary>
internal sealed class RepeatSchedule
{
    private const int FirstRounds = 3;

    private int _rounds;
    private int _roundsNeeded = FirstRounds;
    private Instant _nextRoundAt;

    public bool IsDue => _rounds >= _roundsNeeded;

    public void Restart(Instant now) => Restart(now, FirstRounds);

    public void BackOff(Instant now) => Restart(now, _roundsNeeded * 2);

    /// <summary>A first command that was held back is sent as soon as the wait for heartbeats is over.</summary>
    public void MakeDueAfterOneRound() => _roundsNeeded = 1;

    public void CountReading(Instant now, TimeSpan settle)
    {
        if (now < _nextRoundAt) return;
        _rounds++;
        _nextRoundAt = now + settle;
    }

    private void Restart(Instant now, int roundsNeeded)
    {
        _rounds = 0;
        _roundsNeeded = roundsNeeded;
        _nextRoundAt = now;
    }
}
