using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>An open search for a VM that may run on another host. While it is open, nobody starts the VM (rule 20).</summary>
/// <param name="Index">The entry that began it: only what a host saw after learning of it counts.</param>
/// <param name="AfterMaintenance">Operators were free to start the VM, so a copy of a stopped VM is left running.</param>
/// <param name="Results">What each host has found so far.</param>
public sealed record VmSearch(long Index, bool AfterMaintenance, ImmutableSortedDictionary<MemberName, SearchResult> Results)
{
    /// <summary>The hosts that could have received the VM, and are waited for; empty = all.</summary>
    [Since("0.4.0")]
    public ImmutableSortedSet<MemberName> Hosts { get; init; } = [];

    /// <summary>Hosts that an earlier search was still waiting for. It goes on for them when this one is over.</summary>
    [Since("0.4.0")]
    public ImmutableSortedSet<MemberName> Postponed { get; init; } = [];

    /// <summary>Whether this host's answer is still missing.</summary>
    public bool Awaits(MemberName host) => (Hosts.IsEmpty || Hosts.Contains(host)) && !Results.ContainsKey(host);

    /// <summary>Whether this host has found a process without permission that may still run.</summary>
    public bool HasCopyOn(ClusterState s, MemberName host) =>
        Results.GetValueOrDefault(host) is { Pid: > 0 } result && s.Config.Hosts.ContainsKey(host) && !s.IsOver(host, result.Incarnation);
}

/// <summary>What one boot of a host has found.</summary>
/// <param name="Incarnation">The boot.</param>
/// <param name="Pid">A process of the VM that has no permission; 0 = none.</param>
public sealed record SearchResult(Incarnation Incarnation, int Pid);

/// <summary>
/// The VM may have been started on, or migrated to, another host. Earlier results and an unused permission to start are void.
/// </summary>
[Since("0.3.0")]
public sealed record VmSearchBegan(VmName Vm, bool AfterMaintenance) : Event
{
    /// <summary>See <see cref="VmSearch.Hosts"/>.</summary>
    [Since("0.4.0")]
    public ImmutableSortedSet<MemberName> Hosts { get; init; } = [];

    /// <summary>See <see cref="VmSearch.Postponed"/>.</summary>
    [Since("0.4.0")]
    public ImmutableSortedSet<MemberName> Postponed { get; init; } = [];

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => !s.Vms.ContainsKey(Vm)
        ? s
        : s.With(Vm, v => v with
        {
            Search = new(
                index, AfterMaintenance || v.Search?.AfterMaintenance == true, ImmutableSortedDictionary<MemberName, SearchResult>.Empty)
            {
                Hosts = Hosts,
                Postponed = Postponed,
            },
            Start = v.Active ? v.Start : null,
        });
}

/// <summary>A host has searched its processes, or its result has changed. <see cref="Pid"/> is a copy without permission, or 0.</summary>
[Since("0.3.0")]
public sealed record VmSearched(VmName Vm, MemberName Host, Incarnation Incarnation, int Pid) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Search is not { } search
        ? s
        : s.With(Vm, v => v with { Search = search with { Results = search.Results.SetItem(Host, new(Incarnation, Pid)) } });
}

/// <summary>Every host has searched or is proven off, and no copy is left.</summary>
[Since("0.3.0")]
public sealed record VmSearchEnded(VmName Vm) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => !s.Vms.ContainsKey(Vm)
        ? s
        : s.With(Vm, v => v with { Search = null, Operation = v.Operation is { IsEnding: true } ? null : v.Operation });
}

/// <summary>The only copy that a search has found becomes the VM, where it runs. From here on it is known by its process id.</summary>
[Since("0.3.0")]
public sealed record VmAdopted(VmName Vm, MemberName Host, Incarnation Incarnation, Epoch Epoch, int Pid) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => new VmAssigned(Vm, Host, Incarnation, Epoch)
        .Apply(s, index)
        .With(Vm, v => v with
        {
            Active = true,
            Adopted = Pid,
            StartedByHand = !v.Wanted && v.Search?.AfterMaintenance == true,
            Search = null,
            SavedOn = null,
            KeptOn = IsOperatorsChoice(s) ? [Host] : v.KeptOn,
        });

    /// <summary>Whether an operator has moved a VM with failback to another host, outside ActorHa.</summary>
    private bool IsOperatorsChoice(ClusterState s) =>
        s.Config.Vms.GetValueOrDefault(Vm)?.Failback == true
        && s.Vm(Vm) is { LastHost: { } last, Operation: not { Migration.IsOurs: true } }
        && last != Host;
}
