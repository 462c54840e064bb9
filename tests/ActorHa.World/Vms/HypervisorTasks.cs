using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What a person or a tool can do to a VM through Proxmox VE or libvirt.</summary>
public enum TaskScript
{
    /// <summary>Starts it, from saved memory if there is any.</summary>
    Start,

    /// <summary>Shuts it down.</summary>
    Shutdown,

    /// <summary>Asks a guest to shut down that does not.</summary>
    ShutdownTimesOut,

    /// <summary>Ends its process. The hypervisor's cleanup starts another.</summary>
    Reboot,

    /// <summary>Backs it up as it runs. A stopped VM gets a paused process for that time.</summary>
    Backup,

    /// <summary>Shuts it down, and backs it up while it starts again.</summary>
    StopBackup,

    /// <summary>Takes a snapshot.</summary>
    Snapshot,

    /// <summary>Rolls it back to a snapshot with memory: its process is replaced.</summary>
    Rollback,

    /// <summary>Saves its memory, and ends its process.</summary>
    Hibernate,

    /// <summary>Migrates it to another host: live if it runs, else offline.</summary>
    Migrate,

    /// <summary>A container's migration that fails after the shutdown, and starts it on its source again.</summary>
    MigrationFails,
}

/// <summary>One task of a person on one host, step by step.</summary>
public sealed class HypervisorTasks
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(700);

    private readonly WorldModel _world;
    private readonly SimMember _host;
    private readonly VmName _vm;
    private readonly TimeSpan _takes;
    private readonly HypervisorTask _task;

    private HypervisorTasks(WorldModel world, SimMember host, VmName vm, OperationKind kind, TimeSpan takes) =>
        (_world, _host, _vm, _takes, _task) = (world, host, vm, takes, new(kind, "ann", $"task{++world.TasksBegun}"));

    private SimHypervisor Hypervisor => _host.Hypervisor;

    private SimMember Target => _world.OtherHost(_host, _world.TasksBegun);

    /// <summary>Begins a task, unless the VM is locked by another one or its hypervisor has no tasks.</summary>
    public static void Begin(WorldModel world, SimMember host, VmName vm, TaskScript script, TimeSpan takes)
    {
        if (!world.Operations || host.Machine is not { Runs: true, Booted: true } || !world.HasOtherStarters(vm)) return;
        if (world.Inventory.Destroyed.Contains(vm) || SimReplication.IsElsewhere(world, vm, host)) return;
        if (host.Hypervisor.IsMounting(vm) || (script == TaskScript.Hibernate && world.IsContainer(vm))) return;
        var run = new HypervisorTasks(world, host, vm, KindOf(script), takes);
        if (host.Hypervisor.ProcessOf(vm) is { Guest: { IsExecuting: false } or { IsMigrating: true } or { BlockJob.Length: > 0 } }) return;
        if (host.Hypervisor.Lock(vm, run._task)) run.Run(script, host.Hypervisor.ProcessOf(vm));
    }

    /// <summary>A container's guest reboots. Its unit is restarted without a task, and without a call of the hook.</summary>
    public static void RebootInside(WorldModel world, SimMember host, VmName vm)
    {
        if (!host.Machine.Runs || host.Machine.Unkillable.Contains(vm) || !world.IsContainer(vm) || host.Hypervisor.HasTask(vm)) return;
        if (host.Hypervisor.ProcessOf(vm) is not { Guest.IsExecuting: true } process) return;
        world.Say("people", $"reboot {vm} on {host.Name} from inside");
        var next = new SimGuest { Disks = process.Guest.Disks };
        host.Hypervisor.Mount(vm, () => true, () => host.Machine.SpawnByHypervisor(vm, isGranted: !process.ByHand, next));
        host.Hypervisor.End(process, new(OperationKind.Reboot, "its guest", ""));
    }

    private static OperationKind KindOf(TaskScript script) => script switch
    {
        TaskScript.Shutdown or TaskScript.ShutdownTimesOut => OperationKind.Stop,
        TaskScript.StopBackup => OperationKind.Backup,
        TaskScript.Migrate or TaskScript.MigrationFails => OperationKind.Migration,
        _ => Enum.Parse<OperationKind>($"{script}"),
    };

    private void Run(TaskScript script, SimProcess? process)
    {
        switch (script, process)
        {
            case (TaskScript.Start, null):
                Start(_ => Finish(Moment));
                break;
            case (TaskScript.Backup or TaskScript.StopBackup, null) when !_world.IsContainer(_vm):
                Start(paused => End(paused, _takes, () => Finish(Moment)), isPaused: true);
                break;
            case (TaskScript.Migrate, null):
                Hypervisor.Step("move definition", Moment, MoveDefinition);
                break;
            case (TaskScript.Shutdown, not null):
                End(process, _takes, () => Finish(Moment));
                break;
            case (TaskScript.Reboot, not null):
                End(process, _takes, CleanUpAndStart);
                break;
            case (TaskScript.StopBackup or TaskScript.Rollback, not null):
                End(process, Moment, () => Hypervisor.Later(Moment, () => Start(_ => Finish(_takes), epoch: RestoredEpoch(process))));
                break;
            case (TaskScript.Rollback, null):
                SimReplication.Of(_world, _vm)?.RollBackByHand(_host);
                Finish(_takes);
                break;
            case (TaskScript.Hibernate, not null):
                Hypervisor.Step("save", _takes, () => Hibernate(process));
                break;
            case (TaskScript.Migrate, not null) when _world.IsContainer(_vm):
                End(process, _takes, () => Hypervisor.Step("move definition", Moment, () => RestartOn(Target)));
                break;
            case (TaskScript.MigrationFails, not null) when _world.IsContainer(_vm):
                End(process, _takes, () => Hypervisor.Later(Moment, () => Start(_ => Finish(Moment))));
                break;
            case (TaskScript.Migrate, not null):
                new SimMigration(_world, _host, Target, process, _task) { Takes = _takes, Ended = _ => Hypervisor.Unlock(_vm) }.Begin();
                break;
            default:
                Finish(_takes);
                break;
        }
    }

    /// <summary>libvirt restores a snapshot with the epoch that its domain had.</summary>
    private Epoch? RestoredEpoch(SimProcess process) => _world.DriverOf(_vm) == "libvirt" ? process.Epoch : null;

    private void Start(Action<SimProcess?> then, bool isPaused = false, Epoch? epoch = null)
    {
        long? saved = _task.Kind == OperationKind.Start && Hypervisor.Saved.TryGetValue(_vm, out var run) ? run : null;
        // The hypervisor has read the definition when it calls the hook.
        var disks = _world.Storage.Configured(_vm);
        SimProcess Create(bool isGranted)
        {
            if (!isPaused) Hypervisor.Saved.Remove(_vm);
            var guest = new SimGuest { State = isPaused ? GuestState.Paused : GuestState.Executing, Run = saved, IsLeftToPeople = true };
            guest.Disks = disks;
            return _host.Machine.SpawnByHypervisor(_vm, isGranted, guest, epoch);
        }

        var request = new RequestStart(_vm, _task) { RestoresMemory = saved is not null, Disks = disks };
        Hypervisor.Start(request, Create, then);
    }

    private void End(SimProcess? process, TimeSpan after, Action then) => Hypervisor.Step("stop", after, () =>
    {
        var isThere = process is not null && _host.Machine.Has(process) && !_host.Machine.Unkillable.Contains(_vm);
        if (isThere) Hypervisor.End(process!, _task);
        if (isThere) then();
        else Hypervisor.Unlock(_vm);
    });

    private void CleanUpAndStart()
    {
        Hypervisor.Unlock(_vm);
        Hypervisor.Lock(_vm, null);
        Hypervisor.Later(Moment, () => Start(_ => Finish(Moment)));
    }

    private void Hibernate(SimProcess process)
    {
        if (_host.Machine.Has(process) && !_host.Machine.Unkillable.Contains(_vm))
        {
            Hypervisor.Saved[_vm] = _world.Audit.Data.Saved(process);
            Hypervisor.End(process, _task);
        }
        Finish(Moment);
    }

    /// <summary><c>pct migrate --restart</c> ends with an ordinary start on the target, and waits for that for a limited time.</summary>
    private void RestartOn(SimMember target)
    {
        if (Hypervisor.ProcessOf(_vm) is null && SimReplication.Of(_world, _vm)?.Migrate(_host, target, isByPeople: true) != false)
            Begin(_world, target, _vm, TaskScript.Start, Moment);
        Await(tries: 40);

        void Await(int tries)
        {
            if (tries > 0 && target.Hypervisor.IsStarting(_vm)) Hypervisor.Later(Moment, () => Await(tries - 1));
            else Finish(Moment);
        }
    }

    private void MoveDefinition()
    {
        if (Hypervisor.ProcessOf(_vm) is null) SimReplication.Of(_world, _vm)?.Migrate(_host, Target, isByPeople: true);
        Hypervisor.Defined.Remove(_vm);
        Target.Hypervisor.Defined.Add(_vm);
        Hypervisor.Unlock(_vm);
    }

    private void Finish(TimeSpan after) => Hypervisor.Step("end", after, () => Hypervisor.Unlock(_vm));
}
