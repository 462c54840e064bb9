using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

// What a reboot of this host would disturb.
public sealed partial class HostHypervisor : IKnowsHostWork
{
    /// <inheritdoc/>
    public string? RunningBackup() => _backends.Select(backend => backend.RunningBackup()).FirstOrDefault(job => job is not null);

    /// <inheritdoc/>
    public string? WhyStorageNeedsHost() => _storage.CephDaemons.WhyNeeded();
}
