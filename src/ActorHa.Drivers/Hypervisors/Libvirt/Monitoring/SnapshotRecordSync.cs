using System.Diagnostics;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// The snapshot and checkpoint records of one process: gives libvirt those that came with the start order, and reads what it has. Both
/// lists are also kept in the VM's runtime directory: an agent that restarts must not report records as gone that it only could not read
/// or restore yet.
/// </summary>
internal sealed class SnapshotRecordSync
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(1);

    private readonly Lock _syncing = new();
    private readonly string _knownFile;
    private readonly string _unrestoredFile;
    private readonly string _process;
    private volatile string _known;
    private volatile string _trouble = "";
    private string _unrestored;
    private string _whyUnrestored = "";
    private bool _isUnrestoredSaved;
    private long? _tried;
    private List<DomainSnapshotRecord>? _packed;
    private bool _fits = true;

    /// <param name="directory">The VM's runtime directory.</param>
    /// <param name="process">Tells this process's files from those of an earlier one.</param>
    /// <param name="toRestore">The records of a start that begins; null for a process that was found.</param>
    internal SnapshotRecordSync(string directory, string process, string? toRestore = null)
    {
        (_knownFile, _unrestoredFile) = (Path.Combine(directory, "records"), Path.Combine(directory, "records.unrestored"));
        _process = process;
        _known = toRestore ?? Load(_knownFile);
        _unrestored = toRestore ?? Load(_unrestoredFile);
        _isUnrestoredSaved = toRestore is null || Save(_unrestoredFile, toRestore);
        if (toRestore is not null) Save(_knownFile, toRestore);
    }

    /// <summary>All records, restored or not, for the journal.</summary>
    internal string Known => _known;

    /// <summary>A problem with the records, for the operator; empty if there is none.</summary>
    internal string Trouble => _trouble;

    /// <summary>Restores what is missing, and reads what libvirt has. May hang with libvirt.</summary>
    /// <param name="domain">The process's domain.</param>
    /// <param name="isStillThere">Whether the process has lived until now: libvirt drops the records at its end.</param>
    /// <exception cref="IOException">libvirt does not answer. The known records are kept.</exception>
    internal void Sync(LibvirtDomainRef domain, Func<bool> isStillThere)
    {
        lock (_syncing)
        {
            // Deleting the file is how people give up records that cannot be restored.
            if (_isUnrestoredSaved && !File.Exists(_unrestoredFile)) _unrestored = "";
            if (DomainSnapshotRecord.Unpack(_unrestored) is not { } missing)
            {
                _trouble = $"its records of snapshots and checkpoints are in a format that this version cannot read; {HowToGiveUp}";
                return;
            }

            var live = domain.Records();
            missing.RemoveAll(record => live.Exists(record.IsSame));
            if (missing.Count > 0 && IsTimeToTry)
            {
                _tried = Stopwatch.GetTimestamp();
                missing.RemoveAll(record => Restore(domain, record));
                live = domain.Records();
            }

            if (!domain.IsActive || !isStillThere()) return;
            Note(live, missing);
        }
    }

    private bool IsTimeToTry => _tried is not { } tried || Stopwatch.GetElapsedTime(tried) >= RetryAfter;

    private string HowToGiveUp => $"to discard them, delete {_unrestoredFile} on the host that runs it";

    private bool Restore(LibvirtDomainRef domain, DomainSnapshotRecord record)
    {
        try
        {
            domain.Redefine(record);
            return true;
        }
        catch (LibvirtException e)
        {
            _whyUnrestored = e.Message;
            return false;
        }
    }

    private void Note(List<DomainSnapshotRecord> live, List<DomainSnapshotRecord> missing)
    {
        missing.RemoveAll(record => live.Exists(record.IsSame));
        if (DomainSnapshotRecord.Pack(missing) is var unrestored && unrestored != _unrestored)
            _isUnrestoredSaved = Save(_unrestoredFile, _unrestored = unrestored);
        List<DomainSnapshotRecord> all = [.. live, .. missing];
        if (_packed is null || !all.ToHashSet().SetEquals(_packed))
        {
            var known = DomainSnapshotRecord.Pack(_packed = all);
            _fits = known.Length <= DomainSnapshotRecord.MaxPackedLength;
            if (_fits) Save(_knownFile, _known = known);
        }

        _trouble = TroubleWith(missing);
    }

    private string TroubleWith(List<DomainSnapshotRecord> missing)
    {
        if (!_fits)
            return "its snapshots and checkpoints are too many for the journal, so the newest are lost when it stops: delete some";
        if (missing.Count == 0) return "";
        var names = string.Join(", ", missing.Take(3).Select(record => $"{record.Kind} {record.Name}"));
        return $"the records of {names}{(missing.Count > 3 ? " and more" : "")} could not be restored ({_whyUnrestored}); {HowToGiveUp}";
    }

    private string Load(string file)
    {
        try
        {
            return File.ReadAllLines(file) is [var process, var records] && process == _process ? records : "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    /// <summary>False where it cannot be written: a full <c>/run</c> must not keep a VM from starting.</summary>
    private bool Save(string file, string records)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            if (records.Length == 0)
            {
                File.Delete(file);
                return true;
            }

            // A snapshot's record holds the domain's passwords.
            AtomicFile.Write(file, $"{_process}\n{records}\n", durable: false, AtomicFile.Private);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
