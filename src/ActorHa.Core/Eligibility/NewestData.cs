namespace ActorHa.Core;

/// <summary>
/// The one answer to "has this host the newest data of this VM's disks?". It follows from the journal, and from a look at the disks where
/// the caller has one. Unknown starts nothing.
/// </summary>
/// <param name="IsThere">True = yes, false = no, null = unknown.</param>
/// <param name="Reason">Why it is not yes, as a clause of its own; empty otherwise.</param>
public readonly record struct NewestData(bool? IsThere, string Reason)
{
    /// <summary>Nothing says that any other host has newer data.</summary>
    public static readonly NewestData Yes = new(true, "");

    /// <summary>Whether a guest may be started on it.</summary>
    public bool IsYes => IsThere == true;

    /// <summary>The answer for all disks of a VM.</summary>
    public static NewestData Of(ClusterState s, VmName vm, MemberName host)
    {
        var state = s.Vm(vm);
        if (OfLocalDisk(state, host) is { IsYes: false } local) return local;
        if (state.Replication is { Source: var source } && source != host) return No($"{source} has its newest data");
        return OfCopies(s, vm, host);
    }

    /// <summary>Whether the answer is yes even if later entries are lost. Every replica counts as unknown then.</summary>
    public static bool HoldsWithoutJournal(ClusterState s, VmName vm, MemberName host) =>
        s.Vm(vm) is { Replication: null, Storage: null or { Replicas.IsEmpty: true } } && Of(s, vm, host).IsYes;

    /// <summary>The one host that has a VM's newest data; null if none or several have, or there is no other host.</summary>
    public static MemberName? OnlyHost(ClusterState s, VmName vm) =>
        s.Config.Hosts.Count > 1 && s.Config.Hosts.Keys.Where(host => Of(s, vm, host).IsYes).ToList() is [var only] ? only : null;

    /// <summary>Whether a configured VM could start on no other host's data if this host were proven off now.</summary>
    public static bool TiesTo(ClusterState s, VmName vm, MemberName host)
    {
        var (config, state) = (s.Config.Vms[vm], s.Vm(vm));
        if (state.Replication is { } r) return r.Source == host && !ZfsReplicaHosts.CouldTakeOver(s, config, r);
        if (state.Storage?.Host != host && state.Pin?.Host != host) return false;
        var others = s.Config.Hosts.Keys.Where(other => other != host && config.MayRunOn(other));
        return !others.Any(other => OfLocalDisk(state, other).IsYes && OfCopies(s, vm, other, isAlone: true).IsYes);
    }

    /// <summary>The VMs that run on other hosts, but whose only complete copy is on this one.</summary>
    public static List<VmName> ServedBy(ClusterState s, MemberName host) =>
    [
        .. from vm in s.Derived.WithCopies
           where s.PhaseOf(vm) == VmPhase.Active && !s.Owns(host, vm)
           where OfCopies(s, vm, s.Vm(vm).Owner!.Host).IsThere == false && OfCopies(s, vm, host).IsYes
           select vm,
    ];

    /// <summary>The part of the answer that is about a disk which the hypervisor has on one host only.</summary>
    internal static NewestData OfLocalDisk(VmState state, MemberName host) =>
        state.Pin is { } pin && pin.Host != host ? No($"only {pin.Host} has one of its disks") : Yes;

    /// <summary>
    /// The part of the answer that is about what a host has under the names of the disks: devices, files and DRBD copies.
    /// </summary>
    /// <param name="s">The state.</param>
    /// <param name="vm">The VM.</param>
    /// <param name="host">The host.</param>
    /// <param name="isAlone">The question is about the time after the loss of the host that has used the disks last.</param>
    internal static NewestData OfCopies(ClusterState s, VmName vm, MemberName host, bool isAlone = false)
    {
        if (s.Vm(vm).Storage is not { } used) return Yes;
        var report = CopyReport.Of(s, vm, host);
        if (OfDevices(s, vm, host, report) is { IsYes: false } device) return device;
        foreach (var resource in used.Replicas.Names)
        {
            var writer = DrbdCopies.Of(s, resource)?.Writer ?? used.Host;
            var copy = report.Expected(resource, isConnected: !isAlone && s.Host(writer).IsLiving);
            if (OfReplica(s, host, copy) is { IsYes: false } replica) return replica;
        }
        return Yes;
    }

    /// <summary>The same for files and devices alone, by what this host has just seen.</summary>
    internal static NewestData OfDevices(ClusterState s, VmName vm, MemberName host, DiskFacts facts)
    {
        if (s.Vm(vm).Storage is not { } used) return Yes;
        // A disk that is missing may be there a moment later, when nobody compares it any more.
        if (used.Host != host && used.WhichIsMissing(facts) is { } missing) return Unknown($"{host} lacks the disk {missing}");
        return OfDevices(s, vm, host, CopyReport.From(s, vm, host, facts));
    }

    /// <summary>Rule 23: the answer for a copy of a DRBD resource. A copy that has lost its link cannot know it by itself.</summary>
    internal static NewestData OfReplica(ClusterState s, MemberName host, ReplicaCopy copy)
    {
        var known = DrbdCopies.Of(s, copy.Resource);
        if (known is { Peer: PeerCopy.Diverged }) return Unknown(DrbdCopies.Divergence(copy.Resource, known.Writer));
        if (!copy.IsUsable) return No(Its($"is {copy.Detail}"));
        // DRBD promotes a copy without the handler's word only while it is in sync.
        if (known is null) return copy.IsPrimary ? Yes : Unknown(Its("is not known to have the newest data"));
        if (known.Writer == host) return known.Peer == PeerCopy.Newer && !copy.IsInSync ? No(Its("has missed writes")) : Yes;
        var isVouchedFor = copy is { IsPrimary: true, IsInSync: true } && s.Host(known.Writer).IsLiving;
        return known.Peer switch
        {
            PeerCopy.Same => Yes,
            PeerCopy.Current or PeerCopy.Newer when copy.IsUpToDate => Yes,
            PeerCopy.Current or PeerCopy.Newer => Unknown(Its($"was detached, and may have missed the last writes of {known.Writer}")),
            PeerCopy.Unguarded when isVouchedFor => Yes,
            PeerCopy.Unguarded => Unknown(Its($"can fall behind unnoticed: the resource needs {DrbdCopies.Settings}")),
            _ => No(Its($"may be older than that on {known.Writer}")),
        };

        string Its(string predicate) => $"the copy of the DRBD resource {copy.Resource} on {host} {predicate}";
    }

    private static NewestData No(string reason) => new(false, reason);

    private static NewestData Unknown(string reason) => new(null, reason);

    /// <summary>The host that wrote last has the newest data, as long as it has the disks that it wrote to.</summary>
    private static NewestData OfDevices(ClusterState s, VmName vm, MemberName host, CopyReport report)
    {
        var used = s.Vm(vm).Storage!;
        if (TwiceDefinedVms.WhyUnknown(s, vm, used) is { } why) return Unknown(why);
        var other = report.OtherThan.IsEmpty ? null : used.Identities.FirstOrDefault(disk => report.OtherThan.Has(disk.Id));
        if (used.Host == host)
            return other is null || used.IsAccepted ? Yes : No($"{other.Name} on {host} is no longer the disk that it was ({other.Id})");
        if (used.IsAccepted) return No($"an operator has chosen the disks on {used.Host}");
        if (other is not null) return No($"{host} lacks the {other.Name} that {used.Host} has (its own is another disk of the same name)");
        if (used.Doubts.IsEmpty && report.Doubts.IsEmpty) return Yes;

        var declared = s.Config.Vms.GetValueOrDefault(vm)?.SharedDevices ?? [];
        var doubts = used.Doubts.Concat(report.Doubts).Where(doubt => !declared.Contains(doubt.Name)).ToList();
        if (doubts is not [var first, ..]) return Yes;
        var devices = string.Join(',', declared.Union(doubts.Where(doubt => doubt.Remedy is null).Select(doubt => doubt.Name)));
        if (devices.Contains(' ')) devices = $"'{devices}'";
        var remedy = first.Remedy ?? $"if all hosts reach the same device, run actorha vm set {vm} shared-devices={devices}";
        return Unknown($"{first.Name} {first.Reason}, so {host} may have other data than {used.Host} ({remedy})");
    }
}
