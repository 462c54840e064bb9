using ActorHa.Core;
using ActorHa.Core.Wire;

namespace ActorHa.World;

/// <summary>A machine: power, boots, freezes, its clock, VM processes. The truth that the checks look at.</summary>
public sealed class SimMachine(WorldModel world, MemberName name, int slot)
{
    private readonly List<Action> _onWake = [];
    private int _boots;
    private int _pids;

    /// <summary>Its name.</summary>
    public MemberName Name => name;

    /// <summary>Blade slot; 0 = not in the chassis.</summary>
    public int Slot => slot;

    /// <summary>Its outlet, its cord and its firmware's setting.</summary>
    public SimPowerSupply Supply => field ??= new(world, this);

    /// <summary>Has power.</summary>
    public bool Powered { get; private set; }

    /// <summary>Hung: nothing runs, but it may wake.</summary>
    public bool Frozen { get; private set; }

    /// <summary>Hung, but its kernel lives: only the processes are stopped.</summary>
    public bool KernelLives { get; private set; }

    /// <summary>Its operating system has come up.</summary>
    public bool Booted { get; private set; }

    /// <summary>Processes run.</summary>
    public bool Runs => Powered && !Frozen;

    /// <summary>Boot id.</summary>
    public BootId Boot { get; private set; } = new("");

    /// <summary>The same as a heartbeat carries it.</summary>
    public Guid WireBoot { get; private set; }

    /// <summary>When it got its power.</summary>
    public Instant PoweredAt { get; private set; }

    /// <summary>When it lost its power last.</summary>
    public Instant DarkAt { get; private set; }

    /// <summary>When it hung last.</summary>
    public Instant FrozeAt { get; private set; } = new(long.MinValue / 2);

    /// <summary>When it woke last.</summary>
    public Instant WokeAt { get; private set; } = new(long.MinValue / 2);

    /// <summary>Whether a fence cut the power last.</summary>
    public bool CutByFence { get; private set; }

    /// <summary>Speed of its monotonic clock against the world's.</summary>
    public double ClockRate { get; set; } = 1;

    /// <summary>What its wall clock is wrong by.</summary>
    public TimeSpan WallError { get; set; }

    /// <summary>What it is known by.</summary>
    public SimHardware Hardware { get; } = new(slot);

    /// <summary>Time it needs to boot; null = the world's.</summary>
    public TimeSpan? BootTime { get; set; }

    /// <summary>Its monotonic clock.</summary>
    public Instant Now => ClockRate == 1 ? world.Time.Now : new Instant((long)(world.Time.Now.Ticks * ClockRate));

    /// <summary>VM processes.</summary>
    public List<SimProcess> Processes { get; } = [];

    /// <summary>VMs whose start fails here.</summary>
    public HashSet<VmName> CannotStart { get; } = [];

    /// <summary>The storage with all disks is not there, as this host sees it.</summary>
    public bool StorageMissing { get; set; }

    /// <summary>Its ZFS pool is not imported. The volumes keep their contents.</summary>
    public bool LacksPool { get; set; }

    /// <summary>VMs whose newest failure here was that their disk was missing: nobody has to start them once it is there.</summary>
    public HashSet<VmName> WaitForDisk { get; } = [];

    /// <summary>VMs whose process comes up and never answers: killed after a while.</summary>
    public HashSet<VmName> HangsAtStart { get; } = [];

    /// <summary>VMs whose process does not die (uninterruptible sleep).</summary>
    public HashSet<VmName> Unkillable { get; } = [];

    /// <summary>VMs whose guest does not shut down when it is asked to.</summary>
    public HashSet<VmName> IgnoresButton { get; } = [];

    /// <summary>Shared storage takes nothing here: searches, starts and flushes hang.</summary>
    public bool StorageStalls { get; set; }

    /// <summary>What a search for processes needs more than usual: what it found is old when it is told.</summary>
    public TimeSpan SearchLag { get; set; }

