using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// How a host's own copies of a VM's disks differ from what <see cref="VmStorage"/> leads one to expect. Only differences are recorded, so
/// shared storage that works costs no entry.
/// </summary>
/// <param name="Incarnation">The boot that has looked.</param>
/// <param name="OtherThan">The recorded IDs under whose names it has other disks.</param>
/// <param name="Doubts">Its doubts about disks for which the record has none.</param>
/// <param name="Replicas">Its DRBD copies that are not up to date.</param>
public sealed record CopyReport(
    Incarnation Incarnation, DiskSet OtherThan, ImmutableArray<DiskDoubt> Doubts, ImmutableArray<StaleReplica> Replicas)
{
    private static readonly CopyReport None = new(Incarnation.None, DiskSet.Empty, [], []);

    /// <summary>See <see cref="SameNamedDisks"/>.</summary>
    [Since("0.8.0")]
    public ImmutableArray<UnrecordedDisk> Unrecorded { get; init; } = [];

    /// <summary>Whether the host has found nothing unexpected.</summary>
    internal bool IsEmpty => IsLike(None);

    /// <summary>What a host has reported in its present boot.</summary>
    internal static CopyReport Of(ClusterState s, VmName vm, MemberName host) =>
        s.Vm(vm).Copies.GetValueOrDefault(host) is { } report && !s.IsOver(host, report.Incarnation) ? report : None;

    /// <summary>The report that follows from a look.</summary>
    internal static CopyReport From(ClusterState s, VmName vm, MemberName host, DiskFacts facts)
    {
        var report = None with { Incarnation = s.Host(host).Joined, Unrecorded = SameNamedDisks.Unrecorded(s, vm, facts) };
        if (VmStorage.OrEmpty(s, vm) is not { } used) return report;
        var isLastWriter = used.Host == host;
        var others = isLastWriter
            ? used.Replaced(s, vm, facts)
            : used.Identities.Where(disk => DiskIds.Compare(disk, facts) is DiskMatch.Recreated or DiskMatch.Other);
        var doubts = facts.Doubts.Concat(OnOtherShares(used, host, facts))
            .Where(here => !isLastWriter && used.Doubts.All(there => there.Name != here.Name));
        var stale = from copy in facts.Replicas where !copy.IsUpToDate select new StaleReplica(copy.Resource, copy.IsUsable, copy.Detail);
        return report with { OtherThan = new(others.Select(disk => disk.Id)), Doubts = [.. doubts], Replicas = [.. stale] };
    }

    private static IEnumerable<DiskDoubt> OnOtherShares(VmStorage used, MemberName host, DiskFacts facts) =>
        from disk in used.Identities
        where DiskIds.Compare(disk, facts) == DiskMatch.OtherShare
        select new DiskDoubt(disk.Name, $"is {facts.IdentityOf(disk.Name)!.Id} on {host}, not {disk.Id}", Remedy: null);

    /// <summary>Whether two reports say the same.</summary>
    internal bool IsLike(CopyReport other) =>
        OtherThan.Equals(other.OtherThan)
        && Doubts.SequenceEqual(other.Doubts)
        && Replicas.SequenceEqual(other.Replicas)
        && Unrecorded.SequenceEqual(other.Unrecorded);

    /// <summary>What a start on that host would find of a DRBD resource. A start promotes a copy that is in sync before it asks.</summary>
    internal ReplicaCopy Expected(string resource, bool isConnected) =>
        Replicas.FirstOrDefault(copy => copy.Resource == resource) is { } stale
            ? new(resource) { IsUsable = stale.IsUsable, Detail = stale.Detail }
            : new(resource) { IsUsable = true, IsUpToDate = true, IsPeerUpToDate = isConnected, IsPrimary = isConnected };

    /// <summary>For an entry's explanation.</summary>
    internal string Describe(VmName vm, MemberName host)
    {
        if (!OtherThan.IsEmpty) return $"{host} has other disks under the names of those of {vm}";
        if (Doubts is [var doubt, ..]) return $"on {host}, {doubt.Name} of {vm} {doubt.Reason}";
        if (Replicas is [var copy, ..]) return $"the copy of the DRBD resource {copy.Resource} on {host} is {copy.Detail}";
        if (!Unrecorded.IsEmpty) return $"{host} has looked at the new disks of {vm}";
        return $"{host} finds nothing wrong with its copies of the disks of {vm}";
    }
}

/// <summary>A copy of a DRBD resource that DRBD does not call up to date.</summary>
/// <param name="Resource">The resource.</param>
/// <param name="IsUsable">See <see cref="ReplicaCopy.IsUsable"/>.</param>
/// <param name="Detail">Its state in DRBD's words.</param>
public sealed record StaleReplica(string Resource, bool IsUsable, string Detail);

/// <summary>See <see cref="VmState.Copies"/>. Null = the host finds nothing unexpected any more.</summary>
[Since("0.5.0")]
public sealed record VmCopiesReported(VmName Vm, MemberName Host, CopyReport? Report) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vms.ContainsKey(Vm)
        ? s.With(Vm, v => v with { Copies = Report is null ? v.Copies.Remove(Host) : v.Copies.SetItem(Host, Report) })
        : s;
}
