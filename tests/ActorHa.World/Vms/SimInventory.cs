using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>The guests that the cluster does not manage, and which guest has a managed VM's name or number.</summary>
public sealed class SimInventory(WorldModel world)
{
    /// <summary>Above every process number that a machine gives out.</summary>
    private const int FirstPid = 100_000;

    private readonly List<UnmanagedGuest> _unmanaged = [];
    private readonly HashSet<VmName> _destroyed = [];
    private readonly HashSet<(MemberName Host, int Life, string Guest)> _lookedAt = [];
    private readonly Dictionary<VmName, long> _sizes = [];
    private readonly Dictionary<SimGuest, VmName> _formerNames = [];
    private int _created;

    /// <summary>All unmanaged guests, running or not.</summary>
    public IReadOnlyList<UnmanagedGuest> Unmanaged => _unmanaged;

    /// <summary>Managed VMs that people have destroyed, and not restored yet.</summary>
    public IReadOnlySet<VmName> Destroyed => _destroyed;

    /// <summary>A person creates and starts a guest; null if the host is not up.</summary>
    public UnmanagedGuest? Create(SimMember host, string name, DiskSet disks, bool isShared = false, long memoryMb = 0)
    {
        if (host.Machine is not { Runs: true, Booted: true }) return null;
        _unmanaged.RemoveAll(old => old.Host == host && old.Name == name);
        var guest = new SimGuest { Disks = disks, StartedAt = world.Time.Now };
        _unmanaged.Add(new(host, name, FirstPid + ++_created, guest) { IsShared = isShared, MemoryMb = memoryMb });
        world.Say("people", $"the unmanaged guest {name} is started on {host.Name}");
        return _unmanaged[^1];
    }

    /// <summary>A person shuts it down. It stays defined.</summary>
    public void Stop(UnmanagedGuest guest)
    {
        if (guest.IsRunning) world.Say("people", $"the unmanaged guest {guest.Name} is shut down");
        guest.IsRunning = false;
    }

    /// <summary>A person stops and destroys a managed VM. Hypervisors refuse that during a task.</summary>
    public bool Destroy(VmName vm)
    {
        if (!world.HasOtherStarters(vm) || _destroyed.Contains(vm) || world.Outside.Has(vm)) return false;
        foreach (var host in world.Hosts)
        {
            if (host.Hypervisor.HasTask(vm)) return false;
            if (host.Hypervisor.ProcessOf(vm) is not { } process) continue;
            if (!host.Machine.Runs || !process.Guest.IsExecuting || host.Machine.Unkillable.Contains(vm)) return false;
        }
        world.Say("people", $"{vm} is destroyed");
        _destroyed.Add(vm);
        foreach (var host in world.Hosts)
        {
            host.Hypervisor.Saved.Remove(vm);
            if (host.Hypervisor.ProcessOf(vm) is { } process) WorldModel.EndVm(host, process, byGuest: false);
        }
        return true;
    }

    /// <summary>A person creates and starts another guest under the name or number of a destroyed VM.</summary>
    public void Reuse(VmName vm, SimMember host)
    {
        if (!_destroyed.Contains(vm) || Successor(vm) is not null) return;
        if (Create(host, vm.Value, new([$"new-{vm}"])) is { } guest) guest.Reuses = vm;
    }

    /// <summary>A person restores a destroyed VM, over the guest that may have its number. It is the same guest again.</summary>
    public void Restore(VmName vm)
    {
        if (!_destroyed.Remove(vm)) return;
        _unmanaged.RemoveAll(guest => guest.Reuses == vm);
        world.Say("people", $"{vm} is restored from a backup");
    }

    /// <summary>
    /// A hypervisor knows a guest by its definition. So a released guest that is added under another name is that VM's process. If that
    /// VM goes again before it was adopted, the guest is what it was.
    /// </summary>
    internal void FollowRenames(ClusterState before, ClusterState after)
    {
        var added = after.Config.Vms.Where(vm => vm.Value.HasOtherStarters && !before.Config.Vms.ContainsKey(vm.Key)).ToList();
        foreach (var processes in world.Hosts.Select(host => host.Machine.Processes))
            for (var at = 0; at < processes.Count; at++)
            {
                var (name, guest) = (processes[at].Vm, processes[at].Guest);
                if (after.Vms.ContainsKey(name)) continue;
                if (_formerNames.Remove(guest, out var former) && before.Vm(name).Epoch == Epoch.None) name = former;
                processes[at] = processes[at] with { Vm = name };
                if (added.Find(vm => IsDefinedBy(guest, vm.Value)) is not (var newName, not null)) continue;
                if (processes.Exists(other => other.Vm == newName)) continue;
                _formerNames[guest] = name;
                processes[at] = processes[at] with { Vm = newName };
            }

        bool IsDefinedBy(SimGuest guest, VmConfig config) =>
            guest.Driver == config.Driver
            && guest.Disks is { IsEmpty: false } disks
            && disks.Equals(world.Storage.DisksOf(config.Definition));
    }

