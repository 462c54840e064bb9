namespace ActorHa.Core;

/// <summary>The step of a live migration that follows from the committed state for this host.</summary>
internal static class MigrationOrders
{
    /// <summary>Both hosts must have had a write accepted this recently for a copy to complete.</summary>
    private static readonly TimeSpan RecentWrite = TimeSpan.FromSeconds(1);

    /// <summary>The last of the guest's state is on its way when the source reports the copy complete.</summary>
    private static readonly TimeSpan AfterSent = TimeSpan.FromSeconds(3);

    /// <summary>Nothing more comes from a host that is proven off, and its VM's failover waits.</summary>
    private static readonly TimeSpan AfterProof = TimeSpan.FromMilliseconds(200);

    /// <summary>This host's part in a migration of the VM; null = none.</summary>
    public static MigrationOrder? For(ClusterState s, View v, VmName vm, VmState state)
    {
        if (state is { IsMovingLive: true, Move: { NeedsRestart: not null } plan } && s.OperationOf(state) is not { IsMigrating: true })
            return state.MoveTo == v.Self && s.IsOwned(vm) ? Order(s, vm, plan.Index, MigrationStep.CheckStart, state.Owner!.Host) : null;
        if (s.OperationOf(state) is not { } operation)
            return state is { IsMovingLive: true, Unsettled: null } && s.Owns(v.Self, state) && s.Maintenance is null
                ? Order(s, vm, state.Move!.Index, MigrationStep.Check, state.MoveTo!.Value)
                : null;
        if (operation is not { IsEnding: false, Migration: { } m } || s.Host(v.Self).Boot != v.Boot) return null;
        if (!operation.Involves(s, v.Self)) return null;
        var order = v.Self == m.Target
            ? Order(s, vm, m.Id, TargetStep(s, v, operation, m), operation.Host)
            : Order(s, vm, m.Id, SourceStep(v, m), m.Target);
        return order with
        {
            Offer = m.Offer ?? "",
            Endpoint = m.Endpoint ?? "",
            Timeout = m.Phase == MigrationPhase.Sent ? AfterSent : AfterProof,
            FinishBy = order.Step == MigrationStep.Send && !m.IsCommittedByHypervisor ? FinishBy(v, m.Target) : null,
        };
    }

    /// <summary>Until when this host and the target are known to have quorum.</summary>
    public static Instant FinishBy(View v, MemberName target)
    {
        var (own, other) = (v.WroteAfter.GetValueOrDefault(v.Self), v.WroteAfter.GetValueOrDefault(target));
        return (own < other ? own : other) + RecentWrite;
    }

    /// <summary>
    /// Whether this host takes part in a migration that ActorHa commits: it then probes the quorum several times a second.
    /// </summary>
    public static bool NeedsFastProbes(ClusterState s, MemberName self)
    {
        foreach (var vm in s.Derived.Operated)
            if (s.Vm(vm).Operation is { IsEnding: false, Migration.IsCommittedByHypervisor: false } operation
                && operation.Involves(s, self))
                return true;
        return false;
    }

    private static MigrationStep? SourceStep(View v, VmMigration m)
    {
        // Rule 22: only an entry of this very process lets the guest run here again. It excludes the hand-over.
        if (!v.Permits(m.SourcePermission)) return null;
        return m.Phase switch
        {
            MigrationPhase.Sending => MigrationStep.Send,
            MigrationPhase.Cancelling => MigrationStep.Cancel,
            _ => null,
        };
    }

    private static MigrationStep? TargetStep(ClusterState s, View v, VmOperation operation, VmMigration m)
    {
        if (MigrationEnd.MayHandOver(s, operation)) return MigrationStep.Await;
        if (!v.Permits(m.TargetPermission)) return null;
        return m.Phase switch
        {
            MigrationPhase.Receiving => MigrationStep.Receive,
            MigrationPhase.HandedOver => MigrationStep.Resume,
            _ => null,
        };
    }

    private static MigrationOrder Order(ClusterState s, VmName vm, long id, MigrationStep? step, MemberName peer)
    {
        var config = s.Config.Vms.GetValueOrDefault(vm);
        return new(id, step, peer) { Driver = config?.Driver ?? "", Definition = config?.Definition ?? "", Epoch = s.Vm(vm).Epoch };
    }
}
