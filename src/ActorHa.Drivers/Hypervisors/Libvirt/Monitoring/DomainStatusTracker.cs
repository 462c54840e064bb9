using System.Collections.Concurrent;
using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Follows what people and backup tools do to the running domains of managed VMs. libvirt has no event for a snapshot, but replaces the
/// domain's status file right after it: that file is watched, and read again with each event and each search.
/// </summary>
internal sealed class DomainStatusTracker(DomainTrackingContext parts) : IDisposable
{
    /// <summary>libvirt writes the status file while it starts a domain.</summary>
    private static readonly TimeSpan StatusDue = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<VmName, TrackedDomain> _domains = new();
    private readonly ConcurrentDictionary<VmName, (int Pid, long Since)> _unread = new();
    private readonly Dictionary<VmName, Start> _starts = [];
    private IReadOnlyDictionary<VmName, string> _definitions = new Dictionary<VmName, string>();
    private FileSystemWatcher? _watcher;
    private bool _isClosed;

    /// <summary>The VM's newest process here; null where there was none since its last start.</summary>
    internal TrackedDomain? Of(VmName vm) => _domains.GetValueOrDefault(vm);

    /// <summary>Updates the managed VMs. A VM that has left the cluster is followed until its process exits.</summary>
    internal void Know(IReadOnlyDictionary<VmName, string> definitions)
    {
        lock (_gate)
        {
            foreach (var (vm, domain) in _domains)
            {
                if (definitions.TryGetValue(vm, out var definition)) domain.Rebase(definition);
                if (definition is not null || _definitions.ContainsKey(vm)) domain.RanLast = definition is null && !domain.HasEnded;
            }

            _definitions = definitions;
        }
    }

    /// <summary>A start begins: these records are to be restored once its process runs.</summary>
    internal void Expect(VmName vm, Epoch epoch, string definition, string records)
    {
        lock (_gate)
        {
            _domains.TryRemove(vm, out _);
            _starts[vm] = new Start(epoch, definition, new SnapshotRecordSync(FolderOf(vm), $"{epoch}", records));
        }
    }

    /// <summary>Reads all that is known of a process now. The status file is read on return; the task is that of the records.</summary>
    internal Task RefreshAsync(VmProcess process)
    {
        if (Follow(process) is not { } domain) return Task.CompletedTask;
        domain.Read();
        return domain.SyncRecordsAsync();
    }

    /// <summary>Called with each scan, in case inotify has missed a change of the status file.</summary>
    internal void Poll(VmProcess process) => Follow(process)?.Poll();

    /// <summary>Rereads a domain after an event from libvirt, or after its status file was replaced.</summary>
    internal void Changed(string name)
    {
        foreach (var (_, domain) in _domains)
        {
            if (domain.Name != name || domain.HasEnded) continue;
            if (domain.Read() && !domain.IsInTransit) _ = domain.SyncRecordsAsync();
        }
    }

    /// <summary>Reads the records of all domains: libvirt announces no new checkpoint. May hang with libvirt.</summary>
    internal void SyncRecords(LibvirtConnection connection)
    {
        foreach (var (_, domain) in _domains)
        {
            try
            {
                domain.SyncRecords(connection);
            }
            catch (LibvirtException) when (connection.IsAlive)
            {
                // The domain has just stopped, or a record was deleted while the list was read.
            }
        }
    }

    /// <summary>Notes a process's exit. Returns its last known status, and whether that is certain to be the final one.</summary>
    internal (DomainStatus? Status, bool IsFinal) End(VmProcess process)
    {
        _unread.TryRemove(process.Vm, out _);
        if (Follow(process, isAlive: false) is not { } domain) return (null, false);
        var isFinal = domain.End();
        return (domain.Status, isFinal);
    }

    /// <summary>A problem with a VM that runs here, for the operator; empty if there is none.</summary>
    internal string TroubleOf(VmName vm)
    {
        if (_unread.TryGetValue(vm, out var unread) && IsOverdue(unread.Pid, unread.Since))
            return $"{parts.Host} cannot read libvirt's status file of it in {parts.StatusDirectory}: "
                + "snapshots and other changes of its disks are not followed, and a restart would use the disks of its definition";
        return Of(vm) is { HasEnded: false } domain ? domain.Records.Trouble : "";
    }

    private static bool IsOverdue(int pid, long since) => Stopwatch.GetElapsedTime(since) > StatusDue && Directory.Exists($"/proc/{pid}");

    private TrackedDomain? Follow(VmProcess process, bool isAlive = true)
    {
        lock (_gate)
        {
            var (vm, known) = (process.Vm, Of(process.Vm));
            if (known?.Pid == process.Pid) return known;
            var name = process.Id ?? vm.Value;
            // A second domain of one VM is a stray, and is about to be killed.
            if (known is { HasEnded: false } && known.Name != name) return null;
            var start = _starts.GetValueOrDefault(vm) is { } begun && begun.Epoch == process.Epoch ? begun : null;
            if ((_definitions.GetValueOrDefault(vm) ?? start?.Definition) is not { } definition) return null;
            Watch();
            if (DomainStatus.Read(parts.StatusDirectory, name) is not { } status || status.Pid != process.Pid)
            {
                if (isAlive && _unread.GetValueOrDefault(vm).Pid != process.Pid) _unread[vm] = (process.Pid, Stopwatch.GetTimestamp());
                return null;
            }

            _unread.TryRemove(vm, out _);
            _starts.Remove(vm);
            var records = start?.Records ?? new SnapshotRecordSync(FolderOf(vm), process.Epoch?.ToString() ?? $"pid {process.Pid}");
            var domain = new TrackedDomain(process, status, definition, records, parts);
            // Read before publishing the domain: a process whose disks were not compared yet would be reported as unchanged.
            domain.Read();
            return _domains[vm] = domain;
        }
    }

    private string FolderOf(VmName vm) => Path.Combine(parts.RuntimeDirectory, vm.Value);

    /// <summary>Begins to watch the status files. Called with the first domain, because libvirt's daemon creates the folder.</summary>
    private void Watch()
    {
        if (_watcher is not null || _isClosed) return;
        try
        {
            _watcher = new FileSystemWatcher(parts.StatusDirectory, "*.xml") { NotifyFilter = NotifyFilters.FileName };
            _watcher.Renamed += (_, file) => Changed(Path.GetFileNameWithoutExtension(file.FullPath));
            _watcher.Created += (_, file) => Changed(Path.GetFileNameWithoutExtension(file.FullPath));
            _watcher.EnableRaisingEvents = true;
        }
        catch (Exception e) when (e is IOException or ArgumentException or UnauthorizedAccessException)
        {
            // Out of inotify instances: events and searches remain, and the next domain tries again.
            _watcher?.Dispose();
            _watcher = null;
        }
    }

    /// <summary>Stops watching.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isClosed = true;
            _watcher?.Dispose();
        }
    }

    private sealed record Start(Epoch Epoch, string Definition, SnapshotRecordSync Records);
}
