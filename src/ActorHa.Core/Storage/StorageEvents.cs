using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a VM's disks were on the host that used them last.</summary>
/// <param name="Host">That host.</param>
/// <param name="Identities">Those that can be identified.</param>
/// <param name="Replicas">The DRBD resources among them.</param>
public sealed record VmStorage(MemberName Host, ImmutableArray<DiskIdentity> Identities, DiskSet Replicas)
{
    /// <summary>Those of which nothing shows that another host has the same data.</summary>
    [Since("0.5.0")]
    public ImmutableArray<DiskDoubt> Doubts { get; init; } = [];

    /// <summary>
    /// The disks that the VM's process had when a member of 0.5.0 to 0.7.0 gave the VM the record of another. They count while they are
    /// among <see cref="VmState.Writes"/>, and <see cref="Host"/> says nothing about them.
    /// </summary>
    [Since("0.5.0")]
    public ImmutableArray<DiskIdentity> FormerIdentities { get; init; } = [];

    /// <summary>An operator has chosen whatever disks <see cref="Host"/> has. The VM starts on no others until it has used them.</summary>
    [Since("0.6.0")]
    public bool IsAccepted { get; init; }

    /// <summary>
    /// The record that follows from a host's facts; null if there is nothing to know. A disk that is missing, or a DRBD resource that is
    /// down, is not one that the VM no longer has, so what was recorded of it stays. A doubt that every host can see is left to each
    /// host's own look, since a dead host could not take it back.
    /// </summary>
    internal static VmStorage? Of(ClusterState s, VmName vm, MemberName host, DiskFacts facts, bool isInUse)
    {
        var before = facts.Missing.IsEmpty ? null : s.Vm(vm).Storage;
        var identities = facts.Identities.AddRange(before?.Identities.Where(disk => facts.Missing.Has(disk.Name)) ?? []);
        var doubts = facts.Doubts
            .RemoveAll(disk => facts.DoubtedByAll.Has(disk.Name))
            .AddRange(before?.Doubts.Where(disk => facts.Missing.Has(disk.Name)) ?? []);
        var wasAccepted = s.Vm(vm).Storage is { IsAccepted: true } accepted && accepted.Host == host;
        var staysAccepted = wasAccepted && !(isInUse && facts.Missing.IsEmpty);
        var replicas = new DiskSet(facts.Replicas.Select(copy => copy.Resource)).Union(before?.Replicas);
        // Another host's doubt needs a record of who has written last.
        var isNeeded = !identities.IsEmpty || !doubts.IsEmpty || !replicas.IsEmpty || !s.Vm(vm).Copies.IsEmpty;
        return isNeeded || staysAccepted ? new(host, identities, replicas) { Doubts = doubts, IsAccepted = staysAccepted } : null;
    }

    /// <summary>
    /// The record, or else one without disks that names the VM's last host, or the host that had it before the cluster did. Null if there
    /// is no such host.
    /// </summary>
    internal static VmStorage? OrEmpty(ClusterState s, VmName vm) =>
        s.Vm(vm).Storage ?? ((Trial.Of(s).Vm(vm).LastHost ?? s.Vm(vm).Origin?.Host) is { } last ? new(last, [], DiskSet.Empty) : null);

    /// <summary>Whether two records say the same of the disks.</summary>
    internal static bool AreAlike(VmStorage? a, VmStorage? b) => a is null || b is null
        ? a == b
        : a.Identities.SequenceEqual(b.Identities)
            && a.Replicas.Equals(b.Replicas)
            && a.Doubts.SequenceEqual(b.Doubts)
            && a.IsAccepted == b.IsAccepted;

    /// <summary>The recorded disks under whose names <see cref="Host"/> itself now finds others.</summary>
    internal IEnumerable<DiskIdentity> Replaced(ClusterState s, VmName vm, DiskFacts facts)
    {
        return IsAccepted ? [] : Identities.Where(IsReplaced);

        bool IsReplaced(DiskIdentity disk) => DiskIds.Compare(disk, facts) switch
        {
            DiskMatch.Other => true,
            DiskMatch.OtherShare => !IsDeclared(disk),
            null => facts.Doubts.Any(doubt => doubt.Name == disk.Name) && !IsDeclared(disk),
            _ => false,
        };

        bool IsDeclared(DiskIdentity disk) => s.Config.Vms.GetValueOrDefault(vm)?.SharedDevices.Contains(disk.Name) == true;
    }

    /// <summary>The identities of a VM's recorded disks, and of the former ones that its process still has.</summary>
    internal static IEnumerable<DiskIdentity> IdentitiesOf(VmState state) => state.Storage?.IdentitiesWith(state.Writes) ?? [];

