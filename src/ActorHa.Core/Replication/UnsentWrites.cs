using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>The hosts that may have unsent writes of a guest. It is known by its definition, so that it may get another name.</summary>
/// <param name="Driver">Its hypervisor.</param>
/// <param name="Definition">Its definition.</param>
/// <param name="Copies">For each such host, the name under which its disks are to be kept.</param>
public sealed record UnsentWrites(string Driver, string Definition, ImmutableSortedDictionary<MemberName, string> Copies)
{
    /// <summary>The host that had the current data when the guest left the configuration; null = that is not recorded.</summary>
    [Since("0.6.0")]
    public MemberName? Source { get; init; }

    /// <summary>The source, if this host's copy was outdated. Old files may have put the configuration on this host since.</summary>
    internal MemberName? SourceInsteadOf(ClusterState s, MemberName host) =>
        Source is { } source && source != host && Copies.ContainsKey(host) && s.Config.Hosts.ContainsKey(source) ? source : null;

    /// <summary>What was noted of a configured VM's guest; null = nothing.</summary>
    internal static UnsentWrites? Of(ClusterState s, VmName vm)
    {
        if (s.UnsentWrites.IsEmpty || !s.Config.Vms.TryGetValue(vm, out var config)) return null;
        return s.UnsentWrites.FirstOrDefault(guest => (guest.Driver, guest.Definition) == (config.Driver, config.Definition));
    }
}

/// <summary>Rule 26: unsent writes are not forgotten when a VM is released or renamed, or when the journal is restored.</summary>
internal static class UnsentWritesRules
{
    /// <summary>Why a configuration cannot go without these VMs yet; null = it can. Nobody would state what a takeover has lost.</summary>
    public static string? WhyNotDrop(ClusterState s, ClusterConfig next)
    {
        foreach (var (vm, r) in Dropped(s, next))
        {
            if (r.Takeover is { } takeover) return $"{takeover.Host} is preparing its replica of {vm}: wait until that is over";
            if (r.StepOf(s, r.Source)?.Step is { Action: ReplicationAction.Migrate } step)
                return $"{vm} is being sent to {step.Peer}: wait until that is over";
            if (s.Vm(vm).Destroyed is not null) continue;
            if (r.Chosen is { } chosen)
                return $"{vm} is to start on the copy that {chosen} has: start it first, "
                    + $"or take that choice back with actorha vm start {vm} --use-copy-on {r.Source}";
            // The jobs to an outdated copy are noted with that copy.
            var isAboutToEnable = !s.IsObserving && Outdated(r).IsEmpty && s.Config.Hosts.Keys.All(host => s.Host(host).IsLiving);
            if (isAboutToEnable && !WaitsForRoom(s, r) && r.HeldJobs is [var job, ..])
                return $"ActorHa has disabled the job {job} of {vm}: wait until it is enabled";
        }
        return null;
    }

    /// <summary>What is recorded before a configuration that drops VMs, and what the operator is told.</summary>
    public static (List<Event> Events, string Note) Leave(ClusterState s, View v, ClusterConfig next)
    {
        var (events, note) = (new List<Event>(), "");
        foreach (var (vm, r) in Dropped(s, next))
        {
            if (WaitsForRoom(s, r) && r.HeldJobs is [var job, ..]) note += $"; the job {job} of {vm} stays disabled for lack of room";
            var copies = Outdated(r);
            // A person may fail it over by hand while the cluster does not have it.
            if (!ReplicaSources.IsUp(s, v, r.Source)) copies = copies.SetItem(r.Source, KeptCopy.NameAt(v.Wall));
            if (copies.IsEmpty) continue;
            note += $"; {string.Join(" and ", copies.Keys)} may have unsent writes of {vm}, which a job or a migration would destroy";
            var noted = new UnsentWritesNoted(new(s.Config.Vms[vm].Driver, s.Config.Vms[vm].Definition, copies) { Source = r.Source });
            events.AddRange(noted, new VmReplicationEnded(vm));
        }
        return (events, note);
    }

