using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>What the journal holds of a cluster in observe mode. None of it authorises anything.</summary>
/// <param name="Index">The entry that began it.</param>
public sealed record Observation(long Index)
{
    /// <summary>Older outages are only counted; the journal keeps their entries.</summary>
    public const int OutagesKept = 100;

    /// <summary>It began with <c>actorha unprotect</c>: a watchdog may be left that cannot be disabled.</summary>
    public bool WasProtected { get; init; }

    /// <summary>Hosts that have not yet given back what they took from their hypervisors.</summary>
    public ImmutableSortedSet<MemberName> GivingBack { get; init; } = [];

    /// <summary>VMs whose autostart is still to be turned on again, and on which host.</summary>
    public ImmutableSortedDictionary<VmName, MemberName> Autostart { get; init; } = ImmutableSortedDictionary<VmName, MemberName>.Empty;

    /// <summary>What is known of each host. Read it with <see cref="ObservedHost.Of"/>.</summary>
    public ImmutableSortedDictionary<MemberName, ObservedHost> Hosts { get; init; } =
        ImmutableSortedDictionary<MemberName, ObservedHost>.Empty;

    /// <summary>The newest outages, oldest first.</summary>
    public ImmutableArray<Outage> Outages { get; init; } = [];

    /// <summary>How many outages came before those.</summary>
    public int OlderOutages { get; init; }

    /// <summary>For each host, the longest silence of each kind after which it came back by itself.</summary>
    public ImmutableArray<LongestSilence> Silences { get; init; } = [];

    /// <summary>Whether the host still has something to give back.</summary>
    public bool IsGivingBack(MemberName host) => GivingBack.Contains(host) || Autostart.ContainsValue(host);

    /// <summary>The host's outage that has not ended; null = none.</summary>
    public Outage? OpenOutage(MemberName host) => Outages.LastOrDefault(o => o.Host == host && o.End is null);

    /// <summary>The longest silence of that kind so far.</summary>
    public TimeSpan Longest(MemberName host, bool onlyAgent) =>
        Silences.FirstOrDefault(s => s.Host == host && s.OnlyAgent == onlyAgent)?.Length ?? TimeSpan.Zero;
}

/// <summary>One boot of a host, as it is observed.</summary>
/// <param name="Incarnation">The boot.</param>
public sealed record ObservedHost(Incarnation Incarnation)
{
    /// <summary>The configuration whose VMs it has searched for; 0 = none yet.</summary>
    public long ConfigNumber { get; init; }

    /// <summary>The VMs that run there.</summary>
    public ImmutableSortedSet<VmName> Running { get; init; } = [];

    /// <summary>The VMs that a task of its hypervisor is working on. Whether those run now says nothing of what is wanted.</summary>
    [Since("0.4.0")]
    public ImmutableSortedSet<VmName> Busy { get; init; } = [];

    /// <summary>For each VM of which its hypervisor says so: whether the hypervisor's own HA manages it.</summary>
    public ImmutableSortedDictionary<VmName, bool> UnderOtherHa { get; init; } = ImmutableSortedDictionary<VmName, bool>.Empty;

    /// <summary>The fence request that would be open against it.</summary>
    public FenceRequest? Request { get; init; }

    /// <summary>What <see cref="HostState.Refuted"/> would be.</summary>
    public ImmutableSortedDictionary<MemberName, long> Refuted { get; init; } = ImmutableSortedDictionary<MemberName, long>.Empty;

    /// <summary>What <see cref="HostState.Spoke"/> would be.</summary>
    public long Spoke { get; init; }

    /// <summary>What is known of the host's newest boot.</summary>
    public static ObservedHost Of(ClusterState s, MemberName host) =>
        s.Observation?.Hosts.GetValueOrDefault(host) is { } known && known.Incarnation == s.Host(host).Joined
            ? known
            : new(s.Host(host).Joined);

    internal static ClusterState Change(ClusterState s, MemberName host, Func<ObservedHost, ObservedHost> change) =>
        s.Observation is { } o ? s with { Observation = o with { Hosts = o.Hosts.SetItem(host, change(Of(s, host))) } } : s;
}

/// <summary>A host was gone for so long that ActorHa would have fenced it, or would have had to say why it does not.</summary>
/// <param name="Host">The host.</param>
/// <param name="Incarnation">Its boot.</param>
/// <param name="Index">The entry that recorded it.</param>
/// <param name="SilentFor">How long it had been silent by then.</param>
/// <param name="Vms">The VMs that ran there.</param>
/// <param name="WhyNotFenced">Why it would not have been fenced at that moment; empty if it would have been.</param>
public sealed record Outage(
    MemberName Host, Incarnation Incarnation, long Index, TimeSpan SilentFor, ImmutableSortedSet<VmName> Vms, string WhyNotFenced)
{
    /// <summary>The failover that ActorHa would have carried out; null = none.</summary>
    public TrialFailover? Failover { get; init; }

    /// <summary>The entry by which all its VMs were seen running again, whoever started them; 0 = not yet.</summary>
    public long VmsBack { get; init; }

    /// <summary>What became of the host; null while it is gone.</summary>
    public OutageEnd? End { get; init; }

    /// <summary>ActorHa would have powered off a host that came back without a reboot.</summary>
    [JsonIgnore]
    public bool IsMistake => Failover is not null && End is { Rebooted: false };
}

/// <summary>A failover that would have happened.</summary>
/// <param name="PowerOffAfter">Measured: from the host's last sign of life to the decision to power it off.</param>
/// <param name="ProofTakes">Estimated from the fence device's response time: the command and the two readings.</param>
/// <param name="ReadsOff">The fence device reported that its power was off already.</param>
/// <param name="Targets">Where its VMs would have started. The others would have waited.</param>
public sealed record TrialFailover(
    TimeSpan PowerOffAfter, TimeSpan ProofTakes, bool ReadsOff, ImmutableSortedDictionary<VmName, MemberName> Targets);

/// <summary>A host is back.</summary>
/// <param name="Index">The entry that recorded it.</param>
/// <param name="Rebooted">It has booted, so its VMs had ended.</param>
/// <param name="Away">How long its heartbeats were missing; null = not measured.</param>
/// <param name="Unanswered">The longest part of that in which its etcd member did not respond either.</param>
public sealed record OutageEnd(long Index, bool Rebooted, TimeSpan? Away, TimeSpan? Unanswered);

/// <summary>A silence that ended without a reboot.</summary>
/// <param name="Host">Who was silent.</param>
/// <param name="SeenBy">Who measured it.</param>
/// <param name="Length">How long.</param>
/// <param name="OnlyAgent">Its etcd member went on responding.</param>
/// <param name="Index">The entry that recorded it.</param>
public sealed record LongestSilence(MemberName Host, MemberName SeenBy, TimeSpan Length, bool OnlyAgent, long Index);
