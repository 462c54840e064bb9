using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// What a host's hypervisor holds: its tasks, its hook and saved memory. It outlives the agent, and all but saved memory ends with the
/// host's power. The VM's driver says whose behaviour it has; the sources are in docs/proxmox.md and docs/libvirt.md.
/// </summary>
public sealed class SimHypervisor(WorldModel world, SimMember host)
{
    private static readonly TimeSpan HookRetry = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan HookWaits = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan HookTimeout = TimeSpan.FromSeconds(25);

    private readonly Dictionary<VmName, HypervisorTask?> _tasks = [];
    private readonly Dictionary<VmName, HypervisorTask> _endedBy = [];
    private readonly HashSet<VmName> _starting = [];
    private readonly HashSet<VmName> _mounting = [];
    private readonly Dictionary<VmName, SimGuest> _newest = [];

    /// <summary>Saved memory, with the <see cref="SimGuest.Run"/> that it belongs to.</summary>
    public Dictionary<VmName, long> Saved { get; } = [];

    /// <summary>Stopped VMs that somebody has migrated here offline.</summary>
    public HashSet<VmName> Defined { get; } = [];

    /// <summary>Whether any task is running.</summary>
    public bool IsBusy => _tasks.Count > 0;

    /// <summary>Its daemon is away for a moment: it can say nothing about a migration. Processes are found all the same.</summary>
    public bool IsRestarting { get; set; }

    /// <summary>Scans find the processes, but it does not say in time what has become of the VMs that have none.</summary>
    public bool AnswersLate { get; set; }

    /// <summary>Scans for processes get no answer in time.</summary>
    public bool ScansTimeOut { get; set; }

    private SimMachine Machine => host.Machine;

    /// <summary>The process of a VM on this host.</summary>
    public SimProcess? ProcessOf(VmName vm) => Machine.Processes.Find(p => p.Vm == vm);

    /// <summary>
    /// A person resumes a guest that the cluster shows as paused, because a task of theirs has failed or the journal was restored.
    /// </summary>
    public void ResumeWhatPeopleLeftPaused()
    {
        var s = world.Journal.State;
        foreach (var process in Machine.Processes.Where(p => p.Guest.State == GuestState.Paused).ToList())
            if ((process.Guest.IsLeftToPeople || process.Guest.IsOfLostEntries)
                && Responsibility.IsTheOwners(s, host.Name, process)
                && s.OperationOf(process.Vm) is null && !_tasks.ContainsKey(process.Vm))
                Machine.Resume(process);
    }

    /// <summary>The host has lost its power.</summary>
    internal void PowerLost()
    {
        _tasks.Clear();
        _endedBy.Clear();
        _starting.Clear();
        _mounting.Clear();
        _newest.Clear();
        world.Inventory.PowerLost(host);
    }

    /// <summary>A process has appeared on this host.</summary>
    internal void Appeared(SimProcess process) => _newest[process.Vm] = process.Guest;

    /// <summary>Whether a completed migration has ended the VM's last process here. Only libvirt says so, until the host reboots.</summary>
    internal bool WasMigrated(VmName vm) =>
        _newest.GetValueOrDefault(vm) is { HasMoved: true } && ProcessOf(vm) is null && world.DriverOf(vm) == "libvirt";

    /// <summary>
    /// Whether a start holds the VM's lock: from the hook's question until the process exists. Our own orders wait for it.
    /// </summary>
    internal bool IsStarting(VmName vm) => _starting.Contains(vm);

    /// <summary>Whether a task or a start works on the VM.</summary>
    public bool HasTask(VmName vm) => _tasks.ContainsKey(vm) || _starting.Contains(vm);

    /// <summary>Begins a task, unless the VM has one. Null is one that names nobody: our own, or Proxmox VE's cleanup.</summary>
    internal bool Lock(VmName vm, HypervisorTask? task) => Machine.Powered && _tasks.TryAdd(vm, task);

    /// <summary>The VM's task is over.</summary>
    internal void Unlock(VmName vm) => _tasks.Remove(vm);

    /// <summary>What a driver would report before a search.</summary>
    internal VmActivity ActivityOf(VmName vm)
    {
        var process = ProcessOf(vm);
        if (!world.Operations)
            return new()
            {
                WasMigrated = WasMigrated(vm),
                CameByMigration = process?.Guest.CameByMigration == true,
                IsInert = process?.Guest.AwaitsHandMigration == true,
            };
        if (process is null && AnswersLate) return new() { IsIncomplete = true, IsBusy = true };
        if (process is not null) _endedBy.Remove(vm);
        return new VmActivity
        {
            Task = _tasks.GetValueOrDefault(vm),
            IsBusy = HasTask(vm),
            IsStarting = IsMounting(vm),
            CopiedPercent = process?.Guest.Migration is { IsOurs: true, IsOver: false } migration ? migration.Percent : null,
            CameByMigration = process?.Guest.CameByMigration == true,
            IsInert = process?.Guest is { IsInert: true } or { AwaitsHandMigration: true },
            EndedBy = _endedBy.GetValueOrDefault(vm),
            WasMigrated = WasMigrated(vm),
        };
    }

