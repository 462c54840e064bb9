using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// <c>wait-for-host</c>: a replicated VM gives its lost source time to come back with all writes. That time counts from the last return of
/// the source's power, or from its proof if it gets none.
/// </summary>
internal static class SourceWait
{
    /// <summary>For so long after the proof, the VM also waits for the power itself, and any return of it begins the wait again.</summary>
    private static readonly TimeSpan PowerWithin = TimeSpan.FromMinutes(3);

    /// <summary>A host may import its pool some time after its agent has started.</summary>
    private static readonly TimeSpan PoolWithin = TimeSpan.FromMinutes(1);

    /// <summary>A host that has had power for so long, and is still silent, is not taken to be booting.</summary>
    private static readonly TimeSpan BootsWithin = TimeSpan.FromMinutes(10);

    /// <summary>A host that has joined begins to send within this time.</summary>
    private static readonly TimeSpan SendsWithin = TimeSpan.FromMinutes(1);

    /// <summary>Whether the VM still waits.</summary>
    public static bool Lasts(ClusterState s, View v, VmName vm)
    {
        if (s.Vm(vm) is not { Replication: { } r, Wanted: true }) return false;
        if (r.EndIn(s) is not { At: not null, IsOrderly: false } end) return false;
        if (r.ChosenIn(s) is not null || r.CompleteIn(s) is not null) return false;

        var wait = s.Config.Vms[vm].WaitForHost;
        var sinceEnd = v.SinceLearned(end.Index);
        if (end.LacksDisks) return sinceEnd < wait || sinceEnd < PoolWithin;
        if (wait == TimeSpan.Zero || StaysOff(s, s.Host(r.Source))) return false;
        if (sinceEnd < wait) return true;

        var isOwed = IsPowerOwed(s, r.Source);
        if (isOwed && sinceEnd < PowerWithin) return true;
        if (!isOwed && SincePowerOn(v, r.Source, end) < wait) return true;

        // Only the VM's owner ends the wait. Another member may not read the device, so it assumes the longest one.
        var hasReturnedLately = !s.Owns(v.Self, vm) || v.Now - v.Peer(r.Source).PowerBackAt < wait;
        return hasReturnedLately && sinceEnd < PowerWithin + wait;
    }

    /// <summary>Whether the source may be booting or joining, so that nobody is to be offered a loss. A witness cannot tell.</summary>
    public static bool MayBeReturning(ClusterState s, View v, VmReplication r)
    {
        if (r.EndIn(s) is { LacksDisks: true }) return false;
        if (!v.IsHost) return true;

        var (host, peer) = (s.Host(r.Source), v.Peer(r.Source));
        if (HasJustReturned(s, v, r.Source)) return true;

        // A host that is still shutting down may be rebooting.
        if (r.Source == v.Self || peer.IsHeard) return host.Leaving;

        var isBooting = peer.Power == Power.On || LostMajority.Answers(v, r.Source);
        var silentFor = peer.PowerBackAt is { } back ? v.Now - back : v.Now - v.HeardOf(peer);

        // A new agent has not seen when the power came back, and another member may tell it of a heartbeat from long before.
        var mayHaveJustBegun = silentFor < BootsWithin || v.Now - v.Started < BootsWithin;
        if (isBooting && mayHaveJustBegun) return true;
        return IsPowerOwed(s, r.Source) && v.SinceLearned(host.LastFenced) < PowerWithin;
    }

    /// <summary>Whether a source has booted so recently that it may not have sent its last writes yet.</summary>
    public static bool HasJustReturned(ClusterState s, View v, MemberName source)
    {
        if (source == v.Self) return v.Now - v.CameUp < SendsWithin;
        if (s.Host(source) is not { IsLiving: true } host || host.Joined == Incarnation.None) return false;

        // For a moment after its join, there is no verdict on a host.
        return !v.Peers.TryGetValue(source, out var peer) || v.Now - peer.BootLearnedAt < SendsWithin;
    }

    /// <summary>Whether a fence of this host would be followed by a boot for which the VM waits.</summary>
    public static bool WouldFollowAFence(ClusterState s, VmName vm, MemberName host) =>
        s.Vm(vm) is { Wanted: true, Replication: { } r }
        && r.Source == host
        && s.Config.Vms[vm].WaitForHost > TimeSpan.Zero
        && !s.Config.Hosts[host].Fencing.IsEmpty
        && s.Host(host) is { Leaving: false } h
        && !s.IsQuarantined(h);

    /// <summary>Whether the meter of a fenced host's plug could prolong a VM's wait for that host.</summary>
    public static bool NeedsReadingsOf(ClusterState s, MemberName host) =>
        HardwareRules.SmartPlugLevel(s.Config, host) is not null
        && s.Config.Vms.Any(vm => vm.Value.WaitForHost > TimeSpan.Zero && s.Vm(vm.Key).Replication?.Source == host && s.IsOwned(vm.Key));

    /// <summary>See <see cref="View.PoweredOn"/>.</summary>
    public static ImmutableSortedDictionary<MemberName, long> Learn(
        ImmutableSortedDictionary<MemberName, long> known, ClusterState before, ClusterState after)
    {
        // An order that replaces an open one does not count. The outlet of a dead host is on by then, and only draws no power.
        foreach (var (host, h) in after.Hosts)
            if (h.PowerOn is { } order && before.Host(host).PowerOn is null) known = known.SetItem(host, order.Index);
        return known;
    }

    /// <summary>
    /// The fence that puts a host into quarantine is still followed by one boot. A host that fails again and again while it sends would
    /// otherwise keep its VMs down for ever.
    /// </summary>
    private static bool StaysOff(ClusterState s, HostState h) => h.SwitchedOff is not null && h.Fences > s.Config.Policies.MaxFences;

    private static bool IsPowerOwed(ClusterState s, MemberName host) => s.Host(host) switch
    {
        { PowerOn: not null } => true,
        { SwitchedOff: { } off } => !off.ByOperator,
        { Cut: { IsUndone: false, Found: not Power.Off } } => true,
        _ => false,
    };

    /// <summary>Null if no power-on was ordered since that end.</summary>
    private static TimeSpan? SincePowerOn(View v, MemberName host, SourceEnd end) =>
        v.PoweredOn.TryGetValue(host, out var order) && order > end.Index ? v.SinceLearned(order) : null;
}
