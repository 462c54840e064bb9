namespace ActorHa.Core;

/// <summary>An operator gives up the unsent writes that a host has kept.</summary>
public sealed record DiscardCopy(VmName Vm, string Copy, string Operator) : Command(Operator);

/// <summary>Decides the commands by which an operator gives up writes of a replicated VM.</summary>
internal static class ReplicaCommands
{
    /// <summary>Decides <c>actorha vm start --use-copy-on</c>.</summary>
    public static Decision Decide(ClusterState s, View v, UseCopy c, VmReplication r)
    {
        var (vm, host) = (c.Vm, c.Host);
        if (s.IsObserving) return Decision.Refused("in observe mode, recover the VM with its hypervisor");
        if (s.Maintenance is { } m) return Decision.Refused(m.Refusal);
        if (r.Since < s.Restored) return Decision.Refused($"no host has reported the disks of {vm} since the journal was restored");
        if (host == r.Source && r.Chosen is null) return Decision.Refused($"{host} has the newest data of {vm}: use actorha vm start {vm}");
        if (IsInUse(s, vm, r)) return Decision.Refused($"{vm} is on {s.Vm(vm).Owner!.Host}: first run actorha vm stop {vm}");
        if (Eligibility.Of(Purpose.UseCopy, s, v, vm, host) is { } obstacle) return Decision.Refused(obstacle.Text);
        if (r.LacksDiskOn(s, host)) return Decision.Refused(ZfsReplicaHosts.WhyNoChoice(vm, r, host));
        if (WhyBusy(s, vm, r, host) is { } busy) return Decision.Refused($"{busy}: wait until that is over");

        // A move brings a plain replica up to date. A copy with writes of its own can only be used as it is.
        var mayDiffer = host == r.Source || r.On(host).Outdated is not null || r.Chosen is not null || s.Vm(vm).IsReplicaUnknown;
        var isSourceOff = r.EndIn(s)?.At is not null;
        if (!isSourceOff && !(mayDiffer && ReplicaSources.IsUp(s, v, r.Source))) return NotProvenOff(r);
        return Accept(c, r, [new ReplicaChosen(vm) { Host = host }, .. KeepingRules.Unbound(v, vm, r, host)]);
    }

    /// <summary>Decides <c>actorha replica discard</c>.</summary>
    public static Decision Decide(ClusterState s, DiscardCopy c)
    {
        if (!s.Config.Vms.ContainsKey(c.Vm)) return Decision.Refused($"there is no VM {c.Vm}");
        var r = s.Vm(c.Vm).Replication;
        if (r?.Hosts.FirstOrDefault(h => Has(h.Value)) is not (var host, { } copies))
            return Decision.Refused($"no host keeps a copy {PlainText.Short(c.Copy)} of {c.Vm}: see actorha replica list");
        if (copies.GivenUp.Contains(c.Copy)) return Decision.Already($"{host} is to discard the copy {c.Copy} of {c.Vm} already");
        if (r.IsSourceLost(s))
            return Decision.Refused($"{r.Source} is down or lacks the disks, so this may be the last copy of {c.Vm}: "
                + "discard it when the VM runs again");
        return Decision.Record(
            "replica discard",
            $"{c.Operator} gives up the copy {c.Copy} of {c.Vm} on {host}",
            new KeptCopyGivenUp(c.Vm, host, c.Copy, c.Operator));

        // Writes for which there is no room are still on the outdated disks.
        bool Has(HostReplica on) => on.Kept.Any(kept => kept.Name == c.Copy) || on.Outdated == c.Copy;
    }

    private static Decision Accept(UseCopy c, VmReplication r, params Event[] choice)
    {
        // A takeover that has failed is tried again at once.
        Event[] again = r.On(c.Host) is { Failed: not null, Step: null } ? [new ReplicationStepEnded(c.Vm, c.Host, null)] : [];
        var because = $"{c.Operator} accepts the loss of whatever the copy of {c.Vm} on {c.Host} lacks";
        return Decision.Record("use copy", because, [.. choice, new VmWanted(c.Vm, true, c.Operator), .. again]);
    }

    private static Decision NotProvenOff(VmReplication r) =>
        Decision.Refused($"{r.Source} is not proven off, and could still overwrite that copy: first run actorha power off {r.Source}");

    /// <summary>A start on the source may succeed at any moment.</summary>
    private static bool IsInUse(ClusterState s, VmName vm, VmReplication r) => s.PhaseOf(vm) switch
    {
        VmPhase.Active or VmPhase.Stopping => true,
        VmPhase.Starting => s.Owns(r.Source, vm),
        _ => false,
    };

    /// <summary>A step that would undo the choice of this host's copy; null = none is open.</summary>
    private static string? WhyBusy(ClusterState s, VmName vm, VmReplication r, MemberName host)
    {
        if (r.Takeover is { Host: var other } && other != host) return $"{other} is preparing its copy of {vm}";
        if (r.StepOf(s, r.Source)?.Step is { Action: ReplicationAction.Migrate } step) return $"{vm} is being sent to {step.Peer}";
        var isRenaming = r.StepOf(s, host)?.Step is { Action: ReplicationAction.Keep, Aside: null };
        return isRenaming ? $"{host} is renaming its disks of {vm}" : null;
    }
}
