using System.Collections.Immutable;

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

    /// <summary>
    /// The only hosts that may give the proof. The host also feeds on their echoes, and while it disputes a request. Empty in an arming
    /// that was recorded before 0.7.0: then any host may give the proof, and only writes permit feeding.
    /// </summary>
    [Since("0.7.0")]
    public ImmutableArray<MemberName> OtherHosts { get; init; } = [];

    /// <summary>How long after a fence request the host counts as reset.</summary>
    public TimeSpan Wait() => WatchdogTiming.Wait(FeedFor, Timeout, StaysOpen);

    /// <summary>Whether that host may give the proof.</summary>
    internal bool MayBeProvenBy(MemberName host) => OtherHosts.IsEmpty || OtherHosts.Contains(host);

    /// <summary>Whether the host has disputed its open request and was not challenged again, so that no time counts.</summary>
    internal bool IsHeldByDispute(HostState host) =>
        !OtherHosts.IsEmpty && host.Request is { } request && host.Spoke > Math.Max(request.Index, request.Challenged);

    /// <summary>The entry from which the wait for this request counts.</summary>
    internal long WaitBeginsAt(FenceRequest request) =>
        Math.Max(Math.Max(request.Index, Index), OtherHosts.IsEmpty ? 0 : request.Challenged);
}

/// <summary>A boot that may run VMs with an unarmed watchdog, and the reason.</summary>
public sealed record SuspendedWatchdog(Incarnation Incarnation, string Reason);

/// <summary>
/// The host's timer runs, and from now on is fed only as <see cref="WatchdogFeed"/> permits. Without this event,
/// the watchdog never proves that a boot has ended.
/// </summary>
public sealed record WatchdogArmed(MemberName Host, Incarnation Incarnation, TimeSpan Timeout, TimeSpan FeedFor, string Detail) : Event
{
    /// <summary>See <see cref="WatchdogReport.StaysOpen"/>.</summary>
    [Since("0.6.0")]
    public bool StaysOpen { get; init; }

    /// <summary>See <see cref="ArmedWatchdog.OtherHosts"/>.</summary>
    [Since("0.7.0")]
    public ImmutableArray<MemberName> OtherHosts { get; init; } = [];

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Host(Host).Joined != Incarnation || Incarnation == Incarnation.None) return s;

        var armed = new ArmedWatchdog(Incarnation, Timeout, FeedFor, index) { StaysOpen = StaysOpen, OtherHosts = OtherHosts };
        return s.With(Host, h => h with { Watchdog = armed, Suspended = null });
    }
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
