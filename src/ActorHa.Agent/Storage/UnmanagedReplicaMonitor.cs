using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Storage;

/// <summary>Looks at the DRBD resources that the journal has, but no configured VM. See <see cref="DrbdCopies.Unmanaged"/>.</summary>
internal sealed class UnmanagedReplicaMonitor(IUsesStorage storage, TimeProvider time)
{
    /// <summary>The journal never forgets a resource, so those that this host does not have are looked for seldom.</summary>
    private static readonly TimeSpan WhileFound = TimeSpan.FromSeconds(5), Otherwise = TimeSpan.FromSeconds(60);

    private (List<string> Resources, long At) _last = ([], 0);
    private Task<DiskFacts>? _look;

    /// <summary>The result of the newest look that has ended.</summary>
    public DiskFacts Facts { get; private set; } = DiskFacts.None;

    /// <summary>Begins a look if one is due, and waits for it at most so long. True = there are new facts.</summary>
    public async Task<bool> LookAsync(ClusterState s, TimeSpan timeout, CancellationToken cancel)
    {
        var resources = DrbdCopies.Unmanaged(s).ToList();
        var isOld = time.GetElapsedTime(_last.At) >= (Facts.Replicas.IsEmpty ? Otherwise : WhileFound);
        var isDue = !resources.SequenceEqual(_last.Resources) || (resources.Count > 0 && isOld);
        if (_look is null && isDue) (_last, _look) = ((resources, time.GetTimestamp()), LookAtAsync(resources, s.Index, cancel));
        if (_look is not { } look) return false;

        await ((Task)look).WaitAsync(timeout, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!look.IsCompleted) return false;
        _look = null;
        // After a failed check, the previous findings stay valid.
        if (look.Exception is not null || look.IsCanceled) return false;
        Facts = await look;
        return true;
    }

    private async Task<DiskFacts> LookAtAsync(List<string> resources, long asOf, CancellationToken cancel)
    {
        List<ReplicaCopy> copies = [];
        foreach (var resource in resources)
            if (await storage.LookAtReplicaAsync(resource, cancel) is { } copy) copies.Add(copy);
        return new() { AsOf = asOf, Replicas = [.. copies] };
    }
}
