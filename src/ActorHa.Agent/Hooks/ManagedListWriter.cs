using System.Threading.Channels;
using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Hooks;

/// <summary>Where a host keeps what its hypervisors' hooks read.</summary>
/// <param name="List">The list of managed VMs, on a disk.</param>
/// <param name="Permits">Permits to start, in memory.</param>
public sealed record HookFolders(string List, string Permits);

/// <summary>
/// Writes the files that hooks need even while no agent runs: which VMs are managed, which host owns each, and whether maintenance lets
/// anybody start them. It runs in the background, so that the decision loop never waits for a disk.
/// </summary>
/// <param name="self">This host.</param>
/// <param name="readModel">The decision loop's published state.</param>
/// <param name="folders">The folders of the files.</param>
/// <param name="hooks">The hooks that this host may have.</param>
/// <param name="retry">The pause before a failed write is retried.</param>
public sealed class ManagedListWriter(
    MemberName self, ClusterReadModel readModel, HookFolders folders, IReadOnlyList<IHook> hooks, TimeSpan? retry = null)
{
    /// <summary>How long a status report waits for the state of the hooks, whose cluster file system may hang.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMilliseconds(200);

    private readonly TimeSpan _retry = retry ?? TimeSpan.FromSeconds(10);
    private readonly ManagedVmList _list = new(folders.List);
    private readonly Lock _looking = new();

    // Holds the newest state that is still to be written.
    private readonly Channel<ClusterState> _states = Channel.CreateBounded<ClusterState>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    private volatile ClusterState? _seen;
    private volatile ClusterState? _kept;
    private volatile bool _isCurrent;
    private ClusterConfig? _config;
    private IReadOnlyList<ManagedVm> _known = [];
    private IReadOnlyList<ManagedVm>? _written;
    private Task<IReadOnlyList<HookDto>> _look = Task.FromResult<IReadOnlyList<HookDto>>([]);
    private IReadOnlyList<HookDto> _found = [];

    /// <summary>Why the last write failed; null if it succeeded.</summary>
    public string? Fault { get; private set; }

    /// <summary>The list has the VMs of the newest configuration, and a majority has just confirmed that it is the newest.</summary>
    public bool IsFresh => _isCurrent
        && _kept is { } kept
        && _seen is { } seen
        && ReferenceEquals(kept.Config, seen.Config)
        && kept.IsObserving == seen.IsObserving;

    /// <summary>The configuration whose VMs are in the list; 0 while it is not fresh, and in observe mode, where it is empty.</summary>
    public long ConfigNumber => IsFresh && _kept is { IsObserving: false } kept ? kept.ConfigNumber : 0;

    /// <summary>Says <see cref="HookDto.Due"/>.</summary>
    public Func<HookState, bool> IsDue { get; set; } = _ => false;

    /// <summary>An alarm if the list cannot be written.</summary>
    public IEnumerable<AlarmDto> Alarms
    {
        get
        {
            const string list = "the list of managed VMs, which the hypervisors' hooks read,";
            if (Fault is { } why)
                yield return AlarmKind.StateNotKept.Raise($"{list} cannot be written to this member's disk: {why}", "list of managed VMs");
        }
    }

    /// <summary>
    /// Queues the newest state after each run of the decision loop. A starting agent's replayed states are older than the list, and are
    /// ignored.
    /// </summary>
    public void OnLoopRan()
    {
        // A journal that is empty or cannot be read on says nothing about which VMs are managed.
        if (readModel.Now is not { View.Quorate: true, ReadOnly: null, State: { ConfigNumber: > 0 } state })
        {
            _isCurrent = false;
            return;
        }

        var isNew = !ReferenceEquals(state, _seen);
        _seen = state;
        _isCurrent = true;
        if (isNew) _states.Writer.TryWrite(state);
    }

    /// <summary>Writes until it is told to stop.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            var state = _seen ?? await _states.Reader.ReadAsync(stop);
            while (true)
            {
                if (!ReferenceEquals(state, _kept) || !_list.Exists) Write(state);
                state = await NewerAsync(stop) ?? state;
            }
        }
        catch (OperationCanceledException)
        {
            // The agent stops; the list stays.
        }
    }

    /// <summary>Waits for a new state. Returns null after a pause, so that a failed write or a deleted list is repaired.</summary>
    private async Task<ClusterState?> NewerAsync(CancellationToken stop)
    {
        using var pause = CancellationTokenSource.CreateLinkedTokenSource(stop);
        pause.CancelAfter(_retry);
        try
        {
            return await _states.Reader.ReadAsync(pause.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>The state of this host's hooks, for its status report.</summary>
    public HooksDto Report()
    {
        Task<IReadOnlyList<HookDto>> look;
        lock (_looking)
        {
            if (_look.IsCompletedSuccessfully) _found = _look.Result;
            // No second check starts while one hangs.
            if (_look.IsCompleted) _look = Task.Run(Look);
            look = _look;
        }

        if (Task.WaitAny([look], TimeLimit) == 0 && look.IsCompletedSuccessfully) _found = look.Result;
        return new HooksDto(folders.List, folders.Permits, Fault, _found);
    }

    private IReadOnlyList<HookDto> Look()
    {
        var found = new List<HookDto>();
        foreach (var hook in hooks.Where(h => h.IsHere))
        {
            try
            {
                var state = hook.Look(folders.List);
                found.Add(new HookDto(hook.Driver, state.IsInstalled, state.IsOn, state.Vms, state.Detail)
                {
                    Obstacle = state.Obstacle,
                    Due = IsDue(state),
                    Storage = state.Storage,
                });
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                found.Add(new HookDto(hook.Driver, false, false, 0, e.Message));
            }
        }

        return found;
    }

    private void Write(ClusterState state)
    {
        try
        {
            if (!_list.Exists) (_kept, _written) = (null, null);
            var managed = Managed(state).ToList();
            // Most journal entries do not change the list.
            if (_written is null || !managed.SequenceEqual(_written))
                _written = _list.Write(managed, vm => !state.IsOwned(new VmName(vm))) ? managed : null;
            if (state.Maintenance is { } m) StartPermits.AllowAll(folders.Permits, readModel.EndOf(m, DateTimeOffset.UtcNow));
            else StartPermits.AllowNoMore(folders.Permits);
            StartPermits.TrustList(folders.Permits);
            (Fault, _kept) = (null, state);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            (Fault, _kept, _written) = (e.Message, null, null);
        }
    }

    private IEnumerable<ManagedVm> Managed(ClusterState state)
    {
        // A hook lets every VM start that is not on the list.
        if (state.IsObserving) return [];
        if (!ReferenceEquals(state.Config, _config))
        {
            _known = [.. state.Config.Vms.SelectMany(vm => Known(vm.Key, vm.Value))];
            _config = state.Config;
        }

        return _known.Select(vm => vm with { Owner = OwnerOf(state, new(vm.Vm)), Identity = VmIdentity.Of(state, new(vm.Vm)) });
    }

    private IEnumerable<ManagedVm> Known(VmName name, VmConfig vm) =>
        Ids(name, vm).Select(id => new ManagedVm(DriverCapabilities.Of(vm.Driver).Hook, id, name.Value, "", self.Value)
        {
            Disks = vm.Driver == "libvirt" ? VmDisks.Of(name, vm) : DiskSet.Empty,
        });

    private static string OwnerOf(ClusterState state, VmName vm) => state.IsOwned(vm) ? state.Vm(vm).Owner!.Host.Value : "";

    /// <summary>The IDs under which the hypervisor knows a VM. A libvirt domain is also recognised by its UUID, under any name.</summary>
    private static IEnumerable<string> Ids(VmName name, VmConfig vm)
    {
        if (ProxmoxGuestKind.Of(vm.Driver) is not null) yield return vm.Definition;
        if (vm.Driver != "libvirt") yield break;
        yield return name.Value;
        if (LibvirtDomain.Read(vm.Definition, out _)?.Uuid is { } id) yield return $"{id}";
    }
}
