using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>A new cluster begins in observe mode.</summary>
[Since("0.3.0")]
public sealed record ObservationBegan(string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.IsObserving ? s : s with { Observation = new(index) };
}

/// <summary>
/// Observe mode ends. Operators and other programs may have started any VM anywhere, so none is started before all hosts have searched for
/// it.
/// </summary>
[Since("0.3.0")]
public sealed record ProtectionBegan(string Operator) : Event
{
    /// <summary>Releases before 0.9.0 installed libvirt's hook only after this. No rule reads it, but it is part of stored states.</summary>
    [Since("0.4.0")]
    public bool InstallsHooks { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (!s.IsObserving) return s;
        var next = s with { Observation = null, InstallsHooks = InstallsHooks };
        foreach (var (vm, config) in s.Config.Vms)
        {
            var wanted = ModeCommands.IsToRun(s, vm);
            next = next.With(vm, v => v with { Wanted = wanted, Added = config.HasOtherStarters ? index : v.Added, Since = index });
            next = new VmSearchBegan(vm, AfterMaintenance: true).Apply(next, index);
        }
        return next;
    }
}

/// <summary>The cluster releases all VMs, running or not, and observes again. Each host then gives them back to its hypervisors.</summary>
[Since("0.3.0")]
public sealed record ProtectionEnded(string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.IsObserving) return s;
        List<MemberName> hosts = [.. s.Config.Hosts.Keys.Where(h => s.Host(h).Joined > Incarnation.None)];
        return s with
        {
            Maintenance = null,
            Vms = s.Vms.ToImmutableSortedDictionary(vm => vm.Key, vm => GivenUp(vm.Value, index)),
            Observation = new(index)
            {
                WasProtected = true,
                GivingBack = [.. hosts],
                Hosts = hosts.ToImmutableSortedDictionary(h => h, h => new ObservedHost(s.Host(h).Joined)
                {
                    Running = [.. s.Config.Vms.Keys.Where(vm => s.Owns(h, vm) && s.Vm(vm).Active)],
                }),
            },
        };
    }

    /// <summary>Only what describes the VM is kept. Saved memory is not: its hypervisor may resume it unrecorded.</summary>
    private static VmState GivenUp(VmState vm, long index) => new()
    {
        Wanted = vm.Wanted,
        Epoch = vm.Epoch,
        LastHost = vm.LastHost,
        Added = vm.Added,
        MemoryMb = vm.MemoryMb,
        Home = vm.Home,
        // Its process goes on with the disks that it has.
        Writes = vm.Writes,
        File = vm.File,
        Unsettled = vm.Unsettled,
        IsReplicaUnknown = vm.IsReplicaUnknown,
        Records = vm.Records,
        Pin = vm.Pin,
        Identity = vm.Identity,
        Destroyed = vm.Destroyed,
        Outside = vm.Outside,
        Storage = vm.Storage,
        Copies = vm.Copies,
        Delays = vm.Delays,
        Replication = vm.Replication,
        Since = index,
    };
}

/// <summary>A host has given back what it took from its hypervisors, and its watchdog is disarmed.</summary>
/// <param name="Host">The host.</param>
/// <param name="HadAutostart">VMs whose autostart it had turned off. The host where one runs now turns it on again.</param>
/// <param name="AutostartSet">VMs whose autostart it has turned on.</param>
[Since("0.3.0")]
public sealed record HostGaveBack(MemberName Host, ImmutableArray<VmName> HadAutostart, ImmutableArray<VmName> AutostartSet) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Observation is not { } o) return s;
        var due = o.Autostart.RemoveRange(AutostartSet.Where(vm => o.Autostart.GetValueOrDefault(vm) == Host));
        foreach (var vm in o.GivingBack.Contains(Host) ? HadAutostart : [])
            due = due.SetItem(vm, Trial.HostOf(s, vm) ?? s.GivenBack.GetValueOrDefault(vm)?.Host ?? Host);
        return s with { Observation = o with { GivingBack = o.GivingBack.Remove(Host), Autostart = due } };
    }
}
