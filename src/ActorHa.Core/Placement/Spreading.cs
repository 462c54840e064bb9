namespace ActorHa.Core;

/// <summary>With more than two hosts, a VM without a list of hosts goes to the one with the most free memory.</summary>
internal static class Spreading
{
    /// <summary>Whether this VM is placed by free memory.</summary>
    public static bool Applies(ClusterState s, VmConfig vm) => vm is { Hosts.IsEmpty: true, Failover: true } && s.Config.Hosts.Count > 2;

    /// <summary>These hosts, the best one for the VM first. Equal ones keep their order.</summary>
    public static IEnumerable<MemberName> Rank(ClusterState s, VmConfig vm, IEnumerable<MemberName> hosts, Func<MemberName, long> free) =>
        Applies(s, vm) ? hosts.OrderByDescending(free) : hosts;

    /// <summary>The same, by the memory that is free now.</summary>
    public static IEnumerable<MemberName> Rank(ClusterState s, VmConfig vm, IEnumerable<MemberName> hosts) =>
        Rank(s, vm, hosts, host => s.Derived.FreeMemory[host]);

    /// <summary>Whether hosts of a new cluster are still expected. The first one to join would otherwise take all VMs.</summary>
    public static bool AwaitsHosts(ClusterState s, View v) =>
        v.Now - v.Started < s.Config.Timers.StartupGrace
        && s.Config.Hosts.Keys.Any(host => s.Host(host).Admitted == Incarnation.None || IsUnheard(s, v, host));

    private static bool IsUnheard(ClusterState s, View v, MemberName host) =>
        host != v.Self && s.Host(host).IsFit && v.Peer(host).Verdict == Verdict.Unheard;
}
