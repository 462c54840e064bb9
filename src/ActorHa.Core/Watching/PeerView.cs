namespace ActorHa.Core;

/// <summary>The verdict about a peer, with its evidence and the times of its different signs of life.</summary>
public sealed record PeerView
{
    /// <summary>Nothing was heard yet.</summary>
    public static readonly PeerView Unheard = new() { Verdict = Verdict.Unheard, Evidence = "never heard" };

    /// <summary>The verdict.</summary>
    public required Verdict Verdict { get; init; }

    /// <summary>For the record: the last heartbeat, probe responses and readings.</summary>
    public required string Evidence { get; init; }

    /// <summary>
    /// Key of the boot that this view is about, see <see cref="BootKeys"/>; null = any boot, because a witness does not join.
    /// </summary>
    public ulong? Boot { get; init; }

    /// <summary>This agent process has received a valid heartbeat of that boot, directly or through another member.</summary>
    public bool EverHeard { get; init; }

    /// <summary>Its heartbeats arrive directly, or it was first heard only just now; false = only other members receive them.</summary>
    public bool Direct { get; init; }

    /// <summary>Its heartbeats have just begun to reach only other members. No rule asks this.</summary>
    public bool IsNewlyRelayed { get; init; }

    /// <summary>The newest reading of its power since the silence began; Unknown if there is none.</summary>
    public Power Power { get; init; }

    /// <summary>That reading may be half a minute old, because the power of a host that is proven off is read seldom.</summary>
    public bool IsPowerOld { get; init; }

    /// <summary>Configuration that it decides by.</summary>
    public long ConfigNumber { get; init; }

    /// <summary>The newest journal entry that it has seen, see <see cref="JournalHead.Position"/>.</summary>
    public long JournalPosition { get; init; }

    // All times are on this member's clock.

    /// <summary>When this member learned of its join, which is the first sign of life of a boot.</summary>
    public Instant? BootLearnedAt { get; init; }

    /// <summary>Its newest heartbeat, received by this member or directly by another.</summary>
    public Instant? HeardAt { get; init; }

    /// <summary>When this member sent the newest heartbeat that the peer has echoed. The peer was running at some later moment.</summary>
    public Instant? HearsUs { get; init; }

    /// <summary>The peer's journal position at that later moment.</summary>
    public long EchoPosition { get; init; }

    /// <summary>
    /// When the last probe was sent that another of its processes answered. The host was then running, even if its agent was not.
    /// </summary>
    public Instant? AnsweredAt { get; init; }

    /// <summary>Since when its fence device has read "off" without a break; null = it has not.</summary>
    public Instant? OffSince { get; init; }

    /// <summary>When its fence device last read "on" after any other answer, so that a boot may have begun; null = never.</summary>
    public Instant? PowerBackAt { get; init; }

    /// <summary>When it became reachable again, after probes had failed for <see cref="Timers.SuspectAfter"/>; null = never.</summary>
    public Instant? ReachedAt { get; init; }

    /// <summary>
    /// Since when its agent is known to be down: its last heartbeat, or when the host became reachable again if that is later. The agent
    /// may have been running while the host was cut off. Null = neither has happened.
    /// </summary>
    public Instant? AgentAwaySince => ReachedAt > HeardAt || HeardAt is null ? ReachedAt : HeardAt;

    /// <summary>The newest sign that its kernel and a process are running: a heartbeat or a probe response; null = none yet.</summary>
    public Instant? LivedAt => AnsweredAt > HeardAt || HeardAt is null ? AnsweredAt : HeardAt;

    /// <summary>Whether its heartbeats arrive, healthy or not.</summary>
    public bool IsHeard => Verdict is Verdict.Alive or Verdict.Degraded;

    /// <summary>
    /// Whether the two views differ at most in the times of the last heartbeat, echo and probe response. The first of each counts as a
    /// difference.
    /// </summary>
    public bool DiffersOnlyInTimes(PeerView other) =>
        HeardAt.HasValue == other.HeardAt.HasValue
        && HearsUs.HasValue == other.HearsUs.HasValue
        && AnsweredAt.HasValue == other.AnsweredAt.HasValue
        && Verdict == other.Verdict
        && Direct == other.Direct
        && IsNewlyRelayed == other.IsNewlyRelayed
        && EverHeard == other.EverHeard
        && Power == other.Power
        && IsPowerOld == other.IsPowerOld
        && ConfigNumber == other.ConfigNumber
        && JournalPosition == other.JournalPosition
        && EchoPosition == other.EchoPosition
        && Boot == other.Boot
        && BootLearnedAt == other.BootLearnedAt
        && ReachedAt == other.ReachedAt
        && OffSince == other.OffSince
        && PowerBackAt == other.PowerBackAt
        && Evidence == other.Evidence;
}

/// <summary>What this member observes of a peer, which may differ from the peer's real state.</summary>
public enum Verdict
{
    /// <summary>Never heard in this run, and no reason yet to judge.</summary>
    Unheard,

    /// <summary>Heartbeats arrive, directly or through another member.</summary>
    Alive,

    /// <summary>Heartbeats arrive, and report that the host is unhealthy.</summary>
    Degraded,

    /// <summary>Heartbeats are missing; the host is being probed and its power state read.</summary>
    Looking,

    /// <summary>No heartbeats, no probe responses, and the device reports power off, or has measured no load for 15 s.</summary>
    PoweredOff,

    /// <summary>No heartbeats for the suspicion time, and no probe responses; the power is on or unknown.</summary>
    Silent,

    /// <summary>No heartbeats, but another process of the host responds.</summary>
    AgentSilent,

    /// <summary>Another process of the host responds although the device reports power off, so the device is not trusted.</summary>
    Contradiction,
}
