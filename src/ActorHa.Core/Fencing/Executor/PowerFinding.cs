namespace ActorHa.Core;

/// <summary>What a <see cref="FenceExecutor"/> has seen of the host's power on its present level, for the journal.</summary>
internal sealed class PowerFinding
{
    /// <summary>The newest reading, whoever asked for it.</summary>
    private PowerRead? _newest;

    private int _level;
    private bool _isLevelUntouched;

    /// <summary>
    /// "On" if the level was on before its first command, or has read on since. "Off" if it was off before anybody's first command.
    /// </summary>
    public Power Found { get; private set; }

    /// <summary>Begins a level.</summary>
    /// <param name="level">The level.</param>
    /// <param name="isUntouched">No member has been authorised to send it a command yet, so an "off" is not ActorHa's doing.</param>
    public void Begin(int level, bool isUntouched)
    {
        _level = level;
        _isLevelUntouched = isUntouched;
        Found = Power.Unknown;
    }

    /// <summary>
    /// Whether a command could follow without a new reading. The first level of a silent host has been read already, so its failover does
    /// not wait. A witness has not read it, and nobody reads a host that is heard.
    /// </summary>
    public bool HasReading(PeerView peer, TimeSpan maxAge, Instant now) =>
        _newest?.Level == _level
        && now - _newest.Asked < maxAge
        && !(peer.HeardAt >= _newest.Asked);

    public void NoteReading(PowerRead read, bool isAfterCommand)
    {
        _newest = read;
        if (isAfterCommand && read.Level == _level && read.Reading.Power.IsSupplied()) Found = Power.On;
    }

    public void NoteFirstCommand(TimeSpan maxAge, Instant now)
    {
        if (_newest?.Level != _level || now - _newest.Asked >= maxAge) return;

        if (_newest.Reading.Power.IsSupplied()) Found = Power.On;
        else if (_newest.Reading.Power == Power.Off && _isLevelUntouched) Found = Power.Off;
    }
}
