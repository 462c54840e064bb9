namespace ActorHa.Core;

/// <summary>Keeps the journal in step with what the hosts see of the VMs' storage, in every mode.</summary>
internal static class DiskFactRules
{
    /// <summary>Keeps an entry well below the journal's limit.</summary>
    private const int MaxPerEntry = 100;

    /// <summary>
    /// Any member records that a VM has come to another host with its DRBD resources, since that host may be lost at once.
    /// </summary>
    public static Decision? RecordArrivals(ClusterState s, View v, Refusals no)
    {
        foreach (var vm in s.Derived.WithCopies)
            foreach (var resource in s.Vm(vm).Storage!.Replicas.Names)
                if (DrbdCopies.AfterArrival(s, vm, resource) is { } writer) return Decision.Record("storage", writer.Sentence, writer);
        return null;
    }

    /// <summary>A host records what has changed.</summary>
    public static Decision? RecordChanges(ClusterState s, View v, Refusals no)
    {
        if (!s.IsPresentBoot(v)) return null;
        var news = v.UnmanagedReplicas.Replicas.IsEmpty ? [] : ReplicaNews(s, v.Self, v.UnmanagedReplicas, hasGuest: false);
        if (!ReferenceEquals(s.Derived.RecordedFacts, v.Storage))
            news = news.Concat(v.Storage.Where(vm => s.Config.Vms.ContainsKey(vm.Key)).SelectMany(vm => News(s, v, vm.Key, vm.Value)));
        var next = news.DistinctBy(one => one.Sentence).Take(MaxPerEntry).ToList();
        if (next.Count > 0)
            return Decision.Record("storage", string.Join("; ", next.Select(one => one.Sentence)), next.Select(one => one.Event));
        s.Derived.RecordedFacts = v.Storage;
        return null;
    }

    private static IEnumerable<(string Sentence, Event Event)> News(ClusterState s, View v, VmName vm, DiskFacts facts)
    {
        var (self, state) = (v.Self, s.Vm(vm));
        foreach (var replica in ReplicaNews(s, self, facts, HasGuest(s, v, vm))) yield return replica;
        if (facts.Delay != state.Delays.GetValueOrDefault(self))
        {
            var delay = facts.Delay is { } d ? $"would wait {Spans.Of(d.Length)}: {d.Reason}" : "would no longer wait for its storage";
            yield return ($"a failover of {vm} from or to {self} {delay}", new VmDelayRecorded(vm, self, facts.Delay));
        }

        // A report is a comparison with the record, so it waits for the record's next state.
        if (Record(s, v, vm, facts) is { } record) yield return record;
        else foreach (var report in Report(s, self, vm, facts)) yield return report;

        if (!IsOfItsProcess(state, facts) || !s.Owns(self, vm) || !state.Active) yield break;
        var clients = facts.Clients;
        var areRecorded = state.Clients is { } known ? known.Owner == state.Owner && known.Clients.SequenceEqual(clients) : clients.IsEmpty;
        if (!areRecorded) yield return ($"{vm} has {clients.Length} storage client(s) on {self}", new VmClientsRecorded(vm, clients));
    }

    private static IEnumerable<(string Sentence, Event Event)> ReplicaNews(ClusterState s, MemberName self, DiskFacts facts, bool hasGuest)
    {
        foreach (var copy in facts.Replicas)
            if (DrbdCopies.News(s, self, copy, facts.AsOf, hasGuest) is { } replica) yield return (replica.Sentence, replica);
    }

    private static IEnumerable<(string Sentence, Event Event)> Report(ClusterState s, MemberName self, VmName vm, DiskFacts facts)
    {
        // The report of a boot that is recorded as fenced does not count, so it would be written again and again.
        if (!s.Host(self).IsLiving) yield break;
        var report = CopyReport.From(s, vm, self, facts);
        if (report.IsLike(CopyReport.Of(s, vm, self))) yield break;
        var isAComparison = !(report with { Unrecorded = [] }).IsEmpty;
        if (isAComparison && s.Vm(vm).Storage is null && VmStorage.OrEmpty(s, vm) is { } empty)
            yield return ($"{empty.Host} has the disks of {vm}", new VmStorageRecorded(vm, empty));
        yield return (report.Describe(vm, self), new VmCopiesReported(vm, self, report.IsEmpty ? null : report));
    }

    /// <summary>The process that receives a migration writes nothing.</summary>
    private static bool HasGuest(ClusterState s, View v, VmName vm) =>
        v.Vms.GetValueOrDefault(vm) is { Condition: VmCondition.Running, Activity.IsInert: false }
        && s.Vm(vm).Writes is null
        && Presence.Of(s, vm, v.Self).Reason != PresenceReason.Migration;

