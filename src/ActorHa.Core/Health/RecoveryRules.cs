namespace ActorHa.Core;

/// <summary>What is to follow from a guest's failure at this moment.</summary>
/// <param name="Sentence">Text for the operator.</param>
/// <param name="Host">Where it is to be restarted now; null = it is not.</param>
/// <param name="IsAlarm">It is not restarted, and that does not pass within moments.</param>
internal sealed record Recovery(string Sentence, MemberName? Host, bool IsAlarm)
{
    public static Recovery On(MemberName host, string more = "") => new($"it is restarted on {host}{more}", host, IsAlarm: false);

    public static Recovery UnderWay(string sentence) => new(sentence, null, IsAlarm: false);

    public static Recovery Alarm(string sentence) => new(sentence, null, IsAlarm: true);
}

/// <summary>
/// What follows from a guest's recorded failure: a restart on its host, then one on another host, then restarts with growing pauses. A
/// restart is an ordinary stop, release and start, so the rules that keep a VM from running twice apply unchanged.
/// </summary>
internal static class RecoveryRules
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMinutes(5), LongestPause = TimeSpan.FromHours(2);

    /// <summary>A member that is heard, but has not checked a failure within this time, is no longer waited for.</summary>
    private static readonly TimeSpan CheckWithin = TimeSpan.FromSeconds(60);

    /// <summary>The owner orders a restart. All members show a failure that stays as an alarm.</summary>
    public static Decision? Restart(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, state) in s.Derived.FailedGuests)
        {
            var failure = state.Health!.Failure!;
            var report = CurrentReport(s, v, vm, failure);
            var plan = Plan(s, v, vm, report);
            var what = $"{failure.Describe(vm, state.Owner!.Host)}: {plan.Sentence}";
            var isStorage = failure.Cause == FailureCause.Storage;
            if (plan.IsAlarm) no.Alarm(isStorage ? AlarmKind.StorageLost : AlarmKind.GuestFailed, vm.Value, what);
            else if (plan.Host is not { } host || report is null || v.Stopping || !s.Host(v.Self).IsFit) no.Say(vm.Value, what);
            else
            {
                var reason = isStorage ? $"{v.Self} has lost its storage" : "its guest has failed";
                var left = host == v.Self || isStorage ? [] : LeftHosts.Note(s, vm, v.Self, LeaveCause.GuestFailed);
                return Decision.Record(
                    "guest-restart", what, [new GuestRestartOrdered(vm, state.Epoch, failure.Cause, reason, host), .. left]);
            }
        }
        return null;
    }

    /// <summary>This host's finding, if it owns the VM and still finds the same failure.</summary>
    private static GuestReport? CurrentReport(ClusterState s, View v, VmName vm, GuestFailure failure)
    {
        if (!s.Owns(v.Self, vm) || v.Now - v.Guests.At >= HealthRules.Stale) return null;
        var own = Array.Find(s.Own(v), o => o.Vm == vm);
        if (own.State is null || HealthRules.WhyNotJudged(s, vm, own.Seen) is not null) return null;
        return HealthRules.ReportOf(v, own) is { } report && HealthRules.CauseOf(report) == failure.Cause ? report : null;
    }

    private static Recovery Plan(ClusterState s, View v, VmName vm, GuestReport? report)
    {
        var state = s.Vm(vm);
        var (health, failure, owner) = (state.Health!, state.Health!.Failure!, state.Owner!.Host);
        if (health.Restart is { } restart)
            return StorageRules.Stuck(s, v, vm) ?? Recovery.UnderWay($"it is being restarted on {restart.Host}");
        if (failure.Cause == FailureCause.Storage) return StorageRules.Plan(s, v, vm, report);

        var config = s.Config.Vms[vm].Health!;
        if (config.Action == HealthAction.Notify) return Recovery.Alarm("it is not restarted, because its health action is notify");
        if (failure.Cause == FailureCause.Probe && Unconfirmed(s, v, vm, report) is { } unconfirmed) return unconfirmed;
        if (health.Restarts < config.Restarts) return Recovery.On(owner);
        if (config.Action == HealthAction.Move && !health.WasMoved && MoveTargets.ForRestart(s, v, vm, _ => true) is { } other)
            return Recovery.On(other);
        var pause = FirstPause * Math.Pow(2, Math.Clamp(health.Restarts - config.Restarts - Convert.ToInt32(health.WasMoved), 0, 10));
        if (pause > LongestPause) pause = LongestPause;
        return report is null || v.SinceLearned(failure.Index) < pause
            ? Recovery.Alarm($"restarts have not helped, so the next one comes {Spans.Of(pause)} after the failure")
            : Recovery.On(owner, " after a pause");
    }

    /// <summary>Why failed probes may be the prober's fault; null = they are the guest's.</summary>
    private static Recovery? Unconfirmed(ClusterState s, View v, VmName vm, GuestReport? report)
    {
        static Recovery No(string why) => Recovery.Alarm($"it is not restarted, because {why}");
        var (state, failure) = (s.Vm(vm), s.Vm(vm).Health!.Failure!);
        if (report is { IsVerified: false } || state.Health!.Verified.Length == 0)
            return No("its probes have never answered, and may be misconfigured");
        // Nobody else could confirm it.
        if (s.Config.Vms[vm].Health!.Probes.Values.All(p => !p.IsRemote)) return null;
        var others = s.Config.Hosts.Keys.Concat(s.Config.Witnesses)
            .Where(m => m != state.Owner!.Host && (m == v.Self || v.Peer(m).IsHeard))
            .Select(m => (Member: m, failure.Checks.GetValueOrDefault(m)?.Result)).ToList();
        foreach (var (member, result) in others)
        {
            if (result == CheckResult.Works) return No($"it answers {member}: the path from {state.Owner!.Host} is probably at fault");
            if (result == CheckResult.SeveralFail) return No($"{member} does not reach other guests either");
        }
        if (v.SinceLearned(failure.Index) < CheckWithin && others.Exists(o => o.Result is null))
            return Recovery.UnderWay("the other members are checking that");
        var isConfirmed = others.Exists(o => o.Result == CheckResult.Fails) || report is { IsAgentSilent: true };
        return isConfirmed ? null : No("no other member can confirm the failure");
    }
}
