using static ActorHa.Core.ReplicationAction;

namespace ActorHa.Core;

/// <summary>
/// The unsent writes on a host are those of a failover whose loss was known, and within <c>max-data-loss</c>. Only such writes are given
/// up without an operator.
/// </summary>
/// <param name="Vm">The VM.</param>
/// <param name="Host">The host.</param>
/// <param name="Copy">The name under which they are to be kept.</param>
[Since("0.8.0")]
public sealed record UnsentWritesBounded(VmName Vm, MemberName Host, string Copy) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Vm(Vm).Replication is not { } r) return s;
        var copies = r.On(Host);
        var stillKept = copies.Bounded.Intersect(copies.Kept.Select(kept => kept.Name));
        return s.With(Vm, v => v with { Replication = r.With(Host, h => h with { Bounded = [.. stillKept, Copy] }) });
    }
}

/// <summary>Rule 26: a host keeps its unsent writes before any job sends to it, or they are given up as the operator has allowed.</summary>
internal static class KeepingRules
{
    /// <summary>While the source is down, the disks stay as they are: an operator may have to go back to them.</summary>
    public static ReplicationStep? Keeping(ClusterState s, View v, VmName vm, VmReplication r)
    {
        if (r.On(v.Self).Outdated is not { } name || MayBeNeeded(s, vm, r) || !v.Peer(r.Source).IsHeard) return null;
        // Under maintenance the driver's own search for a process has to do.
        if (Presence.Of(s, vm, v.Self).Reason is not (PresenceReason.None or PresenceReason.Unguarded)) return null;
        if (ReplicaReports.FactsSince(v, vm, r.Changed)?.Home != r.Source) return null;

        var renaming = new ReplicationStep(Keep) { Copy = name };
        // The source's first report names the snapshot with which it has gone on.
        if (r.ReportOf(s, r.Source) is not { } source) return null;
        // Without a failover, as when this host was lost during a takeover, that is the source's newest one.
        var common = source.Former ?? source.Snapshot;
        return common is null ? renaming : renaming with { Aside = TermsOf(s, r.On(v.Self), name, common) };
    }

    /// <summary>Whether an open step must stop copying, because the disks may become the current ones.</summary>
    public static bool IsToStop(ClusterState s, VmName vm, VmReplication r, ReplicationStep step) =>
        step.Aside is not null && (MayBeNeeded(s, vm, r) || s.IsObserving);

    /// <summary>The step for a copy that an operator has given up.</summary>
    public static ReplicationStep? Discarding(View v, VmReplication r)
    {
        var own = r.On(v.Self);
        return own.GivenUp.FirstOrDefault(copy => copy != own.Outdated) is { } givenUp ? new(Discard) { Copy = givenUp } : null;
    }

    /// <summary>What is recorded with a takeover, so that its unsent writes may later be given up.</summary>
    public static Event[] Bound(ClusterState s, VmReplication r, VmSourceChanged takeover)
    {
        var isWithinBound = takeover.Loss <= s.Config.Vms.GetValueOrDefault(takeover.Vm)?.MaxDataLoss;
        return isWithinBound ? [new UnsentWritesBounded(takeover.Vm, r.Source, KeptCopy.NameAt(takeover.At))] : [];
    }

    /// <summary>
    /// What is recorded with an operator's choice of an outdated copy. Its new name keeps it from being given up if the choice ends.
    /// </summary>
    public static Event[] Unbound(View v, VmName vm, VmReplication r, MemberName host) =>
        r.On(host) is { Outdated: { } name } own && own.Bounded.Contains(name)
            ? [new VmCopyOutdated(vm, host, KeptCopy.NameAt(v.Wall + TimeSpan.FromSeconds(1)), [])]
            : [];

    /// <summary>For the history: what a finished step has kept, and what it has given up.</summary>
    public static string Describe(MemberName host, VmName vm, ReplicationStep step, ReplicationAnswer answer)
    {
        var outcome = (step.Aside?.Need, answer.Copied) switch
        {
            (CopyNeed.None, _) => $"{host} keeps no copy of {vm}, as an operator has ordered",
            (_, CopyOutcome.NothingWritten) => $"{host} keeps no copy of {vm}, which has no unsent writes there",
            (_, CopyOutcome.NoRoom) => $"{host} has no room for a copy of {vm}, so its unsent writes are given up",
            _ => $"{host} keeps the unsent writes of {vm} as the copy {step.Copy}",
        };
        if (!answer.Left.IsEmpty) outcome += $"; it also has {PlainText.Short(string.Join(", ", answer.Left))}, which {vm} no longer lists";
        return answer.Replaced.IsEmpty ? outcome : $"{outcome}; it has destroyed {string.Join(", ", answer.Replaced)} to make room";
    }

    /// <summary>An outdated copy may be chosen while the source is down, after a recovery, and in place of an earlier choice.</summary>
    private static bool MayBeNeeded(ClusterState s, VmName vm, VmReplication r) =>
        r.IsSourceLost(s) || s.Vm(vm).IsReplicaUnknown || r.Chosen is not null;

    private static CopyTerms TermsOf(ClusterState s, HostReplica own, string copy, ReplicaSnapshot common)
    {
        if (own.GivenUp.Contains(copy)) return new(common.Name, CopyNeed.None);
        var older = own.Kept.Select(kept => kept.Name).Where(name => name != copy && MayGo(s, own, name));
        return new(common.Name, MayGo(s, own, copy) ? CopyNeed.IfRoom : CopyNeed.Required) { Replaceable = [.. older] };
    }

    private static bool MayGo(ClusterState s, HostReplica own, string copy) =>
        s.Config.Policies.UnsentWrites == UnsentWritesPolicy.KeepIfRoom && own.Bounded.Contains(copy);
}
