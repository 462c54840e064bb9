using System.Collections.Concurrent;
using System.Globalization;

namespace ActorHa.Drivers.Storage.Zfs;

/// <summary>A ZFS volume, or a container's file system.</summary>
/// <param name="Dataset">The volume's full name.</param>
/// <param name="Size">The volume's size as a disk, in bytes; 0 for a file system.</param>
/// <param name="Used">The bytes that it takes, with its snapshots and its reservation.</param>
/// <param name="Snapshots">The names of its snapshots, in the order in which it got them.</param>
internal sealed record ZfsVolume(string Dataset, long Size, long Used, IReadOnlyList<string> Snapshots)
{
    /// <summary>The dataset's GUID.</summary>
    public required string Id { get; init; }

    /// <summary>The kept copy for which ActorHa has copied it; null = none.</summary>
    public string? CopiedFor { get; init; }

    /// <summary>The part of <see cref="Used"/> that is only reserved for later writes.</summary>
    public long Reserved { get; init; }

    /// <summary>It has a key of its own. A receive cannot replace such a volume.</summary>
    public bool IsEncryptionRoot { get; init; }

    /// <summary>The bytes that a copy of it takes.</summary>
    public long Content => Used - Reserved;

    public string Name => Dataset.Split('/')[^1];

    public string Parent => Dataset[..Dataset.LastIndexOf('/')];

    public bool IsBelow(string dataset) => Dataset.StartsWith($"{dataset}/", StringComparison.Ordinal);
}

/// <summary>A pool, or a dataset in one, with its used and free bytes and the volumes directly below it.</summary>
internal sealed record ZfsPool(string Dataset, long Used, long Available, IReadOnlyList<ZfsVolume> Volumes)
{
    public long Size => Used + Available;

    /// <summary>The pool whose space a dataset shares with all others in it.</summary>
    public static string RootOf(string dataset) => dataset.Split('/')[0];
}

