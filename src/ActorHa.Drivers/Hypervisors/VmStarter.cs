using System.ComponentModel;
using ActorHa.Core;
using ActorHa.Drivers.Storage;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Starts a VM: waits for its turn, makes sure that it has no process, prepares its storage, and calls its backend.</summary>
internal sealed class VmStarter(
    HostBackends backends, VmProcessMonitor processes, VmStorageControl storage, RefusedStarts refusals, CancellationToken closed)
{
    internal async Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancel)
    {
        if (!IsValidVmName(order.Vm))
            return NotStarted(order, $"'{order.Vm}' cannot be a VM's name here: letters, digits, '.', '-', '_', up to 64");
        if (backends.Of(order.Driver) is not { } backend) return NotStarted(order, $"this version has no driver \"{order.Driver}\"");
        using var cancelOrClosed = CancellationTokenSource.CreateLinkedTokenSource(cancel, closed);
        return await processes.QueueOf(order.Vm).StartAsync(
            cancelStart => StartAsync(order, backend, cancelStart),
            () => NotStarted(order, "a stop was requested after this start"),
            cancelOrClosed.Token);
    }

    private async Task<StartAnswer> StartAsync(StartOrder order, IHypervisorBackend backend, CancellationToken cancelStart)
    {
        try
        {
            var running = await processes.SearchAsync(cancelStart);
            if (running.Find(process => process.Is(order.Vm)) is { } existing)
            {
                var isFromThisOrder = existing.Epoch == order.Epoch && backend.HasBegun(order);
                if (isFromThisOrder) return new(order.Vm, order.Epoch, true, existing.Pid, "started after a wait");
                return NotStarted(order, $"{order.Vm} is already running: pid {existing.Pid}, {existing.Epoch?.ToString() ?? "not ours"}");
            }

            processes.QueueOf(order.Vm).ForgetEnds();
            processes.ForgetUnreportedExits(order.Vm);
            return await PrepareAndStartAsync(order, backend, cancelStart);
        }
        catch (OperationCanceledException)
        {
            return NotStarted(order, "the start was cancelled");
        }
        catch (Exception e) when (e is Win32Exception or FormatException or IOException or UnauthorizedAccessException)
        {
            return NotStarted(order, e.Message);
        }
    }

    private async Task<StartAnswer> PrepareAndStartAsync(StartOrder order, IHypervisorBackend backend, CancellationToken cancelStart)
    {
        var vm = order.Vm;
        var definition = new VmDefinition(order.Driver, order.Definition);
        // The storage must not be changed under a start that is mounting it.
        if (!backend.HasBegun(order) && await storage.PrepareAsync(vm, definition, cancelStart) is { } obstacle)
            return NotStarted(order, obstacle.Why) with { IsBlocked = obstacle.IsTemporary };
        processes.TakeKill(vm, out _);
        var answer = await backend.StartAsync(order, cancelStart);
        if (answer.Started) refusals.Forget(definition);
        var hasFailed = !answer.Started && !answer.IsBlocked && !cancelStart.IsCancellationRequested;
        if (!hasFailed) return answer;
        refusals.Note(definition, answer.Detail, () => backend.StartConditions(vm, definition.Text));

        // If the new process had to be killed because its storage hangs, the start is blocked rather than failed.
        var wasKilled = processes.TakeKill(vm, out var wasInKernel);
        if (!wasKilled) return answer;
        var isStorageHung = wasInKernel || await storage.IsSilentAsync(vm, definition).WaitAsync(cancelStart);
        if (!isStorageHung) return answer;
        return answer with { IsBlocked = true, Detail = $"{HostStorage.NoAnswerMessage}, or still waits for a dead host" };
    }

    /// <summary>
    /// Whether a VM's name can be used as a file name, a unit name and a QEMU option: up to 64 letters, digits and ".-_".
    /// </summary>
    internal static bool IsValidVmName(VmName vm)
    {
        if (vm.Value is not { Length: > 0 and <= 64 } name) return false;
        if (name[0] is '.' or '-') return false;
        return name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
    }

    private static StartAnswer NotStarted(StartOrder order, string why) => new(order.Vm, order.Epoch, false, 0, why);
}
