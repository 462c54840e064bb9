namespace ActorHa.Core;

/// <summary>
/// Limits the entries of a member's rules, because a rule whose entry does not change its own condition would fill the journal. Forty may
/// come at once. Further ones are spread evenly, forty a second, so a large failover never stands still until the next second.
/// </summary>
internal sealed class RuleRateLimit
{
    private const int EntriesPerSecond = 40;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1) / EntriesPerSecond;

    /// <summary>When the entries so far would have ended at the even rate; null before the first.</summary>
    private Instant? _usedUntil;

    private string _lastRule = "";

    /// <summary>The alarm while the limit is reached.</summary>
    public string Alarm => $"{EntriesPerSecond} entries in a second, the last by rule \"{_lastRule}\": further ones wait";

    public bool IsReached(Instant now) => _usedUntil - now > Interval * (EntriesPerSecond - 1);

    public void Count(Decision decision, Instant now)
    {
        var from = _usedUntil > now ? _usedUntil.Value : now;
        _usedUntil = from + Interval;
        _lastRule = decision.Rule;
    }
}
