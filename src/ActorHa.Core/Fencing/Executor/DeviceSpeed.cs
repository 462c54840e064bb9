namespace ActorHa.Core;

/// <summary>How long this member's calls to a host's fence device take: in the newest check, or the slowest since.</summary>
internal sealed class DeviceSpeed
{
    /// <summary>A level has failed if it gives no proof within this many device timeouts, or calls if those take longer.</summary>
    private const int Timeouts = 10, Calls = 6;

    private TimeSpan _call;

    public void Checked(TimeSpan roundTrip) => _call = roundTrip;

    public void Answered(TimeSpan took) => _call = took > _call ? took : _call;

    /// <summary>Bounded, so that a level ends within <c>set-lifetime</c>, also where a stall of this member was measured.</summary>
    public TimeSpan Call(Timers timers) => _call < timers.SetLifetime / Calls ? _call : timers.SetLifetime / Calls;

    /// <summary>Whether a command and two readings could come near <c>takeover-after</c>.</summary>
    public bool IsSlow(Timers timers) => _call > timers.TakeoverAfter / 5;

    public TimeSpan LevelTimeout(Timers timers) =>
        TimeSpan.FromTicks(Math.Max((timers.DevicePatience * Timeouts).Ticks, (Call(timers) * Calls).Ticks));
}
