namespace ActorHa.Core;

/// <summary>
/// Finds a fence level that reports "off" for a running host. A reading is refuted when the same boot echoes a heartbeat that was sent
/// after the reading was answered, which no host without power can do. One refuted reading is tolerated, so it takes two in a row.
/// </summary>
internal sealed class FalseOffDetector
{
    /// <summary>By level: when an "off" was answered that no echo has refuted yet.</summary>
    private readonly Dictionary<int, Instant> _unrefuted = [];

    /// <summary>By level: when the first refuted "off" was answered.</summary>
    private readonly Dictionary<int, Instant> _refuted = [];

    private PeerView _peer = PeerView.Unheard;

    /// <summary>The plugs that the readings are about.</summary>
    private string? _fingerprint;

    public void NotePlugs(string? fingerprint)
    {
        if (fingerprint != _fingerprint) ForgetReadings();
        _fingerprint = fingerprint;
    }

    public void NoteReading(int level, Power power, Instant asked, Instant now, Timers timers)
    {
        if (power == Power.Unknown || asked < _peer.BootLearnedAt) return;
        if (power != Power.Off)
        {
            _unrefuted.Remove(level);
            _refuted.Remove(level);
            return;
        }

        // A power supply keeps its host running for a moment after the outlet is off.
        var isTooSoon = _refuted.TryGetValue(level, out var first) && asked - first < PendingPowerOff.AfterAnswer(timers);
        if (!isTooSoon) _unrefuted.TryAdd(level, now);
    }

    public void NotePeer(PeerView peer, List<FenceEffect> effects)
    {
        if (peer.Boot != _peer.Boot) ForgetReadings();
        _peer = peer;
        foreach (var (level, answered) in _unrefuted)
        {
            if (!(peer.HearsUs > answered)) continue;

            _unrefuted.Remove(level);
            if (_refuted.TryAdd(level, answered)) continue;

            _refuted.Remove(level);
            effects.Add(new ReportFalseOff(new(level, _fingerprint ?? "", answered)));
        }
    }

    private void ForgetReadings()
    {
        _unrefuted.Clear();
        _refuted.Clear();
    }
}

/// <summary>A fence level has twice reported "off" while its host was running.</summary>
/// <param name="Level">The level.</param>
/// <param name="Fingerprint">Of the host's plugs; see <see cref="Arming.Fingerprint"/>.</param>
/// <param name="At">When the second reading was answered.</param>
public sealed record FalseOff(int Level, string Fingerprint, Instant At);

/// <summary>Tell the decision loop with a <see cref="FalseOffReported"/>.</summary>
public sealed record ReportFalseOff(FalseOff Finding) : FenceEffect;
