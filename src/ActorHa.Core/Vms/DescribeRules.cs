using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a hypervisor's own configuration says of a VM that the cluster manages.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="MemoryMb">What it takes on a host, MiB, with what its process needs on top; 0 = it does not say.</param>
/// <param name="Home">The host that its hypervisor would start it on by itself; null = none, or any.</param>
/// <param name="Trouble">What an operator must know or do; empty if there is no problem.</param>
public sealed record VmDescription(VmName Vm, long MemoryMb, MemberName? Home, string Trouble)
{
    /// <summary>The guest's name in the hypervisor, if that is not the VM's name.</summary>
    public string? Alias { get; init; }

    /// <summary>The time that the hypervisor would give its guest to shut down; null = not known.</summary>
    public TimeSpan? ShutdownTime { get; init; }

    /// <summary>The problem concerns only this host, which reports it wherever the VM runs.</summary>
    public bool IsOfThisHost { get; init; }

    /// <summary>
    /// The disks that it writes to and has not declared shared, where only the hypervisor's own configuration names them (Proxmox VE's
    /// volume ids); null = not known.
    /// </summary>
    public DiskSet? Disks { get; init; }

    /// <summary>
    /// Why it cannot leave <see cref="Home"/>: names an attached, writable disk on storage that is not shared. Empty = all of them are
    /// shared; null = not known.
    /// </summary>
    public string? LocalDisk { get; init; }

    /// <summary>The hypervisor starts nothing here for lack of its own quorum, and could once the other hosts are proven off.</summary>
    public bool NeedsOthersOff { get; init; }

    /// <summary>Somebody else has defined it on this host, as libvirt's offline migration does.</summary>
    public bool WasDefinedHere { get; init; }

    /// <summary>Whether the hypervisor's own HA manages it; null = not known, or the hypervisor has none.</summary>
    public bool? IsUnderOtherHa { get; init; }

    /// <summary>
    /// The <see cref="HostGuest.Identity"/> of the guest that has the VM's name or number now, which may be another guest than the
    /// VM. Null = not known, or there is none.
    /// </summary>
    public string? Identity { get; init; }

    /// <summary>The hypervisor was read, is current, and has no guest under the VM's name or number on any host.</summary>
    public bool IsMissing { get; init; }

    /// <summary>See <see cref="HostGuest.SharedDisks"/>; null = not known.</summary>
    public DiskSet? SharedDisks { get; init; }

    /// <summary>How this host had it before the cluster managed it; null = it had no definition.</summary>
    public VmOrigin? Origin { get; init; }

    /// <summary>It was given back, and this host's hypervisor has its definition now.</summary>
    public bool IsDefinedAgain { get; init; }

    /// <summary>A person has changed its definition on this host, and the configuration is to follow; null = nobody has.</summary>
    public VmEdit? Edit { get; init; }

    /// <summary>The newest change by a person that this agent has undone; null = none.</summary>
    public UndoneChange? Undone { get; init; }
}

/// <summary>A change at the hypervisor that ActorHa does not let stand.</summary>
/// <param name="Number">Tells it from the same change made again.</param>
/// <param name="Text">The sentence for the history.</param>
public sealed record UndoneChange(int Number, string Text);

/// <summary>Puts an <see cref="UndoneChange"/> into the history.</summary>
public sealed record RecordUndoneChange(VmName Vm, string Text, string Operator) : Command(Operator);

/// <summary>A change to a VM's definition that was made at its hypervisor. It holds no new secret.</summary>
/// <param name="BasedOn">The cluster's definition that was changed.</param>
/// <param name="Definition">The result.</param>
public sealed record VmEdit(string BasedOn, string Definition);

/// <summary>
/// A VM's memory, and the host that has its configuration, according to its hypervisor. All members then plan with one number.
/// </summary>
[Since("0.2.0")]
public sealed record VmDescribed(VmName Vm, long MemoryMb, MemberName? Home) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (!s.Config.Vms.TryGetValue(Vm, out var config)) return s;
        var next = s.With(Vm, v => v with { MemoryMb = MemoryMb, Home = Home });
        return next with { Config = next.Config with { Vms = next.Config.Vms.SetItem(Vm, Fill(config, next.Vm(Vm))) } };
    }

    /// <summary>A VM's configuration with the described memory, if the file omits it.</summary>
    internal static VmConfig Fill(VmConfig config, VmState state) =>
        config.MemoryIsTold ? config with { MemoryMb = state.MemoryMb } : config;
}

/// <summary>Rules for what only the hypervisor knows: a VM's memory, and where it would start by itself.</summary>
internal static class DescribeRules
{
    /// <summary>Records a change that was made at the hypervisor, or reports a problem with it.</summary>
    public static Decision? Describe(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, told, state, config) in s.Derived.Described(v))
        {
            if (IsToSay(s, v, config, told))
                no.Alarm(AlarmKind.HypervisorSays, vm.Value, $"the hypervisor reports a problem with {vm}: {told.Trouble}");
            var memory = config.MemoryIsTold && told.MemoryMb > 0 ? told.MemoryMb : state.MemoryMb;
            if (memory == state.MemoryMb && told.Home == state.Home) continue;
            if (!IsMine(s, v, vm)) continue;
            return Decision.Record("describe", Sentence(state, told, memory), new VmDescribed(vm, memory, told.Home));
        }
        return null;
    }

    /// <summary>The event repeats what is known, so the state stays as it is, and every version can read the entry.</summary>
    public static Decision Decide(ClusterState s, RecordUndoneChange c) => s.Config.Vms.ContainsKey(c.Vm)
        ? Decision.Record("undo", c.Text, new VmDescribed(c.Vm, s.Vm(c.Vm).MemoryMb, s.Vm(c.Vm).Home))
        : Decision.Refused($"there is no VM {c.Vm}");

    private static bool IsToSay(ClusterState s, View v, VmConfig config, VmDescription told)
    {
        if (told.Trouble.Length == 0) return false;
        if (!told.IsOfThisHost) return IsMine(s, v, told.Vm);
        return config.MayRunOn(v.Self);
    }

    /// <summary>Whether this host reports on the VM: its owner does, or else the first usable host.</summary>
    internal static bool IsMine(ClusterState s, View v, VmName vm)
    {
        if (!v.IsHost) return false;
        return s.IsOwned(vm) ? s.Owns(v.Self, vm) : Eligibility.UsableHosts(s, v).DefaultIfEmpty(v.Self).Min() == v.Self;
    }

    private static string Sentence(VmState state, VmDescription told, long memory)
    {
        var says = new List<string>();
        if (memory != state.MemoryMb) says.Add($"takes {memory} MiB");
        if (told.Home != state.Home) says.Add(told.Home is { } home ? $"is configured on {home}" : "is configured on no host");
        return $"{told.Vm} {string.Join(" and ", says)}, according to its hypervisor";
    }
}
