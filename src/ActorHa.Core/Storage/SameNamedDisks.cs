using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a host has under the name of a disk that its VM's record lacks.</summary>
/// <param name="Name">The disk in the definition.</param>
/// <param name="IsThere">Whether the host has a disk of that name.</param>
/// <param name="Id">That disk's ID; null = it has none.</param>
public sealed record UnrecordedDisk(string Name, bool IsThere, string? Id);

/// <summary>
/// A disk has no record before its VM's first start on it, also after a rename or a removal. If two hosts may each have their own disk of
/// that name, only a person can say which is the newest. A file on a share is the same for all hosts, and Proxmox VE itself knows where a
/// guest's local disks are.
/// </summary>
internal static class SameNamedDisks
{
    /// <summary>What a host reports of a VM's disks that have no record. It says nothing of those that it could not look for.</summary>
    public static ImmutableArray<UnrecordedDisk> Unrecorded(ClusterState s, VmName vm, DiskFacts facts)
    {
        var state = s.Vm(vm);
        if (state is not { Pin: null, Replication: null }) return [];
        // Proxmox VE gives a new volume a name that its storage does not have yet. A failover does not wait for that volume's record.
        var named = s.Config.Vms[vm].Capabilities.IsDefinedInJournal ? facts.Identities : [];
        var exact = named.Where(disk => disk.IsExact).Select(disk => new UnrecordedDisk(disk.Name, IsThere: true, disk.Id));
        var anonymous = facts.Doubts.Where(disk => disk.Remedy is null).Select(disk => disk.Name)
            .Except(s.Config.Vms[vm].SharedDevices)
            .Select(name => new UnrecordedDisk(name, IsThere: true, Id: null));
        // A DRBD resource that is down is missing too, and is recorded under another name.
        var missing = state.Storage is { Replicas.IsEmpty: false } ? [] : facts.Missing.Except(facts.Unmounted).Names;
        var all = exact.Concat(anonymous).Concat(missing.Select(name => new UnrecordedDisk(name, IsThere: false, Id: null)));
        var recorded = state.Storage?.Names() ?? DiskSet.Empty;
        return [.. all.Where(disk => !recorded.Has(disk.Name))];
    }

    /// <summary>Why a VM may not start on the disks that this host has just found; null = no other host may have a newer one.</summary>
    public static string? WhyNotClaim(ClusterState s, VmName vm, MemberName host, DiskFacts facts)
    {
        if (s.Vm(vm).Storage is { IsAccepted: true } chosen && chosen.Host == host) return null;
        return Rivals(s, vm, host, Unrecorded(s, vm, facts)).FirstOrDefault()?.Explain(vm);
    }

    /// <summary>Why a VM waits for a person, by what the hosts have reported; null = it does not, or a report is still to come.</summary>
    public static string? WhyWait(ClusterState s, VmName vm, VmState state)
    {
        if (state is { Copies.IsEmpty: true } or { Storage.IsAccepted: true }) return null;
        var rivals = HostsOf(s, vm).SelectMany(host => Rivals(s, vm, host, ReportedBy(s, vm, host)));
        return rivals.FirstOrDefault(rival => !rival.IsAwaited)?.Explain(vm);
    }

    /// <summary>The other hosts that may have a disk of their own under the name of one of this host's.</summary>
    private static IEnumerable<Rival> Rivals(ClusterState s, VmName vm, MemberName host, IEnumerable<UnrecordedDisk> disks) =>
        from disk in disks
        where disk.IsThere
        from other in HostsOf(s, vm)
        where other != host
        let theirs = ReportedBy(s, vm, other).FirstOrDefault(one => one.Name == disk.Name)
        where theirs is not { IsThere: false }
        where disk.Id is null || disk.Id != theirs?.Id
        select new Rival(other, disk.Name, IsAwaited: theirs is null && s.Host(other).IsLiving);

    private static IEnumerable<MemberName> HostsOf(ClusterState s, VmName vm) =>
        s.Config.Hosts.Keys.Where(host => s.Config.Vms.GetValueOrDefault(vm)?.MayRunOn(host) == true);

    /// <summary>A host that is down gets no other disks, so its last report counts until it has booted again.</summary>
    private static IEnumerable<UnrecordedDisk> ReportedBy(ClusterState s, VmName vm, MemberName host)
    {
        var state = s.Vm(vm);
        if (state.Copies.GetValueOrDefault(host) is not { } report || report.Incarnation != s.Host(host).Joined) return [];
        return report.Unrecorded.Where(disk => state.Storage?.Names().Has(disk.Name) != true);
    }

    /// <param name="Host">A host that may have its own disk of that name.</param>
    /// <param name="Disk">The name.</param>
    /// <param name="IsAwaited">That host is up, and has yet to report.</param>
    private sealed record Rival(MemberName Host, string Disk, bool IsAwaited)
    {
        public string Explain(VmName vm)
        {
            var why = IsAwaited
                ? $"waits until {Host} has looked at its disk {Disk}"
                : $"waits for a person: {Host} may have another disk of the name {Disk}, and no record says which is the newest";
            return $"{why} (to choose a host's disks, run actorha vm stop {vm}, and then actorha vm start {vm} --use-copy-on HOST)";
        }
    }
}
