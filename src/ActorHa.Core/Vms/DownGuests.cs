namespace ActorHa.Core;

/// <summary>Whether waiting will help a guest that is down. <see cref="GuestAnswers"/> gives the result; no rule asks either.</summary>
public static class DownGuests
{
    /// <summary>A wait that could still end by itself needs a person too after this time.</summary>
    public static readonly TimeSpan OverdueAfter = TimeSpan.FromMinutes(2);

    /// <summary>Nobody is called for an obstacle that ends within this time, such as a slow answer of a fence device.</summary>
    public static readonly TimeSpan MinAge = TimeSpan.FromSeconds(10);

    /// <summary>Each retry of a blocked start resets the guest's age, so they are counted. So many take about two minutes.</summary>
    private const int OverdueTries = 40;

    /// <summary>A host's guests may be down when it has not responded for this time.</summary>
    public static readonly TimeSpan MissingAfter = TimeSpan.FromSeconds(3);

    /// <summary>By then another host has recorded that a host has lost its guests' network.</summary>
    private static readonly TimeSpan IsolationRecordedWithin = TimeSpan.FromSeconds(15);

    /// <summary>See <see cref="PeerView.IsNewlyRelayed"/>.</summary>
    /// <param name="relayedFor">The time from the peer's last direct heartbeat to its last relayed one.</param>
    internal static bool IsNewlyRelayed(TimeSpan? relayedFor) => relayedFor >= MissingAfter && relayedFor < IsolationRecordedWithin;

    /// <summary>Whether another host has been silent for its whole time, or is read as off.</summary>
    public static bool HasStopped(View v, MemberName host) =>
        host != v.Self && v.Peer(host).Verdict is Verdict.Silent or Verdict.PoweredOff;

    /// <summary>Whether a host has stopped responding, or may have.</summary>
    public static bool IsMissing(View v, MemberName host) =>
        HasStopped(v, host) || (!LostMajority.Answers(v, host) && SilenceOf(v, host) >= MissingAfter);

    /// <summary>The time since a host's last sign of life, or since this member began to listen.</summary>
    public static TimeSpan SilenceOf(View v, MemberName host) => v.Now - (v.Peer(host).LivedAt ?? v.HeardOf(v.Peer(host)));

    /// <summary>What will become of the guests that are lost with this host.</summary>
    public static LostHostOutlook OutlookOf(ClusterState s, View v, IReadOnlyList<Refusal> refusals, MemberName host)
    {
        if (s.Maintenance is not null) return LostHostOutlook.Maintenance;
        var alarms = AlarmsOf(refusals, host).Select(alarm => alarm.Kind).ToList();
        var mayAnyMove = s.Config.Vms.Keys.Any(vm => s.Vm(vm).Wanted && s.Owns(host, vm) && s.MayMove(vm));
        if (alarms.Contains(AlarmKind.NothingToRecover) || !mayAnyMove) return LostHostOutlook.TiedToHost;
        if (!s.Host(host).IsClosed && alarms.Count > 0) return LostHostOutlook.NotFenced;
        var isUnproven = alarms.Exists(kind => kind is AlarmKind.NotProvenOff or AlarmKind.NotProtected or AlarmKind.TwoProofs);
        if (!isUnproven) return LostHostOutlook.AwaitsFence;
        var isWatchdogEnough = s.Host(host).Watchdog is not null
            && WatchdogProtection.WhyNoProof(s, host) is null
            && !WatchdogRules.NeedsTwoProofs(s, host);
        if (isWatchdogEnough) return LostHostOutlook.AwaitsWatchdog;
        return HasEachLevelHadItsTime(s, v, host) ? LostHostOutlook.NeedsConfirmation : LostHostOutlook.AwaitsFence;
    }

    /// <summary>The refusals that raise an alarm about a host.</summary>
    public static IEnumerable<Refusal> AlarmsOf(IReadOnlyList<Refusal> refusals, MemberName host) =>
        refusals.Where(refusal => refusal.Alarm && refusal.Subject == host.Value);

    /// <summary>Whether a host that was proven off is on its way back.</summary>
    public static bool IsBooting(ClusterState s, View v, MemberName host) =>
        s.Host(host) is { Drill: not null } or { PowerOn: not null }
        || v.Peer(host).Power == Power.On
        || WatchdogProtection.IsAllOf(s.Config.Hosts[host]);

