using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Carries out the effects of <see cref="VmLifecycle"/> for one VM on one host.</summary>
internal sealed class VmBox(WorldModel world, SimMember member, VmName vm, VmLifecycle watch) : ILetterBox
{
    private static readonly VmTick Tick = new();
    private static readonly VmPoll Poll = new();
    private readonly SimMachine _machine = member.Machine;
    private VmOrder? _sent;
    private long _order;
    private long _asked;
    private long _voidUpTo;
    private SimProcess? _newest;
    private SimMigrationDriver? _migrations;
    private SimReplicationDriver? _replication;

    /// <summary>As <c>VmSupervisorHandle</c>, it passes on only an order that has changed.</summary>
    public void Send(VmOrder order)
    {
        if (order == _sent) return;
        _sent = order;
        member.Post(this, new VmOrdered(order));
    }

    public void Take(object message)
    {
        if (message is VmOrdered o) _order = o.Order.Index;
        foreach (var effect in watch.Receive((VmMessage)message, _machine.Now, Disks()))
        {
            Action execute = effect switch
            {
                ReportVm s => () => member.Tell(new VmStatusReported(vm, s.Seen)),
                ScanForVm => () => LookSoon(),
                WakeVm w => () => member.PostLater(w.After, this, Tick),
                PollVm p => () => member.PostLater(p.After, this, Poll),
                MigrateVm m => () => (_migrations ??= new(world, member, vm, this)).Execute(m.Order),
                ReplicateVm r => () => Replicate(r.Order),
                StopReplicatingVm => () => _replication!.Stop(),
                StartVm s => () => Start(s),
                StopVm s => () => Stop(s),
            };
            execute();
        }
    }

    /// <summary>No start asked before this can take effect any more.</summary>
    public void Void() => _voidUpTo = _asked;

    /// <summary>Numbers a start.</summary>
    public long NextStart() => ++_asked;

    /// <summary>Whether a stop was given after that start.</summary>
    public bool IsVoid(long start) => start <= _voidUpTo;

    /// <summary>What libvirt's driver knows of the disks of the newest process, also after its end.</summary>
    private LiveDisks? Disks()
    {
        _newest = _machine.Processes.Find(p => p.Vm == vm) ?? _newest;
        if (_newest?.Guest.Disks is not { } disks) return null;
        if (member.Mind?.State.Config.Vms.GetValueOrDefault(vm) is not { Driver: "libvirt", Definition: var known }) return null;
        var now = disks.Equals(world.Storage.DisksOf(known)) ? known : SimStorage.Definition(disks.Names);
        return new LiveDisks(_newest.Pid, known, now) { Unsettled = _newest.Guest.BlockJob };
    }

    private void Replicate(ReplicationOrder order)
    {
        _replication = new SimReplicationDriver(SimReplication.Of(world, vm)!, member);
        _replication.Execute(order.Step, answer => member.Post(this, new VmReplicated(order.Index, answer)));
    }

    private void LookSoon()
    {
        var life = member.Life;
        Later(TimeSpan.FromMilliseconds(1), () =>
        {
            if (life == member.Life) member.Supervisors.Look();
        });
    }

    private void Start(StartVm start)
    {
        _newest = null;
        var number = NextStart();
        var life = member.Life;
        world.Audit.StartOrdered(member, vm, start.Epoch, _order);
        world.Step(member, StepKind.Start, vm.Value, () => Prepare(start, number, life));
    }

    private void Prepare(StartVm start, long number, int life)
    {
        if (member.Hypervisor.IsMounting(vm)) Later(TimeSpan.Zero, () => AnswerMounting(start.Epoch, life));
        else if (!world.Storage.HasDrivers) Start(start, number, life);
        else member.Storage.Prepare(vm, world.Storage.DisksOf(start.Definition), refusal =>
        {
            if (refusal is null)
            {
                Start(start, number, life);
                return;
            }
            var isBlocked = refusal.IsTemporary || refusal.Elsewhere;
            if (isBlocked) world.Audit.Recovery.Blocked(vm);
            else world.Audit.Recovery.Failed(vm);
            Answer(life, new VmStarted(start.Epoch, false, 0, refusal.Because) { IsBlocked = isBlocked });
        });
    }

