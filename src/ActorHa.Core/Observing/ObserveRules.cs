using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>The rules that record what really happens in observe mode.</summary>
internal static class ObserveRules
{
    /// <summary>A task that has stopped a VM in order to start it again does so within this time.</summary>
    private static readonly TimeSpan RestartsWithin = TimeSpan.FromSeconds(30);

    /// <summary>A host says which VMs run there, when it knows that of all.</summary>
    public static Decision? RecordVms(ClusterState s, View v, Refusals no)
    {
        if (!s.IsPresentBoot(v) || s.Observation!.IsGivingBack(v.Self)) return null;
        var known = ObservedHost.Of(s, v.Self);
        var (running, underHa) = (known.Running.Clear(), known.UnderOtherHa.Clear());
        foreach (var (vm, _) in s.Config.Vms)
        {
            if (v.Vms.GetValueOrDefault(vm) is not { Condition: not VmCondition.Unknown } seen) return null;
            if (seen.LookedSince < s.Vm(vm).Added) return null;
            if (seen.Condition == VmCondition.Running && seen.Activity.IsInert != true) running = running.Add(vm);
            if (v.Described.GetValueOrDefault(vm)?.IsUnderOtherHa is { } isUnder) underHa = underHa.Add(vm, isUnder);
        }
        var observed = new VmsObserved(v.Self, s.ConfigNumber, running, underHa)
        {
            Busy = [.. s.Config.Vms.Keys.Where(vm => IsBusy(v, vm))],
        };
        var isKnown = known.ConfigNumber == s.ConfigNumber && known.Running.SetEquals(running) && known.UnderOtherHa.SequenceEqual(underHa);
        if (isKnown && known.Busy.SetEquals(observed.Busy)) return null;
        var names = running.IsEmpty ? "none of the VMs" : string.Join(", ", running);
        var tasks = observed.Busy.IsEmpty ? "" : $"; its hypervisor is working on {string.Join(", ", observed.Busy)}";
        return Decision.Record("observe-vms", $"{v.Self} runs {names}{tasks}", observed);
    }

    /// <summary>After a restore a host must report before it is admitted. It claims no VM: protection begins with a search.</summary>
    public static Decision? ReportAfterRestore(ClusterState s, View v, Refusals no) =>
        s.IsPresentBoot(v) && s.Host(v.Self).Reported < s.Restored
            ? Decision.Record(
                "report", $"{v.Self} owns no VM: the cluster only observes", new HostReported(v.Self, s.Host(v.Self).Joined, []))
            : null;

    /// <summary>A host that was gone has booted, or is heard again.</summary>
    public static Decision? RecordReturn(ClusterState s, View v, Refusals no)
    {
        foreach (var outage in s.Observation!.Outages)
        {
            if (outage.End is not null || !s.Config.Hosts.ContainsKey(outage.Host)) continue;
            var (host, peer) = (outage.Host, v.Peer(outage.Host));
            if (s.Host(host).Joined > outage.Incarnation)
                return Decision.Record("observe-back", $"{host} is back after a reboot", new OutageEnded(host, true, null, null));
            var learned = v.Learned.Of(outage.Index, v.Now);
            if (host == v.Self) continue;
            if (!peer.IsHeard)
                no.Alarm(AlarmKind.NoTolerance, host.Value, $"{host} is gone, and its VMs are not failed over: the cluster only observes");
            if (!peer.IsHeard || !(peer.HeardAt > learned)) continue;
            // The entry may have arrived just after the host did.
            var silence = v.Silences.Ended.Where(x => x.Host == host && learned - x.End < s.Config.Timers.SuspectAfter).MaxBy(x => x.Away);
            var mistake = outage.Failover is null ? "" : ": powering it off would have been a mistake";
            var ended = new OutageEnded(host, false, silence?.Away, silence?.Unanswered);
            return Decision.Record("observe-back", $"{host} is back without a reboot{mistake}", ended);
        }
        return null;
    }

