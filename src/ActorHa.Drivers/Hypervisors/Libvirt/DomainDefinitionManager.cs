using System.Collections.Concurrent;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Sees to it that libvirt on this host keeps no definition of a VM that the cluster manages: it could be started from it, by people or
/// with the host, while it runs elsewhere. What libvirt had it gets back when the VM leaves the cluster.
/// </summary>
internal sealed class DomainDefinitionManager(LibvirtOptions options, MemberName host, DomainIds ids, DomainFollower follower)
{
    private readonly TakenDefinitions? _taken = options.StateDirectory is { } folder ? new(folder) : null;
    private readonly LibvirtPreflight _preflight = new(host);
    private readonly ConcurrentDictionary<VmName, string> _newest = new();
    private readonly ConcurrentDictionary<VmName, string?> _obstacles = new();
    private volatile Managed _managed = new(new Dictionary<VmName, string>(), IsCurrent: false);

    /// <summary>The VMs that the cluster manages now, with their definitions.</summary>
    internal IReadOnlyDictionary<VmName, string> Vms => _managed.Vms;

    /// <summary>Whether there is anything to ask libvirt about.</summary>
    internal bool IsIdle => Vms.Count == 0 && _taken?.All() is null or { Count: 0 };

    /// <summary>Takes in what the cluster manages.</summary>
    internal void Know(IReadOnlyDictionary<VmName, string> vms) => Note(_managed with { Vms = vms });

    /// <summary>Takes in whether that list is the newest: an agent that starts, or was cut off, reads lists of the past first.</summary>
    internal void Confirm(bool isCurrent) => Note(_managed with { IsCurrent = isCurrent });

    /// <summary>Why libvirt could not have started the VM at the last look; null where it could.</summary>
    internal string? ObstacleTo(VmName vm) => _obstacles.GetValueOrDefault(vm);

    private void Note(Managed managed)
    {
        // A VM's disks may change, and the VM leave, between two looks.
        if (managed.IsCurrent)
            foreach (var (vm, definition) in managed.Vms) _newest[vm] = definition;
        _managed = managed;
    }

    /// <summary>Asked right before each change: a look may have hung in libvirt for long.</summary>
    private bool IsSurelyManaged(VmName vm, bool isManaged) => _managed is { IsCurrent: true } now && now.Vms.ContainsKey(vm) == isManaged;

    /// <summary>
    /// Compares libvirt's definitions with the cluster's VMs and sets them right; what people must know of each. May hang with libvirt.
    /// </summary>
    /// <exception cref="IOException">libvirt does not answer.</exception>
    internal List<VmDescription> Look(LibvirtConnection connection)
    {
        // First: once its definition is taken out, a domain's records end with it.
        follower.SyncRecords(connection);
        var defined = connection.Defined();
        var said = new List<VmDescription>();
        foreach (var (vm, definition) in Vms)
        {
            var ofDefinition = Look(connection, vm, definition, ids.DefinedAs(vm, defined));
            string[] troubles = [ofDefinition, WhyNoStart(connection, vm, definition), follower.TroubleOf(vm)];
            said.Add(Describe(vm, string.Join("; ", troubles.Where(trouble => trouble.Length > 0))));
        }

        foreach (var vm in _taken?.All() ?? [])
            if (IsSurelyManaged(vm, false)) GiveBack(connection, vm);
        return said;
    }

    /// <summary>The same of each VM: none can be started here.</summary>
    internal List<VmDescription> DescribeAll(string why) => [.. Vms.Keys.Select(vm => Describe(vm, CannotStart(_obstacles[vm] = why)))];

    private string WhyNoStart(LibvirtConnection connection, VmName vm, string definition) =>
        (_obstacles[vm] = _preflight.WhyNot(connection, vm, definition)) is { } why ? CannotStart(why) : "";

    private string CannotStart(string why) => $"it cannot be started on {host}: {why}";

    private static VmDescription Describe(VmName vm, string trouble) => new(vm, 0, null, trouble) { IsOfThisHost = true };

