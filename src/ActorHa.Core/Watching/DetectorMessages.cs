using ActorHa.Core.Wire;

namespace ActorHa.Core;

/// <summary>An input to one peer's failure detector.</summary>
public closed record DetectorMessage;

/// <summary>A valid heartbeat from the peer itself.</summary>
/// <param name="Boot">Key of its boot; see <see cref="BootKeys"/>.</param>
/// <param name="Sequence">Its number; replays are already dropped.</param>
/// <param name="DecisionLoopAge">
/// The time since its decision loop last ran, so that the heartbeat thread cannot hide a stalled agent.
/// </param>
/// <param name="Well">Its hypervisor answers and its storage takes writes.</param>
/// <param name="ConfigNumber">Configuration that it decides by.</param>
/// <param name="At">Kernel's receive time on our clock.</param>
/// <param name="HeardUsAt">
/// When we sent the heartbeat that it echoes; null when it echoes none of this agent.
/// </param>
/// <param name="JournalPosition">The newest journal entry that it has seen, see <see cref="JournalHead.Position"/>.</param>
public sealed record BeatHeard(
    ulong Boot, long Sequence, TimeSpan DecisionLoopAge, bool Well, long ConfigNumber, Instant At, Instant? HeardUsAt,
    long JournalPosition = 0)
    : DetectorMessage
{
    /// <summary>The message for a heartbeat that arrived at that time.</summary>
    /// <param name="beat">The heartbeat.</param>
    /// <param name="at">When it came, on our clock.</param>
    /// <param name="self">This member. The heartbeat's sighting of it is the echo of our heartbeats.</param>
    /// <param name="boot">Key of our boot.</param>
    /// <param name="sent">Our own heartbeats.</param>
    public static BeatHeard Of(in Beat beat, Instant at, WireName self, ulong boot, SentBeats sent)
    {
        var us = beat.TryFind(self, out var echo) && echo.BootPrefix == boot ? sent.At(echo.Sequence) : null;
        var age = TimeSpan.FromMilliseconds(beat.DecisionLoopAgeMs);
        return new(WireIds.PrefixOf(beat.Boot), beat.Sequence, age, beat.IsWell, beat.ConfigNumber, at, us, beat.JournalPosition);
    }
}

/// <summary>Another member has heard the peer directly.</summary>
public sealed record PeerSighted(MemberName By, ulong Boot, long Sequence, Instant At) : DetectorMessage;

/// <summary>The result of a power reading that was requested at that time.</summary>
public sealed record PowerAnswered(Instant Asked, PowerReading Reading) : DetectorMessage;

/// <summary>Whether another process of the host answered a probe that was sent at that time.</summary>
public sealed record ProbeAnswered(Instant Asked, bool Answers) : DetectorMessage;

/// <summary>The peer's newest boot according to the journal, and any fence request against it.</summary>
/// <param name="Boot">Key of its boot; 0 before it has joined.</param>
/// <param name="Timers">Those in force.</param>
/// <param name="Request">The open request against it.</param>
/// <param name="IsHost">Whether it is a host in the current configuration, which can change; null = as before.</param>
public sealed record BootKnown(ulong Boot, Timers Timers, Epoch? Request = null, bool? IsHost = null) : DetectorMessage
{
    /// <summary>Null unless the peer is proven off, and no rule waits for a recent reading of its power.</summary>
    public KnownOff? Off { get; init; }

    /// <summary>The message for a peer's failure detector after the state has changed.</summary>
    public static BootKnown Of(ClusterState s, MemberName peer)
    {
        var host = s.Host(peer);
        var isProven = !host.IsLiving && host.Joined > Incarnation.None;
        var isReadSeldom = isProven
            && !PowerCutRules.MayBeCutUnseen(host)
            && !Evictions.NeedReadingsOf(s, peer)
            && !SourceWait.NeedsReadingsOf(s, peer);
        return new(BootKeys.Of(host.Boot), s.Config.Timers, host.Request?.Number, s.Config.Hosts.ContainsKey(peer))
        {
            Off = isReadSeldom ? new(host.LastFenced, host.PowerOn?.Index) { WasFoundOff = host.Cut?.Found == Power.Off } : null,
        };
    }
}

/// <summary>What the journal says of a host whose power is read seldom. After any change it is read at once.</summary>
/// <param name="Proof">The entry of its newest proof.</param>
/// <param name="PowerOn">The entry of an open order to power it on.</param>
public sealed record KnownOff(long Proof, long? PowerOn)
{
    /// <summary>It was off before its fence, so it is owed its power only if a reading shows that it has started.</summary>
    public bool WasFoundOff { get; init; }
}

/// <summary>
/// A hint that the peer's power may have changed, such as a trap from its chassis. It triggers queries, but is never evidence, so a forged
/// one causes only a limited number of queries.
/// </summary>
public sealed record PowerChangeHinted : DetectorMessage;

/// <summary>Time has passed.</summary>
public sealed record DetectorTick : DetectorMessage;

/// <summary>The queries that a failure detector requests.</summary>
[Flags]
public enum DetectorQueries
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>The peer's power.</summary>
    Power = 1,

    /// <summary>Whether another process of it answers.</summary>
    Probe = 2,
}

/// <summary>What follows from a message.</summary>
/// <param name="Ask">The queries to send.</param>
/// <param name="Seen">The view if anything in it has changed. The fencer must learn of every sign of life.</param>
/// <param name="News">
/// The view if the decision loop should know: a verdict, a reading, or signs of life that are a quarter of a second newer.
/// </param>
public readonly record struct DetectorResult(DetectorQueries Ask, PeerView? Seen, PeerView? News);
