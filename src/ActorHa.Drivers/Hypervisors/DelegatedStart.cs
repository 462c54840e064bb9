using System.Collections.Concurrent;
using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>
/// Starts by a hypervisor's own daemon or program: it makes the process, not we. Its call may hang, and may still make one later: it has a
/// thread of its own, and counts as a start that can take effect until it has ended.
/// </summary>
/// <param name="processes">They say whether the VM runs, whatever the call says: error codes of hypervisors are coarse.</param>
/// <param name="patience">With one call.</param>
internal sealed class DelegatedStart(IVmProcessMonitor processes, TimeSpan patience)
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
        await Task.WhenAny(call, Task.Delay(wait));
        return call.IsCompleted ? null : "an earlier start has not ended: it may still take effect";
    }

    /// <summary>Starts a VM.</summary>
    /// <param name="order">The order.</param>
    /// <param name="call">Asks the hypervisor, waits for its answer: null, or what is wrong. May block; an exception is one, too.</param>
    /// <param name="mayGoOn">Ends the waiting.</param>
    internal async Task<StartAnswer> RunAsync(StartOrder order, Func<string?> call, CancellationToken mayGoOn)
    {
        if (IsOpen(order.Vm)) return No(order, "an earlier start has not ended yet");
        if (mayGoOn.IsCancellationRequested) return No(order, "the start was cancelled");
        var asked = Stopwatch.GetTimestamp();
        var answer = Task.Factory.StartNew(call, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _calls[order.Vm] = answer;
        await Task.WhenAny(answer, Task.Delay(patience, mayGoOn));
        var trouble = Trouble(answer, mayGoOn);
        var vm = await processes.FindAsync(order.Vm, CancellationToken.None);
        if (SparesOtherStarts && vm is { Process.Epoch: null })
            return No(order, "its hypervisor has just started it") with { IsBlocked = true };
        if (trouble is null)
        {
            if (vm is null) return No(order, "it was started, but its process was not found");
            if (vm.Process.Epoch == order.Epoch)
            {
                var took = Stopwatch.GetElapsedTime(asked).TotalMilliseconds;
                return new StartAnswer(order.Vm, order.Epoch, true, vm.Process.Pid, $"started after {took:0} ms");
            }
            trouble = $"pid {vm.Process.Pid} does not belong to this start";
        }

        // Half a start is none: whoever tries again, here or elsewhere, must find nothing.
        if (vm is null) return No(order, trouble);
        return No(order, await processes.KillAsync(vm) ? $"{trouble}: killed" : $"{trouble}; pid {vm.Process.Pid} cannot be killed");
    }

    private string? Trouble(Task<string?> answer, CancellationToken mayGoOn)
    {
        if (answer.IsCompletedSuccessfully) return answer.Result;
        if (answer.IsFaulted) return answer.Exception.InnerException!.Message;
        return mayGoOn.IsCancellationRequested ? "the start was cancelled" : $"no answer within {patience.TotalSeconds:0.#} s";
    }

    private static StartAnswer No(StartOrder order, string why) => new(order.Vm, order.Epoch, false, 0, why);
}
