namespace ActorHa.Core;

// A device's answer does not reveal a stall of this process:
// 1. The fencer asks the device, and the process is paused.
// 2. The answer waits in the socket.
// 3. The process resumes and timestamps the answer, which therefore looks fresh.
// So a timer runs throughout a power-off order, and a long gap between two messages reveals the stall.

/// <summary>Measures the gaps between a fencer's messages. It runs exactly while a <see cref="StallCheck"/> is pending.</summary>
internal sealed class StallMeter
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private Instant? _lastMessageAt;
    private TimeSpan _maxGap;

    public void Start(Instant now, List<FenceEffect> effects)
    {
        if (_lastMessageAt is not null) return;
        _lastMessageAt = now;
        effects.Add(new ScheduleStallCheck(Interval));
    }

    public void Stop() => _lastMessageAt = null;

    public void NoteMessage(Instant now)
    {
        if (_lastMessageAt is not { } last) return;
        if (now - last > _maxGap) _maxGap = now - last;
        _lastMessageAt = now;
    }

    /// <summary>Returns the longest gap since the last call.</summary>
    public TimeSpan TakeMaxGap()
    {
        var gap = _maxGap;
        _maxGap = TimeSpan.Zero;
        return gap;
    }
}

/// <summary>Send a <see cref="StallCheck"/> after this time.</summary>
public sealed record ScheduleStallCheck(TimeSpan After) : FenceEffect;

/// <summary>A timer that repeats during a power-off order. If it comes late, the process was stalled.</summary>
public sealed record StallCheck : FenceMessage;
