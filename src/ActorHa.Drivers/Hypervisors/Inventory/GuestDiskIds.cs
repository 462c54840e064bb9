using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Hypervisors.Inventory;

/// <summary>
/// Finds the identities of the disks of running unmanaged guests, so that no VM starts on such a disk under another name. Each path is
/// examined once while a guest uses it. A scan waits only briefly for that, because the storage may hang.
/// </summary>
internal sealed class GuestDiskIds
{
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(100);

    private readonly DiskIdentities _identities;
    private readonly SingleFlightWorker<bool> _reader;
    private volatile ImmutableDictionary<string, string?> _known = ImmutableDictionary<string, string?>.Empty;
    private volatile HashSet<string> _wanted = [];

    internal GuestDiskIds(StorageSystem system) => (_identities, _reader) = (new(system), new(Read));

    /// <summary>Adds <see cref="HostGuest.DiskIds"/> to the guests for which they are known.</summary>
    internal async Task<IReadOnlyList<HostGuest>> AddAsync(IReadOnlyList<HostGuest> guests)
    {
        HashSet<string> paths = [.. guests.Where(NeedsIds).SelectMany(Paths)];
        if (!paths.SetEquals(_wanted))
        {
            var hasNew = !paths.IsSubsetOf(_wanted);
            _wanted = paths;
            var reading = _reader.RunAsync();
            if (hasNew) await ((Task)reading).WaitAsync(Wait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var known = _known;
        return [.. guests.Select(guest => NeedsIds(guest) && Paths(guest).All(known.ContainsKey)
            ? guest with { DiskIds = new(Paths(guest).Select(path => known[path]).OfType<string>()) }
            : guest)];
    }

    private static bool NeedsIds(HostGuest guest) => guest is { Vm: null, IsRunning: true };

    private static IEnumerable<string> Paths(HostGuest guest) => VmStorageParts.Of(guest.Disks.Union(guest.SharedDisks), () => []).Paths;

    private bool Read()
    {
        var wanted = _wanted;
        _known = _known.RemoveRange(_known.Keys.Where(path => !wanted.Contains(path)));
        foreach (var path in wanted.Where(path => !_known.ContainsKey(path))) _known = _known.Add(path, IdOf(path));
        return true;
    }

    private string? IdOf(string path)
    {
        try
        {
            return _identities.Of(path)?.Id;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
