namespace ActorHa.Core;

/// <summary>How often a VM was sent back to its preferred host since it last ran steadily there.</summary>
/// <param name="Count">How often.</param>
/// <param name="Index">The entry of the newest attempt.</param>
public sealed record FailbackAttempts(int Count, long Index);

/// <summary>The live move that the same entry orders is a failback.</summary>
[Since("0.3.0")]
public sealed record VmFailbackBegan(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Failbacks = new((v.Failbacks?.Count ?? 0) + 1, index) }) : s;
}

/// <summary>It has run steadily on its preferred host: earlier attempts no longer count.</summary>
[Since("0.3.0")]
public sealed record VmFailbackEnded(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Failbacks = null }) : s;
}

/// <summary>An operator has chosen this host for the VM, so it does not fail back from there.</summary>
[Since("0.3.0")]
public sealed record VmKeptOnHost(VmName Vm, MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { KeptOn = v.KeptOn.Add(Host), Failbacks = null }) : s;
}
