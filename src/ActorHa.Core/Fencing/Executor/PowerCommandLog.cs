namespace ActorHa.Core;

/// <summary>
/// The power commands that a <see cref="FenceExecutor"/> has sent for one journal entry, over all levels. At most one is in flight. Once a
/// command has stayed unanswered, <see cref="AreAllAnswered"/> is false until the next entry, because that command may still take effect.
/// </summary>
internal sealed class PowerCommandLog
{
    /// <summary>
    /// A power supply shuts down within tenths of a second, so the device is polled faster for this long after a command.
    /// </summary>
    private static readonly TimeSpan FastPollingLasts = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FastPollingPause = TimeSpan.FromMilliseconds(50);

    /// <summary>When the first command ended. Any later loss of power may be its effect.</summary>
    private Instant? _firstEnded;

    /// <summary>The device has accepted the last command, but no reading has shown its effect yet.</summary>
    private bool _awaitsEffect;

    /// <summary>The index of the entry that has ordered the commands.</summary>
    public long Entry { get; private set; }

    public int Count { get; private set; }

    /// <summary>Whether a command has been sent to the present level.</summary>
    public bool HasLevelBegun { get; private set; }

    public bool AreAllAnswered { get; private set; } = true;

    /// <summary>Whether the device has accepted at least one of them.</summary>
    public bool IsAnyAccepted { get; private set; }

    public bool IsLastUnanswered { get; private set; }

    public bool IsInFlight { get; private set; }

    public Instant LastBegan { get; private set; }

    public Instant LastEnded { get; private set; }

    /// <summary>How long after the first command the device read "off"; null until then.</summary>
    public TimeSpan? TookEffectAfter { get; private set; }

    /// <summary>If several commands were sent, each may take as long to cut the power as the first.</summary>
    public TimeSpan MayCutPowerFor => Count > 1 ? TookEffectAfter.GetValueOrDefault() : TimeSpan.Zero;

    public bool MayStillWork(Instant now) => _awaitsEffect && now - LastEnded < PendingPowerOff.Sluggish;

    public TimeSpan PauseAfterPowerOff(TimeSpan usual, Instant now) =>
        now - LastEnded < FastPollingLasts && FastPollingPause < usual ? FastPollingPause : usual;

    public void Restart(long entry)
    {
        Entry = entry;
        Count = 0;
        AreAllAnswered = true;
        IsAnyAccepted = false;
        IsLastUnanswered = false;
        TookEffectAfter = null;
        _firstEnded = null;
        _awaitsEffect = false;
    }

    public void BeginLevel() => HasLevelBegun = false;

    public void Begin(Instant now)
    {
        HasLevelBegun = true;
        IsInFlight = true;
        LastBegan = now;
        Count++;
    }

    public void End(PowerCommandEnded outcome, Instant now)
    {
        IsInFlight = false;
        LastEnded = now;
        IsLastUnanswered = !outcome.Answered;
        if (!outcome.Answered) AreAllAnswered = false;
        _firstEnded ??= now;
        _awaitsEffect = outcome is { Answered: true, Refused: false };
        if (_awaitsEffect) IsAnyAccepted = true;
    }

    /// <summary>A reading that was requested at that time has said "off".</summary>
    public void NoteEffect(Instant asked)
    {
        if (asked >= _firstEnded) TookEffectAfter ??= asked - _firstEnded;
        _awaitsEffect = false;
    }
}
