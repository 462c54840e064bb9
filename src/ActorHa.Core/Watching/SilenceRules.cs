namespace ActorHa.Core;

/// <summary>The silences after which a host has come back by itself, in every mode.</summary>
/// <param name="Longest">The longest in which nothing of it answered. Those shorter than <c>look-after</c> are not measured.</param>
/// <param name="Days">For how many whole days another host has listened, up to <see cref="SilenceRules.Week"/>.</param>
/// <param name="Index">The entry that recorded this.</param>
public sealed record HostSilences(TimeSpan Longest, int Days, long Index);

/// <summary>See <see cref="HostSilences"/>.</summary>
[Since("0.4.0")]
public sealed record HostSilencesRecorded(MemberName Host, TimeSpan Longest, int Days) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Silences = new(Longest, Days, index) });
}

/// <summary>Finds out how soon this site could suspect a hung host. Nothing is decided by it.</summary>
public static class SilenceRules
{
    /// <summary>Weekly jobs, such as backups and scrubs, have run by then.</summary>
    public const int Week = 7;

    /// <summary>The accepted risk that ends <see cref="Warning"/>. The record itself stays, also when its cause was removed.</summary>
    private const string Risk = "silence";

    private const int Margin = 2;

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    /// <summary>A shorter <c>suspect-after</c> that the site has proven; null = there is none, or not yet.</summary>
    public static TimeSpan? Proposal(ClusterState s)
    {
        var (timers, hosts) = (s.Config.Timers, s.Config.Hosts.Keys.Select(host => s.Host(host).Silences).ToList());
        if (hosts.Count == 0 || hosts.Exists(host => host is not { Days: >= Week })) return null;
        var proposal = TimerAdvice.Above(hosts.Select(host => host!.Longest * Margin).Append(timers.LookAfter + timers.Challenge).Max());
        return proposal < timers.SuspectAfter ? proposal : null;
    }

    /// <summary>Names the longest recorded silence, if <c>suspect-after</c> would not outlast it; otherwise null.</summary>
    public static string? Warning(ClusterState s)
    {
        var limit = s.Config.Timers.SuspectAfter;
        var recorded = s.Config.Hosts.Keys.Select(host => (Host: host, Length: s.Host(host).Silences?.Longest ?? TimeSpan.Zero));
        var observed = s.Observation is { } o ? TimerAdvice.SilencesIn(o) : [];
        var tooLong = recorded.Concat(observed).Where(one => one.Length >= limit && !s.Config.Accepts(Risk, one.Host.Value)).ToList();
        if (tooLong.Count == 0) return null;
        var (host, length) = tooLong.MaxBy(one => one.Length);
        return $"{host} was silent for {Spans.Of(length)} and came back by itself, but a host with VMs is fenced after {Spans.Of(limit)}: "
            + $"raise timers.suspect-after, or remove the cause and add {Risk}/{host} to accepted-risks";
    }

    /// <summary>A host records a longer silence of another one, and each day for which it has listened.</summary>
    internal static Decision? Record(ClusterState s, View v, Refusals no)
    {
        if (!s.IsPresentBoot(v)) return null;
        foreach (var (host, h) in s.Derived.Others(v.Self))
        {
            var (longest, days) = (h.Silences?.Longest ?? TimeSpan.Zero, h.Silences?.Days ?? 0);
            var isDayOver = days < Week && v.Peer(host).IsHeard && v.HasHeardFor(Day, v.Now)
                && (h.Silences is null || v.SinceLearned(h.Silences.Index) > Day);
            // The first record covers a whole day.
            if (h.Silences is null && !isDayOver) continue;
            var seen = v.Silences.Longest.GetValueOrDefault(host);
            if (!isDayOver && seen <= longest + s.Config.Timers.Beat) continue;
            var news = new HostSilencesRecorded(host, seen > longest ? seen : longest, isDayOver ? days + 1 : days);
            var length = news.Longest > TimeSpan.Zero ? $"was {Spans.Of(news.Longest)}" : "was shorter than look-after";
            return Decision.Record("silences", $"the longest silence of {host} in {news.Days} day(s) {length}", news);
        }
        return null;
    }
}
