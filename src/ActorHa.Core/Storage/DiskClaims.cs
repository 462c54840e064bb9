namespace ActorHa.Core;

/// <summary>A host asks whether it may use a VM's disks as it has found them. It does so just before it creates a process.</summary>
public sealed record ClaimDisks(VmName Vm, DiskFacts Facts, string Operator) : Command(Operator);

/// <summary>DRBD's <c>fence-peer</c> handler asks whether this host may write without the other copy.</summary>
public sealed record ClaimReplica(ReplicaCopy Copy, string Operator) : Command(Operator);

/// <summary>An operator starts a VM on the disks that this host has, and gives up whatever they lack.</summary>
public sealed record UseCopy(VmName Vm, MemberName Host, string Operator) : Command(Operator);

/// <summary>Decides who may write to which copy of a disk.</summary>
public static class DiskClaims
{
    /// <summary>A new VM whose storage hangs must not keep other VMs down for longer.</summary>
    private static readonly TimeSpan FirstLookWithin = TimeSpan.FromSeconds(15);

    /// <summary>What this host's newest look at a VM's disks says that it would lack for a start; null = nothing.</summary>
    public static string? Lacks(ClusterState s, View v, VmName vm)
    {
        if (v.Storage.GetValueOrDefault(vm) is not { } facts) return null;
        if (facts.Lack is { } lack) return lack;
        // What the journal knows already has its own alarm, and placement heeds it.
        if (NewestData.OfDevices(s, vm, v.Self, facts) is { IsYes: false } data && NewestData.OfCopies(s, vm, v.Self).IsYes)
            return $"the newest data ({data.Reason})";
        if (WhichIsUnguarded(s, facts) is { } resource) return $"{DrbdCopies.Settings} for the DRBD resource {resource}";
        return InUse(s, v, vm, facts) is { } other ? $"a disk of its own ({other.Writer} has {other.Disk} too)" : null;
    }

    /// <summary>A resource that has ActorHa's settings on its writer, but not on this host; null = none.</summary>
    private static string? WhichIsUnguarded(ClusterState s, DiskFacts facts) => facts.Replicas
        .Where(copy => copy is { IsInSync: true, IsGuarded: false } && DrbdCopies.Of(s, copy.Resource)?.Peer == PeerCopy.Current)
        .Select(copy => copy.Resource)
        .FirstOrDefault();

    private static DiskConflict? InUse(ClusterState s, View v, VmName vm, DiskFacts facts) =>
        s.Derived.Disks(v).Conflict(vm, DiskIds.Of(facts.Identities));

    /// <summary>
    /// A guest that was running when it was added has claimed no disks, so their identities reach the journal only with its host's next
    /// look. Until then, this host's own look at that VM's disks counts. A look follows the definition, which may lack a disk of the guest
    /// until the guest's process is recorded.
    /// </summary>
    private static string? WhyNewVmMayUse(ClusterState s, View v, VmName vm, DiskFacts facts)
    {
        if (facts.Identities.IsEmpty) return null;
        foreach (var (other, state) in s.Derived.Vms)
        {
            if (other == vm || !s.Config.Vms.ContainsKey(other)) continue;
            if (!MayRunUnidentified(s, other, state)) continue;

            var look = v.Storage.GetValueOrDefault(other);
            var isOfProcess = look is not null && state.Epoch != Epoch.None && DiskFactRules.IsOfItsProcess(state, look);
            if (!isOfProcess && IsJustAdded(v, state)) return $"waits for the first look at the disks of {other}, which was just added";

            var shared = DiskIds.Of(look?.Identities ?? []).Names.Intersect(DiskIds.Of(facts.Identities).Names);
            if (shared.FirstOrDefault() is { } disk) return new DiskConflict(disk, other, Host: null).Reason;
        }
        return null;
    }

    /// <summary>Whether a VM may be writing to disks that the journal does not hold for it by their identities.</summary>
    private static bool MayRunUnidentified(ClusterState s, VmName vm, VmState state)
    {
        var isNew = state.Epoch == Epoch.None;
        // A host takes an added guest out of its inventory before it reports the guest's process.
        if (isNew && HostReports.Unlooked(s, vm) is not null) return true;
        if (state.Storage is not null) return false;
        return (state.Active || isNew) && Presence.IsAnywhere(s, vm);
    }

    /// <summary>
    /// An agent cannot tell the age of the entries that it reads at its start. Of those VMs, it takes only the ones for new whose process
    /// ActorHa has not started.
    /// </summary>
    private static bool IsJustAdded(View v, VmState state)
    {
        var age = v.SinceLearned(state.Added);
        if (state.Added == 0 || age >= FirstLookWithin) return false;
        var isNewToThisAgent = age < v.SinceLearned(1);
        var hasClaimedNothing = state.Epoch == Epoch.None || state.Adopted != 0;
        return isNewToThisAgent || hasClaimedNothing;
    }

