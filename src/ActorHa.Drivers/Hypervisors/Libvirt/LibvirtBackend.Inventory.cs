using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

// All domains of this host, and which of them are the cluster's VMs.
internal sealed partial class LibvirtBackend
{
    /// <inheritdoc/>
    public IReadOnlyList<HostGuest> ListGuests() => _files.List();

    /// <inheritdoc/>
    public VmName? VmOf(HostGuest guest)
    {
        var byUuid = Guid.TryParse(guest.Identity, out var uuid) ? _ids.VmOf(uuid) : null;
        var named = new VmName(guest.Id);
        if (!_definitions.Vms.ContainsKey(named)) return byUuid;
        return byUuid is null && _namesakes.Exists(named) ? null : named;
    }

    /// <inheritdoc/>
    public bool IsOtherGuest(VmProcess process) => _namesakes.IsOther(process);

    /// <inheritdoc/>
    public bool IsOtherGuest(VmName vm, HookCall hook) => _namesakes.IsOther(vm, LibvirtDomain.Read(hook.Definition, out _));

    /// <inheritdoc/>
    public string? WhyNoStart(VmName vm, string definition) => _namesakes.Exists(vm)
        ? DomainNameConflicts.Obstacle(vm)
        : _client.Ask(connection => new LibvirtPreflight(_host).WhyNot(connection, vm, definition));
}
