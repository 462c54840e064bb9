namespace ActorHa.Core;

/// <summary>The terms on which a host has armed its watchdog in its newest boot.</summary>
/// <param name="Incarnation">The boot.</param>
/// <param name="Timeout">The timeout, as read back from the device.</param>
/// <param name="FeedFor">
/// The host feeds for at most this long after the start of a committed write. It is stored here because the host keeps using this value
/// even if a later configuration changes it.
/// </param>
/// <param name="Index">The entry that armed it.</param>
public sealed record ArmedWatchdog(Incarnation Incarnation, TimeSpan Timeout, TimeSpan FeedFor, long Index)
{
    /// <summary>See <see cref="WatchdogReport.StaysOpen"/>.</summary>
    [Since("0.6.0")]
    public bool StaysOpen { get; init; }

    /// <summary>How long after a fence request the host counts as reset.</summary>
    public TimeSpan Wait() => WatchdogTiming.Wait(FeedFor, Timeout, StaysOpen);
}

/// <summary>A boot that may run VMs with an unarmed watchdog, and the reason.</summary>
public sealed record SuspendedWatchdog(Incarnation Incarnation, string Reason);

/// <summary>
/// The host's timer runs, and from now on is fed only after committed writes. Without this event,
/// the watchdog never proves that a boot has ended.
/// </summary>
public sealed record WatchdogArmed(MemberName Host, Incarnation Incarnation, TimeSpan Timeout, TimeSpan FeedFor, string Detail) : Event
{
    /// <summary>See <see cref="WatchdogReport.StaysOpen"/>. It is not recorded while a member has an older version.</summary>
    [Since("0.6.0")]
    public bool StaysOpen { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Joined != Incarnation || Incarnation == Incarnation.None
        ? s
        : s.With(Host, h => h with { Watchdog = new(Incarnation, Timeout, FeedFor, index) { StaysOpen = StaysOpen }, Suspended = null });
}

/// <summary>
/// The host's watchdog is disarmed because a reset would not help, and the host starts VMs all the same. It is then never proven off by
/// time.
/// </summary>
[Since("0.6.0")]
public sealed record WatchdogSuspended(MemberName Host, Incarnation Incarnation, string Reason) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Joined != Incarnation
        ? s
        : s.With(Host, h => h with { Watchdog = null, Suspended = new(Incarnation, Reason) });
}

/// <summary>
/// The host disarms its watchdog: it has no VM, its agent stops, or the device has failed. It may now feed unconditionally.
/// </summary>
public sealed record WatchdogDisarmed(MemberName Host, Incarnation Incarnation, string Reason) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Watchdog?.Incarnation != Incarnation
        ? s
        : s.With(Host, h => h with { Watchdog = null });
}

/// <summary>
/// The first of two required proofs: the device has proven the host off. It frees no VM. It is recorded because another member may provide
/// the second proof, and the executor may be gone by then.
/// </summary>
public sealed record FenceHalfProven(Epoch Request, MemberName Host, Incarnation Incarnation, Proof Proof) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Host(Host).Request is not { } r || r.Number != Request || r.Incarnation != Incarnation
        ? s
        : s.With(Host, h => h with { Request = r with { Half = Proof, ProgressIndex = index } });
}
