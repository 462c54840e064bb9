using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Describes the managed VMs from their Proxmox configurations. It also corrects what ActorHa is responsible for: which node has each
/// configuration, the tag, and that no node starts a VM at boot.
/// </summary>
internal sealed class ProxmoxVmDescriber
{
    private readonly ProxmoxClusterFiles _files;
    private readonly ProxmoxVmIdMap _numbers;
    private readonly HostFenceStates _hosts;
    private readonly ProxmoxQuorumControl _quorum;
    private readonly MemberName _self;
    private readonly ProxmoxVmStarter _starts;
    private readonly VmConfigRelocator _relocator;
    private readonly OnbootOverride _onboot;
    private readonly Func<string, bool> _runsHere;
    private readonly Func<string, bool> _isRunning;
    private readonly SavedMemoryGuard _memory;

    /// <summary>VMs whose configuration was seen on another node, and that have not run here since.</summary>
    private readonly HashSet<string> _wereElsewhere = [];
    private readonly SingleFlightWorker<IReadOnlyList<VmDescription>> _look;
    private readonly SingleFlightWorker<IReadOnlyList<VmDescription>> _inspection;
    private readonly SingleFlightWorker<List<string>> _taken;
    private volatile bool _hadQuorum, _wasCurrent;

    /// <summary>Cached descriptions of guests that need no correction, with their inputs. Reading a file costs a FUSE call.</summary>
    private readonly Dictionary<string, (object Inputs, VmDescription Description, VmFile File)> _settled = [];
    private object? _sharedInputs;

    internal ProxmoxVmDescriber(
        ProxmoxClusterFiles files,
        ProxmoxVmIdMap numbers,
        HostFenceStates hosts,
        ProxmoxQuorumControl quorum,
        MemberName self,
        ProxmoxVmStarter starts,
        VmConfigRelocator relocator,
        OnbootOverride onboot,
        Func<string, bool> runsHere,
        Func<string, bool> isRunning,
        SavedMemoryGuard memory)
    {
        (_files, _numbers, _self, _starts, _relocator, _onboot, _runsHere) = (files, numbers, self, starts, relocator, onboot, runsHere);
        (_hosts, _quorum, _isRunning, _memory) = (hosts, quorum, isRunning, memory);
        _look = new SingleFlightWorker<IReadOnlyList<VmDescription>>(Look);
        _inspection = new SingleFlightWorker<IReadOnlyList<VmDescription>>(Inspect);
        _taken = new SingleFlightWorker<List<string>>(
            () => [.. _onboot.Taken.Union(ManagedGuestTag.Noted(_files)).Where(id => _files.Find(id)?.Node == _self)]);
    }

    /// <summary>Whether the process under a number is one that ActorHa has started.</summary>
    internal required Func<string, bool> RunsByOurStart { get; init; }

    /// <summary>Describes a problem with a guest's processes on this host; null if there is none.</summary>
    internal required Func<string, string?> TroubleOf { get; init; }

    /// <summary>Keeps the tag of managed VMs.</summary>
    internal required ManagedGuestTag Tag { get; init; }

    /// <summary>Finds the guests that have got that tag with a managed VM's backup.</summary>
    internal required ProxmoxCopies Copies { get; init; }

    /// <summary>Whether the last look found the cluster's files up to date, and there still is quorum.</summary>
    internal bool AreFilesCurrent => _wasCurrent && _files.HasQuorum;

    /// <summary>Describes and corrects the VMs on a separate thread, because the file system may block.</summary>
    /// <exception cref="TimeoutException">The file system is blocked.</exception>
    /// <exception cref="IOException">Nothing can be read.</exception>
    internal Task<IReadOnlyList<VmDescription>> AskAsync(TimeSpan timeout, CancellationToken cancel) =>
        _look.RunAsync().WaitAsync(timeout, cancel);

