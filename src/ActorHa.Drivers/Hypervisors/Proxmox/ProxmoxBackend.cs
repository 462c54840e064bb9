using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Proxmox.Replication;
using ActorHa.Drivers.Storage;
using ActorHa.Hooks;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// The base class of the backends for Proxmox VE's VMs and containers. Guests are known by their IDs, and their configurations stay with
/// Proxmox. <c>qm</c> or <c>pct</c> starts them and asks them to shut down. Finding and killing them needs none of that.
/// This class starts guests and waits until a stopped one cannot return. It passes the other work on to its parts.
/// </summary>
internal abstract class ProxmoxBackend : IProxmoxGuests, IAsyncDisposable
{
    internal static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>How long a VM counts as running here after a scan has found it. Scans come every few seconds.</summary>
    private static readonly TimeSpan SeenRunningFor = TimeSpan.FromSeconds(12);

    private readonly StartPermitFiles _permits;
    private readonly ProxmoxNodeInventory _inventory;
    private readonly ProxmoxGuestResources _resources;

    /// <summary>When each guest that ActorHa has started was last seen running here.</summary>
    private readonly ConcurrentDictionary<string, long> _here = new();

    // Begin sets these.
    private DelegatedStart _starts = null!;
    private IVmProcessMonitor _processes = null!;

    protected ProxmoxBackend(HypervisorOptions options, ProxmoxGuestKind kind, QDeviceControl device, string[] migrationOptions)
    {
        Pve = new(options, kind, device, this);
        Operations = new(Pve, this);
        Migrations = new(Pve, migrationOptions);
        var replicator = new ProxmoxReplicator(Pve, this, Migrations);
        (Replication, Holds) = (replicator, replicator);
        QuorumDevice = new ProxmoxQuorumDevice(Pve.Quorum);
        _permits = new(options.Qemu.RuntimeDirectory);
        _inventory = new(Pve.Files, Pve.Copies, Pve.Self);
        _resources = new(Pve);
    }

    public string Driver => Pve.Files.Kind.Driver;

    public IReplicatesDisks Replication { get; }

    /// <inheritdoc/>
    public IHoldsDisks Holds { get; }

    public IHasQuorumDevice QuorumDevice { get; }

    protected ProxmoxContext Pve { get; }

    protected ProxmoxOperations Operations { get; }

    protected ProxmoxMigrations Migrations { get; }

    /// <summary>How long one start may take.</summary>
    protected virtual TimeSpan StartTimeout => Pve.Options.StartTimeout;

    /// <summary>See <see cref="DelegatedStart.SparesOtherStarts"/>.</summary>
    protected virtual bool StartsGuestsUnasked => false;

    public virtual void Begin(IVmProcessMonitor processes)
    {
        _processes = processes;
        _starts = new DelegatedStart(processes, StartTimeout) { SparesOtherStarts = StartsGuestsUnasked };
    }

    public void Know(ManagedGuests managed)
    {
        Pve.Ids.KnowIdentities(managed.Identities);
        Pve.Ids.Know(managed.Definitions);
    }

    public void Confirm(bool isCurrent)
    {
        Pve.Ids.Confirm(isCurrent);
        Pve.Hosts.IsCurrent = isCurrent;
    }

    public void KnowHosts(IReadOnlyDictionary<MemberName, bool> hosts) => Pve.Hosts.Know(hosts);

