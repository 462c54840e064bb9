using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>The health checks that need a guest's hypervisor.</summary>
internal interface IGuestProbes
{
    /// <summary>See <see cref="IChecksGuests.PingGuestAgentAsync"/>.</summary>
    Task<ProbeAnswer> PingGuestAgentAsync(WatchedVm vm, TimeSpan timeout, CancellationToken cancel) =>
        GuestAgent.PingAsync(vm.Process.GuestAgentSocket, timeout, cancel);

    /// <summary>See <see cref="IChecksGuests.ResumeAfterIoErrorAsync"/>.</summary>
    Task<bool> ResumeAfterIoErrorAsync(WatchedVm vm, CancellationToken cancel) => Task.FromResult(false);

    /// <summary>See <see cref="IChecksGuests.RunInGuestAsync"/>.</summary>
    Task<ProbeAnswer> RunInGuestAsync(WatchedVm vm, ProbeConfig probe, CancellationToken cancel) =>
        Task.FromResult(new ProbeAnswer(ProbeOutcome.Unknown, "it is no container"));
}
