namespace ActorHa.Core;

/// <summary>Rule 25: which host has a replicated VM's current data, and what was lost on the way there.</summary>
internal static class ReplicaSources
{
    /// <summary>Whether a host is not known to be down. In observe mode and under maintenance nobody proves that.</summary>
    public static bool IsUp(ClusterState s, View v, MemberName host) =>
        s.Host(host).IsLiving && (host == v.Self || v.Peer(host).Verdict is not (Verdict.Silent or Verdict.PoweredOff));

    /// <summary>The event by which a VM goes on with a copy that may lack writes, given that copy's newest snapshot.</summary>
    public static VmSourceChanged Changed(ClusterState s, View v, VmName vm, MemberName host, ReplicaSnapshot? newest)
    {
        var r = s.Vm(vm).Replication!;
        var own = host == v.Self ? v.Storage.GetValueOrDefault(vm)?.Replication : null;
        var isUnknown = r.On(host).Outdated is not null || (own is not null && VouchingRules.DoubtOf(r, host, own) is not null);
        if (isUnknown || r.CurrentOn(host, newest) is not { } snapshot) return new(vm, host, v.Wall, null, null);
        if (r.CompleteIn(s) is { } complete && complete.Host == host && snapshot.TakenAt >= complete.Snapshot.TakenAt)
            return new(vm, host, v.Wall, snapshot, TimeSpan.Zero);

        // Another host's report has the time on that host's clock already.
        if (host == v.Self) snapshot = r.OnClockOf(host, snapshot)!;
        var recorded = r.EndIn(s)?.At ?? r.Takeover?.LastWrite;
        var lastWrite = recorded is { } time ? LastWrites.Corrected(v, r, time, snapshot) : v.Wall;
        if (LastWrites.IsAhead(snapshot, lastWrite)) return new(vm, host, v.Wall, snapshot, null);
        var loss = snapshot.LossAt(lastWrite);
        return new(vm, host, v.Wall, snapshot, new[] { loss, TimeSpan.FromSeconds(1) }.Max());
    }

    /// <summary>What is recorded when a host adopts the process that a migration from the source has brought.</summary>
    public static Event[] Arrived(ClusterState s, VmName vm, MemberName host)
    {
        if (s.Vm(vm) is not { Replication: { Takeover: null } r, Operation: { IsEnding: true } migration }) return [];
        var isFromSource = migration.Host == r.Source && host != r.Source && r.Since > s.Restored;
        return isFromSource && r.On(host).Outdated is null ? [new VmSourceMoved(vm, host)] : [];
    }

    /// <summary>The data is where the configuration is, whoever has moved that.</summary>
    public static Decision? Moved(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts? facts)
    {
        if (facts is null || (HasArrived(s, v, vm, r) ? v.Self : facts.Home) is not { } home || home == r.Source) return null;
        // The host that takes over knows best which snapshot it has used.
        if (r.Takeover?.Host == home && (r.StepOf(s, home) is not null || (home != v.Self && s.Host(home).IsLiving))) return null;
        if (r.On(home).Outdated is not null && !Presence.HasProcess(s, vm, home)) return null;
        // Only the new home can see whether a migration has brought the VM.
        if (home != v.Self && s.Config.Hosts.ContainsKey(home) && IsUp(s, v, home)) return null;
        if (IsMigration(s, v, vm, facts, home))
            return Decision.Record("replica", $"the current data of {vm} has moved to {home}", new VmSourceMoved(vm, home));
        var changed = Changed(s, v, vm, home, home == v.Self ? facts.Snapshot : r.On(home).Report?.Snapshot);
        return Decision.Record("replica", changed.Describe(), changed);
    }

    /// <summary>Records how the source's boot ends.</summary>
    public static Decision? Ended(ClusterState s, View v, VmName vm, VmReplication r)
    {
        var (h, end) = (s.Host(r.Source), r.EndIn(s));
        if (!h.IsLiving) return end?.At is null ? Lost(s, v, vm, r) : null;
        if (end is { LacksDisks: true } || h.Leaving == end is not null) return null;
        var because = h.Leaving ? $"{vm} leaves {r.Source} only with all its data" : $"{vm} may fail over from {r.Source} again";
        return Decision.Record("replica", because, new VmSourceEnded(vm, h.Leaving ? new(h.Joined, IsOrderly: true, null) : null));
    }

