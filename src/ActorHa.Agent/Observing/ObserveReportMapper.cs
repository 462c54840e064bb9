using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Observing;

/// <summary>Turns what the journal holds of observe mode into the report.</summary>
/// <param name="when">When an entry was written, by its writer's clock; null = not known.</param>
public sealed class ObserveReportMapper(Func<long, DateTimeOffset?> when)
{
    /// <summary>The entries whose times the report needs.</summary>
    public static IEnumerable<long> EntriesOf(ClusterState s) => s.Observation is { } o
        ? [o.Index, .. o.Silences.Select(x => x.Index), .. o.Outages.SelectMany(x => new[] { x.Index, x.VmsBack, x.End?.Index ?? 0 })]
        : [];

    /// <summary>The report.</summary>
    public ReportDto Of(ClusterState s)
    {
        if (s.Observation is not { } o) return new(false, null, [], 0, [], []);
        var silences = o.Silences.OrderByDescending(x => x.Length)
            .Select(x => new SilenceDto(x.Host.Value, Ms(x.Length), x.OnlyAgent, x.SeenBy.Value, when(x.Index)));
        var (advice, timers) = (TimerAdvice.Of(o, s.Config), s.Config.Timers);
        List<TimerAdviceDto> shortest = [new("suspect-after", Ms(timers.SuspectAfter), Ms(advice.SuspectAfter))];
        if (advice.AgentGrace is { } grace) shortest.Add(new("agent-grace", Ms(timers.AgentGrace), Ms(grace)));
        return new(true, when(o.Index), [.. o.Outages.Select(Of)], o.OlderOutages, [.. silences], shortest);
    }

    private OutageDto Of(Outage outage)
    {
        var began = when(outage.Index) - outage.SilentFor;
        long? After(long? index) => index > 0 && when(index.Value) - began is { Ticks: >= 0 } time ? Ms(time) : null;
        return new(
            outage.Host.Value,
            began,
            [.. outage.Vms.Select(vm => vm.Value)],
            outage.Failover is { } failover ? Of(failover) : null,
            outage.WhyNotFenced,
            outage.End switch { null => "gone", { Rebooted: true } => "rebooted", _ => "came-back" },
            outage.End?.Away is { } away ? Ms(away) : After(outage.End?.Index),
            After(outage.VmsBack),
            outage.IsMistake);
    }

    private static TrialFailoverDto Of(TrialFailover f) => new(
        f.ReadsOff, Ms(f.PowerOffAfter), Ms(f.PowerOffAfter + f.ProofTakes), f.Targets.ToDictionary(t => t.Key.Value, t => t.Value.Value));

    private static long Ms(TimeSpan time) => (long)Math.Round(time.TotalMilliseconds);
}
