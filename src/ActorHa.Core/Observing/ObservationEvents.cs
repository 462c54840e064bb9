using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>In observe mode, a host says which of the configured VMs run there. It does not own them.</summary>
[Since("0.3.0")]
public sealed record VmsObserved(
    MemberName Host, long ConfigNumber, ImmutableSortedSet<VmName> Running, ImmutableSortedDictionary<VmName, bool> UnderOtherHa) : Event
{
    /// <summary>See <see cref="ObservedHost.Busy"/>.</summary>
    [Since("0.4.0")]
    public ImmutableSortedSet<VmName> Busy { get; init; } = [];

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        var next = ObservedHost.Change(
            s, Host, h => h with { ConfigNumber = ConfigNumber, Running = Running, UnderOtherHa = UnderOtherHa, Busy = Busy });
        if (next.Observation is not { } o) return s;
        var outages = o.Outages.Select(outage => AreBack(next, outage) ? outage with { VmsBack = index } : outage);
        return next with { Observation = o with { Outages = [.. outages] } };
    }

    private static bool AreBack(ClusterState s, Outage outage)
    {
        if (outage.VmsBack > 0 || outage.Vms.IsEmpty || outage.End is { Rebooted: false }) return false;
        // What the lost boot reported last says nothing of now.
        var hosts = s.Config.Hosts.Keys.Where(h => h != outage.Host || s.Host(h).Joined > outage.Incarnation).ToList();
        return outage.Vms.All(vm => hosts.Exists(h => ObservedHost.Of(s, h).Running.Contains(vm)));
    }
}

/// <summary>Stands for <see cref="FenceRequested"/> in observe mode. The host answers it as it would answer that.</summary>
[Since("0.3.0")]
public sealed record WouldRequestFence(MemberName Host, Incarnation Incarnation, MemberName Asker) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        Trial.Apply(s, Host, new FenceRequested(s.LastEpoch.Next(), Host, Incarnation, Asker, null), index);
}

/// <summary>Stands for <see cref="FenceWithdrawn"/> in observe mode.</summary>
[Since("0.3.0")]
public sealed record WouldWithdrawFence(Epoch Request, MemberName Host, MemberName By, bool? ByAnswer) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        Trial.Apply(s, Host, new FenceWithdrawn(Request, Host, By, ByAnswer), index);
}

/// <summary>See <see cref="Outage"/>.</summary>
[Since("0.3.0")]
public sealed record OutageBegan(MemberName Host, TimeSpan SilentFor, string WhyNotFenced) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Observation is not { } o || o.OpenOutage(Host) is not null) return s;
        var all = o.Outages.Add(new(Host, s.Host(Host).Joined, index, SilentFor, ObservedHost.Of(s, Host).Running, WhyNotFenced));
        var oldest = all.Length > Observation.OutagesKept ? all.FirstOrDefault(x => x.End is not null) : null;
        if (oldest is null) return s with { Observation = o with { Outages = all } };
        return s with { Observation = o with { Outages = all.Remove(oldest), OlderOutages = o.OlderOutages + 1 } };
    }

    internal static ClusterState Change(ClusterState s, MemberName host, Func<Outage, Outage> change) =>
        s.Observation is { } o && o.OpenOutage(host) is { } open
            ? s with { Observation = o with { Outages = o.Outages.Replace(open, change(open)) } }
            : s;
}

/// <summary>Stands for <see cref="FenceSwitching"/> and the failover after it, in observe mode.</summary>
[Since("0.3.0")]
public sealed record WouldPowerOff(MemberName Host, TrialFailover Failover) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        ObservedHost.Change(OutageBegan.Change(s, Host, o => o with { Failover = Failover }), Host, h => h with { Request = null });
}

/// <summary>See <see cref="OutageEnd"/>.</summary>
[Since("0.3.0")]
public sealed record OutageEnded(MemberName Host, bool Rebooted, TimeSpan? Away, TimeSpan? Unanswered) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        OutageBegan.Change(s, Host, o => o with { End = new(index, Rebooted, Away, Unanswered) });
}

/// <summary>See <see cref="LongestSilence"/>.</summary>
[Since("0.3.0")]
public sealed record SilenceObserved(MemberName Host, MemberName By, TimeSpan Length, bool OnlyAgent) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Observation is not { } o || Length <= o.Longest(Host, OnlyAgent)) return s;
        var others = o.Silences.RemoveAll(x => x.Host == Host && x.OnlyAgent == OnlyAgent);
        return s with { Observation = o with { Silences = others.Add(new(Host, By, Length, OnlyAgent, index)) } };
    }
}