    /// <summary>The device of its first fence level does not answer.</summary>
    public bool BmcIsDead { get; set; }

    /// <summary>It is broken, or was taken away, so that nobody can power it on.</summary>
    public bool IsGone { get; set; }

    /// <summary>Whether a VM's disk is missing here.</summary>
    public bool Lacks(VmName vm) =>
        StorageMissing
        || CannotStart.Contains(vm)
        || world.Guests.DiskErrors.Contains(name)
        || (LacksPool && SimReplication.Of(world, vm) is not null);

    /// <summary>Plugs it in and boots it.</summary>
    public void PowerOn()
    {
        if (IsGone) return;
        Supply.Connect();
        if (Powered) return;
        (Powered, Frozen, CutByFence, Booted) = (true, false, false, false);
        _boots++;
        Hardware.Boot();
        PoweredAt = world.Time.Now;
        var boot = new BootId($"{slot:0000}{_boots:0000}-0000-4000-8000-000000000000");
        (Boot, WireBoot) = (boot, WireIds.Of(boot));
        world.Time.After(BootTime ?? world.BootTime, () =>
        {
            if (!Powered || Boot != boot) return;
            OnRunning(() =>
            {
                Booted = true;
                world.Member(name).StartAgent();
            });
        });
    }

    /// <summary>Everything of it is gone at once.</summary>
    public void PowerOff(bool fence)
    {
        if (!Powered) return;
        (Powered, Frozen, CutByFence, Booted, DarkAt) = (false, false, fence, false, world.Time.Now);
        foreach (var process in Processes.Where(p => p.Guest.IsExecuting)) world.Outages.Gone(process.Vm, withHost: true);
        foreach (var process in Processes) process.Guest.HasLostPower = true;
        foreach (var process in Processes) world.Storage.Abandon(this, process);
        Processes.Clear();
        _onWake.Clear();
        world.Member(name).Hypervisor.PowerLost();
        world.Member(name).Watchdog.PowerLost();
        world.Member(name).KillAgent();
    }

    /// <summary>Hangs it.</summary>
    /// <param name="kernelLives">Only its processes are stopped: what arrives is stamped when it arrives.</param>
    public void Freeze(bool kernelLives = true)
    {
        if (!Frozen) FrozeAt = world.Time.Now;
        (Frozen, KernelLives) = (Powered, kernelLives);
    }

    /// <summary>Puts it to sleep until it is thawed. Its watchdog stands still too.</summary>
    public void Suspend()
    {
        Freeze(kernelLives: false);
        world.Member(name).Watchdog.Sleep();
    }

    /// <summary>Wakes it: what was waiting happens now.</summary>
    public void Thaw()
    {
        if (!Frozen) return;
        (Frozen, WokeAt) = (false, world.Time.Now);
        world.Member(name).Watchdog.Wake();
        var waiting = _onWake.ToArray();
        _onWake.Clear();
        foreach (var action in waiting) action();
        world.Member(name).Wake();
    }

    /// <summary>Does something now, when the machine wakes, or never when its power goes before.</summary>
    public void OnRunning(Action action)
    {
        if (!Powered) return;
        if (Frozen) _onWake.Add(action);
        else action();
    }

    /// <summary>A VM process appears.</summary>
    public SimProcess Spawn(VmName vm, Epoch? epoch, bool byHand = false, string definition = "", DiskSet? disks = null)
    {
        var process = new SimProcess(vm, epoch, ++_pids, byHand || epoch is null, definition);
        process.Guest.Disks = disks ?? (definition.Length > 0 ? world.Storage.DisksOf(definition) : world.Storage.Configured(vm));
        Appears(process);
        return process;
    }

    /// <summary>People start a VM that the cluster does not have.</summary>
    public void SpawnByRight(VmName vm) => Appears(new SimProcess(vm, null, ++_pids, ByHand: false, ""));

