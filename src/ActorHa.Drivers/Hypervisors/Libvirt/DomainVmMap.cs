using System.Collections.Concurrent;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Maps libvirt's domains to the cluster's VMs. A domain may have another name than its VM, and is then recognised by its UUID. A domain
/// with a VM's name also counts as that VM, because a redefined copy has a new UUID. <see cref="DomainNameConflicts"/> has the exception.
/// </summary>
internal sealed class DomainVmMap
{
    private readonly ConcurrentDictionary<VmName, (string Definition, Guid? Id)> _known = new();
    private readonly ConcurrentDictionary<string, VmName> _calledOtherwise = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<VmName, string> _lastNames = new();
    private volatile IReadOnlyDictionary<VmName, string> _names = new Dictionary<VmName, string>();
    private volatile HashSet<VmName> _released = [];

    /// <summary>These VMs are no longer to be stopped, so their names and UUIDs are free for others.</summary>
    internal void KnowReleased(IEnumerable<VmName> vms) => _released = [.. vms];

    /// <summary>See <see cref="ManagedGuests.Names"/>.</summary>
    internal void KnowNames(IReadOnlyDictionary<VmName, string> names) => _names = names;

    /// <summary>The name under which a managed VM is defined and started here: the one that it has, or else had, if that is free.</summary>
    /// <exception cref="IOException">libvirt does not answer.</exception>
    internal string NameFor(LibvirtConnection connection, VmName vm)
    {
        if (!_names.TryGetValue(vm, out var wanted) || _known.GetValueOrDefault(vm).Id is not { } id) return vm.Value;
        // The journal learns the name a moment after the definition was taken out.
        if (wanted == vm.Value) wanted = LastName(vm);
        var name = connection.NameOf(id) ?? (wanted == vm.Value || IsFree(connection, wanted) ? wanted : vm.Value);
        if (Knows(new VmName(name))) name = vm.Value;
        Learn(name, vm);
        return _lastNames[vm] = name;
    }

    /// <summary>The last result of <see cref="NameFor"/>, for callers that have no connection to libvirt.</summary>
    internal string LastName(VmName vm) => _lastNames.GetValueOrDefault(vm, vm.Value);

    /// <summary>The names under which an earlier agent may have started the VM.</summary>
    internal IEnumerable<string> NamesOf(VmName vm) => new[] { vm.Value, LastName(vm), _names.GetValueOrDefault(vm, vm.Value) }.Distinct();

    /// <summary>The VMs that a domain may be, also before libvirt was asked.</summary>
    internal IEnumerable<VmName> MayBe(string domain) => _names.Where(vm => vm.Value == domain).Select(vm => vm.Key).Append(VmOf(domain));

    /// <summary>Whether no domain has this name.</summary>
    internal static bool IsFree(LibvirtConnection connection, string name)
    {
        using var domain = connection.Find(name);
        return domain is null;
    }

    /// <summary>Updates the managed VMs. A removed VM stays known until it is released, because it may still have to be stopped.</summary>
    internal void Know(IReadOnlyDictionary<VmName, string> definitions)
    {
        _released = [.. _released.Where(vm => !definitions.ContainsKey(vm))];
        foreach (var vm in _released) _known.TryRemove(vm, out _);
        foreach (var (vm, definition) in definitions)
            if (!_known.TryGetValue(vm, out var known) || known.Definition != definition)
                _known[vm] = (definition, LibvirtDomain.Read(definition, out _)?.Uuid);
    }

    /// <summary>Whether the cluster manages the VM, or did during this agent's run.</summary>
    internal bool Knows(VmName vm) => _known.ContainsKey(vm);

    /// <summary>The newest definition of a VM that <see cref="Knows"/>; else null.</summary>
    internal string? DefinitionOf(VmName vm) => _known.GetValueOrDefault(vm).Definition;

    /// <summary>Whether the VM's definition has a UUID.</summary>
    internal bool HasUuid(VmName vm) => _known.GetValueOrDefault(vm).Id is not null;

    /// <summary>Assigns one of libvirt's processes to its VM.</summary>
    internal VmProcess Claim(VmProcess process, IReadOnlyList<string> arguments)
    {
        var id = IdIn(arguments);
        var isOurs = QemuProcessArguments.ValuesOf(arguments, "-fw_cfg")
            .Any(entry => entry.Contains(DomainXmlBuilder.OwnEntries, StringComparison.Ordinal));
        if (!isOurs) process = process with { Identity = id?.ToString() };
        var named = MarkedIn(arguments) ?? process.Vm;
        // A domain that was released may be added again as another VM, while it carries the marks of the former one.
        var isOpen = _released.Contains(named) || (process.Epoch is null && !Knows(named));
        var vm = (isOpen ? VmOf(id) : null) ?? named;
        if (vm == process.Vm) return process;
        _calledOtherwise[process.Vm.Value] = vm;
        return process with { Vm = vm, Id = process.Vm.Value };
    }

    private static VmName? MarkedIn(IReadOnlyList<string> arguments)
    {
        const string mark = $"name={DomainXmlBuilder.VmEntry},string=";
        var entry =
            QemuProcessArguments.ValuesOf(arguments, "-fw_cfg").FirstOrDefault(value => value.StartsWith(mark, StringComparison.Ordinal));
        return entry is null ? null : new VmName(entry[mark.Length..]);
    }

    /// <summary>The hook has found that a domain is this VM.</summary>
    internal void Learn(string domain, VmName vm)
    {
        if (domain != vm.Value && !_known.ContainsKey(new VmName(domain))) _calledOtherwise[domain] = vm;
    }

    /// <summary>The VM that libvirt speaks of under this name.</summary>
    internal VmName VmOf(string domain) => _calledOtherwise.TryGetValue(domain, out var vm) ? vm : new VmName(domain);

    /// <summary>Under which name libvirt has a definition of its own of a VM; null where it has none.</summary>
    /// <param name="vm">The VM.</param>
    /// <param name="defined">All that libvirt has, with their identities.</param>
    internal string? DefinedAs(VmName vm, IReadOnlyDictionary<string, Guid> defined)
    {
        if (defined.ContainsKey(vm.Value)) return vm.Value;
        if (_known.GetValueOrDefault(vm).Id is not { } id) return null;
        foreach (var (name, its) in defined)
            if (its == id && !_known.ContainsKey(new VmName(name))) return name;
        return null;
    }

    /// <summary>The VM whose definition has this UUID; null = none.</summary>
    internal VmName? VmOf(Guid? id)
    {
        if (id is null) return null;
        foreach (var (vm, known) in _known)
            if (known.Id == id) return vm;
        return null;
    }

    /// <summary>libvirt tells QEMU the guest's identity: <c>-uuid</c>.</summary>
    private static Guid? IdIn(IReadOnlyList<string> arguments) =>
        Guid.TryParse(QemuProcessArguments.ValuesOf(arguments, "-uuid").FirstOrDefault(), out var id) ? id : null;
}
