using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Checks guests and their disks.</summary>
internal sealed class GuestChecker(HostBackends backends, VmProcessMonitor processes) : IChecksGuests
{
    private static readonly Task<ProbeAnswer> NotHere = Task.FromResult(new ProbeAnswer(ProbeOutcome.Unknown, "it has no process here"));

    private readonly ConcurrentDictionary<VmName, Task<ProbeAnswer>> _readings = new();

    /// <inheritdoc/>
    public Task<ProbeAnswer> PingGuestAgentAsync(VmName vm, TimeSpan timeout, CancellationToken cancel) =>
        processes.LiveProcessesOf(vm) is [{ Backend: { } backend } watched, ..]
            ? backend.PingGuestAgentAsync(watched, timeout, cancel)
            : NotHere;

    /// <inheritdoc/>
    public Task<ProbeAnswer> RunInGuestAsync(VmName vm, ProbeConfig probe, CancellationToken cancel) =>
        processes.LiveProcessesOf(vm) is [{ Backend: { } backend } watched, ..]
            ? backend.RunInGuestAsync(watched, probe, cancel)
            : NotHere;

    /// <inheritdoc/>
    public async Task<ProbeAnswer> ReadDisksAsync(VmName vm, VmConfig config, TimeSpan timeout, CancellationToken cancel)
    {
        if (backends.Of(config.Driver) is not { } backend)
            return new(ProbeOutcome.Unknown, $"this version has no driver \"{config.Driver}\"");
        // A reading may be stuck in the kernel for ever, so each has a thread of its own, and no second one is begun.
        var reading = _readings.GetValueOrDefault(vm) is { IsCompleted: false } open ? open : _readings[vm] = BeginReading();
        try
        {
            return await reading.WaitAsync(timeout, cancel);
        }
        catch (TimeoutException)
        {
            return new(ProbeOutcome.Fails, $"its storage has not answered within {Spans.Of(timeout)}");
        }

        Task<ProbeAnswer> BeginReading() => Task.Factory.StartNew(
            () => DiskReadProbe.Read(() => backend.DiskPaths(vm, config)), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
    }

    /// <inheritdoc/>
    public async Task<bool> ResumeAfterIoErrorAsync(VmName vm, CancellationToken cancel) =>
        processes.LiveProcessesOf(vm) is [{ Backend: { } backend } watched] && await backend.ResumeAfterIoErrorAsync(watched, cancel);
}
