namespace ActorHa.Core;

/// <summary>Arms this host's watchdog while it has VMs and a reset could lead to their failover, and disarms it otherwise.</summary>
internal static class WatchdogArming
{
    /// <summary>The rule. Before a VM starts here, it has recorded either the arming or the reason for going without.</summary>
    public static Decision? Arm(ClusterState s, View v, Refusals no)
    {
        var config = s.Config.Hosts.GetValueOrDefault(v.Self)?.Watchdog;
        var me = s.Host(v.Self);
        if (!v.IsHost || me.Boot != v.Boot || !me.IsLiving || me.IsClosed) return null;
        if (config is null)
            return me.Watchdog is null ? null : Disarm(s, v, $"{v.Self} has no watchdog any more: it is disarmed", "not configured");

        var failure = v.Watchdog.Condition == WatchdogCondition.Failed ? v.Watchdog.Detail : null;
        if (failure is not null) no.Alarm(AlarmKind.Watchdog, v.Self.Value, $"{v.Self} cannot be fenced by its watchdog: {failure}");
        var isWanted = !v.Stopping && HasOrExpectsVms(s, v);
        if (isWanted && (WhyUseless(s, v) ?? failure) is { } why) return Suspend(s, v, why);
        if (me.Watchdog is { } promise) return Review(s, v, config, promise, no);
        if (!isWanted) return null;
        if (v.Watchdog.Condition != WatchdogCondition.Live) return no.Say(v.Self.Value, $"the watchdog of {v.Self} is being opened");

        var terms = WatchdogTerms.Of(s, v, config);
        var hasConfiguredTimes = terms.FeedFor == config.FeedTime(s.Config.Timers);
        var times = hasConfiguredTimes ? "" : " with the times of one link, because its second is not known to work";
        return Decision.Record("watchdog-arm", $"the watchdog of {v.Self} is armed{times}: {v.Watchdog.Detail}", terms);
    }

    /// <summary>Whether the timer must run: for a drill, or because it is to be armed.</summary>
    public static bool Needed(ClusterState s, View v)
    {
        if (s.Host(v.Self).IsInWatchdogDrill && s.Maintenance is null) return true;
        return HasOrExpectsVms(s, v) && WhyUseless(s, v) is null;
    }

    /// <summary>Why a reset of this host could bring no failover, or would follow an everyday event; null = neither.</summary>
    private static string? WhyUseless(ClusterState s, View v)
    {
        if (WatchdogProtection.WhyNoProof(s, v.Self) is { } noProof) return noProof;
        var couldFailOver = Array.Exists(s.Derived.Others(v.Self), other => other.State.Counts && CouldTakeVms(s, v, other.Host));
        if (!couldFailOver) return "no other host could take its VMs";

        var keepsItsVms = s.Own(v).Length > 0 && !new SilentHostNeed(s, v, v.Self, v.Self).MayRunGuests;
        if (keepsItsVms) return "none of its VMs could run on another host";
        return WatchdogTerms.WhyNoSpareVoter(s, v) ?? WatchdogTerms.WhyNoneFitTheLinks(s, v);
    }

    private static bool CouldTakeVms(ClusterState s, View v, MemberName host)
    {
        var isAgentLost = v.Peer(host).Verdict == Verdict.AgentSilent && v.Now - v.HeardOf(v.Peer(host)) > s.Config.Timers.AgentGrace;
        return s.Host(host) is { IsFit: true, Leaving: false } && Voters.IsUp(v, host) && !isAgentLost;
    }

    /// <summary>Whether a VM is or may be here, would come here now, or another host is about to lose its VMs.</summary>
    private static bool HasOrExpectsVms(ClusterState s, View v)
    {
        if (!v.IsHost || s.IsObserving) return false;
        // It would be no proof, and would reset the host for work on the network. What has begun here needs it until it is over.
        if (s.Maintenance is not null) return s.Derived.Seen(v).Any(vm => IsArriving(s, v, vm));
        if (VmProcesses.AnyHere(s, v)) return true;
        if (v.Stopping || !s.Host(v.Self).IsFit) return false;
        // A hook asks again and again while it waits for this.
        if (v.Now - v.StartRequestedAt < s.Config.Timers.QuorumTimeout) return true;
        return Array.Exists(s.Derived.Others(v.Self), static h => h.State.IsClosed) || Takeover.WouldTake(s, v);
    }