    /// <summary>Describes the VMs without changing anything.</summary>
    internal Task<IReadOnlyList<VmDescription>> InspectAsync(TimeSpan timeout, CancellationToken cancel) =>
        _inspection.RunAsync().WaitAsync(timeout, cancel);

    /// <summary>Looks, and returns the VMs of this node whose onboot or tag is not restored yet.</summary>
    internal async Task<List<string>> GiveBackAsync(TimeSpan timeout, CancellationToken cancel)
    {
        await AskAsync(timeout, cancel);
        return await _taken.RunAsync().WaitAsync(timeout, cancel);
    }

    private List<VmDescription> Inspect()
    {
        var isCurrent = IsCurrent();
        return [.. _numbers.Managed.Select(vm => Inspect(vm.Key, vm.Value, isCurrent))];
    }

    private VmDescription Inspect(string id, VmName vm, bool isCurrent)
    {
        var file = _files.Find(id);
        if (file is null || IsOther(id, file)) return Absent(id, vm, file, isCurrent) with { IsUnderOtherHa = false };
        var isUnderHa = _files.IsUnderOwnHa(id);
        // While the cluster observes, Proxmox's HA is expected.
        return Present(id, vm, file, isUnderHa ? null : _starts.WhyNever(id, file), isCurrent) with { IsUnderOtherHa = isUnderHa };
    }

    /// <summary>A node that comes back shows old files for a moment after it has quorum, so the last look must have had it too.</summary>
    private bool IsCurrent()
    {
        var (had, has) = (_hadQuorum, _files.HasOwnNode && _files.HasQuorum);
        _hadQuorum = has;
        return _wasCurrent = had && has;
    }

    /// <summary>A guest that ActorHa has started is not given up while it runs.</summary>
    private bool IsOther(string id, VmFile file) => _numbers.IsOther(id, file) && !RunsByOurStart(id);

    /// <summary>
    /// Describes a VM that has no configuration, or whose ID another guest has. That guest's disks and memory are not reported.
    /// </summary>
    private static VmDescription Absent(string id, VmName vm, VmFile? other, bool isCurrent) =>
        new(vm, 0, null, other is null ? $"Proxmox has no configuration of VM {id}" : "")
        {
            Identity = isCurrent ? other?.Identity : null,
            IsMissing = isCurrent && other is null,
        };

    private VmDescription Present(string id, VmName vm, VmFile file, string? trouble, bool isCurrent)
    {
        var isChanged = _numbers.IsOther(id, file);
        if (isChanged) trouble = $"VM {id} has another {file.Kind.KnownBy}, so ActorHa will not start it again: change it back";
        var name = file.Value(file.Kind.NameKey) ?? vm.Value;
        return new VmDescription(vm, file.MemoryMb, file.Node, trouble ?? TroubleOf(id) ?? "")
        {
            Identity = isCurrent && !isChanged ? _numbers.IdentityOf(id, file) : null,
            Alias = name.Equals(vm.Value, StringComparison.OrdinalIgnoreCase) ? null : PlainText.Short(name),
            ShutdownTime = ProxmoxShutdownTime.Of(file.Value("startup")),
            Undone = _onboot.Undone.Of(vm),
            Disks = ProxmoxDisks.Exclusive(file),
            SharedDisks = ProxmoxDisks.MarkedShared(file),
            LocalDisk = ProxmoxDisks.WhyLocal(id, file, _files),
        };
    }

