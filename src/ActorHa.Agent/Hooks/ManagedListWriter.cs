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
/// Keeps for the hypervisors' hooks what they must know while no agent runs: which VMs are managed, whose they are, and whether maintenance
/// lets everybody start them. It writes beside the mind, which waits for no disk.
/// </summary>
/// <param name="self">This host.</param>
/// <param name="readModel">What the mind knows.</param>
/// <param name="folders">Where it is kept.</param>
/// <param name="hooks">The hooks that this host may have.</param>
/// <param name="retry">Pause before what could not be written is tried again.</param>
public sealed class ManagedListWriter(
    MemberName self, ClusterReadModel readModel, HookFolders folders, IReadOnlyList<IHook> hooks, TimeSpan? retry = null)
{
    /// <summary>A cluster's file system may hang; who asks for this member's word has no time.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMilliseconds(200);

    private readonly TimeSpan _retry = retry ?? TimeSpan.FromSeconds(10);
    private readonly ManagedList _list = new(folders.List);
    private readonly Lock _looking = new();

    // Only the newest counts.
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

    /// <summary>Why the list is not what the cluster is; null when it is, or is just being written.</summary>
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

    /// <summary>What needs a person.</summary>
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
    /// Takes the mind's newest state, at each of its turns. What an agent reads of the past while it starts is older than the list.
    /// </summary>
    public void Turned()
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

    /// <summary>Null after a pause without one: a write may have failed, or somebody may have deleted the list.</summary>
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

    /// <summary>What this host says of its hooks.</summary>
    public HooksDto Say()
    {
        Task<IReadOnlyList<HookDto>> look;
        lock (_looking)
        {
            if (_look.IsCompletedSuccessfully) _found = _look.Result;
            // One that hangs is not asked again before it answers.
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
            // Most entries change nothing of it.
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
        Ids(name, vm).Select(id => new ManagedVm(DriverCapabilities.Of(vm.Driver).Hook, id, name.Value, "", self.Value));

    private static string OwnerOf(ClusterState state, VmName vm) => state.IsOwned(vm) ? state.Vm(vm).Owner!.Host.Value : "";

    /// <summary>By what the hypervisor knows a VM. A domain is the same one under any name, as long as it has its UUID.</summary>
    private static IEnumerable<string> Ids(VmName name, VmConfig vm)
    {
        if (ProxmoxKind.Of(vm.Driver) is not null) yield return vm.Definition;
        if (vm.Driver != "libvirt") yield break;
        yield return name.Value;
        if (LibvirtDomain.Read(vm.Definition, out _)?.Uuid is { } id) yield return $"{id}";
    }
}
