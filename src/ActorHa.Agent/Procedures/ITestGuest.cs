using ActorHa.Core;

namespace ActorHa.Agent.Procedures;

/// <summary>The self-test's guest under one kind of hypervisor. All methods block.</summary>
internal interface ITestGuest
{
    /// <summary>Tells the test guest from a guest that only has its name.</summary>
    const string Uuid = "5e1f7e57-ac70-4a00-8000-000000000001";

    /// <summary>Why the guest could not have its disk on this storage, and fail over; null if nothing is known against it.</summary>
    string? WhyNotOn(string storage);

    /// <summary>Whether the guest's disk would be replicated at intervals.</summary>
    bool IsReplicatedOn(string storage);

    /// <summary>Creates the guest's disk, and returns its keys for the configuration.</summary>
    string Create(string storage);

    /// <summary>Whether a VM of the configuration is the test guest.</summary>
    bool Is(VmConfig vm);

    /// <summary>The path of the guest's disk on this host.</summary>
    string DiskPath(string storage);

    /// <summary>Deletes what this host has of the guest, which may be nothing.</summary>
    void Delete(string storage);

    /// <summary>The hypervisor's version and the kind of storage.</summary>
    IEnumerable<string> Describe(string storage);
}
