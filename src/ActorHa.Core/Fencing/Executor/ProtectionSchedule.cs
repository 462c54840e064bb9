namespace ActorHa.Core;

/// <summary>Says when a <see cref="HostFencer"/> checks that fencing would work. At most one check runs at a time.</summary>
internal sealed class ProtectionSchedule(Func<string?> fingerprint)
{
    private readonly SingleFlight _check = new();
    private Incarnation? _hostBoot;
    private bool _isHostHeard;
    private bool _hasLastCheckPassed;

    /// <summary>The fingerprint of the host's plugs when the last check began.</summary>
    private string _checkedFingerprint = "";

    private bool HasPlugs => fingerprint() is { Length: > 0 };

    public void Receive(FenceMessage message, Timers timers, bool isDeviceBusy, List<FenceEffect> effects)
    {
        switch (message)
        {
            case FenceTarget target: OnTarget(target, effects); break;
            case TargetSeen seen: OnTargetSeen(seen.View, effects); break;
            case ProtectionCheckDue when isDeviceBusy: effects.Add(new ScheduleProtectionCheck(timers.RetryMost)); break;
            case ProtectionCheckDue: Begin(effects); break;
            case ProtectionChecked result: OnChecked(result.Protection, timers, effects); break;
        }
    }

    private void OnTarget(FenceTarget target, List<FenceEffect> effects)
    {
        // In each boot of its host, a BMC must report power on before its "off" is trusted.
        var hasRebooted = _hostBoot is { } previous && previous != target.Incarnation;
        _hostBoot = target.Incarnation;
        if (!HasPlugs) _checkedFingerprint = "";
        else if (hasRebooted || fingerprint() != _checkedFingerprint) Begin(effects);
    }

    private void OnTargetSeen(PeerView view, List<FenceEffect> effects)
    {
        // Some plugs can be verified only while their host sends heartbeats, so a check that failed may pass now.
        var hasAppeared = view.IsHeard && !_isHostHeard;
        _isHostHeard = view.IsHeard;
        var mayPassNow = hasAppeared && !_hasLastCheckPassed;
        if (mayPassNow && HasPlugs) Begin(effects);
    }

    private void OnChecked(Protection protection, Timers timers, List<FenceEffect> effects)
    {
        var mustRepeat = _check.End();
        _hasLastCheckPassed = protection.Ready;
        // An "off" for a host that is heard is either one wrong reading or a wrong level, which the next check shows.
        var isInDoubt = _isHostHeard && protection.Readings.ContainsValue(Power.Off);
        var interval = protection.Ready && !isInDoubt ? timers.ProtectionCheck : timers.RetryMost;
        effects.Add(new ScheduleProtectionCheck(mustRepeat ? TimeSpan.Zero : interval));
    }

    private void Begin(List<FenceEffect> effects)
    {
        if (fingerprint() is not { } current || !_check.TryBegin()) return;
        _checkedFingerprint = current;
        effects.Add(new CheckProtection(current, _isHostHeard));
    }
}

/// <summary>Asks the fencer to check whether fencing would work.</summary>
public sealed record ProtectionCheckDue : FenceMessage;

/// <summary>Check all of the host's plugs; answer the decision loop, and with <see cref="ProtectionChecked"/>.</summary>
public sealed record CheckProtection(string Fingerprint, bool IsHostHeard) : FenceEffect;

/// <summary>The result of a <see cref="CheckProtection"/>.</summary>
public sealed record ProtectionChecked(Protection Protection) : FenceMessage;

/// <summary>
/// Send a <see cref="ProtectionCheckDue"/> after about this time. It replaces the pending timer, so that extra checks do not multiply the
/// periodic ones.
/// </summary>
public sealed record ScheduleProtectionCheck(TimeSpan After) : FenceEffect;
