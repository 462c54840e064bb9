namespace ActorHa.Core;

/// <summary>The disks that a VM's process on this host has now, or had when it ended, as its hypervisor reports them.</summary>
/// <param name="Pid">The process.</param>
/// <param name="BasedOn">The cluster's definition that <paramref name="Definition"/> was made from.</param>
/// <param name="Definition">That definition with the disks of the process; the same text where they are the same.</param>
public sealed record LiveDisks(int Pid, string BasedOn, string Definition)
{
    /// <summary>The hypervisor's records of snapshots and backup checkpoints, in the driver's own format; empty = there are none.</summary>
    public string Records { get; init; } = "";

    /// <summary>
    /// Why a disk may be exchanged at any moment ("a block copy of vda to /new/mail.qcow2 is running"); empty = none may.
    /// </summary>
    public string Unsettled { get; init; } = "";
}
