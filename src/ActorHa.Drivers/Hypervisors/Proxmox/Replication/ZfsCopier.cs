using ActorHa.Core;
using ActorHa.Drivers.Storage.Zfs;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>
/// Copies outdated volumes aside, with their snapshots. A copy is called <c>actorha-copying-…</c> until those of all volumes are
/// complete. The host makes one copy at a time, so that each is judged by the room that the last one has left.
/// </summary>
/// <param name="zfs">This host's ZFS.</param>
/// <param name="lockFile">Is locked while a copy is made, for a VM or a container.</param>
/// <param name="log">The agent's log.</param>
internal sealed class ZfsCopier(ZfsPools zfs, string lockFile, Action<string> log)
{
    private const string Unfinished = "actorha-copying-";

    private static readonly TimeSpan TurnPause = TimeSpan.FromSeconds(1), TurnTimeout = TimeSpan.FromDays(1);

    /// <summary>Whether copies of these volumes would leave a tenth of each pool free.</summary>
    /// <param name="volumes">The volumes.</param>
    /// <param name="destroyed">The volumes that would be destroyed first.</param>
    internal bool Fits(IReadOnlyList<ZfsVolume> volumes, IReadOnlyList<ZfsVolume> destroyed)
    {
        var isBelowQuotas = volumes.GroupBy(volume => volume.Parent).All(ofOne =>
            ofOne.Sum(volume => volume.Content) <= zfs.Find(ofOne.Key)?.Available + FreedIn(ofOne.Key));
        return isBelowQuotas && volumes.GroupBy(volume => ZfsPool.RootOf(volume.Dataset)).All(ofOne =>
            zfs.Find(ofOne.Key) is { } pool
            && ReplicationFacts.HasRoom(ofOne.Select(volume => volume.Content), pool.Available + FreedIn(ofOne.Key), pool.Size));

        long FreedIn(string dataset) => destroyed.Where(volume => volume.IsBelow(dataset)).Sum(volume => volume.Used);
    }

    /// <summary>Waits until no other copy is being made. Dispose the result to let the next one begin.</summary>
    internal IDisposable AwaitTurn(CancellationToken cancel)
    {
        for (var waited = TimeSpan.Zero; waited < TurnTimeout; waited += TurnPause)
        {
            if (TryTurn() is { } turn) return turn;
            cancel.WaitHandle.WaitOne(TurnPause);
            cancel.ThrowIfCancellationRequested();
        }
        throw new IOException($"other copies have not ended within {Spans.Of(TurnTimeout)}");
    }

    /// <summary>Copies the volumes, in the caller's turn. False if a pool has reached its margin; nothing is left then.</summary>
    /// <param name="volumes">The volumes, which nothing may write to.</param>
    /// <param name="copy">The copy's name.</param>
    /// <param name="keptAs">The dataset that a volume's copy is to be.</param>
    /// <param name="cancel">Ends the copying.</param>
    internal bool TryCopy(IReadOnlyList<ZfsVolume> volumes, string copy, Func<ZfsVolume, string> keptAs, CancellationToken cancel)
    {
        string UnfinishedOf(ZfsVolume volume) => $"{volume.Parent}/{Unfinished}{copy}-{volume.Name}";
        try
        {
            foreach (var volume in volumes)
            {
                zfs.Copy(volume.Dataset, $"{Unfinished}{copy}", UnfinishedOf(volume), () => Watch(volume, cancel));
                Watch(volume, cancel);
            }

            foreach (var volume in volumes)
            {
                zfs.MarkAsCopied(UnfinishedOf(volume), copy);
                zfs.Rename(UnfinishedOf(volume), keptAs(volume));
                log($"{volume.Dataset} has writes that were never replicated: they are kept in {keptAs(volume)}");
            }
            return true;
        }
        catch (IOException e) when (e is PoolMarginException || e.Message.Contains("out of space", StringComparison.Ordinal))
        {
            log($"the copy {copy} is given up: {e.Message}");
            return false;
        }
        finally
        {
            RemoveUnfinished(volumes.Select(volume => volume.Parent).Distinct().Select(zfs.Find).OfType<ZfsPool>());
        }
    }

    /// <summary>Destroys what a crash has left of a copy, unless one is being made.</summary>
    internal void RemoveLeftovers(IEnumerable<ZfsPool> pools)
    {
        using var turn = TryTurn();
        if (turn is not null) RemoveUnfinished(pools);
    }

    /// <summary>The same, in the caller's turn.</summary>
    internal void RemoveUnfinished(IEnumerable<ZfsPool> pools)
    {
        foreach (var volume in pools.SelectMany(pool => pool.Volumes).ToList())
        {
            if (IsUnfinished(volume.Name)) zfs.Destroy(volume.Dataset);
            else foreach (var snapshot in volume.Snapshots.Where(IsUnfinished)) zfs.DestroySnapshot($"{volume.Dataset}@{snapshot}");
        }

        static bool IsUnfinished(string name) => name.StartsWith(Unfinished, StringComparison.Ordinal);
    }

    /// <summary>Running guests and other replicas take room too, so the pool is watched throughout.</summary>
    private void Watch(ZfsVolume volume, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        var name = ZfsPool.RootOf(volume.Dataset);
        if (zfs.Find(name) is { } pool && !ReplicationFacts.HasRoom([], pool.Available, pool.Size)) throw new PoolMarginException(name);
    }

    private FileStream? TryTurn()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(lockFile)!);
        try
        {
            return new FileStream(lockFile, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException) when (File.Exists(lockFile))
        {
            return null;
        }
    }

    private sealed class PoolMarginException(string pool) : IOException($"less than a tenth of {pool} is free");
}
