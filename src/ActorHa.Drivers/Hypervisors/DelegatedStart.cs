using System.Collections.Concurrent;
using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>
/// Starts VMs through a hypervisor's daemon or program, which creates the process. Such a call may hang and create the process much later.
/// So each call has its own thread, and counts as a pending start until it returns.
/// </summary>
/// <param name="processes">Decides whether the VM runs, because the hypervisors' error codes are too coarse for that.</param>
/// <param name="timeout">How long to wait for one call.</param>
internal sealed class DelegatedStart(IVmProcessMonitor processes, TimeSpan timeout)
{
    private readonly ConcurrentDictionary<VmName, Task<string?>> _calls = new();

    /// <summary>
    /// The hypervisor can start a guest without the hook. A process that it has started meanwhile is not killed, but left to the rules.
    /// </summary>
    internal bool SparesOtherStarts { get; init; }

    /// <summary>Whether a start of this VM was called for and has not ended.</summary>
    internal bool IsOpen(VmName vm) => _calls.TryGetValue(vm, out var call) && !call.IsCompleted;

    /// <summary>Why an earlier start may still take effect; null when none can.</summary>
    internal async Task<string?> WhyOpenAsync(VmName vm, TimeSpan wait)
    {
        if (!_calls.TryGetValue(vm, out var call)) return null;
        await call.EndsWithinAsync(wait);
        return call.IsCompleted ? null : "an earlier start has not ended: it may still take effect";
    }

    /// <summary>Starts a VM.</summary>
    /// <param name="order">The order.</param>
    /// <param name="call">Calls the hypervisor and blocks. Returns null on success; a failure is a message or an exception.</param>
    /// <param name="cancelStart">Ends the waiting.</param>
    internal async Task<StartAnswer> RunAsync(StartOrder order, Func<string?> call, CancellationToken cancelStart)
    {
        if (IsOpen(order.Vm)) return NotStarted(order, "an earlier start has not ended yet");
        if (cancelStart.IsCancellationRequested) return NotStarted(order, "the start was cancelled");
        var began = Stopwatch.GetTimestamp();
        var answer = Task.Factory.StartNew(call, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _calls[order.Vm] = answer;
        await answer.EndsWithinAsync(timeout, cancelStart);
        var failure = FailureOf(answer, cancelStart);
        var vm = await processes.FindAsync(order.Vm, CancellationToken.None);
        if (SparesOtherStarts && vm is { Process.Epoch: null })
            return NotStarted(order, "its hypervisor has just started it") with { IsBlocked = true };
        if (failure is null)
        {
            if (vm is null) return NotStarted(order, "it was started, but its process was not found");
            if (vm.Process.Epoch == order.Epoch)
            {
                var took = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
                return new StartAnswer(order.Vm, order.Epoch, true, vm.Process.Pid, $"started after {took:0} ms");
            }
            failure = $"pid {vm.Process.Pid} does not belong to this start";
        }

        // Kill what a failed start has left: the next attempt, here or on another host, must find no process.
        if (vm is null) return NotStarted(order, failure);
        var hasExited = await processes.KillAsync(vm);
        return NotStarted(order, hasExited ? $"{failure}: killed" : $"{failure}; pid {vm.Process.Pid} cannot be killed");
    }

    private string? FailureOf(Task<string?> answer, CancellationToken cancelStart)
    {
        if (answer.IsCompletedSuccessfully) return answer.Result;
        if (answer.IsFaulted) return answer.Exception.InnerException!.Message;
        return cancelStart.IsCancellationRequested ? "the start was cancelled" : $"no answer within {timeout.TotalSeconds:0.#} s";
    }

    private static StartAnswer NotStarted(StartOrder order, string why) => new(order.Vm, order.Epoch, false, 0, why);
}
