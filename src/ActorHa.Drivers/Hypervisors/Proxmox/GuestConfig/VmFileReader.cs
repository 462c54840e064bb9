using System.Collections.Concurrent;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Reads the guests' configurations, with at most one thread for each guest.</summary>
internal sealed class VmFileReader(ProxmoxOptions options, ProxmoxClusterFiles files, ProxmoxVmIdMap ids)
{
    private readonly ConcurrentDictionary<string, SingleFlightWorker<VmFile?>> _readers = new();

    /// <summary>Reads a configuration on a separate thread, because the cluster file system may hang.</summary>
    internal Task<VmFile?> ReadAsync(string id) => _readers.GetOrAdd(id, _ => new SingleFlightWorker<VmFile?>(() => Read(id))).RunAsync();

    /// <summary>Reads a configuration, or returns null: a stop must also finish without the cluster file system.</summary>
    internal Task<VmFile?> TryReadAsync(string id, CancellationToken cancel) => TryReadAsync(id, options.CallTimeout / 4, cancel);

    internal async Task<VmFile?> TryReadAsync(string id, TimeSpan timeout, CancellationToken cancel)
    {
        try
        {
            return await ReadAsync(id).WaitAsync(timeout, cancel);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return null;
        }
    }

    /// <summary>Reads a configuration, and records which guest has the ID now.</summary>
    private VmFile? Read(string id)
    {
        var file = files.Find(id);
        ids.IsOther(id, file);
        return file;
    }
}
