using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>libvirt's jobs as tasks. libvirt names neither the user nor the job.</summary>
internal static class LibvirtTasks
{
    internal static HypervisorTask Of(OperationKind kind) => new(kind, "libvirt", "");

    /// <summary>The task of a job in a status file; null for none, and for those that create a process: the hook reports them.</summary>
    internal static HypervisorTask? OfJob(string job) => job switch
    {
        "" or "start" or DomainStatus.Receiving => null,
        DomainStatus.Sending => Of(OperationKind.Migration),
        "save" => Of(OperationKind.Hibernate),
        "snapshot" => Of(OperationKind.Snapshot),
        "backup" => Of(OperationKind.Backup),
        _ => Of(OperationKind.Other),
    };
}
