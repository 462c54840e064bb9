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
    /// <summary>What this host's newest look at a VM's disks says that it would lack for a start; null = nothing.</summary>
    public static string? Lacks(ClusterState s, View v, VmName vm) => v.Storage.GetValueOrDefault(vm) is { } facts
        ? WhichIsOther(s, vm, v.Self, facts)
            ?? (InUse(s, v, vm, facts) is { } other ? $"a disk of its own ({other.Writer} has {other.Disk} too)" : null)
        : null;

    private static DiskConflict? InUse(ClusterState s, View v, VmName vm, DiskFacts facts) =>
        s.Derived.Disks(v).Conflict(vm, new(facts.Identities.Select(disk => disk.Id)));

    /// <summary>The first of a host's disks that only has the name of the VM's; null = none.</summary>
    private static string? WhichIsOther(ClusterState s, VmName vm, MemberName host, DiskFacts facts)
    {
        if (s.Vm(vm).Storage is not { } used || used.Host == host) return null;
        return facts.Identities.Where(here => here.IsExact && used.Identities.Any(there => there.Name == here.Name && there.Id != here.Id))
            .Select(here => $"the {here.Name} that {used.Host} has (its own is another disk of the same name)").FirstOrDefault();
    }

    /// <summary>A temporary refusal is a reason to wait; any other is a failed start.</summary>
    internal static Decision Decide(ClusterState s, View v, ClaimDisks c)
    {
        var (vm, facts, self) = (c.Vm, c.Facts, v.Self);
        if (!s.Config.Vms.ContainsKey(vm)) return Decision.Refused($"there is no VM {vm}");
        if (WhichIsOther(s, vm, self, facts) is { } other)
            return Decision.Refused($"{self} lacks {other}; {Replicas.WayOut(vm, self.Value)}");
        if (InUse(s, v, vm, facts) is { } conflict)
            return Decision.Refused($"it {conflict.Reason}", isTemporary: true);
        // The target of a live migration writes only after the hand-over, and DRBD allows one only between two Primaries.
        if (!s.Owns(self, vm))
            return facts.Replicas.All(copy => copy is { IsPrimary: true, IsInSync: true })
                ? Decision.Already($"{self} has the disks of {vm}")
                : Decision.Refused($"{self} does not own {vm}", isTemporary: true);
        foreach (var copy in facts.Replicas)
            if (Replicas.WhyNotUse(s, self, copy) is { } old)
                return Decision.Refused($"{old} ({Replicas.WayOut(vm, self.Value)})", isTemporary: true);
        List<Event> events =
            [.. facts.Replicas.Select(copy => new ReplicaRecorded(copy.Resource, self, Replicas.PeerOf(s, copy, facts.AsOf)))];
        var storage = VmStorage.Of(self, facts);
        if (!VmStorage.AreAlike(storage, s.Vm(vm).Storage)) events.Add(new VmStorageRecorded(vm, storage));
        if (events.Count == 0 || !s.AllRead(events[0])) return Decision.Already($"{self} has the disks of {vm}");
        var replicas = events.OfType<ReplicaRecorded>().Select(replica => $"; {replica.Sentence}");
        return Decision.Record("claim", $"{self} has the disks of {vm}{string.Concat(replicas)}", events);
    }

    /// <summary>It is recorded even if the journal says so already: that keeps a look from before it from counting.</summary>
    internal static Decision Decide(ClusterState s, View v, ClaimReplica c)
    {
        if (Replicas.WhyNotUse(s, v.Self, c.Copy) is { } why) return Decision.Refused(why);
        var outdated = new ReplicaRecorded(c.Copy.Resource, v.Self, PeerCopy.Outdated);
        // Beside an older member nothing can be recorded, and without a record no copy is promoted.
        return s.AllRead(outdated) ? Decision.Record("fence-peer", outdated.Sentence, outdated) : Decision.Already(outdated.Sentence);
    }

    internal static Decision Decide(ClusterState s, UseCopy c)
    {
        var (vm, host) = (c.Vm, c.Host);
        if (!s.Config.Vms.ContainsKey(vm)) return Decision.Refused($"there is no VM {vm}");
        if (!s.Config.Hosts.ContainsKey(host)) return Decision.Refused($"there is no host {host}");
        if (s.Vm(vm).Storage is not { } storage)
            return Decision.Refused($"nothing is recorded of the disks of {vm}: use actorha vm start {vm}");
        if (s.PhaseOf(vm) is VmPhase.Active or VmPhase.Stopping || (s.IsOwned(vm) && !s.Owns(host, vm)))
            return Decision.Refused($"{vm} is on {s.Vm(vm).Owner!.Host}: first run actorha vm stop {vm}");
        List<Event> events =
        [
            new VmStorageRecorded(vm, storage with { Host = host }),
            .. storage.Replicas.Names.Select(resource => new ReplicaRecorded(resource, host, PeerCopy.Outdated)),
        ];
        if (s is { IsObserving: false, Maintenance: null }) events.Add(new VmWanted(vm, true, c.Operator));
        return Decision.Record("use copy", $"{c.Operator} declares the disks on {host} to be those of {vm}, whatever they lack", events);
    }
}