    private List<VmDescription> Look()
    {
        var managed = _numbers.Managed;
        // On a host without Proxmox there is nothing to look at, and nothing to say.
        if (managed.Count == 0 && !Directory.Exists(_files.OnbootNotes) && !Directory.Exists(_files.TagNotes)) return [];
        var isCurrent = IsCurrent();
        var (started, listed) = (_files.StartTime(), _files.Listed());
        var needsOthersOff = managed.Count > 0 && _files.HasOwnNode && _quorum.NeedsOthersOff();
        // The dictionary of managed VMs is a new instance after each journal entry, so each entry clears the cache.
        var sharedInputs =
            (managed, isCurrent, started, _files.Text("storage.cfg"), _files.Text("replication.cfg"), _files.Text("ha/resources.cfg"));
        if (!sharedInputs.Equals(_sharedInputs)) _settled.Clear();
        _sharedInputs = sharedInputs;
        var descriptions =
            managed.Select(vm => Describe(vm.Key, vm.Value, listed, isCurrent) with { NeedsOthersOff = needsOthersOff }).ToList();
        if (managed.Count > 0) _quorum.WarnOfTwoVotes();
        _onboot.GiveBack(id => listed.GetValueOrDefault(id).Node == _self);
        if (isCurrent) Tag.Follow(listed.Where(vm => vm.Value.Node == _self).Select(vm => vm.Key), Changeable);
        if (isCurrent) Tag.RemoveFrom(Copies.On(_self).Keys, Changeable);
        return descriptions;

        VmFile? Changeable(string id) =>
            (_settled.GetValueOrDefault(id).File ?? _files.Find(id, _self)) is { Lock: null } file && file.Node == _self ? file : null;
    }

    private VmDescription Describe(
        string id, VmName vm, IReadOnlyDictionary<string, (MemberName Node, string Version)> listed, bool isCurrent)
    {
        if (!listed.TryGetValue(id, out var entry)) return Absent(id, vm, null, isCurrent);
        var inputs = (entry, IsRunning: entry.Node == _self ? _isRunning(id) : _runsHere(id), TroubleOf(id), _numbers.IsManaged(id));
        if (_settled.TryGetValue(id, out var known) && inputs.Equals(known.Inputs)) return known.Description;
        _settled.Remove(id);
        var file = _files.Find(id, entry.Node);
        if (file is null || IsOther(id, file)) return Absent(id, vm, file, isCurrent);
        var description = Describe(id, vm, file, isCurrent);
        var isAtRest = isCurrent && entry.Version.Length > 0 && file.Node == entry.Node && (file.Node == _self || !inputs.IsRunning);
        if (isAtRest && description.Trouble.Length == 0 && file is { Lock: null, HasSavedMemory: false }
            && file.HasTag(ManagedGuestTag.Name))
            _settled[id] = (inputs, description, file);
        return description;
    }

    private VmDescription Describe(string id, VmName vm, VmFile file, bool isCurrent)
    {
        var misplaced = Follow(id, file);
        var trouble = _starts.WhyNever(id, file) ?? misplaced;
        // Neither a locked VM nor a node without quorum takes a change. It is made at a later look.
        var isWritable = file.Node == _self && file.Lock is null && _files.HasQuorum;
        if (trouble is null && isWritable) trouble = _onboot.Take(id, vm, file);
        if (file.Node == _self && _files.HasQuorum) _memory.Review(id, file, _isRunning(id));
        if (file.Node != _self) _wereElsewhere.Add(id);
        else if (_isRunning(id)) _wereElsewhere.Remove(id);
        return Present(id, vm, file, trouble, isCurrent) with { WasDefinedHere = file.Node == _self && _wereElsewhere.Contains(id) };
    }

    /// <summary>Has the configuration follow a VM that runs here; null, or why it does not.</summary>
    private string? Follow(string id, VmFile file)
    {
        var from = file.Node;
        // A migration moves the file seconds before the source's process ends.
        if (from == _self || file.IsMigrating || !_runsHere(id))
        {
            _relocator.Forget(id);
            return null;
        }

        if (!_hosts.IsProvenOff(from) && !_relocator.IsMoveRequested(id, from))
            return $"VM {id} runs on {_self}, but Proxmox has its configuration on {from}, which is running. If the VM has no process "
                + $"there, move nodes/{_files.NodeOf(from)}/{file.Kind.Folder}/{id}.conf in /etc/pve to the directory of {_self}";
        _relocator.RequestMove(id, from);
        return _relocator.Trouble(id);
    }
}
