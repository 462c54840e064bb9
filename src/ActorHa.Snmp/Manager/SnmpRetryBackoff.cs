namespace ActorHa.Snmp.Manager;

/// <summary>
/// Computes the pause before a request is retried. A slow device gets time to respond first, because a single-threaded device would answer
/// every copy and fall further and further behind.
/// </summary>
/// <param name="first">Pause while nothing is known of the device.</param>
internal sealed class SnmpRetryBackoff(TimeSpan first)
{
    /// <summary>An answer of a shared device may take this many times as long as the last, because other clients may come first.</summary>
    private const int SharedMargin = 4;

    /// <summary>A shared device gets at most this many times the caller's timeout.</summary>
    private const int MaxTimeouts = 5;

    /// <summary>Several new clients with short pauses would send a slow device more copies than it can answer.</summary>
    private static readonly TimeSpan FirstContactPause = TimeSpan.FromSeconds(2);

    /// <summary>Pauses grow to this, unless the device itself is slower.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Caps the measured response time. A response after weeks of silence says nothing about the device's speed, and a timer cannot wait 50
    /// days.
    /// </summary>
    private static readonly TimeSpan MaxResponseTime = TimeSpan.FromMinutes(1);

    // The time that the last answer took, in ticks; negative before the first. Callers that wait in the queue read it too.
    private long _answeredTicks = -1;

    /// <inheritdoc cref="SnmpManager.IsDeviceShared"/>
    public bool IsDeviceShared { get; set; }

    /// <summary>The first pause of a request.</summary>
    public TimeSpan First
    {
        get
        {
            if (IsDeviceShared && _answeredTicks < 0) return FirstContactPause;
            return ExpectedWithin > first ? ExpectedWithin : first;
        }
    }

    /// <summary>How long the next answer may take, to judge by the last.</summary>
    private TimeSpan ExpectedWithin => TimeSpan.FromTicks(Volatile.Read(ref _answeredTicks) * (IsDeviceShared ? SharedMargin : 2));

    /// <summary>
    /// The timeout of a request. One that is given up still takes the device's time, so with too short a timeout, clients that ask again
    /// would keep a shared device busy with answers that nobody waits for.
    /// </summary>
    public TimeSpan Timeout(TimeSpan shortest)
    {
        if (!IsDeviceShared || ExpectedWithin <= shortest) return shortest;
        var longest = shortest * MaxTimeouts;
        return ExpectedWithin < longest ? ExpectedWithin : longest;
    }

    /// <summary>The pause after one that passed in silence.</summary>
    public TimeSpan After(TimeSpan pause) => pause * 2 < MaxPause ? pause * 2 : pause > MaxPause ? pause : MaxPause;

    /// <summary>
    /// An answer came this long after the try that it answers; where that cannot be told, after the request was first sent.
    /// </summary>
    public void Answered(TimeSpan after) => Volatile.Write(ref _answeredTicks, Math.Min(after.Ticks, MaxResponseTime.Ticks));
}