    private static Decision? Suspend(ClusterState s, View v, string why)
    {
        var me = s.Host(v.Self);
        if (me.WhyWatchdogIsSuspended == why) return null;
        return Decision.Record(
            "watchdog-suspend", $"the watchdog of {v.Self} is not armed: {why}", new WatchdogSuspended(v.Self, me.Joined, why));
    }

    /// <summary>Disarms an armed watchdog that is not needed, or whose terms no longer hold.</summary>
    private static Decision? Review(ClusterState s, View v, WatchdogConfig config, ArmedWatchdog promise, Refusals no)
    {
        if (v.Watchdog is { Condition: WatchdogCondition.Failed, Detail: var failure })
            return Disarm(s, v, $"the watchdog of {v.Self} cannot fence it now: {failure}", failure);
        if (v.Stopping) return Disarm(s, v, $"the agent of {v.Self} stops: its watchdog is disarmed", "the agent stops");
        if (!HasOrExpectsVms(s, v))
            return s.Maintenance is null
                ? Disarm(s, v, $"no VM is on {v.Self}: its watchdog is disarmed", "no VM is here")
                : Disarm(s, v, $"maintenance is on: the watchdog of {v.Self} is disarmed", "maintenance");

        // The new terms follow in an entry of their own. With one entry whose answer is lost, this host could feed for the long time while
        // the others count the short one.
        var terms = WatchdogTerms.Of(s, v, config);
        var hasOtherTerms = terms.FeedFor != promise.FeedFor
            || terms.StaysOpen != promise.StaysOpen
            || !terms.OtherHosts.SequenceEqual(promise.OtherHosts);
        if (hasOtherTerms && v.Watchdog.Condition == WatchdogCondition.Live)
            return Disarm(s, v, $"the watchdog of {v.Self} is to be armed on other terms", "other terms");
        SayWhatIsOdd(v, config, promise, no);
        return null;
    }

    private static Decision Disarm(ClusterState s, View v, string because, string reason)
    {
        var rule = v.Watchdog.Condition == WatchdogCondition.Failed ? "watchdog-lost" : "watchdog-disarm";
        return Decision.Record(rule, because, new WatchdogDisarmed(v.Self, s.Host(v.Self).Joined, reason));
    }

    /// <summary>Raises alarms for weaknesses that do not prevent arming.</summary>
    private static void SayWhatIsOdd(View v, WatchdogConfig config, ArmedWatchdog promise, Refusals no)
    {
        var wait = promise.Wait();
        if (wait > config.TakeoverWithin)
            no.Alarm(
                AlarmKind.Watchdog,
                v.Self.Value,
                $"with the watchdog of {v.Self}, its VMs fail over after {wait.TotalSeconds:0} s, "
                + $"later than takeover-within = {config.TakeoverWithin.TotalSeconds:0} s: "
                + $"it resets the host after {promise.Timeout.TotalSeconds:0} s without a keepalive");
        if (v.Watchdog.StopsAtReboot)
            no.Alarm(
                AlarmKind.Watchdog,
                v.Self.Value,
                $"the kernel disables the watchdog of {v.Self} during a reboot, so a host that hangs then is not reset: "
                + "reboot it if its watchdog has just been set up, and otherwise run actorha watchdog setup there first");
    }

    private static bool IsArriving(ClusterState s, View v, in SeenVm vm) =>
        vm.Seen.Condition == VmCondition.Starting || s.OperationOf(vm.Vm) is { IsMigrating: true, Migration: { } m } && m.Target == v.Self;
}
