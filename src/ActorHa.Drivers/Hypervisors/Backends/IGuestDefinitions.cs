using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Storage;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>What a hypervisor's definitions say of its guests, and how they are given back.</summary>
internal interface IGuestDefinitions
{
    /// <summary>See <see cref="IKnowsVms.Confirm"/>.</summary>
    void Confirm(bool isCurrent)
    {
    }

    /// <summary>
    /// What the hypervisor's own configuration says of the VMs that it was told of; none where it has no configuration of its own. May
    /// take its time: nothing waits for it.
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
    /// What a VM lacks on this host to be started, by looking alone; empty where nothing can be seen. May be stuck: nothing waits for it.
    /// </summary>
    string Lacks(VmName vm, string definition) => "";

    /// <summary>
    /// What is against a start here at this moment, besides <see cref="Lacks"/>; null = nothing. It may ask the hypervisor, and be stuck.
    /// </summary>
    /// <exception cref="IOException">The hypervisor does not answer.</exception>
    string? WhyNoStart(VmName vm, string definition) => null;

    /// <summary>See <see cref="IFollowsDisks.DisksOf"/>.</summary>
    LiveDisks? DisksOf(VmName vm) => null;

    /// <summary>The disks that a VM writes to: as paths on this host where they have one. May be stuck.</summary>
    IEnumerable<string> DiskPaths(VmName vm, VmConfig config) => VmDisks.Of(vm, config).Names;

    /// <summary>The disks for which the hypervisor leaves something to ActorHa's storage drivers. May be stuck.</summary>
    /// <exception cref="FormatException">The definition cannot be read.</exception>
    VmStorageParts StorageOf(VmName vm, string definition) => VmStorageParts.None;
}
