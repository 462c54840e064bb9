namespace ActorHa.Core;

/// <summary>A VM has gone where no member has it.</summary>
/// <param name="Reason">How, as in "was migrated away from pve1, and no member has received it".</param>
/// <param name="Index">The entry that recorded it.</param>
public sealed record VmDeparture(string Reason, long Index)
{
    /// <summary>For messages, after the VM's name.</summary>
    public string Explain(VmName vm) =>
        $"may run outside the cluster: it {Reason}. Make sure that it runs nowhere, then run actorha vm start {vm}";
}

/// <summary>See <see cref="VmState.Outside"/>.</summary>
[Since("0.4.0")]
public sealed record VmLeftCluster(VmName Vm, string Reason) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Outside = new(Reason, index), SavedOn = null, RanByHand = true }) : s;
}

/// <summary>A member has received the VM after all, or an operator says that it does not run outside the cluster.</summary>
[Since("0.4.0")]
public sealed record VmReturned(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Outside = null, Waiting = null }) : s;
}
