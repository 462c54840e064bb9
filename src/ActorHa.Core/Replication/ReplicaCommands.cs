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
        if (host == r.Source) return Decision.Refused($"{host} has the newest data of {vm}: use actorha vm start {vm}");
        if (s.PhaseOf(vm) is VmPhase.Active or VmPhase.Stopping)
            return Decision.Refused($"{vm} is on {s.Vm(vm).Owner!.Host}: first run actorha vm stop {vm}");
        if (Eligibility.Of(Purpose.UseCopy, s, v, vm, host) is { } obstacle) return Decision.Refused(obstacle.Text);
        var because = $"{c.Operator} accepts the loss of whatever the copy of {vm} on {host} lacks";
        var wanted = new VmWanted(vm, true, c.Operator);
        // An operator, or that host's old files, have put the configuration on a host with an outdated copy.
        if (s.Vm(vm).Home is { } home && r.On(home).Outdated is not null)
        {
            if (home != host) return Decision.Refused($"the configuration of {vm} is on {home}: first move that file back to {r.Source}");
            if (ReplicaReports.FactsSince(v, vm, r.Changed)?.Home == host)
                return Decision.Record("use copy", because, ReplicaSources.Changed(s, v, vm, host, null), wanted);
        }
        if (r.EndIn(s) is not { At: not null } end)
            return Decision.Refused(
                $"{r.Source} is not proven off, and could still overwrite that copy: first run actorha power off {r.Source}");
        // A takeover that has failed is tried again at once.
        Event[] again = r.On(host) is { Failed: not null, Step: null } ? [new ReplicationStepEnded(vm, host, null)] : [];
        return Decision.Record("use copy", because, [new VmSourceEnded(vm, end with { AcceptedOn = host }), wanted, .. again]);
    }

    /// <summary>Decides <c>actorha replica discard</c>.</summary>
    public static Decision Decide(ClusterState s, DiscardCopy c)
    {
        if (!s.Config.Vms.ContainsKey(c.Vm)) return Decision.Refused($"there is no VM {c.Vm}");
        var r = s.Vm(c.Vm).Replication;
        if (r?.Hosts.FirstOrDefault(h => h.Value.Kept.Any(kept => kept.Name == c.Copy)) is not (var host, { } copies))
            return Decision.Refused($"no host keeps a copy {PlainText.Short(c.Copy)} of {c.Vm}: see actorha replica list");
        if (copies.GivenUp.Contains(c.Copy)) return Decision.Already($"{host} is to discard the copy {c.Copy} of {c.Vm} already");
        if (!s.Host(r.Source).IsLiving)
            return Decision.Refused($"{r.Source} is down, so this may be the last copy of {c.Vm}: discard it when the VM runs again");
        return Decision.Record(
            "replica discard",
            $"{c.Operator} gives up the copy {c.Copy} of {c.Vm} on {host}",
            new KeptCopyGivenUp(c.Vm, host, c.Copy, c.Operator));
    }
}
