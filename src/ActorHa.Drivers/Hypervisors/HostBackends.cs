using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>This host's backends, and the managed VMs as they were last told.</summary>
internal sealed class HostBackends(IEnumerable<IHypervisorBackend> backends)
{
    internal static readonly IReadOnlyDictionary<VmName, VmDefinition> NotKnownYet = new Dictionary<VmName, VmDefinition>();

    private volatile IReadOnlyDictionary<VmName, VmDefinition> _managed = NotKnownYet;

    internal ImmutableArray<IHypervisorBackend> All { get; } = [.. backends];

    /// <summary>The managed VMs. The instance is replaced only when its content changes, so references can be compared.</summary>
    internal IReadOnlyDictionary<VmName, VmDefinition> Managed => _managed;

    /// <summary>Gives each backend its VMs. Returns whether they have changed.</summary>
    internal bool Know(IReadOnlyDictionary<VmName, VmDefinition> managed)
    {
        foreach (var one in All) one.Know(new ManagedGuests([.. managed.Where(vm => vm.Value.Driver == one.Driver)]));

        var known = _managed;
        var isSame = known != NotKnownYet && known.Count == managed.Count && managed.All(vm => known.GetValueOrDefault(vm.Key) == vm.Value);
        if (isSame) return false;
        _managed = managed.ToDictionary();
        return true;
    }

    internal IHypervisorBackend? Of(string? driver)
    {
        foreach (var one in All)
            if (one.Driver == driver) return one;
        return null;
    }

    /// <summary>One hook may serve several kinds of guest.</summary>
    internal IHypervisorBackend? Of(VmName vm, HookCall hook) =>
        Of(_managed.GetValueOrDefault(vm)?.Driver is { } own && DriverCapabilities.Of(own).Hook == hook.Driver ? own : hook.Driver);

    internal bool IsOtherGuest(VmName vm, HookCall hook) => Of(vm, hook)?.IsOtherGuest(vm, hook) == true;

    internal bool IsOtherGuest(VmProcess process) => Of(process.Driver)?.IsOtherGuest(process) == true;

    internal async Task<IReadOnlyList<VmDescription>> InspectAsync(CancellationToken cancel) =>
        [.. (await Task.WhenAll(All.Select(one => one.InspectAsync(cancel)))).SelectMany(told => told)];

    internal async Task<IReadOnlyList<string>> GiveBackAsync(IReadOnlyList<VmName> autostart, CancellationToken cancel)
    {
        return [.. (await Task.WhenAll(All.Select(OneAsync))).OfType<string>()];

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
}