    /// <summary>Why the guests of a lost host need a person; null while waiting may help.</summary>
    internal static string? WhyStuck(ClusterState s, View v, IReadOnlyList<Refusal> refusals, MemberName host)
    {
        var silence = SilenceOf(v, host);
        if (!HasStopped(v, host) || silence < MinAge) return null;
        var brake = AlarmsOf(refusals, host).FirstOrDefault(alarm => alarm.Kind == AlarmKind.Brake);
        var watchdogWait = s.Host(host).Watchdog is null ? TimeSpan.Zero : WatchdogProtection.ExpectedWait(s, host);
        return OutlookOf(s, v, refusals, host) switch
        {
            LostHostOutlook.Maintenance => "nothing fails over during maintenance",
            LostHostOutlook.TiedToHost when SeemsWithoutPower(s, v, host) => $"what {host} had may run nowhere else",
            LostHostOutlook.NotFenced when brake is not null && v.IsHost => brake.Because,
            LostHostOutlook.NeedsConfirmation =>
                $"{host} cannot be proven off: disconnect it from power, then run actorha fence confirm {host}",
            _ when silence >= OverdueAfter + watchdogWait => $"{host} has been silent for more than {Spans.Of(OverdueAfter)}",
            _ => null,
        };
    }

    /// <summary>A witness does not read the power. A host that this agent has never heard may be starting after a power failure.</summary>
    private static bool SeemsWithoutPower(ClusterState s, View v, MemberName host) =>
        v.IsHost && v.Peer(host).EverHeard && !IsBooting(s, v, host);

    /// <summary>A member that has just heard nobody listens for <c>suspect-after</c> before its first command.</summary>
    private static bool HasEachLevelHadItsTime(ClusterState s, View v, MemberName host)
    {
        var time = MinAge * s.Config.Hosts[host].Fencing.Length;
        var isListening = v.Now - v.HearsSince < s.Config.Timers.SuspectAfter + time;
        return s.Host(host).Request is { } request && v.SinceLearned(request.Index) >= time && !isListening;
    }

    /// <summary>Whether a refusal is the alarm of a guest that needs a person, although its host is not lost.</summary>
    internal static bool KeepsDown(ClusterState s, View v, Refusal refusal, bool mayGetAHost)
    {
        var vm = new VmName(refusal.Subject);
        var state = s.Vm(vm);
        if (s.PhaseOf(vm) == VmPhase.Active) return state.Health?.Failure is { } failure && StaysFailed(v, refusal, failure);
        var age = v.SinceLearned(state.Since);
        var isOverdue = age >= OverdueAfter || v.Vms.GetValueOrDefault(vm)?.Blocked >= OverdueTries;
        return refusal.Kind switch
        {
            AlarmKind.VmFailed or AlarmKind.VmDestroyed or AlarmKind.VmDoesNotEnd => age >= MinAge,
            AlarmKind.VmWaits when !s.IsOwned(vm) && !mayGetAHost => age >= MinAge,
            AlarmKind.VmWaits or AlarmKind.VmSearch or AlarmKind.VmDisks or AlarmKind.JournalPutBack => isOverdue,
            _ => false,
        };
    }

    private static bool StaysFailed(View v, Refusal refusal, GuestFailure failure) => refusal.Kind switch
    {
        AlarmKind.GuestFailed => v.SinceLearned(failure.Index) >= MinAge,
        // The storage may only be restarting.
        AlarmKind.StorageLost => v.SinceLearned(failure.Index) >= OverdueAfter,
        _ => false,
    };

    /// <summary>Whether a host or its memory may become available without a person. A witness cannot see a host boot.</summary>
    internal static bool MayGetAHost(ClusterState s, View v, IReadOnlyList<Refusal> refusals)
    {
        var isMemoryFreed = s.Config.Vms.Keys.Any(vm => s.PhaseOf(vm) == VmPhase.Stopping);
        return !v.IsHost || isMemoryFreed || s.Config.Hosts.Keys.Any(host => MayReturn(s, v, refusals, host));
    }

    private static bool MayReturn(ClusterState s, View v, IReadOnlyList<Refusal> refusals, MemberName host)
    {
        var state = s.Host(host);
        if (host == v.Self || v.Peer(host).IsHeard) return !state.IsFit || state.Leaving;
        // A refusal without an alarm is temporary, such as the wait before a power-on by policy.
        var isAwaited = refusals.Any(refusal => refusal.Subject == host.Value && !refusal.Alarm);
        return isAwaited || !SeemsWithoutPower(s, v, host);
    }
}
