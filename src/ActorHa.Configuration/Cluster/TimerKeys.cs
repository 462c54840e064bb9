using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>One duration of <see cref="Timers"/> and its key.</summary>
/// <param name="Key">As in the file: <c>suspect-after</c>.</param>
/// <param name="Get">Reads it.</param>
/// <param name="With">Sets it.</param>
public sealed record TimerKey(string Key, Func<Timers, TimeSpan> Get, Func<Timers, TimeSpan, Timers> With);

/// <summary>All timers with their keys, and the inequalities that must hold between them.</summary>
public static class TimerKeys
{
    /// <summary>The accepted risk of a site that wants a shorter <c>suspect-after</c> than the default.</summary>
    public const string ShortTimers = "short-timers";

    /// <summary>One line per property of <see cref="Timers"/>; a test proves that none is missing.</summary>
    public static readonly IReadOnlyList<TimerKey> All =
    [
        new("beat", t => t.Beat, (t, d) => t with { Beat = d }),
        new("look-after", t => t.LookAfter, (t, d) => t with { LookAfter = d }),
        new("suspect-after", t => t.SuspectAfter, (t, d) => t with { SuspectAfter = d }),
        new("challenge", t => t.Challenge, (t, d) => t with { Challenge = d }),
        new("mind-timeout", t => t.MindTimeout, (t, d) => t with { MindTimeout = d }),
        new("agent-grace", t => t.AgentGrace, (t, d) => t with { AgentGrace = d }),
        new("quorum-timeout", t => t.QuorumTimeout, (t, d) => t with { QuorumTimeout = d }),
        new("pulse", t => t.Pulse, (t, d) => t with { Pulse = d }),
        new("takeover-after", t => t.TakeoverAfter, (t, d) => t with { TakeoverAfter = d }),
        new("settle", t => t.Settle, (t, d) => t with { Settle = d }),
        new("set-lifetime", t => t.SetLifetime, (t, d) => t with { SetLifetime = d }),
        new("startup-grace", t => t.StartupGrace, (t, d) => t with { StartupGrace = d }),
        new("fence-window", t => t.FenceWindow, (t, d) => t with { FenceWindow = d }),
        new("reread", t => t.Reread, (t, d) => t with { Reread = d }),
        new("retry-first", t => t.RetryFirst, (t, d) => t with { RetryFirst = d }),
        new("retry-most", t => t.RetryMost, (t, d) => t with { RetryMost = d }),
        new("device-patience", t => t.DevicePatience, (t, d) => t with { DevicePatience = d }),
        new("protection-check", t => t.ProtectionCheck, (t, d) => t with { ProtectionCheck = d }),
        new("port-grace", t => t.PortGrace, (t, d) => t with { PortGrace = d }),
    ];

    private sealed record TimerConstraint(string[] Keys, Func<Timers, bool> Holds, string Expected, string Why);

    private static readonly TimerConstraint[] Constraints =
    [
        new(["beat"], t => t.Beat >= TimeSpan.FromMilliseconds(20),
            "beat >= 20ms", "more frequent heartbeats cost CPU time and detect a failure no sooner"),
        new(["beat", "look-after"], t => 3 * t.Beat <= t.LookAfter,
            "3 × beat <= look-after", "one or two lost packets must not trigger a query to the fence device"),
        new(["look-after", "suspect-after"], t => t.LookAfter < t.SuspectAfter,
            "look-after < suspect-after", "the peer's power and status are asked before it is suspected"),
        new(["challenge", "suspect-after", "look-after"], t => t.LookAfter >= t.SuspectAfter || t.Challenge < t.SuspectAfter - t.LookAfter,
            "challenge < suspect-after - look-after",
            "the challenge is part of suspect-after and begins when the first probes have been answered"),
        new(["mind-timeout", "suspect-after"], t => t.MindTimeout <= t.SuspectAfter,
            "mind-timeout <= suspect-after", "heartbeats must not hide a stalled agent for longer than silence is tolerated"),
        new(["mind-timeout", "beat"], t => t.MindTimeout >= 5 * t.Beat,
            "mind-timeout >= 5 × beat", "a decision loop that is busy for a few heartbeats is not stalled"),
        new(["pulse", "quorum-timeout"], t => 2 * t.Pulse <= t.QuorumTimeout,
            "2 × pulse <= quorum-timeout", "one write that is lost or late must not end the quorum"),
        new(["settle"], t => t.Settle >= TimeSpan.FromMilliseconds(50),
            "settle >= 50ms", "two readings closer together may both come from one refresh of the device"),
        new(["set-lifetime"], t => t.SetLifetime >= TimeSpan.FromSeconds(155),
            "set-lifetime >= 155s", "the chassis accepts a message for 150 s (RFC 3414, section 3.2), and clocks drift"),
        new(["takeover-after", "challenge", "device-patience"], t => t.TakeoverAfter > t.Challenge + t.DevicePatience,
            "takeover-after > challenge + device-patience", "an executor that only waits for its device is not to be taken over"),
        new(["agent-grace", "suspect-after"], t => t.AgentGrace >= t.SuspectAfter,
            "agent-grace >= suspect-after", "an agent's absence is known only when its heartbeats have been missing that long"),
        new(["retry-first", "retry-most"], t => t.RetryFirst <= t.RetryMost,
            "retry-first <= retry-most", "pauses grow from the first to the longest"),
    ];

    private static readonly TimeSpan MinDuration = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan MaxDuration = TimeSpan.FromDays(30);

    /// <summary>A key without a value is left for <see cref="SiteDefaults"/>.</summary>
    internal static Timers Read(Section section)
    {
        var timers = new Timers();
        foreach (var key in All.Where(key => section.Value(key.Key) is not null))
            timers = key.With(timers, section.Duration(key.Key, MinDuration, MaxDuration));
        return timers;
    }

    internal static void Check(Section section, Timers timers)
    {
        foreach (var constraint in Constraints)
            if (!constraint.Keys.Any(section.IsBad) && !constraint.Holds(timers))
            {
                // The default of another key may be half of the fault: blame a key that the file itself sets.
                var blamed = constraint.Keys.FirstOrDefault(section.Sets) ?? constraint.Keys[0];
                var found = string.Join(", ", constraint.Keys.Select(k => $"{k} = {Units.Print(All.Single(a => a.Key == k).Get(timers))}"));
                section.Violate(blamed, found, constraint.Expected, constraint.Why);
            }
    }
}
