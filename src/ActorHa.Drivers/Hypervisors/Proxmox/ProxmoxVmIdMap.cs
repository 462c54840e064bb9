using ActorHa.Configuration.Proxmox;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>
/// Maps Proxmox's VM IDs to the cluster's VMs. A VM that leaves the cluster stays mapped for the process that it has then, which must still
/// be stopped. Any later process with that ID is unmanaged.
/// </summary>
/// <param name="runs">The process of a number on this host; null where there is none.</param>
internal sealed class ProxmoxVmIdMap(Func<string, int?> runs)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (VmName Vm, int Pid)> _leaving = [];

    /// <summary>The identity of each VM that is managed or leaving, where it was told.</summary>
    private readonly Dictionary<string, string> _expected = [];

    /// <summary>The identity in each configuration when it was last read.</summary>
    private readonly Dictionary<string, string?> _configured = [];

    private IReadOnlyDictionary<VmName, string> _identities = new Dictionary<VmName, string>();
    private Dictionary<string, VmName> _managed = [];
    private bool _isCurrent;

    /// <summary>The VMs that the cluster manages, by their numbers.</summary>
    internal IReadOnlyDictionary<string, VmName> Managed
    {
        get
        {
            lock (_gate) return _managed;
        }
    }

    /// <summary>Takes effect with the next <see cref="Know"/>.</summary>
    internal void KnowIdentities(IReadOnlyDictionary<VmName, string> identities)
    {
        lock (_gate) _identities = identities;
    }

    internal void Know(IReadOnlyDictionary<VmName, string> definitions)
    {
        lock (_gate)
        {
            var before = _managed;
            _managed = definitions.ToDictionary(d => d.Value, d => d.Key);
            foreach (var (id, vm) in before)
                if (!_managed.ContainsKey(id) && runs(id) is { } pid) _leaving[id] = (vm, pid);
            foreach (var id in _expected.Keys.Where(id => _managed.ContainsKey(id) || !_leaving.ContainsKey(id)).ToList())
                _expected.Remove(id);
            foreach (var (id, vm) in _managed)
                if (_identities.TryGetValue(vm, out var identity)) _expected[id] = identity;
        }
    }

    /// <summary>Records the identity in a configuration that was just read, and returns whether it differs from the VM's.</summary>
    internal bool IsOther(string id, VmFile? file)
    {
        lock (_gate)
        {
            _configured[id] = file?.Identity;
            return IsOther(id);
        }
    }

    /// <summary>Whether the guest under this number is another than the VM.</summary>
    /// <param name="id">The number.</param>
    /// <param name="identity">The guest's; null = that of the configuration when it was last read.</param>
    internal bool IsOther(string id, string? identity = null)
    {
        lock (_gate) return ProxmoxGuestIdentity.Differ(_expected.GetValueOrDefault(id), identity ?? _configured.GetValueOrDefault(id));
    }

    /// <summary>The identity of a guest that is no other than the VM. It stays the recorded one when a container is renamed.</summary>
    internal string? IdentityOf(string id, VmFile file)
    {
        lock (_gate) return file.Identity is { } found ? _expected.GetValueOrDefault(id, found) : null;
    }

    /// <summary>See <see cref="Ports.IKnowsVms.Confirm"/>.</summary>
    internal void Confirm(bool isCurrent)
    {
        lock (_gate) _isCurrent = isCurrent;
    }

    /// <summary>Whether the cluster manages a VM; null while the list may be out of date.</summary>
    internal bool? IsManaged(string id)
    {
        lock (_gate) return _isCurrent ? _managed.ContainsKey(id) : null;
    }

    /// <summary>The VM that a process belongs to; null if it is none of the cluster's.</summary>
    internal VmName? VmOf(string id, int pid)
    {
        lock (_gate)
        {
            if (_managed.TryGetValue(id, out var vm)) return vm;
            return _leaving.TryGetValue(id, out var left) && left.Pid == pid ? left.Vm : null;
        }
    }

    /// <summary>Remembers the process of a VM that has left the cluster while no agent was running.</summary>
    internal void Learn(string id, VmName vm, int pid)
    {
        lock (_gate)
            if (!_managed.ContainsKey(id)) _leaving[id] = (vm, pid);
    }

    /// <summary>All numbers that a VM has here: more than one where people have given it another while it ran.</summary>
    internal List<string> IdsOf(VmName vm)
    {
        lock (_gate)
            return [.. _managed.Where(n => n.Value == vm).Select(n => n.Key), .. _leaving.Where(n => n.Value.Vm == vm).Select(n => n.Key)];
    }

    /// <summary>Forgets a leaving VM once it has no process here, and no start of ActorHa's is pending.</summary>
    internal void Settled(string id)
    {
        lock (_gate) _leaving.Remove(id);
    }
}
