using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Asks the hypervisors about VMs without starting them: what their configurations say, and what a start would lack.</summary>
/// <param name="backend">All backends.</param>
/// <param name="patience">The timeout of one check for what a start would lack, because storage may hang.</param>
/// <param name="unmounted">Names a share that a definition needs, and that is not mounted.</param>
internal sealed class VmInspector(
    IReadOnlyList<IGuestDefinitions> backend, TimeSpan patience, Func<IGuestDefinitions, VmName, string, string?> unmounted)
{
    /// <summary>libvirt's first look at a QEMU takes seconds.</summary>
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<VmName, Task<string?>> _checks = new();
    private readonly ConcurrentDictionary<IGuestDefinitions, IReadOnlyList<VmDescription>> _described = new();
    private readonly ConcurrentDictionary<VmName, SingleFlightWorker<string>> _looks = new();
    private readonly ConcurrentDictionary<VmName, Func<string>> _wanted = new();

    internal async Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel)
    {
        var told = await Task.WhenAll(backend.Select(h => DescribeAsync(h, cancel)));
        return [.. told.SelectMany(t => t)];
    }

    /// <summary>Returns a backend's previous descriptions if it fails now, so that the other backends are still reported.</summary>
    private async Task<IReadOnlyList<VmDescription>> DescribeAsync(IGuestDefinitions one, CancellationToken cancel)
    {
        try
        {
            return _described[one] = await one.DescribeAsync(cancel);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return _described.GetValueOrDefault(one, []);
        }
    }

    /// <summary>See <see cref="MigrationStep.CheckStart"/>.</summary>
    internal async Task<MigrationAnswer> CheckStartAsync(IGuestDefinitions? one, VmName vm, MigrationOrder order)
    {
        if (one is null) return new(MigrationOutcome.Failed, $"this version has no driver \"{order.Driver}\"");
        // A check may be stuck in storage for ever, so each has a thread of its own, and no second one is begun.
        if (_checks.GetValueOrDefault(vm) is { IsCompleted: false }) return new(MigrationOutcome.Failed, "an earlier check still hangs");
        var check = _checks[vm] = Task.Factory.StartNew(
            Check, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            return await check.WaitAsync(CheckTimeout) is { } why ? new(MigrationOutcome.Failed, why) : MigrationAnswer.Done;
        }
        catch (TimeoutException)
        {
            return new(MigrationOutcome.Failed, "its storage or its hypervisor does not answer");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            return new(MigrationOutcome.Failed, e.Message);
        }

        string? Check() =>
            Lacks(one, vm, order.Definition) is { Length: > 0 } lacks ? $"the target lacks {lacks}" : one.WhyNoStart(vm, order.Definition);
    }

    internal async Task<string> LacksAsync(IGuestDefinitions one, VmName vm, string definition, CancellationToken cancel)
    {
        _wanted[vm] = () => Lacks(one, vm, definition);
        try
        {
            return await _looks.GetOrAdd(vm, _ => new SingleFlightWorker<string>(() => _wanted[vm]())).Ask().WaitAsync(patience, cancel);
        }
        catch (TimeoutException)
        {
            return "storage that answers";
        }
    }

    private string Lacks(IGuestDefinitions one, VmName vm, string definition) =>
        one.Lacks(vm, definition) is { Length: > 0 } lacks ? lacks : unmounted(one, vm, definition) ?? "";
}
