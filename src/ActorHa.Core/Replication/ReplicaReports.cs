namespace ActorHa.Core;

/// <summary>Keeps the journal in step with what the hosts see of replicated VMs. It runs in every mode, and permits nothing.</summary>
internal static class ReplicaReports
{
    /// <summary>Keeps an entry well below the journal's limit.</summary>
    private const int MostPerEntry = 20;

    /// <summary>Clocks that differ by more than this would make a stated loss too small.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(5);

    /// <summary>A host records what has changed.</summary>
    public static Decision? Follow(ClusterState s, View v, Refusals no)
    {
        if (s.Derived.FollowedReplicas.Length == 0 || !s.IsPresentBoot(v) || !s.Host(v.Self).IsLiving) return null;
        var news = s.Derived.FollowedReplicas.Select(vm => News(s, v, vm)).OfType<Decision>().Take(MostPerEntry).ToList();
        if (news.Count == 0) return null;
        return Decision.Record("replica", string.Join("; ", news.Select(one => one.Because)), news.SelectMany(one => one.Events));
    }

    /// <summary>This host's facts, if it has looked since that entry.</summary>
    public static ReplicationFacts? FactsSince(View v, VmName vm, long index) =>
        v.Storage.GetValueOrDefault(vm) is { } facts && facts.AsOf >= index ? facts.Replication : null;

    /// <summary>The event by which a VM goes on with a copy that may lack writes.</summary>
    public static VmSourceChanged Changed(ClusterState s, View v, VmName vm, MemberName host, ReplicaSnapshot? snapshot)
    {
        var r = s.Vm(vm).Replication!;
        if (r.On(host).Outdated is not null || snapshot?.TakenAt < r.NotBefore) snapshot = null;
        return new(vm, host, v.Wall, snapshot, snapshot?.LossAt(r.EndIn(s)?.At ?? r.Takeover?.LastWrite ?? v.Wall));
    }

    private static Decision? News(ClusterState s, View v, VmName vm)
    {
        var (config, r) = (s.Config.Vms[vm], s.Vm(vm).Replication);
        var facts = FactsSince(v, vm, Math.Max(r?.Changed ?? 0, s.Restored));
        if (r is not null && IsOver(s, config, r, facts))
            return Record($"the replicas of {vm} are no longer followed", new VmReplicationEnded(vm));
        if (r is null || r.Since < s.Restored)
            return facts is { HasLocalDisks: true, Home: { } home } ? Begin(s, v, vm, facts, home) : null;
        return Moved(s, v, vm, r, facts) ?? Ended(s, v, vm, r) ?? Abandoned(s, vm, r, facts) ?? Report(s, v, vm, r, facts);
    }

    private static bool IsOver(ClusterState s, VmConfig config, VmReplication r, ReplicationFacts? facts)
    {
        if (r.Takeover is not null || r.Hosts.Keys.Any(host => r.StepOf(s, host) is not null)) return false;
        if (facts is { HasLocalDisks: false }) return true;
        return config.MaxDataLoss is null && r.HeldJobs.IsEmpty && s.Config.Hosts.Keys.All(host => r.On(host).Outdated is null);
    }

    /// <summary>After a restore, or behind a disabled job, a copy may have unsent writes of a failover that the journal lacks.</summary>
    private static Decision Begin(ClusterState s, View v, VmName vm, ReplicationFacts facts, MemberName home)
    {
        var isDoubtful = s.Vm(vm).Replication is not null || facts.Jobs.Any(job => !job.IsEnabled);
        return Record($"{home} has the current data of {vm}", new VmReplicationBegan(vm, home, isDoubtful ? v.Wall : null));
    }

    /// <summary>The data is where the configuration is, whoever has moved that.</summary>
    private static Decision? Moved(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts? facts)
    {
        var state = s.Vm(vm);
        var runsHere = s.Owns(v.Self, vm) && state is { Active: true, Operation: not { IsMigration: true } };
        var hasArrived = runsHere && state.Since > r.Since && r.Source != v.Self;
        if ((hasArrived ? v.Self : facts?.Home) is not { } home || home == r.Source) return null;
        // The host that takes over knows best which snapshot it has used.
        if (r.Takeover?.Host == home && (r.StepOf(s, home) is not null || (home != v.Self && s.Host(home).IsLiving))) return null;
        if (r.On(home).Outdated is not null && !Presence.HasProcess(s, vm, home)) return null;
        if (IsMigration(s, v, r, home)) return Record($"the current data of {vm} has moved to {home}", new VmSourceMoved(vm, home));
        var changed = Changed(s, v, vm, home, home == v.Self ? facts?.Snapshot : r.On(home).Report?.Snapshot);
        return Record(changed.Describe(), changed);
    }

    /// <summary>A migration needs a running source. In observe mode the hypervisor overwrites the old copy in any case.</summary>
    private static bool IsMigration(ClusterState s, View v, VmReplication r, MemberName home)
    {
        if (r.Takeover?.Host == home || r.On(home).Outdated is not null) return false;
        var isUp = r.Source == v.Self || v.Peer(r.Source).IsHeard || v.Peer(r.Source).Verdict == Verdict.AgentSilent;
        var isOurs = r.On(r.Source).Step is { } open && open.Step.Peer == home && open.Incarnation == s.Host(r.Source).Joined;
        return s.IsObserving || isOurs || (isUp && s.Host(r.Source).IsLiving);
    }