    private void Start(StartVm start, long number, int life)
    {
        var epoch = start.Epoch;
        // The process comes up whatever becomes of the agent meanwhile: the order outlives it (case 52).
        WhenUnlocked(world.StartTakes(), () =>
        {
            var alive = life == member.Life;
            if (alive && IsVoid(number)) { Answer(life, new VmStarted(epoch, false, 0, "a stop was given after this start")); return; }
            _machine.WaitForDisk.Remove(vm);
            if (start.Driver == "proxmox-lxc" && member.Hypervisor.ProcessOf(vm) is { } early && early.Epoch == epoch)
            {
                Answer(life, new VmStarted(epoch, true, early.Pid, "started after a wait"));
                return;
            }
            var runs = _machine.Processes.Exists(p => p.Vm == vm);
            if (!runs && world.Inventory.Destroyed.Contains(vm))
            {
                if (world.Inventory.MistakenFor(vm, member) is { } other) world.Audit.Commands.Touches(member, other, "starts");
                Answer(life, new VmStarted(epoch, false, 0, "its hypervisor no longer has it") { IsBlocked = true });
                return;
            }
            if (runs || _machine.Lacks(vm) || _machine.HangsAtStart.Contains(vm) || _machine.StorageStalls) world.Audit.Recovery.Failed(vm);
            if (runs) { Answer(life, new VmStarted(epoch, false, 0, $"{vm} runs already")); return; }
            if (_machine.Lacks(vm))
            {
                _machine.WaitForDisk.Add(vm);
                Answer(life, new VmStarted(epoch, false, 0, "disk is missing"));
                return;
            }
            if (_machine.StorageStalls)
            {
                Later(
                    SimSupervisors.Patience, () =>
                        Answer(life, new VmStarted(epoch, false, 0, "storage does not answer") { IsBlocked = true }));
                return;
            }
            if (Blocked(start) is { } blocked)
            {
                if (alive) world.Audit.Recovery.Blocked(vm);
                Answer(life, new VmStarted(epoch, false, 0, blocked) { IsBlocked = true });
                return;
            }
            var disks = start.Definition.Length > 0 ? world.Storage.DisksOf(start.Definition) : world.Storage.Configured(vm);
            var guest = new SimGuest { Disks = disks };
            if (IsLocked(start))
            {
                member.Hypervisor.Mount(vm, () => !IsLocked(start), () => _machine.Appear(vm, epoch, start.Definition, guest));
                AnswerMounting(epoch, life);
                return;
            }
            if (member.Hypervisor.Saved.Remove(vm, out var saved) && start.RestoresMemory) guest.Run = saved;
            var process = _machine.Appear(vm, epoch, start.Definition, guest);
            if (!_machine.HangsAtStart.Contains(vm)) { Answer(life, new VmStarted(epoch, true, process.Pid, "started")); return; }
            Later(SimSupervisors.Patience, () =>
            {
                if (!_machine.Unkillable.Contains(vm)) _machine.End(vm);
                Answer(life, new VmStarted(epoch, false, 0, "no answer by QMP: killed"));
            });
        });
    }

    private bool IsLocked(StartVm start) => world.Storage.Locked(start.Definition) is not null;

    private void AnswerMounting(Epoch epoch, int life) =>
        Answer(life, new VmStarted(epoch, false, 0, "its volumes are being mounted") { IsBlocked = true, GoesOn = true });

