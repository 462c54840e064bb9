using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Inventory;

/// <summary>
/// Caches one hypervisor's list of guests. The list is read in the background, because its file system may hang. A scan waits for it only
/// at first and when a guest has just started, and only briefly.
/// </summary>
internal sealed class GuestListCache
{
    /// <summary>Searches come every five seconds, and many times a second during a failover.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan FirstWait = TimeSpan.FromMilliseconds(500), Wait = TimeSpan.FromMilliseconds(100);

    private readonly IGuestInventory _backend;
    private readonly SingleFlightWorker<bool> _reader;
    private readonly Lock _gate = new();
    private volatile IReadOnlyList<HostGuest>? _known;
    private Task _reading = Task.CompletedTask;
    private long _askedAt;
    private bool _isOverdue;
    private HashSet<int> _pids = [];

    internal GuestListCache(IGuestInventory backend)
    {
        _backend = backend;
        _reader = new SingleFlightWorker<bool>(Read);
    }

    /// <summary>The hypervisor's guests; null while they have never been read.</summary>
    /// <param name="unmanaged">The processes of its unmanaged guests.</param>
    internal async Task<IReadOnlyList<HostGuest>?> AskAsync(HashSet<int> unmanaged)
    {
        Task reading;
        lock (_gate)
        {
            if (_isOverdue && !_reading.IsCompleted) return _known;
            var isNeeded = _known is null || !unmanaged.IsSubsetOf(_pids);
            if (!isNeeded && Stopwatch.GetElapsedTime(_askedAt) < MaxAge) return _known;
            (_reading, _askedAt, _pids, _isOverdue) = (_reader.RunAsync(), Stopwatch.GetTimestamp(), unmanaged, false);
            if (!isNeeded) return _known;
            reading = _reading;
        }

        await reading.WaitAsync(_known is null ? FirstWait : Wait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate) _isOverdue |= !reading.IsCompleted;
        return _known;
    }

    private bool Read()
    {
        try
        {
            _known = _backend.ListGuests();
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Keep the previous list.
            return false;
        }
    }
}
