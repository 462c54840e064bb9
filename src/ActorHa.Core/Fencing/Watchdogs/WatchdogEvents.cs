namespace ActorHa.Core;

/// <summary>The terms on which a host has armed its watchdog in its newest boot.</summary>
/// <param name="Incarnation">The boot.</param>
/// <param name="Timeout">The timeout, as read back from the device.</param>
/// <param name="FeedFor">
/// The host feeds for at most this long after the start of a committed write. It is stored here because the host keeps using this value
/// even if a later configuration changes it.
/// </param>
/// <param name="Index">The entry that armed it.</param>
public sealed record ArmedWatchdog(Incarnation Incarnation, TimeSpan Timeout, TimeSpan FeedFor, long Index);

/// <summary>
/// The host's timer runs, and from now on is fed only after committed writes. Recorded before any VM may start there. Without this event,
/// the watchdog never proves that a boot has ended.
/// </summary>
public sealed record WatchdogArmed(MemberName Host, Incarnation Incarnation, TimeSpan Timeout, TimeSpan FeedFor, string Detail) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Joined != Incarnation || Incarnation == Incarnation.None
        ? s
        : s.With(Host, h => h with { Watchdog = new ArmedWatchdog(Incarnation, Timeout, FeedFor, index) });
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
