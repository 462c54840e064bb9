using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Tracks one run of a domain: its disks, its snapshot records, and whether its guest is paused. The data outlasts the process.
/// </summary>
internal sealed class TrackedDomain
{
    private readonly Lock _gate = new();
    private readonly VmProcess _process;
    private readonly DomainTrackingContext _parts;
    private readonly SingleFlightWorker<bool> _sync;
    private volatile DomainStatus _status;
    private volatile LiveDisks _disks;
    private volatile bool _hasEnded;
    private int _stamped;
    private DateTime _written;
    private GuestEvent? _standstill;

    internal TrackedDomain(
        VmProcess process, DomainStatus status, string definition, SnapshotRecordSync records, DomainTrackingContext parts)
    {
        (_process, _status, _parts, Records) = (process, status, parts, records);
        _disks = new LiveDisks(process.Pid, definition, definition);
        _sync = new SingleFlightWorker<bool>(SyncRecords);
    }

    internal int Pid => _process.Pid;

    /// <summary>The domain's name in libvirt.</summary>
    internal string Name => _process.Id ?? _process.Vm.Value;

    internal SnapshotRecordSync Records { get; }

    internal GuestResetThrottle Resets { get; } = new();

    internal DomainStatus Status => _status;

    internal LiveDisks Disks => _disks;

    internal bool HasEnded => _hasEnded;

    /// <summary>
    /// Whether the domain is being migrated, or waits to be resumed. Calls to libvirt would then lengthen the guest's pause.
    /// </summary>
    internal bool IsInTransit =>
        _status.Job is DomainStatus.Sending or DomainStatus.Receiving
        || (_process.CameByMigration && _stamped == 0 && _status.State == "paused");

    /// <summary>Whether the domain was running when its VM left the cluster, so that no host has newer disks or records.</summary>
    internal bool RanLast { get; set; }

    /// <summary>Compares the disks with the cluster's newest definition from now on.</summary>
    internal void Rebase(string definition)
    {
        lock (_gate)
            if (definition != _disks.BasedOn) Announce(definition);
    }

    /// <summary>Reads the status file; false where it is no longer this process's.</summary>
    internal bool Read()
    {
        // Read under the lock, so that a concurrent reader cannot overwrite a newer status with an older one.
        lock (_gate)
        {
            _written = File.GetLastWriteTimeUtc(DomainStatus.FileOf(_parts.StatusDirectory, Name));
            var status = DomainStatus.Read(_parts.StatusDirectory, Name);
            if (status?.Pid == Pid) _status = status;
            Announce(_disks.BasedOn);
            if (!_hasEnded) TellStandstill();
            return status?.Pid == Pid;
        }
    }

    /// <summary>Reads the status file if it has changed.</summary>
    internal void Poll()
    {
        lock (_gate)
            if (File.GetLastWriteTimeUtc(DomainStatus.FileOf(_parts.StatusDirectory, Name)) != _written) Read();
    }

    /// <summary>Notes the process's exit. Returns whether its final status file could still be read.</summary>
    internal bool End()
    {
        _hasEnded = true;
        return Read();
    }

    /// <summary>Has the records restored and read, on a thread of its own: that needs libvirt's daemon.</summary>
    internal Task SyncRecordsAsync() => _hasEnded || _status.IsStarting ? Task.CompletedTask : _sync.RunAsync();

    /// <summary>Restores and reads the snapshot records over an open connection.</summary>
    /// <exception cref="IOException">libvirt does not answer.</exception>
    internal bool SyncRecords(LibvirtConnection connection)
    {
        if (_hasEnded || _status.IsStarting) return false;
        using var domain = connection.Find(Name);
        if (domain is null) return false;
        if (_status is { State: "running", Job: "" } && Interlocked.Exchange(ref _stamped, 1) == 0 && !_parts.Stamps.Stamp(domain, Name))
            _stamped = 0;
        Records.Sync(domain, () => !_hasEnded);
        lock (_gate)
            if (Records.Known != _disks.Records) Announce(_disks.BasedOn);
        return true;
    }

    private bool SyncRecords()
    {
        try
        {
            return _parts.Client.Ask(SyncRecords);
        }
        catch (IOException)
        {
            // The next periodic pass tries again, and also reports a daemon that does not answer.
            return false;
        }
    }

    private void Announce(string basedOn)
    {
        var definition =
            DomainDisks.Follow(basedOn, _status.Domain, text => DomainXmlBuilder.Filled(text, _process.Vm, _parts.Host, Epoch));
        var disks = new LiveDisks(Pid, basedOn, definition) { Records = Records.Known, Unsettled = DomainDisks.Unsettled(_status.Domain) };
        if (disks == _disks) return;
        _disks = disks;
        if (!_hasEnded) _parts.Publish(_process.Vm, new(VmNoticeKind.DisksChanged, "its disks or their records have changed"));
    }

    private Epoch Epoch => _process.Epoch ?? Epoch.None;

    private void TellStandstill()
    {
        var now = _status.Standstill;
        if (now == _standstill) return;
        _standstill = now;
        _parts.Publish(_process.Vm, now ?? GuestEvent.Resumed);
    }
}

/// <summary>The dependencies that <see cref="DomainStatusTracker"/> shares with each <see cref="TrackedDomain"/>.</summary>
/// <param name="Host">This host's name.</param>
/// <param name="StatusDirectory">Where libvirt keeps its status files.</param>
/// <param name="RuntimeDirectory">Where this host's VMs have their folders.</param>
/// <param name="Client">This host's libvirt.</param>
/// <param name="Publish">Publishes a running VM's events; must not block.</param>
internal sealed record DomainTrackingContext(
    MemberName Host, string StatusDirectory, string RuntimeDirectory, LibvirtClient Client, Action<VmName, GuestEvent> Publish)
{
    /// <summary>Marks each run.</summary>
    internal DomainRunMarkers Stamps { get; } = new(Path.Combine(RuntimeDirectory, StartPermitFiles.Folder, "libvirt"));
}
