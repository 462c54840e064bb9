namespace ActorHa.Core;

/// <summary>During a live migration both hosts probe the quorum several times a second, and each sees the other's probes.</summary>
public sealed partial class DecisionEngine
{
    private static readonly TimeSpan FastProbe = TimeSpan.FromMilliseconds(150);

    private Instant _pulsedAt;
    private PulseSettled? _lastPulse;

    private bool IsFastProbeDue(Instant now) => now - _pulsedAt >= FastProbe && MigrationOrders.NeedsFastProbes(_state, _view.Self);

    /// <summary>A probe that has changed since our last one was accepted after that one was sent.</summary>
    private void NoteWriters(PulseSettled pulse)
    {
        (var last, _lastPulse) = (_lastPulse, pulse);
        if (last is null || !MigrationOrders.NeedsFastProbes(_state, _view.Self)) return;
        var writers = _view.WroteAfter;
        foreach (var (member, sign) in pulse.Pulses)
            if (last.Pulses.GetValueOrDefault(member) != sign) writers = writers.SetItem(member, last.Sent);
        _view = _view with { WroteAfter = writers.SetItem(_view.Self, pulse.Sent) };
    }
}
