using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What the newest drill has shown of one fence level.</summary>
/// <param name="Plugs">The level's plugs. Other plugs are another level.</param>
/// <param name="Macs">The host's network addresses then. A drill says nothing good about another machine.</param>
/// <param name="HasCut">True if the level has cut this host's power; false if it is disarmed.</param>
public sealed record DrilledLevel(string Plugs, ImmutableArray<string> Macs, bool HasCut)
{
    /// <summary>The GUID of its BMC if that is not the host's UUID, or <see cref="Bmcs.NoGuid"/>. A drill counts only for it.</summary>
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

/// <summary>Says which fence level of a host is to be drilled, and keeps a fence from using a disarmed one.</summary>
public static class FenceLevels
{
    /// <summary>Whether the level has passed its checks, and lacks only its first drill.</summary>
    public static bool AwaitsDrill(ClusterState s, MemberName host, int level) =>
        Arming.WhyUnverified(s, host).Length == 0
        && Arming.LastDrill(s, host, level) is not { HasCut: false, ForeignGuid: null }
        && Arming.NeedsDrill(s, host, level);

    /// <summary>The first level that must not be used; null if all may.</summary>
    public static int? FirstDisarmed(ClusterState s, MemberName host)
    {
        for (var level = 0; level < s.Config.Hosts[host].Fencing.Length; level++)
            if (Arming.WhyDisarmed(s, host, level) is not null) return level;
        return null;
    }

    /// <summary>A level's number in a message, from 1. A request counts on past the last level, and then uses the first again.</summary>
    internal static int NumberOf(ClusterState s, MemberName host, int counted)
    {
        var levels = s.Config.Hosts.GetValueOrDefault(host)?.Fencing.Length ?? 0;
        return (counted % Math.Max(1, levels)) + 1;
    }

    /// <summary>Whether an open request has come to a disarmed level.</summary>
    internal static bool IsAtDisarmed(ClusterState s, MemberName host, FenceRequest request) =>
        s.Config.Hosts.GetValueOrDefault(host)?.Fencing is [_, ..] levels
        && Arming.WhyDisarmed(s, host, request.Level % levels.Length) is not null;

    /// <summary>The level of a drill that names none: a disarmed one, the smart plugs, or the first.</summary>
    internal static int ToDrill(ClusterState s, MemberName host) =>
        FirstDisarmed(s, host) ?? HardwareRules.SmartPlugLevel(s.Config, host) ?? 0;

    /// <summary>The event for what a drill has shown of a configured level.</summary>
    public static FenceLevelDrilled Result(ClusterState s, MemberName host, int level, bool hasCut) =>
        new(host, Arming.RecordedPlugs(s, host, level), hasCut);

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
        {
            // No drill is possible yet, and another alarm says why.
            if (Arming.WhyUnverified(s, host).Length > 0) continue;
            for (var level = 1; level < s.Config.Hosts[host].Fencing.Length; level++)
                if (Arming.WhyDisarmed(s, host, level) is { } why) no.Alarm(AlarmKind.NotProtected, host.Value, $"{host}: {why}");
        }

        return null;
    }
}