    /// <summary>A silence that is clearly longer than any before: two members measure the same one a little differently.</summary>
    public static Decision? RecordSilence(ClusterState s, View v, Refusals no)
    {
        var (o, timers) = (s.Observation!, s.Config.Timers);
        foreach (var silence in v.Silences.Ended)
        {
            if (silence.IsExcused || silence.End < v.Learned.Of(o.Index, v.Now)) continue;
            if (silence.Away < timers.LookAfter) continue;
            if (silence.Unanswered > o.Longest(silence.Host, onlyAgent: false) + timers.Beat)
                return Record(silence.Host, silence.Unanswered, onlyAgent: false);
            var hasAnswered = silence.Away - silence.Unanswered > timers.LookAfter;
            if (hasAnswered && silence.Away > o.Longest(silence.Host, onlyAgent: true) + timers.Beat)
                return Record(silence.Host, silence.Away, onlyAgent: true);
        }
        return null;

        Decision Record(MemberName host, TimeSpan length, bool onlyAgent) => Decision.Record(
            "observe-silence",
            $"{(onlyAgent ? "the agent of " : "")}{host} was silent for {Spans.Of(length)}, longer than ever before",
            new SilenceObserved(host, v.Self, length, onlyAgent));
    }

    /// <summary>Disarms a watchdog that was armed while the cluster was protected. None is armed in observe mode.</summary>
    public static Decision? Disarm(ClusterState s, View v, Refusals no) =>
        s.Host(v.Self).Watchdog is null ? null : WatchdogArming.Arm(s, v, no);

    /// <summary>After <c>actorha unprotect</c>, a host says when it has finished.</summary>
    public static Decision? RecordGivenBack(ClusterState s, View v, Refusals no)
    {
        var o = s.Observation!;
        if (!s.IsPresentBoot(v) || !o.IsGivingBack(v.Self) || s.Host(v.Self).Watchdog is not null) return null;
        if (v.GiveBack is not { } done || done.Observation != o.Index) return null;
        // A host that was removed may have left it another VM since.
        if (s.GivenBack.Keys.Any(vm => GiveBackRules.IsDue(s, vm, v.Self)) && done.ConfigNumber < s.ConfigNumber) return null;
        if (done.Waits.Length > 0) return no.Say(v.Self.Value, $"{v.Self} is giving its VMs back: {done.Waits}");
        var isNews = o.GivingBack.Contains(v.Self) || done.AutostartSet.Any(vm => o.Autostart.GetValueOrDefault(vm) == v.Self);
        if (!isNews) return null;
        var what = o.GivingBack.Contains(v.Self)
            ? "has given the VMs back to its hypervisor"
            : $"has turned on the autostart of {string.Join(", ", done.AutostartSet)} again";
        var defined = s.GivenBack.Keys.Where(vm => GiveBackRules.IsDue(s, vm, v.Self)).Select(vm => new VmDefinedAgain(vm, v.Self));
        return Decision.Record(
            "give-back", $"{v.Self} {what}", [new HostGaveBack(v.Self, done.HadAutostart, done.AutostartSet), .. defined]);
    }

    /// <summary>Tasks are read only with each scan, so the end of a process may be the first sign of one.</summary>
    private static bool IsBusy(View v, VmName vm)
    {
        var seen = v.Vms[vm];
        if (seen.Activity.Task is not null) return true;
        var mayRestart = seen.EndedBy?.Kind is OperationKind.Reboot or OperationKind.Backup or OperationKind.Rollback;
        return mayRestart && v.Now - seen.Since < RestartsWithin;
    }
}

/// <summary>How far this host is with giving its VMs back.</summary>
/// <param name="Observation">The <see cref="Core.Observation.Index"/> that it is about.</param>
/// <param name="Waits">What is not given back yet, and why; empty when all is.</param>
/// <param name="HadAutostart">See <see cref="HostGaveBack"/>.</param>
/// <param name="AutostartSet">See <see cref="HostGaveBack"/>.</param>
public sealed record GiveBackReported(
    long Observation, string Waits, ImmutableArray<VmName> HadAutostart, ImmutableArray<VmName> AutostartSet)
    : LocalReport
{
    /// <summary>The configuration that was in force when the host began.</summary>
    public long ConfigNumber { get; init; }
}
