namespace ActorHa.Core;

/// <summary>Keeps the journal in step with what the hosts see of replicated VMs. It runs in every mode, and permits nothing.</summary>
internal static class ReplicaReports
{
    /// <summary>Keeps an entry well below the journal's limit.</summary>
    private const int MaxPerEntry = 20;

    /// <summary>A host records what has changed.</summary>
    public static Decision? RecordChanges(ClusterState s, View v, Refusals no)
    {
        if (s.Derived.FollowedReplicas.Length == 0 || !s.IsPresentBoot(v) || !s.Host(v.Self).IsLiving) return null;
        var news = s.Derived.FollowedReplicas.Select(vm => News(s, v, vm)).OfType<Decision>().Take(MaxPerEntry).ToList();
        if (news.Count == 0) return null;
        return Decision.Record("replica", string.Join("; ", news.Select(one => one.Because)), news.SelectMany(one => one.Events));
    }

    /// <summary>This host's facts, if it has looked since that entry.</summary>
    public static ReplicationFacts? FactsSince(View v, VmName vm, long index) =>
        v.Storage.GetValueOrDefault(vm) is { } facts && facts.AsOf >= index ? facts.Replication : null;

    private static Decision? News(ClusterState s, View v, VmName vm)
    {
        var (config, r) = (s.Config.Vms[vm], s.Vm(vm).Replication);
        var facts = FactsSince(v, vm, Math.Max(r?.Changed ?? 0, s.Restored));
        if (r is not null && IsOver(s, config, r, facts))
            return Record($"the replicas of {vm} are no longer followed", new VmReplicationEnded(vm));
        if (facts is { HasLocalDisks: false } && UnsentWrites.Of(s, vm) is { } noted)
            return Record($"{vm} has no local disks any more", new UnsentWritesNoted(noted with { Copies = noted.Copies.Clear() }));
        if (r is null || r.Since < s.Restored)
            return facts is { HasLocalDisks: true, Home: { } home } ? UnsentWritesRules.Begin(s, v, vm, facts, home) : null;
        return ReplicaSources.Resumed(s, v, vm, r, facts)
            ?? ReplicaSources.ChoiceOverruled(s, vm, r)
            ?? ReplicaSources.Moved(s, v, vm, r, facts)
            ?? MissingSourceDisks.Follow(s, v, vm, r, facts)
            ?? ReplicaSources.Ended(s, v, vm, r)
            ?? Abandoned(s, v, vm, r, facts)
            ?? UnsentWritesRules.Overwritten(s, v, vm, r, facts)
            ?? VouchingRules.News(s, v, vm, r, facts)
            ?? SenderClocks.News(s, v, vm, r, facts)
            ?? Distrust(s, v, vm, r, facts)
            ?? Report(s, v, vm, r, facts);
    }

    private static bool IsOver(ClusterState s, VmConfig config, VmReplication r, ReplicationFacts? facts)
    {
        if (r.Takeover is not null || r.Hosts.Keys.Any(host => r.StepOf(s, host) is not null)) return false;
        if (facts is { HasLocalDisks: false }) return true;
        if (r.Chosen is not null) return false;
        return config.MaxDataLoss is null && r.HeldJobs.IsEmpty && s.Config.Hosts.Keys.All(host => r.On(host).Outdated is null);
    }

    /// <summary>Only a look from after the end of a takeover shows that it has not moved the configuration.</summary>
    private static Decision? Abandoned(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts? facts)
    {
        if (r.Takeover is not { Host: var host } || r.StepOf(s, host) is not null) return null;
        if (r.On(host).Step is not null)
            return Record($"{host} was lost while it took {vm} over", new ReplicationStepEnded(vm, host, "the host was lost"));
        if (host == r.Source) return Record($"{host} still has the current data of {vm}", new VmTakeoverDropped(vm));
        // The configuration on a host with an outdated copy does not show that a takeover has put it there, so that begins again.
        if (facts?.Home == host && r.Chosen == host && r.On(host).Outdated is not null)
            return Record($"{host} was interrupted while it took {vm} over, and begins again", new VmTakeoverDropped(vm));
        // The old files of a third host may have put the configuration there.
        if (facts?.Home is not { } home || home == host) return null;
        // A host that is down may have moved the configuration in its own files, and those may win when it returns.
        var outdated = new VmCopyOutdated(vm, host, r.On(host).Outdated ?? KeptCopy.NameAt(v.Wall), []);
        Event[] doubt = !ReplicaSources.IsUp(s, v, host) ? [outdated] : [];
        return Decision.Record("replica", $"{r.Source} still has the current data of {vm}", [new VmTakeoverDropped(vm), .. doubt]);
    }

    /// <summary>
    /// Old files have put the configuration on a host with an outdated copy, whose job may have sent that to a third host. So that host's
    /// newest snapshot is no replica, and the source's next run makes one.
    /// </summary>
    private static Decision? Distrust(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts? facts)
    {
        if (facts is not { Home: { } home, Snapshot: { } newest } || r.On(home).Outdated is null) return null;
        if (v.Self == r.Source || r.On(v.Self).Outdated is not null || r.Takeover is not null) return null;
        var problem = $"{home} may have sent its outdated copy to {v.Self}";
        var report = new ReplicaReport(s.Host(v.Self).Joined, ReplicaUse.None, problem, null) { Former = newest };
        return report == r.ReportOf(s, v.Self) ? null : Record($"{vm}: {problem}", new VmReplicaReported(vm, v.Self, report, facts.Kept));
    }