    /// <summary>The new record of what a VM's disks are, and which host has used them last; null = it stays.</summary>
    private static (string, Event)? Record(ClusterState s, View v, VmName vm, DiskFacts facts)
    {
        var (self, state) = (v.Self, s.Vm(vm));
        var storage = VmStorage.Of(s, vm, self, facts, isInUse: HasGuest(s, v, vm));
        // An operator can accept a copy only of disks that are recorded, and a start that is refused records none.
        var hasNewReplica = storage?.Replicas.Except(state.Storage?.Replicas ?? DiskSet.Empty).IsEmpty == false;
        if (state.Waiting is not null && s.Owns(self, vm) && hasNewReplica)
        {
            var recorded = (state.Storage ?? storage!) with { Replicas = storage!.Replicas };
            return ($"{vm} needs the DRBD resource {storage.Replicas}", new VmStorageRecorded(vm, recorded));
        }

        if (!IsOfItsProcess(state, facts) || !IsLastWriter(s, v, vm, facts)) return null;
        var replaced = state.Storage is { } used && used.Host == self ? used.Replaced(s, vm, facts) : [];
        if (!replaced.All(disk => MayRunOnNewDisk(s, v, vm, DiskIds.Compare(disk, facts)))) return null;
        // The look may be older than the configuration that has given the VM a recorded disk.
        var forgotten = state.Storage?.Names().Except(storage?.Names() ?? DiskSet.Empty) ?? DiskSet.Empty;
        if (!Presence.HasProcess(s, vm, self) && forgotten.Names.Any(disk => v.DisksOf(vm, s.Config.Vms[vm]).Has(disk))) return null;
        // Only a claim or a running guest shows that this host has the newest data of a disk that has no record.
        var hasUnrecordedDisk = SameNamedDisks.Unrecorded(s, vm, facts).Any(disk => disk.IsThere);
        if (hasUnrecordedDisk && !HasGuest(s, v, vm)) return null;
        var isRecorded = VmStorage.AreAlike(storage, state.Storage) && storage?.Host == state.Storage?.Host;
        return isRecorded ? null : ($"{self} has the disks of {vm}", new VmStorageRecorded(vm, storage));
    }

    /// <summary>
    /// Whether the guest may be writing to the disk that its last host now finds instead of the recorded one. Otherwise the record stays,
    /// so that a host which has lost its storage does not keep the guest from those that have it.
    /// </summary>
    private static bool MayRunOnNewDisk(ClusterState s, View v, VmName vm, DiskMatch? match)
    {
        if (match is null) return false;
        // A server can hand a mounted share over to another address.
        if (match == DiskMatch.OtherShare && s.Owns(v.Self, vm) && s.Vm(vm).Active) return true;
        // A process that ActorHa has started keeps the disks that it has claimed.
        var mayBeStartedByHand = s.IsObserving || s.Maintenance is not null || s.Vm(vm).Adopted != 0;
        return mayBeStartedByHand && HasGuest(s, v, vm);
    }

    /// <summary>
    /// Otherwise the VM has had another process since, or its process has other disks than the definition that was looked at.
    /// </summary>
    public static bool IsOfItsProcess(VmState state, DiskFacts facts) => facts.AsOf >= state.Since && state.Writes is null;

    /// <summary>A guest that people run during maintenance counts before the journal's owner, which may be a host that is down.</summary>
    private static bool IsLastWriter(ClusterState real, View v, VmName vm, DiskFacts facts)
    {
        var (s, self) = (Trial.Of(real), v.Self);
        if (Presence.Hosts(s, vm).Any(other => other != self && Presence.IsReported(s, vm, other))) return false;
        var wasLast = (real.Vm(vm).Storage?.Host ?? real.Vm(vm).LastHost) == self;
        var isOnlyCopy = !s.IsOwned(vm) && Searches.CopyHosts(s, vm).SequenceEqual([self]) && HasGuest(s, v, vm);
        if (!Presence.HasProcess(s, vm, self) && !isOnlyCopy) return wasLast && !s.IsOwned(vm);
        // The backup of a stopped VM starts a process that writes nothing.
        var mayWrite = v.Vms.GetValueOrDefault(vm) is { Condition: VmCondition.Running, Activity.IsBackup: false };
        if (wasLast || mayWrite) return true;
        // A search adopts that process too, so ownership alone does not make an old copy the newest.
        return real.Owns(self, vm) && NewestData.OfDevices(real, vm, self, facts).IsYes;
    }
}
