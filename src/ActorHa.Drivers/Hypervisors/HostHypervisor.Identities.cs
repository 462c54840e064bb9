using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

// Which guests are the cluster's VMs.
public sealed partial class HostHypervisor
{
    private static readonly IReadOnlyDictionary<VmName, VmDefinition> NotTold = new Dictionary<VmName, VmDefinition>();

    /// <summary>Replaced only by a list that differs.</summary>
    private volatile IReadOnlyDictionary<VmName, VmDefinition> _managed = NotTold;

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
        if (known != NotTold && known.Count == managed.Count && managed.All(vm => known.GetValueOrDefault(vm.Key) == vm.Value)) return;
        _managed = managed.ToDictionary();
        ForgetOtherGuests();
    }

    /// <inheritdoc/>
    public bool IsOtherGuest(VmName vm, HookCall hook) => Of(vm, hook)?.IsOtherGuest(vm, hook) == true;

    /// <summary>One hook may serve several kinds of guest.</summary>
    private IHypervisorBackend? Of(VmName vm, HookCall hook) =>
        Of(_managed.GetValueOrDefault(vm)?.Driver is { } own && DriverCapabilities.Of(own).Hook == hook.Driver ? own : hook.Driver);

    private bool IsOtherGuest(VmProcess process) => Of(process.Driver)?.IsOtherGuest(process) == true;

    /// <summary>
    /// A process may have been taken for a VM's before that VM's identity was told, as while the agent reads older entries of the journal.
    /// A stop kills what is watched without looking again.
    /// </summary>
    private void ForgetOtherGuests()
    {
        foreach (var (pid, watched) in _watched)
        {
            if (!IsOtherGuest(watched.Process)) continue;
            watched.Order();
            _watched.TryRemove(KeyValuePair.Create(pid, watched));
            _untold.TryRemove(watched, out _);
        }
    }
}
