using System.Collections.Immutable;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Vms;

/// <summary>
/// Checks every few seconds whether the VMs that failed here now have their prerequisites. After a power failure, storage often returns
/// later than the hosts. No second check starts while one hangs.
/// </summary>
/// <param name="self">This host.</param>
/// <param name="hypervisor">Knows what a definition needs.</param>
/// <param name="readModel">The decision loop's published state.</param>
/// <param name="tell">Sends the decision loop what each failed VM lacks.</param>
/// <param name="time">The clock.</param>
public sealed class VmPrerequisiteMonitor(
    MemberName self, IHypervisor hypervisor, ClusterReadModel readModel, Action<MissingResourcesReported> tell, TimeProvider time)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(5);
    private bool _told;

    /// <summary>Checks periodically until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) => PeriodicLoop.RunAsync(Every, time, () => LookAsync(cancel), cancel, atOnce: false);

    /// <summary>Checks each failed VM once.</summary>
    public async Task LookAsync(CancellationToken cancel)
    {
        if (readModel.Now is not { State: var s }) return;
        var missing = ImmutableSortedDictionary.CreateBuilder<VmName, string>();
        foreach (var (vm, config) in s.Config.Vms)
            if (s.Vm(vm) is { Wanted: true } state && state.GaveUpOn.Contains(self) && !s.IsOwned(vm))
                missing[vm] = await LacksAsync(hypervisor, vm, new VmDefinition(config.Driver, config.Definition), cancel);
        // A last, empty report clears the previous one.
        if (missing.Count > 0 || _told) tell(new MissingResourcesReported(missing.ToImmutable()));
        _told = missing.Count > 0;
    }

    /// <summary>Returns what a VM lacks on this host, or the error message if the check fails.</summary>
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
