using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>A hypervisor that can check guests and their disks.</summary>
public interface IChecksGuests
{
    /// <summary>Pings the guest agent of a VM that runs on this host.</summary>
    Task<ProbeAnswer> PingGuestAgentAsync(VmName vm, TimeSpan timeout, CancellationToken cancel);

    /// <summary>Runs a probe's program inside a container that runs on this host.</summary>
    Task<ProbeAnswer> RunInGuestAsync(VmName vm, ProbeConfig probe, CancellationToken cancel) =>
        Task.FromResult(new ProbeAnswer(ProbeOutcome.Unknown, "the driver cannot run programs in guests"));

    /// <summary>Reads from each disk of a VM, past the page cache, whether or not the VM runs on this host.</summary>
    Task<ProbeAnswer> ReadDisksAsync(VmName vm, VmConfig config, TimeSpan timeout, CancellationToken cancel);

    /// <summary>Resumes a guest if the hypervisor has paused it for an I/O error, and for no other reason. True if it did.</summary>
    Task<bool> ResumeAfterIoErrorAsync(VmName vm, CancellationToken cancel);
}