    /// <summary>A task of the hypervisor creates a process: with the journal's grant, or past a hook that lets everything pass.</summary>
    internal SimProcess SpawnByHypervisor(VmName vm, bool isGranted, SimGuest guest, Epoch? epoch = null)
    {
        guest.Disks ??= world.Storage.Configured(vm);
        return Appears(new SimProcess(vm, epoch, ++_pids, ByHand: !isGranted, "") { Guest = guest, IsGranted = true });
    }

    /// <summary>Our driver creates a process with this guest.</summary>
    internal SimProcess Appear(VmName vm, Epoch epoch, string definition, SimGuest guest) =>
        Appears(new SimProcess(vm, epoch, ++_pids, ByHand: false, definition) { Guest = guest });

    /// <summary>A guest that does not run is resumed.</summary>
    internal void Resume(SimProcess process)
    {
        if (process.Guest.IsExecuting || Processes.Find(p => p.Pid == process.Pid) is not { } current) return;
        process.Guest.State = GuestState.Executing;
        world.Outages.Back(process.Vm);
        world.Audit.Executes(this, current);
    }

    private SimProcess Appears(SimProcess process)
    {
        Processes.Add(process);
        world.Member(name).Hypervisor.Appeared(process);
        process.Guest.StartedAt = world.Time.Now;
        process.Guest.Driver = world.DriverOf(process.Vm) is { Length: > 0 } driver ? driver : "libvirt";
        if (process.Guest.IsExecuting) world.Outages.Back(process.Vm);
        world.Audit.Spawned(this, process);
        return process;
    }

    /// <summary>ActorHa is not responsible for these processes from now on.</summary>
    public void Disown(Func<SimProcess, bool> so)
    {
        for (var i = 0; i < Processes.Count; i++)
            if (so(Processes[i])) Processes[i] = Processes[i] with { ByHand = true };
    }

    /// <summary>The cluster has adopted a process: it answers for it from now on.</summary>
    public void Own(int pid)
    {
        if (Processes.FindIndex(p => p.Pid == pid) is >= 0 and var at) Processes[at] = Processes[at] with { ByHand = false };
    }

    /// <summary>Whether that process is still there.</summary>
    public bool Has(SimProcess process) => Processes.Exists(p => p.Pid == process.Pid);

    /// <summary>The process of a VM is gone: it ended, or was killed.</summary>
    public void End(VmName vm)
    {
        if (Processes.Exists(p => p.Vm == vm && p.Guest.IsExecuting)) world.Outages.Gone(vm, withHost: false);
        Processes.RemoveAll(p => p.Vm == vm);
    }

    /// <summary>Everything that can be killed is, except these.</summary>
    public void EndAll(IEnumerable<VmName> spared)
    {
        foreach (var vm in Processes.Select(p => p.Vm).Except(spared).Where(vm => !Unkillable.Contains(vm)).ToList()) End(vm);
    }
}

/// <summary>A VM process.</summary>
/// <param name="Vm">Its VM.</param>
/// <param name="Epoch">The ownership that it is marked with; null = none.</param>
/// <param name="Pid">Its number.</param>
/// <param name="ByHand">
/// No act of ours: somebody started it past the cluster that has its VM, or a person has said that it does not run.
/// </param>
/// <param name="Definition">What it was started from; empty where somebody else did.</param>
public sealed record SimProcess(VmName Vm, Epoch? Epoch, int Pid, bool ByHand, string Definition)
{
    /// <summary>What changes while it runs.</summary>
    public SimGuest Guest { get; init; } = new();

    /// <summary>A task of the hypervisor has created it, behind the hook.</summary>
    public bool IsGranted { get; init; }

    /// <summary>People started it before the cluster had its VM.</summary>
    public bool ByRight => Epoch is null && !ByHand && !IsGranted;

    /// <summary>Whether it begins to write to a managed VM's disks at that moment. A migrated or resumed guest did so before.</summary>
    internal bool IsNewWriterAt(Instant now) => !Guest.CameByMigration && Guest.StartedAt == now && !ByRight;
}
