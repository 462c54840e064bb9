using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>What hypervisors say of VMs without starting them: by configurations of their own, and what a start would lack.</summary>
/// <param name="backend">All of them.</param>
/// <param name="patience">With one look at what a start would lack: storage may hang.</param>
internal sealed class VmInspector(ImmutableArray<IHypervisorBackend> backend, TimeSpan patience)
{
    private readonly ConcurrentDictionary<IHypervisorBackend, IReadOnlyList<VmDescription>> _described = new();
    private readonly ConcurrentDictionary<VmName, SingleFlightWorker<string>> _looks = new();
    private readonly ConcurrentDictionary<VmName, Func<string>> _wanted = new();

    internal async Task<IReadOnlyList<VmDescription>> DescribeAsync(CancellationToken cancel)
    {
        var told = await Task.WhenAll(backend.Select(h => DescribeAsync(h, cancel)));
        return [.. told.SelectMany(t => t)];
    }

    /// <summary>Where one hypervisor cannot say anything now, what it said last stands; the others are heard all the same.</summary>
    private async Task<IReadOnlyList<VmDescription>> DescribeAsync(IHypervisorBackend one, CancellationToken cancel)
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

    internal async Task<string> LacksAsync(IHypervisorBackend one, VmName vm, string definition, CancellationToken cancel)
    {
        _wanted[vm] = () => one.Lacks(vm, definition);
        try
        {
            return await _looks.GetOrAdd(vm, _ => new SingleFlightWorker<string>(() => _wanted[vm]())).Ask().WaitAsync(patience, cancel);
        }
        catch (TimeoutException)
        {
            return "storage that answers";
        }
    }
}
