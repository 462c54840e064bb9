namespace ActorHa.Snmp.Manager;

/// <summary>
/// Computes the pause before a request is retried. A slow device gets time to respond first, because a single-threaded device would answer
/// every copy and fall further and further behind.
/// </summary>
/// <param name="first">Pause while nothing is known of the device.</param>
internal sealed class SnmpRetryBackoff(TimeSpan first)
{
    /// <summary>Pauses grow to this, unless the device itself is slower.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Caps the measured response time. A response after weeks of silence says nothing about the device's speed, and a timer cannot wait 50
    /// days.
    /// </summary>
    private static readonly TimeSpan MaxResponseTime = TimeSpan.FromMinutes(1);

    private TimeSpan _answered;

    /// <summary>Whether anything is known of the device's speed.</summary>
    public bool HasBeenAnswered { get; private set; }

    /// <summary>The first pause of a request: twice what the last answer took.</summary>
    public TimeSpan First => _answered * 2 > first ? _answered * 2 : first;

    /// <summary>The pause after one that passed in silence.</summary>
    public TimeSpan After(TimeSpan pause) => pause * 2 < MaxPause ? pause * 2 : pause > MaxPause ? pause : MaxPause;

    /// <summary>
    /// An answer came this long after the try that it answers; where that cannot be told, after the request was first sent.
    /// </summary>
    public void Answered(TimeSpan after)
    {
        _answered = after < MaxResponseTime ? after : MaxResponseTime;
        HasBeenAnswered = true;
    }
}
