using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What the newest drill has shown of one fence level.</summary>
/// <param name="Plugs">The level's plugs. Other plugs are another level.</param>
/// <param name="Macs">The host's network addresses then. A drill says nothing good about another machine.</param>
/// <param name="HasCut">True if the level has cut this host's power; false if it is disarmed.</param>
public sealed record DrilledLevel(string Plugs, ImmutableArray<string> Macs, bool HasCut)
{
    /// <summary>The GUID of its BMC, if that is not the host's UUID. The drill counts for this GUID alone.</summary>
    [Since("0.6.0")]
    public string? ForeignGuid { get; init; }
}

/// <summary>See <see cref="DrilledLevel"/>.</summary>
[Since("0.6.0")]
public sealed record FenceLevelDrilled(MemberName Host, string Plugs, bool HasCut) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with
    {
        DrilledLevels = h.DrilledLevels.RemoveAll(level => level.Plugs == Plugs).Add(new(Plugs, h.Macs, HasCut)
        {
            ForeignGuid = h.DrilledLevels.FirstOrDefault(level => level.Plugs == Plugs)?.ForeignGuid,
        }),
    });
}

/// <summary>Says of each fence level of a host whether a drill has proven it, or has disarmed it.</summary>
public static class FenceLevels
{
    /// <summary>Whether the level has cut this machine's power in a drill.</summary>
    public static bool IsDrilled(ClusterState s, MemberName host, int level)
    {
        var h = s.Host(host);
        var drilled = Arming.LastDrill(s, host, level);
        if (drilled is { HasCut: false }) return false;
        if (level == HardwareRules.SmartPlugLevel(s.Config, host)) return Arming.AreSmartPlugsDrilled(s, host);
        if (drilled is not null) return Machine.Of(h).IsSameAs(new(drilled.Macs));
        // A drill before 0.6.0 does not say what gave its proof, so it counts only where nothing else could.
        var isOnlyProof = s.Config.Hosts[host] is { Fencing.Length: 1, Watchdog: null };
        return isOnlyProof && h.Drilled is { Grade: not DrillGrade.Failed } passed && passed.Index > h.ArmingChanged;
    }

    /// <summary>A level's number in a message, from 1. A request counts on past the last level, and then uses the first again.</summary>
    internal static int NumberOf(ClusterState s, MemberName host, int counted)
    {
        var levels = s.Config.Hosts.GetValueOrDefault(host)?.Fencing.Length ?? 0;
        return (counted % Math.Max(1, levels)) + 1;
    }

    /// <summary>Whether an open request has come to a disarmed level.</summary>
    internal static bool IsAtDisarmed(ClusterState s, MemberName host, FenceRequest request) =>
        !s.Host(host).DrilledLevels.IsEmpty
        && s.Config.Hosts.GetValueOrDefault(host)?.Fencing is [_, ..] levels
        && Arming.WhyDisarmed(s, host, request.Level % levels.Length) is not null;

    /// <summary>The level of a drill that names none: a disarmed one, the smart plugs, or the first.</summary>
    internal static int ToDrill(ClusterState s, MemberName host)
    {
        foreach (var level in Enumerable.Range(0, s.Config.Hosts[host].Fencing.Length))
            if (Arming.LastDrill(s, host, level) is { HasCut: false }) return level;
        return HardwareRules.SmartPlugLevel(s.Config, host) ?? 0;
    }

    /// <summary>The event for what a drill has shown of a configured level.</summary>
    internal static FenceLevelDrilled Result(ClusterState s, MemberName host, int level, bool hasCut) =>
        new(host, Arming.Plugs(s, s.Config.Hosts[host].Fencing[level]), hasCut);

    /// <summary>The executor of a fence passes over a disarmed level, for which it gets no order.</summary>
    internal static Decision? SkipDisarmed(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.Derived.Others(v.Self))
        {
            if (h.Request is not { } request || request.Executor != v.Self) continue;
            if (!IsAtDisarmed(s, host, request) || Arming.WhyNot(s, host).Length > 0) continue;
            return Decision.Record(
                "level-failed",
                $"a disarmed fence level of {host} is skipped",
                new FenceLevelFailed(request.Number, host, request.Level, "skipped: it is disarmed"));
        }

        return null;
    }

    /// <summary>Raises an alarm for each further level that is disarmed. Without its first level, a host is not armed at all.</summary>
    internal static Decision? Warn(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, _) in s.Derived.Configured)
            for (var level = 1; level < s.Config.Hosts[host].Fencing.Length; level++)
                if (Arming.WhyDisarmed(s, host, level) is { } why) no.Alarm(AlarmKind.NotProtected, host.Value, $"{host}: {why}");
        return null;
    }
}