    private static Decision? Ended(ClusterState s, View v, VmName vm, VmReplication r)
    {
        var (h, end) = (s.Host(r.Source), r.EndIn(s));
        if (!h.IsLiving)
            return end?.At is null
                ? Record($"{vm} writes no more on {r.Source}", new VmSourceEnded(vm, new(h.Joined, end is not null, v.Wall)))
                : null;
        if (h.Leaving == end is not null) return null;
        return h.Leaving
            ? Record($"{vm} leaves {r.Source} only with all its data", new VmSourceEnded(vm, new(h.Joined, IsOrderly: true, null)))
            : Record($"{vm} may fail over from {r.Source} again", new VmSourceEnded(vm, null));
    }

    /// <summary>Only a look from after the end of a takeover shows that it has not moved the configuration.</summary>
    private static Decision? Abandoned(ClusterState s, VmName vm, VmReplication r, ReplicationFacts? facts)
    {
        if (r.Takeover is not { Host: var host } || r.StepOf(s, host) is not null) return null;
        if (r.On(host).Step is not null)
            return Record($"{host} was lost while it took {vm} over", new ReplicationStepEnded(vm, host, "the host was lost"));
        return facts?.Home == r.Source ? Record($"{r.Source} still has the current data of {vm}", new VmTakeoverDropped(vm)) : null;
    }

    private static Decision? Report(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts? facts)
    {
        if (facts is not { HasLocalDisks: true } || (facts.Home ?? r.Source) != r.Source || r.StepOf(s, v.Self) is not null) return null;
        var (self, end) = (v.Self, r.EndIn(s));
        var (use, problem) = self == r.Source ? (ReplicaUse.None, JobProblem(r, facts)) : Judge(s.Config.Vms[vm], v, r, end, facts);
        var report = new ReplicaReport(s.Host(self).Joined, use, problem, facts.Snapshot?.TakenAt < r.NotBefore ? null : facts.Snapshot);
        var (known, hasSameCopies) = (r.ReportOf(s, self), Names(facts.Kept) == Names(r.On(self).Kept));
        // Once the source is lost, the snapshot decides between hosts, and says what an operator would give up.
        var isKnown = end?.At is null
            ? known == report with { Snapshot = known?.Snapshot }
            : known == report && r.On(self).Reported > end.Index;
        if (isKnown && hasSameCopies) return null;
        var fine = self == r.Source ? $"{self} reports no problem with its jobs" : $"{self} has a replica within max-data-loss";
        var kept = hasSameCopies ? "" : $"; {self} keeps {(facts.Kept.IsEmpty ? "no former copy" : Names(facts.Kept))}";
        return Record($"{vm}: {problem ?? fine}{kept}", new VmReplicaReported(vm, self, report, facts.Kept));

        static string Names(IEnumerable<KeptCopy> copies) => string.Join(", ", copies.Select(copy => copy.Name));
    }

    private static (ReplicaUse, string?) Judge(VmConfig config, View v, VmReplication r, SourceEnd? end, ReplicationFacts facts)
    {
        var self = v.Self;
        if (facts.LacksRoom)
            return (ReplicaUse.NoRoom, $"{self} has no room for a replica beside the copies that it keeps (actorha replica list)");
        if (facts.Unreplicated is { } disks) return (ReplicaUse.None, PlainText.Short(disks));
        if (facts.Jobs.All(job => job.Target != self)) return (ReplicaUse.None, $"no replication job sends it to {self}");
        if (facts.Snapshot is not { } snapshot || snapshot.TakenAt < r.NotBefore)
            return (ReplicaUse.None, $"{self} has no snapshot of all its current disks");
        if (facts.HasSharedDisks && !config.MixedDisks)
            return (ReplicaUse.Move, "its shared disks would be newer than its replicated ones (mixed-disks = yes accepts that)");
        if (snapshot.TakenAt > v.Wall + ClockTolerance) return (ReplicaUse.Move, $"the clock of {r.Source} is ahead of that of {self}");
        return snapshot.TakenAt >= ReplicaHosts.Oldest(config, end?.At ?? v.Wall)
            ? (ReplicaUse.Failover, null)
            : (ReplicaUse.Move, $"the replica on {self} is older than max-data-loss");
    }

    private static string? JobProblem(VmReplication r, ReplicationFacts facts) => facts.Jobs
        .Where(job => !r.HeldJobs.Contains(job.Id) && (!job.IsEnabled || job.Failure is not null))
        .Select(job => PlainText.Short($"its job {job.Id} to {job.Target} {(job.IsEnabled ? $"fails: {job.Failure}" : "is disabled")}"))
        .FirstOrDefault();

    private static Decision Record(string because, Event e) => Decision.Record("replica", because, e);
}