    /// <summary>A replica is complete only for as long as nothing can have written on the source.</summary>
    public static Decision? Resumed(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts? facts)
    {
        if (r.CompleteIn(s) is not { } complete) return null;
        // An owner that is lost stays in the state until the VM gets another.
        var hasOwned = s.Vm(vm).Owner == new Owner(r.Source, complete.Incarnation);
        var staysUp = v.Self == r.Source && !s.IsGoingDown(v.Self);
        // A rollback or a restore needs no process, but removes the snapshots of the jobs.
        var hasLooked = v.Self == r.Source && facts is not null && v.Storage[vm].AsOf >= complete.Index;
        var wasReplaced = hasLooked && !(facts!.Snapshot?.TakenAt >= complete.Snapshot.TakenAt);
        if (!hasOwned && !staysUp && !wasReplaced && Presence.Of(s, vm, r.Source).IsThere == false) return null;
        return Decision.Record("replica", $"{vm} may write on {r.Source} again", new VmReplicaCompleted(vm, null));
    }

    /// <summary>
    /// Ends the choice of a copy when people may run the VM on its source, because a takeover would give up those writes. It also ends
    /// when the source is up and the takeover of a replica keeps failing. A copy with writes of its own stays chosen: after a recovery it
    /// may be the newer one.
    /// </summary>
    public static Decision? ChoiceOverruled(ClusterState s, VmName vm, VmReplication r)
    {
        if (r.Chosen is not { } host || r.Takeover is not null) return null;
        var isOver = s.IsObserving || Presence.HasProcess(s, vm, r.Source) || !s.Config.Hosts.ContainsKey(host);
        var isSourceNewer = !r.IsSourceLost(s) && r.On(host).Outdated is null;
        var failure = isSourceNewer ? ZfsReplicaHosts.FailedTakeover(r, host) : null;
        if (!isOver && failure is null) return null;
        var why = failure is null ? "" : $", which cannot be used: {failure}";
        return Decision.Record("replica", $"{vm} no longer waits for the copy on {host}{why}", new ReplicaChosen(vm) { Host = r.Source });
    }

    /// <summary>Whether the VM runs here, and this host has looked since. The hypervisor's files need not be readable for that.</summary>
    private static bool HasArrived(ClusterState s, View v, VmName vm, VmReplication r)
    {
        var state = s.Vm(vm);
        var runsHere = s.Owns(v.Self, vm) && state is { Active: true, Operation: not { IsMigration: true } };
        return runsHere && state.Since > r.Since && r.Source != v.Self && v.Storage.GetValueOrDefault(vm)?.AsOf >= state.Since;
    }

    /// <summary>Whether there is evidence that a migration was completed. Without it, the source has unsent writes.</summary>
    private static bool IsMigration(ClusterState s, View v, VmName vm, ReplicationFacts facts, MemberName home)
    {
        var r = s.Vm(vm).Replication!;
        if (r.Takeover?.Host == home || r.On(home).Outdated is not null) return false;
        var isUp = IsUp(s, v, r.Source);
        // No agent there could protect anything.
        if (!s.Config.Hosts.ContainsKey(home)) return isUp;
        var wasBegun = HasBegunMigration(s, vm, r, home);
        if (home != v.Self) return isUp && wasBegun;
        if (facts.Jobs.Where(job => job.Target == r.Source).Max(job => job.LastRun) is not { } lastRun) return false;
        if (wasBegun) return true;
        // A host that has just been the source still knows of its own last run, which began before the data left it.
        var isRunOfSource = lastRun >= v.Wall - v.SinceLearned(r.Since);
        return isRunOfSource && isUp && !HasSourceReturned(s, v, r);
    }

    /// <summary>Whether the source is back from an outage, during which a person may have failed the VM over.</summary>
    private static bool HasSourceReturned(ClusterState s, View v, VmReplication r)
    {
        var peer = v.Peer(r.Source);
        var isBackWithoutAgent = peer.ReachedAt is { } reached && reached.IsNewerThan(peer.HeardAt);
        var hasBootedSinceReport = r.On(r.Source).Report is { } report && s.IsOver(r.Source, report.Incarnation);
        return isBackWithoutAgent || hasBootedSinceReport;
    }

    private static bool HasBegunMigration(ClusterState s, VmName vm, VmReplication r, MemberName target)
    {
        if (s.OperationOf(vm) is { IsMigration: true } migration && migration.Host == r.Source) return true;
        if (r.On(r.Source).Step is not { Step: { Action: ReplicationAction.Migrate } step } open) return false;
        return step.Peer == target && open.Incarnation == s.Host(r.Source).Joined;
    }

    private static Decision Lost(ClusterState s, View v, VmName vm, VmReplication r)
    {
        var offSince = LastWrites.PoweredUntil(s, v, r, snapshot: null);
        var end = new SourceEnd(s.Host(r.Source).Joined, IsOrderly: r.EndIn(s) is not null, offSince);
        var heard = v.Peer(r.Source).LivedAt;
        var silence = new SourceSilence(v.Wall - (v.Now - (heard ?? v.Started)), WasHeard: heard is not null);
        var ended = new VmSourceEnded(vm, end with { Silence = silence });
        return Decision.Record("replica", $"{vm} writes no more on {r.Source}", ended);
    }
}
