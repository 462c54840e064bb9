using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Storage;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Reads a hypervisor's definitions of its guests, and restores them when the guests leave the cluster.</summary>
internal interface IGuestDefinitions
{
    /// <summary>See <see cref="IKnowsVms.Confirm"/>.</summary>
    void Confirm(bool isCurrent)
    {
    }

    /// <summary>
    /// Describes the managed VMs from the hypervisor's own configuration, if it has one. The call may be slow: no start or stop waits for
    /// it.
    /// </summary>
    Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel) => Task.FromResult<IReadOnlyList<VmDescription>>([]);

    /// <summary>See <see cref="IObservesVms.InspectAsync"/>. It must change nothing.</summary>
    Task<IReadOnlyList<VmDescription>> InspectAsync(CancellationToken cancel) => Task.FromResult<IReadOnlyList<VmDescription>>([]);

    /// <summary>See <see cref="IObservesVms.Know"/>.</summary>
    void KnowGivenBack(IReadOnlyDictionary<VmName, GivenBackVm> givenBack)
    {
    }

    /// <summary>See <see cref="IObservesVms.GiveBackAsync"/>; null when all is given back.</summary>
    Task<string?> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel) => Task.FromResult<string?>(null);

    /// <summary>See <see cref="IObservesVms.HadAutostart"/>.</summary>
    bool HadAutostart(VmName vm) => false;

    /// <summary>
    /// Names what this host lacks to start a VM, or returns an empty string. The check only reads. It may block, so no start or stop waits
    /// for it.
    /// </summary>
    string Lacks(VmName vm, string definition) => "";

    /// <summary>The needs that <see cref="Lacks"/> does not check. Call it only for a VM that lacks nothing.</summary>
    IEnumerable<string> UncheckedNeedsOf(VmName vm, string definition) => [];

    /// <summary>
    /// A text that changes with everything besides the definition on which a <see cref="HostRefusal"/> depends, such as QEMU's version.
    /// </summary>
    /// <exception cref="IOException">The hypervisor's configuration cannot be read.</exception>
    /// <exception cref="FormatException">The definition cannot be read.</exception>
    string StartConditions(VmName vm, string definition) => "";

    /// <summary>
    /// Why the VM could not start here now, apart from <see cref="Lacks"/>; null if it could. The call may contact the hypervisor and
    /// block.
    /// </summary>
    /// <exception cref="IOException">The hypervisor does not answer.</exception>
    string? WhyNoStart(VmName vm, string definition) => null;

    /// <summary>See <see cref="IFollowsDisks.DisksOf"/>.</summary>
    LiveDisks? DisksOf(VmName vm) => null;

    /// <summary>The disks that a VM writes to: as paths on this host where they have one. May be stuck.</summary>
    IEnumerable<string> DiskPaths(VmName vm, VmConfig config) =>
        VmDisks.Of(vm, config).Except(VmDisks.VariableStores(vm, config.Driver, config.Definition)).Names;

    /// <summary>The disks for which the hypervisor leaves something to ActorHa's storage drivers. May be stuck.</summary>
    /// <exception cref="FormatException">The definition cannot be read.</exception>
    VmStorageParts StorageOf(VmName vm, string definition) => VmStorageParts.None;

    /// <summary>
    /// Asks the hypervisor for the paths that only it knows, for later calls of <see cref="StorageOf"/>. Stops and hooks use that too, and
    /// must not wait for a daemon. May be stuck.
    /// </summary>
    /// <exception cref="IOException">The hypervisor does not answer.</exception>
    /// <exception cref="FormatException">The definition cannot be read.</exception>
    void LocateDisks(VmName vm, string definition)
    {
    }
}