    private static Decision? Report(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts? facts)
    {
        if (facts is not { HasLocalDisks: true } || (facts.Home ?? r.Source) != r.Source || r.StepOf(s, v.Self) is not null) return null;
        var (self, end) = (v.Self, r.EndIn(s));
        var doubt = VouchingRules.DoubtOf(r, self, facts);
        if (VouchingRules.IsAboutToVouch(v, r, doubt) && ReplicaSources.IsUp(s, v, r.Source)) return null;

        var (use, problem) = self == r.Source ? (ReplicaUse.None, Problem(s, r, facts)) : Judge(s, v, vm, r, facts);
        var snapshot = doubt is null ? r.OnClockOf(self, r.CurrentOn(self, facts.Snapshot)) : null;
        var report = new ReplicaReport(s.Host(self).Joined, use, problem, snapshot)
        {
            Former = r.FormerOn(self, facts.Snapshot),
            LacksDisk = facts.LacksDisk || doubt is { IsStale: true },
        };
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

    private static (ReplicaUse, string?) Judge(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts facts)
    {
        var (self, config) = (v.Self, s.Config.Vms[vm]);
        if (ReplicaRoom.WhyNone(s, v, vm) is { } full) return (ReplicaUse.NoRoom, full);
        if (facts.Unreplicated is { } disks) return (ReplicaUse.None, PlainText.Short(disks));
        if (facts.Jobs.All(job => job.Target != self)) return (ReplicaUse.None, $"no replication job sends it to {self}");
        if (VouchingRules.DoubtOf(r, self, facts) is { } doubt) return (ReplicaUse.None, doubt.Text);
        if (r.OnClockOf(self, r.CurrentOn(self, facts.Snapshot)) is not { } snapshot)
            return (ReplicaUse.None, $"{self} has no snapshot of all its current disks");
        if (facts.HasSharedDisks && !config.MixedDisks)
            return (ReplicaUse.Move, "its shared disks would be newer than its replicated ones (mixed-disks = yes accepts that)");
        var end = LastWrites.PoweredUntil(s, v, r, snapshot);
        if (LastWrites.IsAhead(snapshot, end) && !IsOnlyRefreshed(s, r, self))
            return (ReplicaUse.Move, $"the clock of {r.Source} is ahead of that of {self}");
        return snapshot.TakenAt >= ZfsReplicaHosts.Oldest(config, end)
            ? (ReplicaUse.Failover, MissingDetachedDisks(self, facts))
            : (ReplicaUse.Move, WhyOld(self, facts));
    }

    /// <summary>The guest does not need these to start, so it fails over without them.</summary>
    private static string? MissingDetachedDisks(MemberName self, ReplicationFacts facts)
    {
        var names = facts.Volumes.Where(volume => volume is { Role: VolumeRole.Detached, IsMissing: true }).Select(volume => volume.Name);
        return string.Join(", ", names) is [_, ..] list ? PlainText.Short($"{self} has no copy yet of the detached disk {list}") : null;
    }

    private static string WhyOld(MemberName self, ReplicationFacts facts) => facts.LookFailure is { } failure
        ? PlainText.Short($"{self} cannot read its replica: {failure}")
        : $"the replica on {self} is older than max-data-loss";

    /// <summary>
    /// Whether a replica that would do after the source's end can only have been sent again by the source. A source that boots and
    /// does not join starts no guest, but runs its jobs.
    /// </summary>
    private static bool IsOnlyRefreshed(ClusterState s, VmReplication r, MemberName host) =>
        r.EndIn(s) is { At: not null } end
        && r.On(host).Reported > end.Index
        && r.On(host).Report?.Use == ReplicaUse.Failover
        && r.Hosts.Values.All(copy => copy.Outdated is null);

    /// <summary>What the source has to report.</summary>
    private static string? Problem(ClusterState s, VmReplication r, ReplicationFacts facts)
    {
        foreach (var job in facts.Jobs.Where(job => !r.HeldJobs.Contains(job.Id)))
        {
            var name = $"its job {job.Id} to {job.Target}";
            if (job is { IsEnabled: true, Failure: { } failure }) return PlainText.Short($"{name} fails: {failure}");
            if (job.IsEnabled) continue;
            var isDoubtful = r.NotBefore is not null && r.ReportOf(s, job.Target)?.Use is not (ReplicaUse.Move or ReplicaUse.Failover);
            return $"{name} is disabled{(isDoubtful ? $": check {job.Target} for unsent writes before you enable it" : "")}";
        }
        return facts.Immovable is { } why ? PlainText.Short($"it cannot be moved: {why}") : null;
    }

    private static Decision Record(string because, Event e) => Decision.Record("replica", because, e);
}
