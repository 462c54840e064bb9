namespace ActorHa.Core;

/// <summary>Keeps the journal in step with what the hosts see of the VMs' storage.</summary>
internal static class DiskFactRules
{
    /// <summary>Keeps an entry well below the journal's limit.</summary>
    private const int MostPerEntry = 100;

    /// <summary>A host records what has changed, and every member names the VMs that their replicas keep from failing over.</summary>
    public static Decision? Follow(ClusterState s, View v, Refusals no)
    {
        if (s.IsPresentBoot(v) && !ReferenceEquals(s.Derived.RecordedFacts, v.Storage))
        {
            var news = v.Storage.Where(vm => s.Config.Vms.ContainsKey(vm.Key)).SelectMany(vm => News(s, v.Self, vm.Key, vm.Value))
                .DistinctBy(one => one.Sentence).Take(MostPerEntry).ToList();
            if (news.Count > 0 && s.AllRead(news[0].Event))
                return Decision.Record("storage", string.Join("; ", news.Select(one => one.Sentence)), news.Select(one => one.Event));
            s.Derived.RecordedFacts = v.Storage;
        }
        foreach (var (vm, state) in Trial.Of(s).Derived.Replicated)
        {
            if (state is not { Active: true, Owner.Host: var host } || !s.Host(host).IsLiving) continue;
            if (s.Derived.Others(host).Any(other => other.State.IsLiving) && Replicas.WhyNoFailover(s, state) is { } why)
                no.Alarm(AlarmKind.FailoverWouldFail, vm.Value, $"{vm} could not fail over from {host}: {why}");
        }
        return null;
    }

    private static IEnumerable<(string Sentence, Event Event)> News(ClusterState s, MemberName self, VmName vm, DiskFacts facts)
    {
        var state = s.Vm(vm);
        foreach (var copy in facts.Replicas)
            if (Replicas.News(s, self, copy, facts.AsOf) is { } replica) yield return (replica.Sentence, replica);
        if (facts.Delay != state.Delays.GetValueOrDefault(self))
        {
            var delay = facts.Delay is { } d ? $"would wait {Spans.Of(d.Length)}: {d.Reason}" : "would no longer wait for its storage";
            yield return ($"a failover of {vm} from or to {self} {delay}", new VmDelayRecorded(vm, self, facts.Delay));
        }
        // An operator can accept a copy only of disks that are recorded, and a start that is refused records none.
        if (state.Waiting is not null && s.Owns(self, vm) && VmStorage.Of(self, facts) is { } found
            && !found.Replicas.Except(state.Storage?.Replicas ?? DiskSet.Empty).IsEmpty)
        {
            var recorded = (state.Storage ?? found) with { Replicas = found.Replicas };
            yield return ($"{vm} needs the DRBD resource {found.Replicas}", new VmStorageRecorded(vm, recorded));
            yield break;
        }
        // The VM has had another process since, or its process has other disks than the definition that was looked at.
        if (facts.AsOf < state.Since || state.Writes is not null) yield break;
        var runs = Trial.Of(s) is var trial && trial.Owns(self, vm) && trial.Vm(vm).Active;
        var (storage, isLastUser) = (VmStorage.Of(self, facts), state.Storage?.Host == self && !trial.IsOwned(vm));
        // A disk that is missing, or a DRBD resource that is down, is not one that the VM no longer has.
        var isComplete = runs || (isLastUser && storage?.Replicas.Equals(state.Storage!.Replicas) == true
            && storage.Identities.Length >= state.Storage.Identities.Length);
        if (isComplete && (!VmStorage.AreAlike(storage, state.Storage) || storage?.Host != state.Storage?.Host))
            yield return ($"{self} has the disks of {vm}", new VmStorageRecorded(vm, storage));
        if (s.Owns(self, vm) && state.Active && !AreRecorded(state, facts))
            yield return ($"{vm} has {facts.Clients.Length} storage client(s) on {self}", new VmClientsRecorded(vm, facts.Clients));
    }

    private static bool AreRecorded(VmState vm, DiskFacts facts) =>
        vm.Clients is { } known ? known.Owner == vm.Owner && known.Clients.SequenceEqual(facts.Clients) : facts.Clients.IsEmpty;
}