    /// <summary>The same for a VM with this record, and these <see cref="VmState.Writes"/>.</summary>
    internal IEnumerable<DiskIdentity> IdentitiesWith(DiskSet? writes) =>
        Identities.Concat(FormerIdentities.Where(disk => writes?.Has(disk.Name) == true));

    /// <summary>The files and devices that it knows something of.</summary>
    internal DiskSet Names() => new(Identities.Select(disk => disk.Name).Concat(Doubts.Select(disk => disk.Name)));

    /// <summary>Whether it knows something of one of these files and devices.</summary>
    internal bool HasAny(DiskSet disks) => Names().Names.Any(disks.Has);

    /// <summary>The record without the other files and devices.</summary>
    internal VmStorage Only(DiskSet disks) => this with
    {
        Identities = Identities.RemoveAll(disk => !disks.Has(disk.Name)),
        Doubts = Doubts.RemoveAll(disk => !disks.Has(disk.Name)),
    };

    /// <summary>One of these disks that a look has not found; null = none.</summary>
    internal string? WhichIsMissing(DiskFacts facts)
    {
        var lacksAReplica = Replicas.Names.Any(resource => facts.Replicas.All(copy => copy.Resource != resource));
        return facts.Missing.Names.FirstOrDefault(name => lacksAReplica || Names().Has(name));
    }
}

/// <summary>The storage clients of the boot in which a VM ran last, until that boot released it.</summary>
/// <param name="Owner">The boot.</param>
/// <param name="Clients">Its clients.</param>
/// <param name="Index">The entry that recorded them.</param>
public sealed record VmClients(Owner Owner, ImmutableArray<StorageClient> Clients, long Index);

/// <summary>What is known of a DRBD resource. Read it with <see cref="DrbdCopies.Of"/>.</summary>
/// <param name="Writer">The host that was last allowed to write, or seen writing.</param>
/// <param name="Peer">The state of the other copy.</param>
/// <param name="Index">The entry that recorded it.</param>
public sealed record ReplicaState(MemberName Writer, PeerCopy Peer, long Index);

/// <summary>The state of the copy that the writer does not have.</summary>
public enum PeerCopy
{
    /// <summary>It may lack writes.</summary>
    Outdated,

    /// <summary>It was in sync, but nothing keeps the writer from going on alone.</summary>
    Unguarded,

    /// <summary>It has every completed write, until another entry says otherwise.</summary>
    Current,

    /// <summary>It alone has every completed write, because the writer's disk has failed.</summary>
    Newer,

    /// <summary>Both copies were in sync after the last guest had stopped, so a power failure changes nothing.</summary>
    [Since("0.5.0")]
    Same,

    /// <summary>A guest ran on the writer's copy although that was not known to be the newest. Each may have writes of its own.</summary>
    [Since("0.5.0")]
    Diverged,
}

/// <summary>See <see cref="VmState.Storage"/>.</summary>
[Since("0.4.0")]
public sealed record VmStorageRecorded(VmName Vm, VmStorage? Storage) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Storage = Storage }) : s;
}

/// <summary>The owner's storage clients for a running VM.</summary>
[Since("0.4.0")]
public sealed record VmClientsRecorded(VmName Vm, ImmutableArray<StorageClient> Clients) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Owner is { } owner
        ? s.With(Vm, v => v with { Clients = Clients.IsEmpty ? null : new(owner, Clients, index) })
        : s;
}

/// <summary>See <see cref="VmState.Delays"/>.</summary>
[Since("0.4.0")]
public sealed record VmDelayRecorded(VmName Vm, MemberName Host, StorageDelay? Delay) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vms.ContainsKey(Vm)
        ? s.With(Vm, v => v with { Delays = Delay is null ? v.Delays.Remove(Host) : v.Delays.SetItem(Host, Delay) })
        : s;
}

/// <summary>See <see cref="ReplicaState"/>.</summary>
[Since("0.4.0")]
public sealed record ReplicaRecorded(string Resource, MemberName Writer, PeerCopy Peer) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s with { Replicas = s.Replicas.SetItem(Resource, new(Writer, Peer, index)) };

    /// <summary>For an entry's explanation.</summary>
    internal string Sentence => Peer switch
    {
        PeerCopy.Same => $"the DRBD resource {Resource} is not in use, and both copies have every write",
        PeerCopy.Diverged => DrbdCopies.Divergence(Resource, Writer),
        PeerCopy.Current => Writes("whose other copy is up to date"),
        PeerCopy.Unguarded => Writes("whose other copy could fall behind unnoticed"),
        PeerCopy.Newer => Writes("but only to the other copy: its own disk has failed"),
        _ => Writes("whose other copy is outdated"),
    };

    private string Writes(string how) => $"{Writer} writes to the DRBD resource {Resource}, {how}";
}
