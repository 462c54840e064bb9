using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Proxmox.Replication;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

// All VMs of this node, and which of them are the cluster's. Proxmox gives a destroyed VM's ID to the next new one.
internal abstract partial class ProxmoxBackend
{
    private readonly ProxmoxNodeInventory _inventory;

    public void KnowIdentities(IReadOnlyDictionary<VmName, string> identities) => _numbers.KnowIdentities(identities);

    public virtual IReadOnlyList<HostGuest> ListGuests() => _inventory.List();

    public VmName? VmOf(HostGuest guest) =>
        _numbers.Managed.TryGetValue(guest.Id, out var vm) && !_numbers.IsOther(guest.Id, guest.Identity) ? vm : null;

    /// <summary>
    /// A process that ActorHa has started is always the VM's, even if that start has applied a pending change of its UUID.
    /// </summary>
    public bool IsOtherGuest(VmProcess process) => process is { Epoch: null, Id: { } id } && _numbers.IsOther(id, process.Identity);

    public bool IsOtherGuest(VmName vm, HookCall hook) =>
        _numbers.Managed.FirstOrDefault(managed => managed.Value == vm).Key is { } id && _numbers.IsOther(id, _files.Find(id));

    public string? WhyNoStart(VmName vm, string definition)
    {
        if (_files.Find(definition) is not { } file) return $"Proxmox has no configuration of VM {definition}";
        if (_starter.WhyOther(definition, file) is { } other) return other.Why;
        if (_starter.WhyNever(definition, file) is { } never) return never;
        if (!_files.HasQuorum) return "Proxmox has no quorum on the target";
        return new ReplicatedVm(definition, file, _files).WhyNotMigrate(_self);
    }

    /// <summary>Reads a configuration, and records which guest has the ID now.</summary>
    private VmFile? Read(string id)
    {
        var file = _files.Find(id);
        _numbers.IsOther(id, file);
        return file;
    }
}
