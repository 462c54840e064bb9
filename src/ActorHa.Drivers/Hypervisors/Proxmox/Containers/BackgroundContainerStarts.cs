using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Containers;

/// <summary>
/// Starts that go on after they were answered as blocked. After a host's death a container's start waits for up to a minute, and must
/// not count against <c>starts-at-once</c> meanwhile: that would hold the VMs up.
/// </summary>
/// <param name="maxConcurrent">How many starts run at once. Each takes some hundred megabytes for Proxmox's programs.</param>
/// <param name="newestInit">The process 1 of a container's newest run, which may have ended.</param>
internal sealed class BackgroundContainerStarts(int maxConcurrent, Func<string, int?> newestInit) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<VmName, Start> _open = new();
    private readonly SemaphoreSlim _slots = new(maxConcurrent);

    internal bool IsRunning(VmName vm) => _open.GetValueOrDefault(vm) is { Answer.IsCompleted: false };

    /// <summary>Begins a start, or follows the one that an earlier try has begun.</summary>
    /// <param name="order">The order.</param>
    /// <param name="start">Executes the start.</param>
    /// <param name="whyWaiting">Given the start's age, returns what it is known to wait for, or null.</param>
    /// <param name="cancel">Cancels the start.</param>
    internal async Task<StartAnswer> RunAsync(
        StartOrder order, Func<CancellationToken, Task<StartAnswer>> start, Func<TimeSpan, string?> whyWaiting, CancellationToken cancel)
    {
        if (_open.GetValueOrDefault(order.Vm) is { } old && old.Epoch != order.Epoch) await CancelAsync(order.Vm);
        var open = _open.GetOrAdd(order.Vm, _ => new Start(order.Epoch, newestInit(order.Definition), token => InSlotAsync(start, token)));
        using var cancelled = cancel.Register(open.Cancel);
        for (var age = TimeSpan.Zero; !open.Answer.IsCompleted; age += Pause)
        {
            open.Why ??= whyWaiting(age);
            if (open.Why is { } why)
                return new(order.Vm, order.Epoch, false, 0, why) { IsBlocked = true, GoesOn = true };
            await open.Answer.EndsWithinAsync(Pause, CancellationToken.None);
        }

        _open.TryRemove(order.Vm, out _);
        var answer = await open.Answer;
        // A background start's answer is outdated if the container has run and exited since. In that case, start again.
        var hasRun = newestInit(order.Definition) != open.InitBefore;
        var isPast = open.Why is not null && (answer.Started ? ProcessIdentity.Of(answer.Pid) is null : hasRun);
        return isPast ? await RunAsync(order, start, whyWaiting, cancel) : answer;
    }

    /// <summary>Nothing further is begun for this guest. A program that is running goes on.</summary>
    internal async Task CancelAsync(VmName vm)
    {
        if (!_open.TryRemove(vm, out var open)) return;
        open.Cancel();
        await ((Task)open.Answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose()
    {
        foreach (var open in _open.Values) open.Cancel();
    }

    private async Task<StartAnswer> InSlotAsync(Func<CancellationToken, Task<StartAnswer>> start, CancellationToken cancel)
    {
        await _slots.WaitAsync(cancel);
        try
        {
            return await start(cancel);
        }
        finally
        {
            _slots.Release();
        }
    }

    private sealed class Start
    {
        internal Start(Epoch epoch, int? initBefore, Func<CancellationToken, Task<StartAnswer>> run)
        {
            var cancel = new CancellationTokenSource();
            (Epoch, InitBefore, Cancel, Answer) = (epoch, initBefore, cancel.Cancel, run(cancel.Token));
        }

        internal Epoch Epoch { get; }

        internal int? InitBefore { get; }

        internal Action Cancel { get; }

        internal Task<StartAnswer> Answer { get; }

        internal string? Why { get; set; }
    }
}
