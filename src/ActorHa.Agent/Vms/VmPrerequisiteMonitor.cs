using System.Collections.Immutable;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Vms;

/// <summary>
/// Looks every few seconds whether what VMs that failed here lacked is there again: storage comes later than the hosts after a power
/// failure, and nobody sits at the console. Where a look is stuck, as on storage that does not answer, no second one is begun.
/// </summary>
/// <param name="self">This host.</param>
/// <param name="hypervisor">Knows what a definition needs.</param>
/// <param name="readModel">What the mind knows.</param>
/// <param name="tell">Hears what each VM lacks, where there is any to look for.</param>
/// <param name="time">The clock.</param>
public sealed class VmPrerequisiteMonitor(
    MemberName self, IHypervisor hypervisor, ClusterReadModel readModel, Action<LacksSaid> tell, TimeProvider time)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);
    private bool _told;

    /// <summary>Looks again and again, until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) => PeriodicLoop.RunAsync(Every, time, () => LookAsync(cancel), cancel, atOnce: false);

    /// <summary>One look.</summary>
    public async Task LookAsync(CancellationToken cancel)
    {
        if (readModel.Now is not { State: var s }) return;
        var missing = ImmutableSortedDictionary.CreateBuilder<VmName, string>();
        foreach (var (vm, config) in s.Config.Vms)
            if (s.Vm(vm) is { Wanted: true } state && state.GaveUpOn.Contains(self) && !s.IsOwned(vm))
                missing[vm] = await LacksAsync(hypervisor, vm, new VmDefinition(config.Driver, config.Definition), cancel);
        // Told once more when there is nothing left to look for.
        if (missing.Count > 0 || _told) tell(new LacksSaid(missing.ToImmutable()));
        _told = missing.Count > 0;
    }

    /// <summary>What a VM lacks here; a look that fails is an answer, too.</summary>
    internal static async Task<string> LacksAsync(IHypervisor hypervisor, VmName vm, VmDefinition definition, CancellationToken cancel)
    {
        try
        {
            return await hypervisor.LacksAsync(vm, definition, cancel);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            return e.Message;
        }
    }
}
