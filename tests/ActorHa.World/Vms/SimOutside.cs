using ActorHa.Core;

namespace ActorHa.World;

/// <summary>A server with libvirt and the same storage that is no member. No agent sees what runs there.</summary>
public sealed class SimOutside(WorldModel world)
{
    private static readonly TimeSpan CopyBack = TimeSpan.FromSeconds(1);

    private readonly Dictionary<VmName, OutsideGuest> _guests = [];
    private readonly HashSet<SimGuest> _leaving = [];

    /// <summary>The guests that run there.</summary>
    public IEnumerable<OutsideGuest> Guests => _guests.Values;

    /// <summary>Whether the VM runs there.</summary>
    public bool Has(VmName vm) => _guests.ContainsKey(vm);

    /// <summary>Whether the VM is being migrated there from this host.</summary>
    public bool IsTaking(SimMember source, VmName vm) => source.Hypervisor.ProcessOf(vm) is { } process && _leaving.Contains(process.Guest);

    /// <summary>A person migrates a running libvirt domain there. No hook is asked on the source.</summary>
    public void Take(SimMember source, VmName vm, TimeSpan takes)
    {
        if (!source.Machine.Runs || world.DriverOf(vm) != "libvirt" || Has(vm)) return;
        if (source.Hypervisor.ProcessOf(vm) is not { } process || !IsReady(process)) return;
        if (world.Hosts.Any(host => host.Hypervisor.ProcessOf(vm) is { Guest.AwaitsHandMigration: true })) return;
        if (!source.Hypervisor.Lock(vm, new(OperationKind.Migration, "ann", $"task{++world.TasksBegun}"))) return;
        _leaving.Add(process.Guest);
        source.Hypervisor.Step("leave", takes, () =>
        {
            source.Hypervisor.Unlock(vm);
            _leaving.Remove(process.Guest);
            if (!source.Machine.Has(process) || !IsReady(process) || source.Machine.Unkillable.Contains(vm) || Has(vm)) return;
            world.Say("people", $"{vm} has been migrated from {source.Name} to a server outside the cluster");
            _guests[vm] = new(vm, process.Guest, source, source.Machine.Boot) { LeftAt = world.Time.Now };
            world.Audit.Knowledge.LeftTheCluster(_guests[vm], process);
            process.Guest.HasMoved = true;
            WorldModel.EndVm(source, process, byGuest: false);
        });
    }

    /// <summary>A person migrates it back, behind the target's hook.</summary>
    public void GiveBack(VmName vm, SimMember target)
    {
        if (!target.Machine.Runs || !_guests.TryGetValue(vm, out var outside)) return;
        var task = new HypervisorTask(OperationKind.Migration, "ann", $"task{++world.TasksBegun}");
        // Wherever the journal has the VM, the guest comes from a person's own server: it is no act of ours.
        SimProcess Create(bool _) => target.Machine.SpawnByHypervisor(vm, isGranted: false, SimGuest.Incoming(outside.Guest.Disks));
        target.Hypervisor.Start(new RequestStart(vm, task), Create, process =>
        {
            if (process is not null) target.Hypervisor.Step("arrive", CopyBack, () => Arrive(outside, target, process));
        });
    }

    /// <summary>A person shuts it down there.</summary>
    public void ShutDown(VmName vm)
    {
        if (_guests.Remove(vm)) world.Say("people", $"{vm} is shut down outside the cluster");
    }

    private static bool IsReady(SimProcess process) => process.Guest is { IsExecuting: true, IsMigrating: false, BlockJob: "" };

    private void Arrive(OutsideGuest outside, SimMember target, SimProcess process)
    {
        if (!target.Machine.Has(process)) return;
        world.Audit.Counts.Departures++;
        if (_guests.GetValueOrDefault(outside.Vm) != outside)
        {
            WorldModel.EndVm(target, process, byGuest: false);
            return;
        }
        world.Say("people", $"{outside.Vm} has been migrated back to {target.Name}");
        _guests.Remove(outside.Vm);
        target.Machine.Resume(process);
    }
}

/// <summary>A managed VM that runs outside the cluster.</summary>
/// <param name="Vm">Which.</param>
/// <param name="Guest">Its guest.</param>
/// <param name="Source">The host that it left.</param>
/// <param name="Boot">That host's boot, until whose end libvirt remembers the migration.</param>
public sealed record OutsideGuest(VmName Vm, SimGuest Guest, SimMember Source, BootId Boot)
{
    /// <summary>When it left.</summary>
    public Instant LeftAt { get; init; }
}
