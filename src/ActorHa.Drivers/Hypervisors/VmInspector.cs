using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Asks the hypervisors about VMs without starting them: what their configurations say, and what a start would lack.</summary>
/// <param name="backends">All backends.</param>
/// <param name="timeout">The timeout of one check for what a start would lack, because storage may hang.</param>
/// <param name="refusals">The starts that this host has refused.</param>
/// <param name="unmounted">Names a share that a definition needs, and that is not mounted.</param>
internal sealed class VmInspector(
    IReadOnlyList<IGuestDefinitions> backends,
    TimeSpan timeout,
    RefusedStarts refusals,
    Func<IGuestDefinitions, VmName, string, string?> unmounted)
{
    /// <summary>libvirt's first look at a QEMU takes seconds.</summary>
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<VmName, Task<string?>> _checks = new();
    private readonly ConcurrentDictionary<IGuestDefinitions, IReadOnlyList<VmDescription>> _described = new();
    private readonly ConcurrentDictionary<VmName, SingleFlightWorker<string>> _looks = new();
    private readonly ConcurrentDictionary<VmName, Func<string>> _wanted = new();
    private readonly ConcurrentDictionary<VmName, string> _unchecked = new();

    internal async Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel)
    {
        var descriptions = await Task.WhenAll(backends.Select(backend => DescribeAsync(backend, cancel)));
        return [.. descriptions.SelectMany(t => t)];
    }

    /// <summary>Returns a backend's previous descriptions if it fails now, so that the other backends are still reported.</summary>
    private async Task<IReadOnlyList<VmDescription>> DescribeAsync(IGuestDefinitions backend, CancellationToken cancel)
    {
        try
        {
            return _described[backend] = await backend.DescribeAsync(cancel);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return _described.GetValueOrDefault(backend, []);
        }
    }

    /// <summary>See <see cref="MigrationStep.CheckStart"/>.</summary>
    internal async Task<MigrationAnswer> CheckStartAsync(IGuestDefinitions? backend, VmName vm, MigrationOrder order)
    {
        if (backend is null) return new(MigrationOutcome.Failed, $"this version has no driver \"{order.Driver}\"");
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

        string? Check()
        {
            var lacks = Lacks(backend, vm, order.Definition);
            if (lacks.Length == 0) lacks = RefusedStart(backend, vm, new(order.Driver, order.Definition));
            return lacks.Length > 0 ? $"the target lacks {lacks}" : backend.WhyNoStart(vm, order.Definition);
        }
    }

    /// <summary>See <see cref="IHypervisor.RefusedStart"/>.</summary>
    internal string RefusedStart(IGuestDefinitions backend, VmName vm, VmDefinition definition) =>
        refusals.Lack(definition, () => backend.StartConditions(vm, definition.Text)) ?? "";

    /// <summary>See <see cref="IHypervisor.UncheckedNeeds"/>.</summary>
    internal string UncheckedNeeds(VmName vm) => _unchecked.GetValueOrDefault(vm, "");

    internal async Task<string> LacksAsync(IGuestDefinitions backend, VmName vm, string definition, CancellationToken cancel)
    {
        _wanted[vm] = () =>
        {
            var lacks = Lacks(backend, vm, definition);
            _unchecked[vm] = lacks.Length == 0 ? string.Join(", ", backend.UncheckedNeedsOf(vm, definition)) : "";
            return lacks;
        };
        try
        {
            return await _looks.GetOrAdd(vm, _ => new SingleFlightWorker<string>(() => _wanted[vm]())).RunAsync()
                .WaitAsync(timeout, cancel);
        }
        catch (TimeoutException)
        {
            return "storage that answers";
        }
    }

    private string Lacks(IGuestDefinitions backend, VmName vm, string definition) =>
        backend.Lacks(vm, definition) is { Length: > 0 } lacks ? lacks : unmounted(backend, vm, definition) ?? "";
}