    public virtual async Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancelStart)
    {
        StartRefusal? refusal = null;
        string? CallProxmox()
        {
            refusal = Start(order, cancelStart);
            return refusal?.Why;
        }

        var answer = await _starts.RunAsync(order, CallProxmox, cancelStart);
        if (answer.Started || refusal is not { } why) return answer;
        return answer with { IsBlocked = answer.IsBlocked || why.IsBlocked, MayHaveMoved = why.MayHaveMoved };
    }

    protected virtual StartRefusal? Start(StartOrder order, CancellationToken cancelStart)
    {
        var id = order.Definition;
        if (!id.All(char.IsAsciiDigit)) return new StartRefusal($"'{id}' is not a VM ID");
        if (Pve.Starter.WhyOther(id, Pve.Files.Find(id)) is { } other) return other;
        using var permit = _permits.Issue(ProxmoxContext.Hook, id, order.Epoch);
        // Revoke the permit on cancellation, so that the hook refuses a hung start if that ever continues.
        using var revoked = cancelStart.Register(permit.Dispose);
        CancelReboot(id);
        AwaitCleanupAsync(id, CancellationToken.None).GetAwaiter().GetResult();
        var request = new ProxmoxStartRequest(id, order.ClearHosts, words => Run(order, ["start", id, .. words]), cancelStart);
        var why = Pve.Starter.Start(request with { RestoresMemory = order.RestoresMemory });
        if (why is null) _here[id] = Stopwatch.GetTimestamp();
        return why;
    }

    protected virtual string? Run(StartOrder order, string[] words)
    {
        var epoch = order.Epoch.Number.ToString(CultureInfo.InvariantCulture);
        string[] environment =
        [
            $"{ProxmoxProcessIdentifier.EpochVariable}={epoch}",
            $"{ProxmoxProcessIdentifier.VmVariable}={order.Vm}",
            $"{HookScript.ReasonVariable}={order.Reason}",
        ];
        Pve.Stops.Clear(order.Definition);
        var why = Pve.Commands.Start(order.Definition, words, environment);
        if (why is not null && IsRunning(order.Definition)) Pve.Memory.Outdate(order.Definition);
        return why;
    }

    public virtual async Task<string?> SettleAsync(VmName vm, CancellationToken cancel)
    {
        foreach (var id in Pve.Ids.IdsOf(vm))
            if (await SettleAsync(vm, id, cancel) is { } open) return open;
        return null;
    }

    private async Task<string?> SettleAsync(VmName vm, string id, CancellationToken cancel)
    {
        _here.TryRemove(id, out _);
        Pve.Relocator.Forget(id);
        if (await _starts.WhyOpenAsync(vm, Pve.Options.CallTimeout) is { } open) return open;
        var file = IsOthers(id) ? null : await Pve.Configs.TryReadAsync(id, cancel);
        // The guest is not ours to stop: a person has started it since it left the cluster, or another guest has its ID.
        if ((IsOthers(id) || Pve.Ids.IsOther(id)) && await _processes.FindAsync(vm, cancel) is null)
        {
            Pve.Ids.Settled(id);
            return null;
        }

        if (file?.Node == Pve.Self) await AwaitCleanupAsync(id, cancel);
        if (await WhyBusyAsync(id, file, cancel) is { } busy) return busy;
        // A start may have created the VM's process just before it finished.
        if (await _processes.FindAsync(vm, cancel) is { } late) return $"an earlier start has just taken effect: pid {late.Process.Pid}";
        if (Pve.Relocator.IsMoving(id)) return "its configuration is just being moved here";
        if (await WhyLeftAsync(id, file, cancel) is { } left) return left;
        if (file?.Node == Pve.Self) await RemoveStaleLockAsync(id, file, cancel);
        Pve.Ids.Settled(id);
        return null;
    }

    /// <summary>
    /// Waits for all of Proxmox's tasks on the VM, and names one that remains. A rollback, a reboot or a backup may start the VM again, and
    /// a late shutdown request would end its next run.
    /// </summary>
    private async Task<string?> WhyBusyAsync(string id, VmFile? file, CancellationToken cancel)
    {
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(PollInterval, cancel))
        {
            CancelReboot(id);
            if (await Pve.Tasks.WorkerAsync(id, file, cancel) is not { } work) return null;
            if (Stopwatch.GetElapsedTime(began) > Pve.Options.CallTimeout) return $"a task of Proxmox may still start it: {work}";
        }
    }

    /// <summary>Only this host can see that a lock has no worker. The next host would wait for one that does not exist.</summary>
    private async Task RemoveStaleLockAsync(string id, VmFile file, CancellationToken cancel)
    {
        // A migration's task may run on the other node, and a hibernated VM keeps its lock until it starts.
        if (file.Lock is null or "migrate" or "suspended") return;
        if (await Pve.Configs.TryReadAsync(id, cancel) is not { } now || now.Lock != file.Lock) return;
        await Task.Factory.StartNew(
            () => Pve.Locks.Remove(id, now, Pve.Self), cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private bool IsOthers(string id) => IsRunning(id) && PidOf(id) is { } pid && Pve.Ids.VmOf(id, pid) is null;

    /// <summary>
    /// Notes that a VM runs here, but only if ActorHa started it. A VM that Proxmox migrates has two processes, and Proxmox moves its
    /// configuration.
    /// </summary>
    public virtual void OnScanned(VmProcess process)
    {
        if (process.Id is not { } id) return;
        if (process.Epoch is not null) _here[id] = Stopwatch.GetTimestamp();
    }

    public bool RunsHere(string id) =>
        _here.TryGetValue(id, out var seen) && Stopwatch.GetElapsedTime(seen) < SeenRunningFor && IsRunning(id);

    public virtual IReadOnlyList<HostGuest> ListGuests() => _inventory.List();

    /// <summary>Proxmox gives a destroyed VM's ID to the next new one, so the identity must match too.</summary>
    public VmName? VmOf(HostGuest guest) =>
        Pve.Ids.Managed.TryGetValue(guest.Id, out var vm) && !Pve.Ids.IsOther(guest.Id, guest.Identity) ? vm : null;

    /// <summary>
    /// A process that ActorHa has started is always the VM's, even if that start has applied a pending change of its UUID.
    /// </summary>
    public bool IsOtherGuest(VmProcess process) => process is { Epoch: null, Id: { } id } && Pve.Ids.IsOther(id, process.Identity);

    public bool IsOtherGuest(VmName vm, HookCall hook) =>
        Pve.Ids.Managed.FirstOrDefault(managed => managed.Value == vm).Key is { } id && Pve.Ids.IsOther(id, Pve.Files.Find(id));

    public Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel) =>
        Pve.Describer.AskAsync(Pve.Options.CallTimeout, cancel);

    public Task<IReadOnlyList<VmDescription>> InspectAsync(CancellationToken cancel) =>
        Pve.Describer.InspectAsync(Pve.Options.CallTimeout, cancel);

    /// <summary>Which VMs had onboot is noted in the cluster's file system, where each node finds it.</summary>
    public async Task<string?> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel) =>
        await Pve.Describer.GiveBackAsync(Pve.Options.CallTimeout, cancel) is { Count: > 0 } left
            ? $"the onboot or tag of VM {string.Join(", ", left)} is not restored yet; the agent's log says why"
            : null;

    public Task<IReadOnlyDictionary<VmName, VmActivity>> ActivitiesAsync(TimeSpan readTimeout) => Operations.ActivitiesAsync(readTimeout);

    public RequestStart Identify(VmName vm, HookCall hook) => Operations.Identify(vm, hook);

    public string? RunningBackup() => Pve.Tasks.RunningBackup();

    public Task<MigrationExit> DepartureAsync(VmProcess process) => Migrations.DepartureAsync(process);

    public IEnumerable<string> DiskPaths(VmName vm, VmConfig config) => _resources.DiskPaths(vm, config);

    public virtual VmStorageParts StorageOf(VmName vm, string definition) => _resources.StorageOf(vm, definition);

    public string Lacks(VmName vm, string definition) => _resources.Lacks(vm, definition);

    public IEnumerable<string> UncheckedNeedsOf(VmName vm, string definition) =>
        Pve.Files.Find(definition) is { } file ? UncheckedNeeds.Of(file) : [];

    public string StartConditions(VmName vm, string definition) => Pve.Hardware.StartConditions(definition);

    public string? WhyNoStart(VmName vm, string definition) => _resources.WhyNoStart(vm, definition);

    public abstract int? PidOf(string id);

    public abstract bool IsRunning(string id);

    public abstract bool RunsByOurStart(string id);

    public virtual string? TroubleOf(string id) => null;

    public abstract bool HasRebootRequest(string id);

    public abstract Task<VmActivity> CompleteAsync(string id, VmActivity activity, List<ProxmoxTaskProcess> work, TimeSpan readTimeout);

    /// <summary>Withdraws Proxmox's pending request to start the guest again.</summary>
    protected abstract void CancelReboot(string id);

    /// <summary>Describes the remains of a guest whose main process has exited; null if there are none.</summary>
    /// <param name="id">The guest's ID.</param>
    /// <param name="file">The guest's configuration; null if that cannot be read.</param>
    /// <param name="cancel">Ends the waiting.</param>
    protected abstract Task<string?> WhyLeftAsync(string id, VmFile? file, CancellationToken cancel);

    /// <summary>Waits briefly for what Proxmox does after a guest's end.</summary>
    protected abstract Task AwaitCleanupAsync(string id, CancellationToken cancel);

    /// <summary>Stops the background work. Proxmox's running programs continue.</summary>
    public virtual ValueTask DisposeAsync()
    {
        Pve.Dispose();
        return ValueTask.CompletedTask;
    }
}
