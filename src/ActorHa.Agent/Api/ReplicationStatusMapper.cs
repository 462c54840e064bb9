using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Says how much a replicated VM would lose now.</summary>
/// <param name="s">The state.</param>
/// <param name="v">This member's view.</param>
/// <param name="snapshotOn">The newest snapshot that a host has of a VM.</param>
public sealed class ReplicationStatusMapper(ClusterState s, View v, Func<MemberName, VmName, ReplicaSnapshot?> snapshotOn)
{
    /// <summary>The VM with its replication, if it has any.</summary>
    public VmDto Add(VmDto vm)
    {
        var name = new VmName(vm.Name);
        if (s.Vm(name).Replication is not { } r) return vm;
        var config = s.Config.Vms[name];
        var loss = s.Config.Hosts.Keys.Where(host => config.MayRunOn(host) && r.ReportOf(s, host)?.Use >= ReplicaUse.Move)
            .Min(host => snapshotOn(host, name)?.LossAt(r.EndIn(s)?.At ?? v.Wall));
        var problem = ZfsReplicaHosts.WhyNoFailover(s, config, r);
        var kept =
            from host in r.Hosts
            from copy in host.Value.Kept
            select new KeptCopyDto(copy.Name, host.Key.Value, copy.Volumes.Names, copy.Bytes);
        var note = (vm.State, problem, loss) switch
        {
            (Ports.Api.VmState.Assigned, _, _) when vm.Host != r.Source.Value => $"waits for its data, which is on {r.Source}",
            (not Ports.Api.VmState.Active, _, _) or (_, null, null) => "",
            (_, null, { } time) => $"a failover would lose at most {Spans.Rounded(time)} of writes",
            (_, _, { } time) => $"not protected: {problem}; its replica is {Spans.Rounded(time)} old",
            _ => $"not protected: {problem}",
        };
        var lacks = ZfsReplicaHosts.ForFailover(s, config, r).Select(host => r.ReportOf(s, host)?.Problem).OfType<string>();
        return vm with
        {
            Reason = string.Join("; ", new[] { vm.Reason, note }.Concat(lacks).Where(part => part.Length > 0)),
            Replication = new(r.Source.Value, (long?)loss?.TotalSeconds, (long?)config.MaxDataLoss?.TotalSeconds, problem, [.. kept])
            {
                LastRunPending = ZfsReplicaHosts.IsLastRunPending(s, name, r),
                LastRunFailure = ZfsReplicaHosts.LastRunFailure(s, r),
            },
        };
    }
}