    /// <summary>The entry from which the journal follows a VM's replicas. It takes up what was known before.</summary>
    public static Decision Begin(ClusterState s, View v, VmName vm, ReplicationFacts facts, MemberName home)
    {
        var (noted, restored) = (UnsentWrites.Of(s, vm), s.Vm(vm).Replication);
        var known = noted?.Copies ?? ImmutableSortedDictionary<MemberName, string>.Empty;
        // The lost entries may have a failover away from that source.
        if (restored is not null) known = known.SetItem(restored.Source, KeptCopy.NameAt(v.Wall)).SetItems(Outdated(restored));
        // The last host cannot know what a lost host has written.
        foreach (var lost in LostMembers.Of(s).Where(s.Config.Hosts.ContainsKey).Except(known.Keys))
            known = known.Add(lost, KeptCopy.NameAt(v.Wall));
        var source = noted?.SourceInsteadOf(s, home) ?? home;
        var outdated = known.Where(copy => copy.Key != source && !IsOverwritten(copy.Key))
            .Select(copy => new VmCopyOutdated(vm, copy.Key, copy.Value, [.. DisabledJobs(copy.Key)]))
            .ToList();

        // Behind any disabled job there may be a failover that the journal has never known.
        var notSentTo = facts.Jobs.Where(job => !job.IsEnabled && job.Target != source).Select(job => job.Target);
        var suspects = outdated.Select(copy => copy.Host).Union(notSentTo).ToList();
        var isDoubtful = restored is not null || suspects.Count > 0;
        List<Event> events = [new VmReplicationBegan(vm, source, isDoubtful ? v.Wall : null), .. outdated];
        events.AddRange(VouchingRules.Begin(s, v, vm));
        if (noted is not null) events.Add(new UnsentWritesNoted(noted with { Copies = noted.Copies.Clear() }));
        var warning = suspects.Count == 0 ? "" : $"; {string.Join(" and ", suspects)} may have unsent writes";
        return Decision.Record("replica", $"{source} has the current data of {vm}{warning}", events);

        bool IsOverwritten(MemberName host) =>
            ReplicaSources.IsUp(s, v, host) && facts.Jobs.Any(job => job.Target == host && job.IsEnabled && HasGotThrough(job));

        // A job fails on disks that are held, so only a complete run counts there.
        bool HasGotThrough(ReplicationJob job)
        {
            var held = restored?.On(job.Target).Outdated ?? noted?.Copies.GetValueOrDefault(job.Target);
            return held is null || (job.LastRun is { } run && KeptCopy.IsBefore(held, run));
        }

        // While the configuration is on an outdated host, the job for that host points to the source.
        IEnumerable<string> DisabledJobs(MemberName host) =>
            facts.Jobs.Where(job => job.Target == (host == home ? source : host) && !job.IsEnabled).Select(job => job.Id);
    }

    /// <summary>The source records that a job has run before the unsent writes were kept, as it may in observe mode.</summary>
    public static Decision? Overwritten(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts? facts)
    {
        if (v.Self != r.Source || facts?.Home != v.Self || r.ReportOf(s, v.Self) is not { } own) return null;
        // This host may remember a run from an earlier time as the source.
        var failover = new[] { r.NotBefore, own.Former?.TakenAt }.Max();
        foreach (var job in facts.Jobs.Where(job => job.LastRun > failover))
        {
            if (r.On(job.Target).Outdated is not { } copy || r.StepOf(s, job.Target) is not null) continue;

            // A host that is lost in a takeover becomes outdated without a failover, after runs that were in order.
            if (!KeptCopy.IsBefore(copy, job.LastRun!.Value)) continue;
            var overwritten = new VmCopyOutdated(vm, job.Target, null, []);
            return Decision.Record("replica", $"the job {job.Id} has overwritten the unsent writes of {vm} on {job.Target}", overwritten);
        }
        return null;
    }

    private static bool WaitsForRoom(ClusterState s, VmReplication r) =>
        r.Hosts.Keys.Any(host => r.ReportOf(s, host) is { Use: ReplicaUse.NoRoom });

    private static ImmutableSortedDictionary<MemberName, string> Outdated(VmReplication r) =>
        r.Hosts.Where(host => host.Value.Outdated is not null).ToImmutableSortedDictionary(host => host.Key, host => host.Value.Outdated!);

    private static IEnumerable<(VmName Vm, VmReplication Replication)> Dropped(ClusterState s, ClusterConfig next) =>
        from vm in s.Derived.FollowedReplicas
        let r = s.Vm(vm).Replication
        where r is not null && !next.Vms.ContainsKey(vm)
        select (vm, r);
}
