using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Storage.Ext4;
using ActorHa.Drivers.Storage.Folders;

namespace ActorHa.Drivers.Storage;

/// <summary>
/// One kind of storage, with its four duties: check, prepare, evict and release. Each call has a thread of its own and may block. A kind
/// ignores the disks that are not its own.
/// </summary>
internal interface IStorageKind
{
    /// <summary>Adds what a start must know: identities, replicas, warnings, and what this host lacks.</summary>
    /// <exception cref="IOException">The storage cannot be queried.</exception>
    DiskFacts Check(VmStorageParts vm, DiskFacts facts) => facts;

    /// <summary>Adds what a failover would meet: clients and delays. It may ask a server, and keeps the answer for a while.</summary>
    DiskFacts CheckLocks(VmStorageParts vm, DiskFacts facts, Policies policies) => facts;

    /// <summary>Does what is safe before the cluster has allowed the start.</summary>
    /// <exception cref="IOException">The VM cannot start here.</exception>
    void Prepare(VmStorageParts vm)
    {
    }

    /// <summary>Makes the disks writable, after the cluster has allowed the start on these facts.</summary>
    /// <exception cref="IOException">The disks cannot be made writable yet.</exception>
    void Open(VmStorageParts vm, DiskFacts facts)
    {
    }

    /// <summary>Takes away the locks of a dead client.</summary>
    /// <param name="client">The client.</param>
    /// <param name="vm">The VM that is to start.</param>
    /// <param name="policies">The cluster's current policies.</param>
    /// <param name="isAllowed">Whether that is still allowed.</param>
    /// <returns>Whether it has done so.</returns>
    /// <exception cref="IOException">The eviction has failed.</exception>
    bool Evict(StorageClient client, VmStorageParts vm, Policies policies, Func<bool> isAllowed) => false;

    /// <summary>Undoes <see cref="Open"/>, after the VM's process has ended and its disks are flushed.</summary>
    /// <exception cref="IOException">Another host could not use the disks yet.</exception>
    void Release(VmStorageParts vm)
    {
    }

    /// <summary>
    /// Whether a server that is not reached through a file path, such as Ceph, fails to answer. Called after a start has timed out.
    /// </summary>
    bool IsSilent(VmStorageParts vm) => false;

    /// <summary>Why a running VM cannot be migrated; null = its storage is no reason.</summary>
    /// <exception cref="IOException">The storage cannot be queried.</exception>
    string? WhyNotLive(VmStorageParts vm) => null;
}

/// <summary>The disks that a VM writes to, as far as its hypervisor leaves them to ActorHa.</summary>
/// <param name="Paths">Files and block devices.</param>
/// <param name="Images">Ceph images.</param>
internal sealed record VmStorageParts(IReadOnlyList<string> Paths, IReadOnlyList<RbdImage> Images)
{
    public static readonly VmStorageParts None = new([], []);

    /// <summary>The disks that the definition names by a pool, each with its entry in <see cref="Paths"/>; null = it is missing.</summary>
    public IReadOnlyList<(string Name, string? Path)> Volumes { get; init; } = [];

    /// <summary>The file systems that this host mounts for it.</summary>
    public IReadOnlyList<Ext4Volume> FileSystems { get; init; } = [];

    /// <summary>The shared disks that its hypervisor prepares itself, by their names there. They are only looked at.</summary>
    public IReadOnlyList<(string Name, string Path)> OfHypervisor { get; init; } = [];

    /// <summary>The shared volumes of its hypervisor that no other guest may write to.</summary>
    public IReadOnlyList<HypervisorVolume> SharedVolumes { get; init; } = [];

    /// <summary>Other files that its hypervisor opens, perhaps without a lock, and whether it uses the page cache for each.</summary>
    public IReadOnlyList<(string Path, bool IsCached)> UnlockedFiles { get; init; } = [];

    /// <summary>Where its UEFI variables and its TPM's state are.</summary>
    public IReadOnlyList<FirmwareState> Firmware { get; init; } = [];

    /// <summary>A newer image that only this host's hypervisor knows of while the VM is stopped; null = none.</summary>
    public DiskDoubt? NewerImage { get; init; }

    /// <summary>The folders that it gets from this host.</summary>
    public IReadOnlyList<HostFolder> Folders { get; init; } = [];

    /// <summary>Where its hypervisor mounts shares.</summary>
    public IReadOnlyList<string> MountPoints { get; init; } = [];

    /// <summary>The VM. It is set for <see cref="IStorageKind.Check"/>.</summary>
    public VmName Vm { get; init; }

    /// <summary>The VM's process on this host; 0 = none.</summary>
    public int Pid { get; init; }

    /// <summary>The key of an image that only the hypervisor has; null = none.</summary>
    public Func<RbdImage, string?> KeyOf { get; init; } = _ => null;

    /// <summary>The disks of a definition that names them itself.</summary>
    /// <param name="disks">Their names.</param>
    /// <param name="images">Reads its Ceph images, if it has any.</param>
    public static VmStorageParts Of(DiskSet disks, Func<IEnumerable<RbdImage>> images) => new(
        [.. disks.Names.Where(name => name.StartsWith('/') && !name.Contains('{'))],
        disks.Names.Any(name => name.StartsWith("rbd:", StringComparison.Ordinal)) ? [.. images()] : []);

    /// <summary>The same for a managed VM. Its first start creates its variable store, so that is not among the paths.</summary>
    public static VmStorageParts Of(VmName vm, string driver, string definition, Func<IEnumerable<RbdImage>> images)
    {
        var stores = VmDisks.VariableStores(vm, driver, definition);
        var parts = Of(VmDisks.Of(vm, driver, definition).Except(stores), images);
        return parts.With(Of(stores, () => []).Paths.Select(FirmwareState.Variables));
    }

    /// <summary>Adds firmware state. It is opened through the page cache, so a dead host may hold it open.</summary>
    public VmStorageParts With(IEnumerable<FirmwareState> states) => this with
    {
        Firmware = [.. Firmware, .. states],
        UnlockedFiles = [.. UnlockedFiles, .. states.Select(state => (state.Path, IsCached: true))],
    };

    public bool IsEmpty => Paths.Count + Images.Count + Volumes.Count + Firmware.Count == 0;
}