    private string Look(LibvirtConnection connection, VmName vm, string definition, string? definedAs)
    {
        try
        {
            if (_taken is null) return "";
            var taken = _taken.Of(vm);
            if (taken is { IsOut: true })
            {
                if (Newest(vm, taken) is var newest && newest != taken) _taken.Keep(vm, newest);
                return definedAs is null ? "" : SayChanged(connection, vm, definedAs);
            }

            if (IsSurelyManaged(vm, true)) TakeOut(connection, vm, taken, _newest.GetValueOrDefault(vm, definition), definedAs);
            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!connection.IsAlive) throw;
            return $"{host} keeps a definition of its own beside the cluster's ({e.Message}): "
                + $"see what \"virsh undefine --keep-nvram {definedAs ?? vm.Value}\" says";
        }
    }

    /// <summary>libvirt's own definition, given back, would be older than what the VM has run with.</summary>
    private TakenDefinition Newest(VmName vm, TakenDefinition taken) =>
        _newest.TryGetValue(vm, out var newest) && newest != taken.Definition ? taken with { Definition = newest, Xml = null } : taken;

    private void TakeOut(LibvirtConnection connection, VmName vm, TakenDefinition? begun, string definition, string? definedAs)
    {
        using var domain = definedAs is null ? null : connection.Find(definedAs);
        var taken = begun is null
            ? new TakenDefinition(definition, domain?.Definition(), definedAs is not null, IsOut: false)
            : Newest(vm, begun);
        if (domain is not null)
        {
            _taken!.Keep(vm, taken);
            domain.StartsWithHost = false;
            var xml = domain.Definition();
            // Its end without a definition would take the TPM's store along: it is taken out when it does not run.
            if (domain.IsActive && DomainText.MayLoseTpm(xml)) return;
            domain.Undefine(DomainText.HasTpm(xml));
        }

        _taken!.Keep(vm, taken with { IsOut = true });
    }

    /// <summary>
    /// People have changed it in libvirt. That is theirs: nothing of it is undone, but that it would start beside ours with the host.
    /// </summary>
    private string SayChanged(LibvirtConnection connection, VmName vm, string definedAs)
    {
        using var domain = connection.Find(definedAs);
        if (domain is null) return "";
        if (domain.StartsWithHost && IsSurelyManaged(vm, true)) domain.StartsWithHost = false;
        return $"it was defined in libvirt on {host} (virsh edit, virsh define), which has no effect while ActorHa manages it: "
            + $"change the cluster's configuration instead, then type \"virsh undefine --keep-nvram {definedAs}\" there";
    }

    /// <summary>It is not made to start with this host again: nobody knows here whether it still runs elsewhere.</summary>
    private void GiveBack(LibvirtConnection connection, VmName vm)
    {
        if (_taken!.Of(vm) is not { } kept) return;
        var taken = Newest(vm, kept);
        try
        {
            using var domain = connection.Find(vm.Value);
            var isKept = domain?.IsPersistent == true;
            // Where it was never defined, and does not run now, it is as unknown as before.
            var isToKeep = taken.WasDefined || domain?.IsActive == true;
            if (isToKeep && !isKept) Define(connection, vm, taken.Xml ?? DomainText.ForKeeping(taken.Definition, vm, host));
            // libvirt never forgot its own, which knows nothing of what the VM did on another host.
            else if (isKept && taken is { IsOut: false, Xml: null }) Define(connection, vm, WithDisksOf(taken, vm, domain!.Definition()));
            _taken.Forget(vm);
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            // With the next look: a domain of that name may run under another identity until it ends.
        }
    }

    private string WithDisksOf(TakenDefinition taken, VmName vm, string xml) =>
        DomainDisks.Follow(xml, DomainText.Read(taken.Definition, vm, host, Epoch.None), text => text);

    /// <summary>With the disks and records of its last process here: the journal does not follow a VM that has left the cluster.</summary>
    private void Define(LibvirtConnection connection, VmName vm, string xml)
    {
        var last = follower.Of(vm) is { RanLast: true } followed ? followed : null;
        var status = DomainStatus.Read(options.RuntimeDirectory, vm.Value) ?? last?.Status;
        connection.Define(status is null ? xml : DomainDisks.Follow(xml, status.Domain, text => text));
        using var domain = connection.Find(vm.Value);
        if (domain is null || last is null) return;
        var present = domain.Records();
        foreach (var record in DomainRecord.Unpack(last.Records.Known) ?? [])
            if (!present.Exists(record.IsSame)) domain.Redefine(record);
    }

    private sealed record Managed(IReadOnlyDictionary<VmName, string> Vms, bool IsCurrent);
}
