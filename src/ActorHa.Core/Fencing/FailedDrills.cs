namespace ActorHa.Core;

/// <summary>
/// Ends a drill whose fence level does not prove the host off. No other level is tried, and no other proof counts. If the level may have
/// cut another machine, or reports "off" while the host runs, it is disarmed, and its outlet gets its power back.
/// </summary>
internal static class FailedDrills
{
    /// <summary>Another attempt to switch the outlet on is made after this time, by any member.</summary>
    private static readonly TimeSpan PowerOnTakes = TimeSpan.FromSeconds(30);

    /// <summary>The rule. It comes before <see cref="FenceRules.EndAttempt"/>, which would go on to the next level.</summary>
    public static Decision? End(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.EachHost())
        {
            if (h.Drill is not { WrongCut: 0 } drill) continue;
            var silent = CutInstead(s, v, host, drill);
            if (WhyFailed(s, v, host, drill, silent) is not { } fault) continue;
            var endOfOrder = h.IsBeingCutInDrill ? EndOfOrder(s, v, host, h.Request!) : [];
            var decision = MayBeWrongPlug(s, host, drill, silent) || HasReportedFalseOff(s, v, host, drill)
                ? WrongCut(s, host, drill, fault, silent)
                : DrillRules.End(host, DrillGrade.Failed, fault, null);
            return decision with { Events = [.. endOfOrder, .. decision.Events] };
        }