/// <summary>This host's ZFS. All calls block, and throw <see cref="IOException"/> when <c>zfs</c> fails.</summary>
internal sealed class ZfsPools(StorageSystem system, string program)
{
    private const string CopyProperty = "actorha:copy";
    private const string Columns = $"name,volsize,used,available,usedbyrefreservation,encryptionroot,guid,{CopyProperty}";

    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(30), ChangeTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2);

    private readonly ExpiringCache<ZfsPool?> _lists = new(system.Time, Lifetime, Lifetime);
    private readonly ConcurrentDictionary<string, (string Id, Dictionary<string, string> BySnapshot)> _guids = new();
    private int _generation;

    /// <summary>Null if it does not exist, or is not imported. Callers share an answer until <see cref="Forget"/>, 2 s at most.</summary>
    public ZfsPool? Find(string pool) => _lists.Get((pool, Volatile.Read(ref _generation)), () => List(pool));

    /// <summary>The same, but also null if the pool is broken. A suspended one is not asked, because <c>zfs</c> could hang.</summary>
    public ZfsPool? FindIfWorking(string pool)
    {
        if (system.Read($"/proc/spl/kstat/zfs/{ZfsPool.RootOf(pool)}/state") == "SUSPENDED") return null;
        try
        {
            return Find(pool);
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>The GUIDs of these snapshots, without those that are gone by now. Each is asked for once.</summary>
    public List<string> GuidsOf(ZfsVolume volume, List<string> snapshots)
    {
        var names = snapshots.ConvertAll(snapshot => $"{volume.Dataset}@{snapshot}");
        var known = _guids.TryGetValue(volume.Dataset, out var last) && last.Id == volume.Id ? last.BySnapshot : [];
        if (!names.TrueForAll(known.ContainsKey))
        {
            var result = system.Run(ListTimeout, [program, "list", "-Hp", "-t", "snapshot", "-o", "name,guid", .. names]);
            var isOneGone = result.Errors.Contains("does not exist", StringComparison.Ordinal);
            known = Rows(isOneGone ? result.Output : StorageSystem.Checked(program, result), '\t', 2).ToDictionary(r => r[0], r => r[1]);
            _guids[volume.Dataset] = (volume.Id, known);
        }
        return [.. names.Select(known.GetValueOrDefault).OfType<string>()];
    }

    /// <summary>Whether anything was written to a dataset since one of its snapshots. An unclear answer counts as yes.</summary>
    public bool HasWrites(string dataset, string since) =>
        system.Ask(ListTimeout, program, "get", "-Hp", "-o", "value", $"written@{since}", dataset).Trim() != "0";

    /// <summary>Takes a snapshot, and copies the dataset with all its snapshots. The copy is not mounted, and reserves no space.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="snapshot">The name of the new snapshot.</param>
    /// <param name="to">The new dataset. After a failure it may have some of the snapshots.</param>
    /// <param name="watch">Is called every second, and stops the copying by throwing.</param>
    public void Copy(string dataset, string snapshot, string to, Action watch)
    {
        Change("snapshot", $"{dataset}@{snapshot}");
        try
        {
            string[] send = [program, "send", "-R", "-w", $"{dataset}@{snapshot}"];
            new ProgramPipe(ChangeTimeout).Run(send, [program, "recv", "-u", "-x", "refreservation", to], watch);
        }
        finally
        {
            Forget();
        }
    }

    /// <summary>Invalidates the cache, including listings that are still running.</summary>
    public void Forget() => Interlocked.Increment(ref _generation);

    /// <summary>Rolls a dataset back, and destroys its newer snapshots.</summary>
    public void RollBack(string dataset, string snapshot) => Change("rollback", "-r", $"{dataset}@{snapshot}");

    /// <summary>Takes snapshots in one pool, and keeps them from being destroyed.</summary>
    public void SnapshotAndHold(string tag, string[] snapshots)
    {
        Change(["snapshot", .. snapshots]);
        Change(["hold", tag, .. snapshots]);
    }

    /// <summary>Ends a hold; false if the snapshot has none with this tag.</summary>
    public bool Release(string tag, string snapshot) => TryChange("no such tag", "release", tag, snapshot);

    /// <summary>Destroys a snapshot, unless it is gone. If somebody holds it, ZFS destroys it after their release.</summary>
    public void DestroySnapshot(string snapshot) => TryChange("could not find any snapshots", "destroy", "-d", snapshot);

    /// <summary>Does nothing to a file system that is not mounted.</summary>
    public void Unmount(string dataset) => TryChange("not currently mounted", "unmount", dataset);

    public void CreateVolume(string dataset, string size) => Change("create", "-V", size, dataset);

    public void Rename(string dataset, string to) => Change("rename", dataset, to);

    /// <summary>See <see cref="ZfsVolume.CopiedFor"/>.</summary>
    public void MarkAsCopied(string dataset, string copy) => Change("set", $"{CopyProperty}={copy}", dataset);

    /// <summary>Frees the space that is reserved for later writes.</summary>
    public void DropReservation(string dataset) => Change("set", "refreservation=none", dataset);

    /// <summary>Destroys a dataset with its snapshots. Fails while the volume is open or has a clone.</summary>
    public void Destroy(string dataset) => Change("destroy", "-r", dataset);

    private void Change(params string[] words) => TryChange(harmlessError: null, words);

    /// <summary>False if <c>zfs</c> has failed with that error. Any other failure throws.</summary>
    private bool TryChange(string? harmlessError, params string[] words)
    {
        try
        {
            var result = system.Run(ChangeTimeout, [program, .. words]);
            if (harmlessError is not null && result.Errors.Contains(harmlessError, StringComparison.Ordinal)) return false;
            StorageSystem.Checked(program, result);
            return true;
        }
        finally
        {
            Forget();
        }
    }

    private ZfsPool? List(string pool)
    {
        var result = system.Run(ListTimeout, [program, "list", "-Hp", "-t", "filesystem,volume", "-d", "1", "-o", Columns, pool]);
        if (result.ExitCode != 0 && result.Errors.Contains($"'{pool}': dataset does not exist", StringComparison.Ordinal)) return null;
        var rows = Rows(StorageSystem.Checked(program, result), '\t', 8);
        var own = rows.Find(row => row[0] == pool) ?? throw new IOException($"zfs does not list {pool}");
        // Since OpenZFS 2.2, these two properties are listed without reading each snapshot.
        var names = system.Ask(ListTimeout, program, "list", "-H", "-t", "snapshot", "-d", "2", "-o", "name", "-s", "createtxg", pool);
        var snapshots = Rows(names, '@', 2).ToLookup(row => row[0], row => row[1]);
        var volumes = rows.Where(row => row != own)
            .Select(r => new ZfsVolume(r[0], r[1] == "-" ? 0 : Bytes(r[1]), Bytes(r[2]), [.. snapshots[r[0]]])
            {
                Id = r[6],
                CopiedFor = r[7] == "-" ? null : r[7],
                Reserved = Bytes(r[4]),
                IsEncryptionRoot = r[5] == r[0],
            });
        return new(pool, Bytes(own[2]), Bytes(own[3]), [.. volumes]);
    }

    private static List<string[]> Rows(string text, char separator, int columns)
    {
        var rows = text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(separator)).ToList();
        return rows.TrueForAll(row => row.Length == columns) ? rows : throw NotUnderstood();
    }

    private static long Bytes(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes) ? bytes : throw NotUnderstood();

    private static IOException NotUnderstood() => new("the output of zfs list is not understood");
}