    /// <summary>A host has lost its power.</summary>
    internal void PowerLost(SimMember host)
    {
        foreach (var guest in _unmanaged.Where(guest => guest.Host == host)) guest.IsRunning = false;
    }

    /// <summary>The identity of the guest that has the VM's name or number; null = there is none.</summary>
    public string? IdentityOf(VmName vm) => _destroyed.Contains(vm) ? Successor(vm)?.Identity : $"uuid-{vm}";

    /// <summary>Another guest that this host's driver takes for the VM, because it was not told the VM's identity; null = none.</summary>
    internal UnmanagedGuest? MistakenFor(VmName vm, SimMember host)
    {
        if (_destroyed.Count == 0 || Successor(vm) is not { } other || host.Mind is not { HasRead: true, State: var s }) return null;
        return (VmIdentity.Of(s, vm) ?? other.Identity) == other.Identity ? other : null;
    }

    /// <summary>What a host's driver lists.</summary>
    internal ImmutableArray<HostGuest> List(SimMember host, ClusterState s)
    {
        var guests = ImmutableArray.CreateBuilder<HostGuest>();
        foreach (var (vm, config) in s.Config.Vms) _sizes[vm] = config.MemoryMb;
        foreach (var process in host.Machine.Processes)
            guests.Add(Listed(host, s, process.Vm, process.Guest.Driver) with { IsRunning = true, Disks = world.Storage.DisksOf(process) });
        foreach (var (vm, config) in s.Config.Vms)
        {
            var isDefined = config.Driver != "qemu" && (s.Vm(vm).LastHost == host.Name || host.Hypervisor.Saved.ContainsKey(vm));
            if (isDefined && !_destroyed.Contains(vm) && host.Hypervisor.ProcessOf(vm) is null)
                guests.Add(Listed(host, s, vm, config.Driver) with { Disks = world.Storage.DisksOf(config.Definition) });
        }
        foreach (var guest in _unmanaged.Where(guest => guest.Host == host))
            guests.Add(new("libvirt", guest.Name, guest.Name)
            {
                Vm = guest.Reuses is { } vm && MistakenFor(vm, host) is not null ? vm : null,
                Identity = guest.Identity,
                IsRunning = guest.IsRunning,
                MemoryMb = guest.MemoryMb,
                Disks = guest.IsShared ? DiskSet.Empty : guest.Guest.Disks!,
                SharedDisks = guest.IsShared ? guest.Guest.Disks! : DiskSet.Empty,
            });
        return [.. guests.Select(guest => WithDiskIds(host, guest))];
    }

    /// <summary>The storage may be too slow for the first list that has the guest.</summary>
    private HostGuest WithDiskIds(SimMember host, HostGuest guest) =>
        world.Storage.HasDrivers && guest is { Vm: null, IsRunning: true } && !_lookedAt.Add((host.Name, host.Life, guest.Key))
            ? guest with { DiskIds = new(guest.Disks.Union(guest.SharedDisks).Names.Select(SimStorage.IdOf)) }
            : guest;

    private HostGuest Listed(SimMember host, ClusterState s, VmName vm, string driver) => new(driver, vm.Value, vm.Value)
    {
        Vm = s.Config.Vms.ContainsKey(vm) ? vm : null,
        Identity = driver == "qemu" ? "" : $"uuid-{vm}",
        MemoryMb = _sizes.GetValueOrDefault(vm),
        HasSavedMemory = host.Hypervisor.Saved.ContainsKey(vm),
    };

    private UnmanagedGuest? Successor(VmName vm) => _unmanaged.Find(guest => guest.Reuses == vm);
}

/// <summary>A guest that people have created on a host, and that no configuration names.</summary>
public sealed class UnmanagedGuest(SimMember host, string name, int pid, SimGuest guest)
{
    /// <summary>Its host.</summary>
    public SimMember Host => host;

    /// <summary>Its name, which is also its ID.</summary>
    public string Name => name;

    /// <summary>Its process.</summary>
    public int Pid => pid;

    /// <summary>Its disks, and since when it runs.</summary>
    public SimGuest Guest => guest;

    /// <summary>What its hypervisor gave it at its creation.</summary>
    public string Identity => $"uuid-{pid}";

    /// <summary>Its memory, MiB.</summary>
    public long MemoryMb { get; init; }

    /// <summary>It has declared its disks shared.</summary>
    public bool IsShared { get; init; }

    /// <summary>Whether it runs.</summary>
    public bool IsRunning { get; internal set; } = true;

    /// <summary>The destroyed VM whose name or number it has; null = none.</summary>
    public VmName? Reuses { get; internal set; }
}