        return null;
    }

    /// <summary>Switches the outlet of a wrong cut on again. The drilled host may be the only member left to do that.</summary>
    public static Decision? RestorePower(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.EachHost())
        {
            if (h.Drill is not { WrongCut: > 0 } drill) continue;
            if (Restored(v, host, h, drill) is { } ended) return ended;
            no.Say(host.Value, $"the drill of {host} has failed: its outlet is being switched on again");
            var isOrdered = h.PowerOn is { } order
                && !PowerRules.IsOvertaken(v, host, order)
                && v.SinceLearned(order.Index) < PowerOnTakes;
            var isBeingCut = h.Request?.Executor is not null || PendingPowerOff.MayCome(s, v, host);
            if (isOrdered || isBeingCut || !v.MayFence(s) || s.Maintenance is not null) continue;
            // A witness cannot record the end of a drill if the hosts sign, so they go first.
            var turn = v.IsHost ? TimeSpan.Zero : PowerOnTakes * 2;
            if (v.SinceLearned(h.PowerOn?.Index ?? drill.WrongCut) < turn) continue;
            return Decision.Record(
                "drill-on",
                $"{v.Self} switches the outlet on again that the drill of {host} has switched off",
                new PowerOnOrdered(host, v.Self, v.Run, $"{drill.Operator} (drill)"));
        }

        return null;
    }

    private static Decision? Restored(View v, MemberName host, HostState h, Drill drill)
    {
        var report = v.Fencers.GetValueOrDefault(host) is { } newest && newest.Switch == h.PowerOn?.Index ? newest : null;
        var isOn = report?.Outcome == FencerOutcome.Proven;
        var isGivenUp = report?.Outcome == FencerOutcome.LevelFailed || v.SinceLearned(drill.WrongCut) > DrillRules.Patience;
        if (!isOn && !isGivenUp) return null;
        var outlet = isOn ? "its outlet has its power back" : "its outlet could not be switched on: do that by hand";
        var ended = DrillRules.End(host, DrillGrade.Failed, $"{drill.Fault}; the level is disarmed, and {outlet}", null);
        return ended with { Events = ended.Events.Add(new PowerOnEnded(host, isOn, outlet)) };
    }

    private static string? WhyFailed(ClusterState s, View v, MemberName host, Drill drill, List<MemberName> silent)
    {
        var h = s.Host(host);
        var level = DrillRules.LevelOf(s, host, drill);
        if (drill.Off > 0)
            return h.LastFenced < drill.Off ? $"its watchdog or an operator gave the proof, and fence level {level + 1} did not" : null;
        if (silent.Count > 0) return $"{string.Join(" and ", silent)} went silent and {host} did not, so their plugs are swapped";
        if (HasReportedFalseOff(s, v, host, drill)) return FalseOffRules.Describe(host, level);
        if (!h.IsBeingCutInDrill) return $"its request ended without proof by fence level {level + 1}";
        // Only the watchdog's proof is missing.
        if (h.Request!.Half is not null) return null;
        var fault = $"fence level {level + 1} did not carry out the power-off";
        if (FailedReport(v, host, h.Request) is { } report) return $"{fault}: {report.Detail}";
        var isOver = h.Request.Level > level || v.SinceLearned(drill.Index) > TimeLimit(v, host);
        return isOver ? fault : null;
    }

    /// <summary>A silent host has lost its power, and a slow device gets more time to say so.</summary>
    private static TimeSpan TimeLimit(View v, MemberName host) => UnneededFences.OrderLasts * (LostHosts.Responds(v, host) ? 1 : 3);

    private static FencerReport? FailedReport(View v, MemberName host, FenceRequest request) =>
        v.Fencers.GetValueOrDefault(host) is { Outcome: FencerOutcome.LevelFailed } report && report.Switch == request.SwitchIndex
            ? report
            : null;

    /// <summary>If the device has answered every command, the host need not wait for them to expire (rule 15).</summary>
    private static Event[] EndOfOrder(ClusterState s, View v, MemberName host, FenceRequest request)
    {
        var dropped = UnneededFences.DropReason(s, v, host, request);
        // An order for the next level may have followed the report.
        if (FailedReport(v, host, request) is not { AllAnswered: true } report || report.Level != request.Level) return dropped;
        return [new FenceEnded(request.Number, host, report.Switch, AllAnswered: true, report.Detail), .. dropped];
    }

    /// <summary>The members that have fallen silent since a plug was switched that does not identify its host, which still runs.</summary>
    private static List<MemberName> CutInstead(ClusterState s, View v, MemberName host, Drill drill)
    {
        if (drill is not { Scope.IsIdentified: false, Off: 0 } || !LostHosts.Responds(v, host)) return [];
        var began = v.Learned.Of(drill.Index, v.Now) - s.Config.Timers.SuspectAfter;
        var members = s.Config.Hosts.Keys.Concat(s.Config.Witnesses).Where(member => member != v.Self && member != host);
        return [.. members.Where(m => v.Peer(m) is { Verdict: Verdict.Silent or Verdict.PoweredOff } peer && v.HeardOf(peer) > began)];
    }

    /// <summary>A plug that has never cut this host may have cut a machine that is no member.</summary>
    private static bool MayBeWrongPlug(ClusterState s, MemberName host, Drill drill, List<MemberName> silent) =>
        drill.Scope is { IsIdentified: false } scope
        && DrillRules.HasSamePlugs(s, host, drill)
        && (silent.Count > 0 || !Arming.IsDrilled(s, host, scope.Level));

    private static bool HasReportedFalseOff(ClusterState s, View v, MemberName host, Drill drill) =>
        FalseOffRules.Current(s, v, host) is { } finding
        && finding.Level == drill.Scope?.Level
        && finding.At > v.Learned.Of(drill.Index, v.Now);

    /// <summary>A host that has lost its power through this plug has a wrong plug too, which is probably the drilled host's.</summary>
    private static Decision WrongCut(ClusterState s, MemberName host, Drill drill, string fault, List<MemberName> silent)
    {
        var level = drill.Scope!.Level;
        var hosts = silent.FindAll(s.Config.Hosts.ContainsKey);
        var wrong = hosts.Where(other => level < s.Config.Hosts[other].Fencing.Length).Prepend(host).ToList();
        return Decision.Record(
            "wrong-cut",
            $"drill of {host}: {fault}: fence level {level + 1} of {string.Join(" and ", wrong)} is disarmed",
            [new DrillCutWrongly(host, fault, [.. hosts]), .. wrong.Select(each => FenceLevels.Result(s, each, level, hasCut: false))]);
    }
}
