namespace ActorHa.Core;

/// <summary>The shortest timers with which no host would have been powered off that came back without a reboot.</summary>
/// <param name="SuspectAfter">Never less than <c>look-after</c> and <c>challenge</c> allow.</param>
/// <param name="AgentGrace">Null unless <c>fence-when-agent-lost</c> is on: otherwise it powers nothing off.</param>
public sealed record TimerAdvice(TimeSpan SuspectAfter, TimeSpan? AgentGrace)
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    /// <summary>Computes them from what was observed.</summary>
    public static TimerAdvice Of(Observation o, ClusterConfig config)
    {
        var timers = config.Timers;
        var mistakes = o.Outages.Where(outage => outage.IsMistake).ToList();
        var silent = SilencesIn(o).Select(silence => silence.Length);
        var away = o.Silences.Select(s => s.Length).Concat(mistakes.Select(m => m.End!.Away ?? m.Failover!.PowerOffAfter));
        // A silence is recorded only if it is longer than the longest by more than one heartbeat.
        var suspect = Above(silent.Select(length => length + timers.Beat).Append(timers.LookAfter + timers.Challenge).Max());
        if (!config.Policies.FenceWhenAgentLost) return new(suspect, null);
        return new(suspect, away.Select(length => Above(length + timers.Beat)).Append(suspect).Max());
    }

    /// <summary>The observed silences in which nothing of a host answered, and after which it came back without a reboot.</summary>
    internal static IEnumerable<(MemberName Host, TimeSpan Length)> SilencesIn(Observation o) =>
        o.Silences.Where(s => !s.OnlyAgent).Select(s => (s.Host, s.Length))
            .Concat(o.Outages.Where(m => m.IsMistake).Select(m => (m.Host, m.End!.Unanswered ?? m.Failover!.PowerOffAfter)));

    /// <summary>The next tenth of a second.</summary>
    internal static TimeSpan Above(TimeSpan time) => TimeSpan.FromTicks(((time.Ticks / Step.Ticks) + 1) * Step.Ticks);
}