    private string? Blocked(StartVm start)
    {
        if (!world.Corosync.TakeQuorum(member)) return "its hypervisor has no quorum";
        if (SimReplication.IsElsewhere(world, vm, member)) return "its configuration is on another host";
        // Multi-mount protection makes a mount wait, where a lock makes QEMU fail.
        if (start.Driver == "proxmox-lxc") return null;
        return world.Storage.Locked(start.Definition) is { } disk ? $"another process holds the lock on {disk}" : null;
    }

    private void Stop(StopVm stop)
    {
        Void();
        var life = member.Life;
        world.Step(member, StepKind.Stop, vm.Value, () => Stop(stop, life));
    }

    private void Stop(StopVm stop, int life)
    {
        var grace = stop.Grace;
        if (!stop.MayKill && SlowProcess() is not null)
        {
            AwaitGuest(stop, life, (int)grace.TotalSeconds);
            return;
        }
        // A guest that hears the power button needs a second; a kill is quick.
        var runs = _machine.Processes.Exists(p => p.Vm == vm);
        var isKilled = runs && grace > TimeSpan.Zero && _machine.IgnoresButton.Contains(vm);
        var usualTime = grace > TimeSpan.Zero ? TimeSpan.FromSeconds(1) : TimeSpan.FromMilliseconds(20);
        WhenUnlocked(isKilled ? grace : usualTime, () =>
        {
            var process = _machine.Processes.Find(p => p.Vm == vm);
            if (_machine.Unkillable.Contains(vm) || _machine.StorageStalls)
            {
                Later(SimSupervisors.Patience, () => Answer(life, new VmStopped(false, "it was killed and does not end")));
                return;
            }
            if (life != member.Life) return;
            world.Audit.Stopped(_machine, vm);
            var wasKilled = isKilled && process is not null;
            if (wasKilled) world.Audit.Stops.KilledAfterGrace(member, vm);
            if (world.Inventory.MistakenFor(vm, member) is { IsRunning: true } other && other.Host == member)
                world.Audit.Commands.Touches(member, other, "stops");
            var moved = (process ?? _newest)?.Guest.HasMoved == true;
            _machine.End(vm);
            member.Storage.Release(vm);
            var wasMigrated = member.Hypervisor.WasMigrated(vm);
            Answer(life, new VmStopped(true, "stopped") { MayHaveMoved = moved, WasMigrated = wasMigrated, WasKilled = wasKilled });
        });
    }

    /// <summary>A stop that may not kill leaves the process running, unless that ends within so many seconds.</summary>
    private void AwaitGuest(StopVm stop, int life, int seconds) => Later(TimeSpan.FromSeconds(1), () =>
    {
        if (SlowProcess() is not { } process) Stop(stop, life);
        else if (seconds > 1) AwaitGuest(stop, life, seconds - 1);
        else Answer(life, new VmLeftRunning(process.Pid, process.Epoch));
    });

    /// <summary>The driver cannot tell a process that is stuck from a guest that is slow.</summary>
    private SimProcess? SlowProcess() =>
        _machine.IgnoresButton.Contains(vm) || _machine.Unkillable.Contains(vm) ? _machine.Processes.Find(p => p.Vm == vm) : null;

    /// <summary>A start by somebody else holds the VM's lock from its hook until its process exists.</summary>
    private void WhenUnlocked(TimeSpan delay, Action action) => Later(delay, () =>
    {
        if (member.Hypervisor.IsStarting(vm)) WhenUnlocked(TimeSpan.FromMilliseconds(100), action);
        else action();
    });

    private void Later(TimeSpan delay, Action action)
    {
        var boot = _machine.Boot;
        world.Time.After(delay, () => _machine.OnRunning(() => { if (_machine.Boot == boot) action(); }));
    }

    private void Answer(int life, VmMessage answer)
    {
        if (life != member.Life) return;
        member.Post(this, answer);
        if (life == member.Life) world.Stepped(member, answer is VmStarted ? StepKind.Start : StepKind.Stop, vm.Value);
    }
}
