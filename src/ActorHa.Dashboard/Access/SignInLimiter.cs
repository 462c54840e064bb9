using System.Net;

namespace ActorHa.Dashboard.Access;

/// <summary>Limits wrong passwords for each address, and for all addresses together that have never known the right one.</summary>
internal sealed class SignInLimiter(TimeProvider time)
{
    public const int MaxPerAddress = 5, MaxTotal = 30;
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private const int MaxKnown = 100;

    private readonly Lock _lock = new();
    private readonly List<(IPAddress From, long At)> _attempts = [];
    private readonly List<IPAddress> _known = [];

    /// <summary>Counts an attempt as wrong before it is checked, so that many at once gain nothing. False: it may not be checked.</summary>
    public bool TryBegin(IPAddress from)
    {
        lock (_lock)
        {
            _attempts.RemoveAll(attempt => time.GetElapsedTime(attempt.At) >= Window);
            if (_attempts.Count(attempt => attempt.From.Equals(from)) >= MaxPerAddress) return false;
            if (_attempts.Count >= MaxTotal && !_known.Contains(from)) return false;
            _attempts.Add((from, time.GetTimestamp()));
            return true;
        }
    }

    /// <summary>Takes one attempt back. The others stay: a guesser may share its address with somebody who knows the password.</summary>
    public void WasRight(IPAddress from)
    {
        lock (_lock)
        {
            if (_attempts.FindLastIndex(attempt => attempt.From.Equals(from)) is >= 0 and var last) _attempts.RemoveAt(last);
            _known.Remove(from);
            _known.Add(from);
            if (_known.Count > MaxKnown) _known.RemoveAt(0);
        }
    }
}
