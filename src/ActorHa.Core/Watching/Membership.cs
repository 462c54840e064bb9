using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// These configured hosts have never joined. Until they do, they count for nothing against the VMs that the cluster has run.
/// </summary>
[Since("0.4.0")]
public sealed record HostsNotJoined(ImmutableArray<MemberName> Hosts) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        Hosts.Where(s.Hosts.ContainsKey).Aggregate(s, (next, host) => next.With(host, h => h with { WasNotJoined = true }));
}

/// <summary>
/// A host was removed, so a host of that name counts as new until it joins. Only two things are kept: the number of its last boot, which
/// is never used again, and the power-off commands that may still take effect.
/// </summary>
[Since("0.5.0")]
public sealed record HostForgotten(MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => !s.Hosts.ContainsKey(Host)
        ? s
        : s.With(Host, h => HostState.New with { Forgotten = h.HighestBoot, OpenSwitches = h.OpenSwitches, SwitchEnded = h.SwitchEnded });
}

/// <summary>A host counts from its first join until its removal.</summary>
internal static class Membership
{
    /// <summary>Why this member decides nothing; null = it does.</summary>
    public static Refusal? WhyNoMember(ClusterState s, View v)
    {
        var asHost = s.Config.Hosts.ContainsKey(v.Self);
        if (!asHost && !s.Config.Witnesses.Contains(v.Self))
            return new(v.Self.Value, $"{v.Self} is not in configuration {s.ConfigNumber}", AlarmKind.NoConfiguration);
        if (asHost == v.IsHost) return null;
        var (configured, own) = asHost ? ("a host", "witness") : ("a witness", "host");
        return new(
            v.Self.Value,
            $"{v.Self} is {configured} in configuration {s.ConfigNumber}, its own file says member.role = {own}: it does not join",
            AlarmKind.NoConfiguration);
    }

    /// <summary>Whether any member of the configuration has ever started. Otherwise nobody else could correct it.</summary>
    public static bool HasMembers(ClusterState s) => s.Config.Hosts.Keys.Concat(s.Config.Witnesses).Any(s.Agents.ContainsKey);

    /// <summary>Why a host may not be removed; null = it may. That needs a proof, or its own report that it has no VM.</summary>
    /// <param name="s">The state.</param>
    /// <param name="v">The view.</param>
    /// <param name="host">The host.</param>
    /// <param name="next">The configuration without it.</param>
    public static string? WhyNotRemove(ClusterState s, View v, MemberName host, ClusterConfig next)
    {
        // Nobody knows what it runs under the lost entries (rule 16).
        if (HostReports.IsAwaited(s, s.Host(host)))
            return $"{host} is missing from the file and has not reported its VMs since the journal was restored: "
                + "wait until it reports or is proven off";
        if (IsLostWhileObserving(s, v, host)) return null;
        var isHeard = host == v.Self || v.Peer(host).IsHeard;
        foreach (var vm in s.Vms.Keys)
        {
            var presence = Presence.Of(s, vm, host);
            if (presence.IsThere == false || (presence.Reason == PresenceReason.Unguarded && isHeard)) continue;
            var wayOut = presence.IsThere == true ? "move or stop that first" : "wait until it has, or is proven off";
            return $"{host} is missing from the file but still {presence.Describe(vm)}: {wayOut}";
        }
        foreach (var vm in next.Vms.Keys)
        {
            if (NewestData.OnlyHost(s, vm) != host) continue;
            var wayOut =
                s.Vm(vm).Pin is null ? $"first move it ({DrbdCopies.WayOut(vm, "HOST")})" : "first move that disk, or remove it too";
            return $"{host} is missing from the file but alone has the newest data of {vm}: {wayOut}";
        }
        return null;
    }

    /// <summary>What is recorded with a host's removal.</summary>
    public static IEnumerable<Event> Removal(ClusterState s, MemberName host)
    {
        // It decides nothing from here on, so it could not disarm its watchdog itself.
        if (s.Host(host).Watchdog is { } promise) yield return new WatchdogDisarmed(host, promise.Incarnation, "it was removed");
        foreach (var vm in Presence.Vms(s, host).Where(vm => Presence.Hosts(s, vm).All(there => there == host)))
            yield return new VmLeftCluster(vm, $"was last seen on {host}, which was removed while it was silent");
        foreach (var forgotten in Forgetting(s, host)) yield return forgotten;
    }

    /// <summary>What forgets a host that is being removed, or that is being added again after a removal before 0.5.0.</summary>
    public static Event[] Forgetting(ClusterState s, MemberName host) =>
        s.Host(host).Joined > Incarnation.None ? [new HostForgotten(host)] : [];

    /// <summary>
    /// Observe mode proves no host off, so one that has died could never be removed. Its VMs wait for an operator instead.
    /// </summary>
    private static bool IsLostWhileObserving(ClusterState s, View v, MemberName host) =>
        s.Observation?.OpenOutage(host) is not null && host != v.Self && !v.Peer(host).IsHeard;
}
