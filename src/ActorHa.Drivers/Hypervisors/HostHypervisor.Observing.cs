using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

// Observe mode, and giving all VMs back.
public sealed partial class HostHypervisor : IObservesVms
{
    /// <inheritdoc/>
    public async Task<IReadOnlyList<VmDescription>> InspectAsync(CancellationToken cancel) =>
        [.. (await Task.WhenAll(_backends.Select(one => one.InspectAsync(cancel)))).SelectMany(told => told)];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel)
    {
        return [.. (await Task.WhenAll(_backends.Select(OneAsync))).OfType<string>()];

        async Task<string?> OneAsync(IHypervisorBackend one)
        {
            try
            {
                return await one.GiveBackAsync(autostart, cancel);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException)
            {
                return $"{one.Driver}: {e.Message}";
            }
        }
    }

    /// <inheritdoc/>
    public bool HadAutostart(VmName vm) => _backends.Any(one => one.HadAutostart(vm));

    /// <inheritdoc/>
    public void Know(IReadOnlyDictionary<VmName, GivenBackVm> givenBack)
    {
        foreach (var one in _backends) one.KnowGivenBack(givenBack);
    }
}
