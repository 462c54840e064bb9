using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

// Which guests are the cluster's VMs.
public sealed partial class HostHypervisor
{
    private static readonly IReadOnlyDictionary<VmName, VmDefinition> NotKnownYet = new Dictionary<VmName, VmDefinition>();

    /// <summary>The managed VMs. The instance is replaced only when its content changes, so references can be compared.</summary>
    private volatile IReadOnlyDictionary<VmName, VmDefinition> _managed = NotKnownYet;

    /// <inheritdoc/>
    public void Know(IReadOnlyDictionary<VmName, VmDefinition> managed)
    {
        foreach (var one in _backends)
        {
            var own = managed.Where(vm => vm.Value.Driver == one.Driver).ToList();
            one.KnowIdentities(own.Where(vm => vm.Value.Identity is not null).ToDictionary(vm => vm.Key, vm => vm.Value.Identity!));
            one.KnowNames(own.Where(vm => vm.Value.Name is not null).ToDictionary(vm => vm.Key, vm => vm.Value.Name!));
            one.Know(own.ToDictionary(vm => vm.Key, vm => vm.Value.Text));
        }

        var known = _managed;
        if (known != NotKnownYet && known.Count == managed.Count && managed.All(vm => known.GetValueOrDefault(vm.Key) == vm.Value)) return;
        _managed = managed.ToDictionary();
        ForgetOtherGuests();
    }

    /// <inheritdoc/>
    public bool IsOtherGuest(VmName vm, HookCall hook) => BackendOf(vm, hook)?.IsOtherGuest(vm, hook) == true;

    /// <summary>One hook may serve several kinds of guest.</summary>
    private IHypervisorBackend? BackendOf(VmName vm, HookCall hook) =>
        BackendOf(_managed.GetValueOrDefault(vm)?.Driver is { } own && DriverCapabilities.Of(own).Hook == hook.Driver ? own : hook.Driver);

    private bool IsOtherGuest(VmProcess process) => BackendOf(process.Driver)?.IsOtherGuest(process) == true;

    /// <summary>
    /// Stops watching processes that have turned out to be unrelated guests, because a stop kills every watched process without checking
    /// again. A process can be mistaken for a VM's while the VM's identity is unknown, as when the agent replays old entries.
    /// </summary>
    private void ForgetOtherGuests()
    {
        foreach (var (pid, watched) in _watched)
        {
            if (!IsOtherGuest(watched.Process)) continue;
            watched.ExpectExit();
            _watched.TryRemove(KeyValuePair.Create(pid, watched));
            _unreportedExits.TryRemove(watched, out _);
        }
    }
}