    /// <summary>A temporary refusal is a reason to wait; any other is a failed start.</summary>
    internal static Decision Decide(ClusterState s, View v, ClaimDisks c)
    {
        var (vm, facts, self) = (c.Vm, c.Facts, v.Self);
        if (!s.Config.Vms.ContainsKey(vm)) return Decision.Refused($"there is no VM {vm}");
        if (NewestData.OfDevices(s, vm, self, facts) is { IsYes: false } data)
            return Decision.Refused(facts.Missing.IsEmpty ? $"{data.Reason}; {DrbdCopies.WayOut(vm, self.Value)}" : data.Reason);
        if (InUse(s, v, vm, facts) is { } conflict)
            return Decision.Refused($"it {conflict.Reason}", isTemporary: true);
        if (WhyNewVmMayUse(s, v, vm, facts) is { } newVm) return Decision.Refused($"it {newVm}", isTemporary: true);
        if (!s.Owns(self, vm)) return DecideForMigration(s, vm, self, facts);
        if (SameNamedDisks.WhyNotClaim(s, vm, self, facts) is { } unknown) return Decision.Refused($"it {unknown}", isTemporary: true);
        foreach (var copy in facts.Replicas)
            if (DrbdCopies.WhyNotUse(s, self, copy) is { } old)
                return Decision.Refused($"{old} ({DrbdCopies.WayOut(vm, self.Value)})", isTemporary: true);
        List<Event> events =
            [.. facts.Replicas.Select(copy => new ReplicaRecorded(copy.Resource, self, DrbdCopies.PeerOf(s, copy, facts.AsOf)))];
        var storage = VmStorage.Of(s, vm, self, facts, isInUse: false);
        if (!VmStorage.AreAlike(storage, s.Vm(vm).Storage)) events.Add(new VmStorageRecorded(vm, storage));
        if (events.Count == 0) return Decision.Already($"{self} has the disks of {vm}");
        var replicas = events.OfType<ReplicaRecorded>().Select(replica => $"; {replica.Sentence}");
        return Decision.Record("claim", $"{self} has the disks of {vm}{string.Concat(replicas)}", events);
    }

    /// <summary>The target of a live migration writes only after the hand-over, and DRBD allows one only between two Primaries.</summary>
    private static Decision DecideForMigration(ClusterState s, VmName vm, MemberName self, DiskFacts facts)
    {
        if (!facts.Replicas.All(copy => copy is { IsPrimary: true, IsInSync: true }))
            return Decision.Refused($"{self} does not own {vm}", isTemporary: true);
        // From the hand-over on, the journal would count on this host's handler.
        if (WhichIsUnguarded(s, facts) is { } resource)
            return Decision.Refused($"on {self}, the DRBD resource {resource} needs {DrbdCopies.Settings}");
        return Decision.Already($"{self} has the disks of {vm}");
    }

    /// <summary>It is recorded even if the journal says so already: that keeps a look from before it from counting.</summary>
    internal static Decision Decide(ClusterState s, View v, ClaimReplica c)
    {
        if (DrbdCopies.WhyNotUse(s, v.Self, c.Copy) is { } why) return Decision.Refused(why);
        var outdated = new ReplicaRecorded(c.Copy.Resource, v.Self, PeerCopy.Outdated);
        return Decision.Record("fence-peer", outdated.Sentence, outdated);
    }

    internal static Decision Decide(ClusterState s, View v, UseCopy c)
    {
        var (vm, host) = (c.Vm, c.Host);
        if (!s.Config.Vms.ContainsKey(vm)) return Decision.Refused($"there is no VM {vm}");
        if (!s.Config.Hosts.ContainsKey(host)) return Decision.Refused($"there is no host {host}");
        if (s.Vm(vm) is { Storage: null, Copies.IsEmpty: true })
            return Decision.Refused($"nothing is recorded of the disks of {vm}: use actorha vm start {vm}");
        if (s.PhaseOf(vm) is VmPhase.Active or VmPhase.Stopping || (s.IsOwned(vm) && !s.Owns(host, vm)))
            return Decision.Refused($"{vm} is on {s.Vm(vm).Owner!.Host}: first run actorha vm stop {vm}");
        if (HostOfOtherWriter(s, v, c) is { } writer) return Decision.Refused($"{vm} runs on {writer}: first shut it down there");
        if (HostCapacity.Listed(s, vm) is var listed && !listed.Contains(host))
            return Decision.Refused($"{vm} cannot start on {host}: it runs only on {string.Join(" or ", listed)}");

        var storage = s.Vm(vm).Storage ?? new(host, [], DiskSet.Empty);
        List<Event> events =
        [
            new VmStorageRecorded(vm, storage with { Host = host, IsAccepted = true }),
            .. storage.Replicas.Names.Select(resource => new ReplicaRecorded(resource, host, PeerCopy.Outdated)),
        ];
        if (s is { IsObserving: false, Maintenance: null }) events.Add(new VmWanted(vm, true, c.Operator));
        return Decision.Record("use copy", $"{c.Operator} declares the disks on {host} to be those of {vm}, whatever they lack", events);
    }

    /// <summary>
    /// Another host on which people run the guest, whose next look would undo the choice. A silent host may be lost.
    /// </summary>
    private static MemberName? HostOfOtherWriter(ClusterState s, View v, UseCopy c) => s.Config.Hosts.Keys
        .Where(host => host != c.Host && Presence.IsReported(s, c.Vm, host))
        .Where(host => LostHosts.Responds(v, host))
        .Cast<MemberName?>()
        .FirstOrDefault();
}
