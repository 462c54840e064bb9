using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Drivers.Storage.Ceph;
using ActorHa.Drivers.Storage.Drbd;
using ActorHa.Drivers.Storage.Ext4;
using ActorHa.Drivers.Storage.Folders;
using ActorHa.Drivers.Storage.Lvm;
using ActorHa.Drivers.Storage.Nfs;
using ActorHa.Ports;

namespace ActorHa.Drivers.Storage;

/// <summary>Why a VM's storage is not ready for its start.</summary>
/// <param name="Why">The reason. Its text stays the same while the obstacle lasts.</param>
/// <param name="IsTemporary">Whether the start should wait rather than fail.</param>
internal sealed record StorageObstacle(string Why, bool IsTemporary);

/// <summary>
/// Checks, prepares and releases VMs' disks with each kind of storage in turn, and asks the cluster before it makes them writable. Each
/// step has its own thread, because storage may hang.
/// </summary>
internal sealed class HostStorage
{
    public const string NoAnswerMessage = "its storage does not answer";

    /// <summary>Longer than any program that a kind runs.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(40);

    private readonly IStorageKind[] _kinds;
    private readonly Action<string> _log;
    private readonly ExpiringCache<bool> _evicted;

    /// <summary>For each VM, the newest step of a start or a stop, and the newest look.</summary>
    private readonly ConcurrentDictionary<VmName, Task> _steps = new();
    private readonly ConcurrentDictionary<VmName, Task<DiskFacts>> _looks = new();

    public HostStorage(StorageSystem system, Action<string> log)
    {
        (_log, _evicted) = (log, new(system.Time, TimeSpan.FromSeconds(1), TimeSpan.Zero));
        (Lvm, Drbd, Folders, CephDaemons) = (new(system), new(system), new(system), new(system));
        // A new kind of storage is a folder, and an entry here.
        var identities = new DiskIdentities(system);
        _kinds =
        [
            identities, new HypervisorVolumes(identities, Lvm), Folders, Lvm, Drbd, new NfsStorage(system), new CephStorage(system),
            new Ext4Storage(system, Lvm), new FirmwareStorage(system, Folders), new CachedPages(system),
        ];
    }

    public LvmStorage Lvm { get; }

    public DrbdStorage Drbd { get; }

    public FolderStorage Folders { get; }

    public LocalCephDaemons CephDaemons { get; }

    /// <summary>Null = nothing is prepared, evicted or released.</summary>
    public IStorageAuthority? Authority { get; set; }

    /// <summary>See <see cref="IUsesStorage.LookAtDisksAsync"/>. While an earlier look hangs, no other begins.</summary>
    public async Task<DiskFacts> LookAsync(VmName vm, Func<VmStorageParts> disks, CancellationToken cancel)
    {
        if (_looks.GetValueOrDefault(vm) is { IsCompleted: false }) throw new StorageTimeoutException(NoAnswerMessage);
        return await WithinAsync(_looks[vm] = OnThread(Look), cancel);

        DiskFacts Look()
        {
            var (parts, policies) = (disks(), Authority?.Policies ?? new());
            return _kinds.Aggregate(Check(vm, parts), (facts, kind) => kind.CheckLocks(parts, facts, policies));
        }
    }

    /// <summary>Makes a VM's disks ready for a new process; null when they are.</summary>
    public async Task<StorageObstacle?> PrepareAsync(VmName vm, Func<VmStorageParts> disks, CancellationToken cancel)
    {
        if (Authority is not { } authority) return null;
        var isAllowed = false;
        try
        {
            var (parts, facts) = await StepAsync(vm, () => Prepare(vm, disks(), authority), cancel);
            if (parts.IsEmpty && facts is { Doubts.IsEmpty: true, Identities.IsEmpty: true }) return null;
            if (await authority.ClaimAsync(vm, facts).WaitAsync(cancel) is { Accepted: false } refusal)
            {
                await ReleaseAsync(vm, () => parts, cancel);
                return new(refusal.Because, refusal.IsTemporary || refusal.Elsewhere);
            }

            isAllowed = true;
            var needsOpening = facts.Replicas.Any(copy => !copy.IsPrimary) || !facts.Doubts.IsEmpty;
            if (needsOpening) await StepAsync(vm, () => Each(kind => kind.Open(parts, facts)), cancel);
            return null;
        }
        catch (Exception e) when (e is IOException or TimeoutException)
        {
            var isTemporary = isAllowed || e is StorageTimeoutException or TimeoutException;
            return new(e.Message, isTemporary);
        }
    }

    /// <summary>Lets another host use the disks of a VM that has no process here; null when it can.</summary>
    public async Task<string?> ReleaseAsync(VmName vm, Func<VmStorageParts> disks, CancellationToken cancel)
    {
        try
        {
            if (Authority is not null) await StepAsync(vm, () => Each(kind => kind.Release(disks())), cancel);
            return null;
        }
        catch (IOException e)
        {
            return e.Message;
        }
    }

    /// <summary>Whether the storage is why a start has timed out.</summary>
    public Task<bool> IsSilentAsync(Func<VmStorageParts> disks) => OnThread(() => _kinds.Any(kind => kind.IsSilent(disks())));

    /// <summary>See <see cref="IStorageKind.WhyNotLive"/>.</summary>
    public Task<string?> WhyNotLiveAsync(Func<VmStorageParts> disks) =>
        OnThread(() => _kinds.Select(kind => kind.WhyNotLive(disks())).FirstOrDefault(why => why is not null));

    internal static Task<T> OnThread<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static async Task<T> WithinAsync<T>(Task<T> work, CancellationToken cancel)
    {
        try
        {
            return await work.WaitAsync(Timeout, cancel);
        }
        catch (TimeoutException)
        {
            throw new StorageTimeoutException(NoAnswerMessage);
        }
    }

    /// <summary>Runs a step on its own thread. A step that hangs may still take effect, so no later one may overtake it.</summary>
    private Task<T> StepAsync<T>(VmName vm, Func<T> step, CancellationToken cancel)
    {
        if (_steps.GetValueOrDefault(vm) is { IsCompleted: false }) throw new StorageTimeoutException(NoAnswerMessage);
        var work = OnThread(step);
        _steps[vm] = work;
        return WithinAsync(work, cancel);
    }

    /// <summary>The eviction comes first, because a dead client's delegation can hold up any access to its file.</summary>
    private (VmStorageParts, DiskFacts) Prepare(VmName vm, VmStorageParts parts, IStorageAuthority authority)
    {
        foreach (var client in authority.Evictable(vm))
        {
            try
            {
                _evicted.Get(client, () => Evict(client));
            }
            catch (IOException e)
            {
                _log($"{client.Id} could not be evicted from {client.Place}, so {vm} may have to wait: {e.Message}");
            }
        }

        Each(kind => kind.Prepare(parts));
        return (parts, Check(vm, parts));

        bool Evict(StorageClient client)
        {
            bool IsStillAllowed() => authority.Evictable(vm).Contains(client);
            var isDone = _kinds.Any(kind => kind.Evict(client, parts, authority.Policies, IsStillAllowed));
            if (isDone) _log($"{client.Id}, a client of a host that is proven off, was evicted from {client.Place}");
            return isDone;
        }
    }

    private DiskFacts Check(VmName vm, VmStorageParts parts) =>
        _kinds.Aggregate(new DiskFacts { AsOf = Authority?.Index ?? 0 }, (facts, kind) => kind.Check(parts with { Vm = vm }, facts))
            .WithNamesOf(parts.Volumes);

    private bool Each(Action<IStorageKind> act)
    {
        Array.ForEach(_kinds, act);
        return true;
    }
}