    /// <summary>A task ends a process. Proxmox VE's hook leaves a note for an agent that is not running; libvirt's event is lost.</summary>
    internal void End(SimProcess process, HypervisorTask by)
    {
        if (!Machine.Has(process)) return;
        if (world.IsOnProxmox(process.Vm) && by.Id.Length > 0) _endedBy[process.Vm] = by;
        world.Audit.Counts.Departures++;
        // An agent that is down, or is about to be restarted, cannot tell this from a crash.
        if (host.Mind is null || host.MindStuck) world.Audit.Recovery.Failed(process.Vm);
        Machine.End(process.Vm);
        host.Supervisors.Ended(process, by);
    }

    /// <summary>A process ends for another reason.</summary>
    internal void Ended(VmName vm) => _endedBy.Remove(vm);

    /// <summary>Asks the hook, and creates the process if that lets it pass. The answer is null after a refusal.</summary>
    internal void Start(RequestStart request, Func<bool, SimProcess> create, Action<SimProcess?> then)
    {
        var vm = request.Vm;
        if (!Machine.Booted || ProcessOf(vm) is not null || world.Inventory.Destroyed.Contains(vm) || !_starting.Add(vm))
        {
            then(null);
            return;
        }
        void Done(SimProcess? process)
        {
            _starting.Remove(vm);
            then(process);
        }

        void Create(bool isGranted) => Step("start", world.StartTakes() * 10, () =>
            Done(ProcessOf(vm) is null && !Machine.Lacks(vm) && !Machine.StorageStalls ? create(isGranted) : null));

        var known = host.Mind is { HasRead: true } agent ? agent.State : null;
        var isUnguarded = known is not null && (known.Maintenance is not null || known.IsObserving || !known.Config.Vms.ContainsKey(vm));
        if (isUnguarded || !host.IsInstalled) Create(isGranted: false);
        else Ask(request, world.Time.Now, isGranted =>
        {
            // Observe mode may have begun while the hook waited. The start then passes without an entry, as people's own.
            if (isGranted) Create(isGranted: host.Mind?.State.IsObserving != true);
            else Done(null);
        });
    }

    /// <summary>Whether a container's unit is starting. It asks nobody, and goes on whatever becomes of the agent.</summary>
    internal bool IsMounting(VmName vm) => _mounting.Contains(vm);

    /// <summary>Starts a container's unit, which creates its init as soon as it can mount the volumes.</summary>
    internal void Mount(VmName vm, Func<bool> isReady, Action create)
    {
        _starting.Add(vm);
        _mounting.Add(vm);
        Later(TimeSpan.FromSeconds(1), () =>
        {
            _starting.Remove(vm);
            _mounting.Remove(vm);
            if (!isReady() || Machine.StorageStalls) Mount(vm, isReady, create);
            else if (Machine.Lacks(vm)) world.Audit.Recovery.Failed(vm);
            else if (ProcessOf(vm) is null && !world.Inventory.Destroyed.Contains(vm)) create();
        });
    }

    /// <summary>One step of a task, after a time. It never happens if the host loses its power.</summary>
    internal void Step(string name, TimeSpan after, Action action) => Later(after, () =>
    {
        var boot = Machine.Boot;
        world.OnStep?.Invoke(host, StepKind.Task, true, name);
        Machine.OnRunning(() =>
        {
            if (Machine.Boot != boot) return;
            action();
            world.Stepped(host, StepKind.Task, name);
        });
    });

    /// <summary>Does something later, in this boot.</summary>
    internal void Later(TimeSpan after, Action action)
    {
        var boot = Machine.Boot;
        world.Time.After(after, () => Machine.OnRunning(() =>
        {
            if (Machine.Boot == boot) action();
        }));
    }

    private void Ask(RequestStart request, Instant began, Action<bool> then)
    {
        if (host.Mind is null)
        {
            world.Say(host.Name.Value, $"its hook refuses {request.Vm}: the agent does not answer");
            then(false);
            return;
        }
        var isAnswered = false;
        void Answer(AnswerCommand? answer)
        {
            if (isAnswered) return;
            isAnswered = true;
            if (answer is { IsTemporary: true } && world.Time.Now - began < HookWaits) Later(HookRetry, () => Ask(request, began, then));
            else
            {
                if (answer is { Accepted: false }) world.Say(host.Name.Value, $"its hook refuses {request.Vm}: {answer.Because}");
                then(answer?.Accepted == true);
            }
        }

        Later(HookTimeout, () => Answer(null));
        host.Ask(request, Answer);
    }
}
