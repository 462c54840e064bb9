using System.Collections.Concurrent;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Removes libvirt's own definition of a VM when the cluster begins to manage it. Otherwise a person or autostart could start the VM from
/// it while it runs elsewhere. The definition is restored when the VM leaves the cluster. For the time between, see
/// <see cref="PersistentDefinitionSync"/>.
/// </summary>
internal sealed class DomainDefinitionManager(
    LibvirtOptions options, MemberName host, DomainVmMap ids, DomainNameConflicts namesakes, DomainStatusTracker follower)
{
    private readonly OriginalDefinitionStore? _taken = options.StateDirectory is { } folder ? new(folder) : null;
    private readonly PersistentDefinitionSync _keeper = new(options, host, ids, follower);
    private readonly DomainDefinitionRestorer _returner = new(options, host, follower);
    private readonly ConcurrentDictionary<VmName, GivenBackVm> _returned = new();
    private readonly LibvirtPreflight _preflight = new(host);
    private readonly ConcurrentDictionary<VmName, string> _newest = new();
    private readonly ConcurrentDictionary<VmName, (string? Why, bool IsDaemonHung)> _obstacles = new();

    /// <summary>The name of each VM's definition after the last look; null if it had none here.</summary>
    private readonly ConcurrentDictionary<VmName, string?> _definedAs = new();

    private volatile Managed _managed = new(new Dictionary<VmName, string>(), IsCurrent: false);
    private volatile IReadOnlyDictionary<VmName, GivenBackVm> _givenBack = new Dictionary<VmName, GivenBackVm>();

    /// <summary>The VMs that the cluster manages now, with their definitions.</summary>
    internal IReadOnlyDictionary<VmName, string> Vms => _managed.Vms;

    /// <summary>See <see cref="Confirm"/>.</summary>
    internal bool IsCurrent => _managed.IsCurrent;

    /// <summary>Whether there is anything to ask libvirt about.</summary>
    internal bool IsIdle => Vms.Count == 0 && _taken?.All() is null or { Count: 0 } && !Due().Any();

    /// <summary>Updates the managed VMs.</summary>
    internal void Know(IReadOnlyDictionary<VmName, string> vms) => Note(_managed with { Vms = vms });

    /// <summary>See <see cref="PersistentDefinitionSync.Know"/>.</summary>
    internal bool Know(IReadOnlyDictionary<VmName, VmPlace> places) => _keeper.Know(places) && _managed.IsCurrent;

    /// <summary>See <see cref="IObservesVms.Know"/>.</summary>
    internal void Know(IReadOnlyDictionary<VmName, GivenBackVm> givenBack)
    {
        _givenBack = givenBack;
        foreach (var vm in _returned.Keys.Where(vm => !givenBack.ContainsKey(vm))) _returned.TryRemove(vm, out _);
    }

    /// <summary>Notes whether the list of managed VMs is current. An agent that starts, or was cut off, replays old lists first.</summary>
    internal void Confirm(bool isCurrent) => Note(_managed with { IsCurrent = isCurrent });

    /// <summary>Why libvirt could not have started the VM at the last pass (null if it could), and whether its daemon hung.</summary>
    internal (string? Why, bool IsDaemonHung) ObstacleTo(VmName vm) => _obstacles.GetValueOrDefault(vm);

    /// <summary>The VMs whose definitions libvirt has not got back.</summary>
    internal List<VmName> Taken => [.. (_taken?.All() ?? []).Union(Due().Where(vm => !vm.IsDone).Select(vm => vm.Vm))];

    /// <summary>See <see cref="OriginalDefinitionStore.HadAutostart"/>.</summary>
    internal bool HadAutostart(VmName vm) => _taken?.HadAutostart(vm) == true;

    /// <summary>Makes VMs that were given back start with this host again. One that libvirt has no definition of is left out.</summary>
    internal bool RestoreAutostart(LibvirtConnection connection, IReadOnlyList<VmName> vms)
    {
        foreach (var vm in vms)
        {
            using var domain = connection.Find(_returner.NameOf(connection, vm, ids.DefinitionOf(vm), null));
            if (!IsSurelyManaged(vm, false)) return false;
            if (domain is { IsPersistent: true, StartsWithHost: false } && !namesakes.Exists(vm)) domain.StartsWithHost = true;
        }

        return true;
    }

    private void Note(Managed managed)
    {
        // A VM's disks may change, and the VM leave, between two looks.
        if (managed.IsCurrent)
            foreach (var (vm, definition) in managed.Vms) _newest[vm] = definition;
        _managed = managed;
    }

    /// <summary>Checks the current list again just before each change, because the pass may have hung in libvirt for long.</summary>
    private bool IsSurelyManaged(VmName vm, bool isManaged) => _managed is { IsCurrent: true } now && now.Vms.ContainsKey(vm) == isManaged;

    /// <summary>Reconciles libvirt's definitions with the managed VMs, and describes each VM. Blocks if libvirt hangs.</summary>
    /// <exception cref="IOException">libvirt does not answer.</exception>
    internal List<VmDescription> Look(LibvirtConnection connection)
    {
        // Read the snapshot records first: once a domain has no definition, libvirt drops them when it stops.
        follower.SyncRecords(connection);
        var defined = connection.Defined();
        var descriptions = new List<VmDescription>();
        var shutdownTime = LibvirtShutdownTime.Read(options.GuestsSettings);
        foreach (var (vm, definition) in Vms)
        {
            if (namesakes.Exists(vm))
            {
                descriptions.Add(Describe(vm, NoteObstacle(vm, DomainNameConflicts.Obstacle(vm))));
                continue;
            }

            var ofDefinition = Look(connection, vm, definition, ids.DefinedAs(vm, defined));
            string[] troubles = [ofDefinition, WhyNoStart(connection, vm, definition), follower.TroubleOf(vm)];
            var trouble = string.Join("; ", troubles.Where(one => one.Length > 0));
            descriptions.Add(Describe(vm, trouble) with { Origin = OriginOf(vm), Edit = _keeper.TakeEdit(vm), ShutdownTime = shutdownTime });
        }

        foreach (var vm in Taken)
            if (IsSurelyManaged(vm, false)) GiveBack(connection, vm);
        descriptions.AddRange(Due().Where(vm => vm.IsDone && !Vms.ContainsKey(vm.Vm))
            .Select(vm => new VmDescription(vm.Vm, 0, null, "") { IsDefinedAgain = true }));
        return descriptions;
    }

    /// <summary>Describes every VM as unable to start here, for the same reason.</summary>
    internal List<VmDescription> DescribeAll(string why, bool isDaemonHung) =>
        [.. Vms.Keys.Select(vm => Describe(vm, NoteObstacle(vm, why, isDaemonHung)))];

    private string WhyNoStart(LibvirtConnection connection, VmName vm, string definition) =>
        NoteObstacle(vm, _preflight.WhyNot(connection, vm, definition));

    /// <summary>A version before 0.4.0 noted no name, and has given the domain that of its VM.</summary>
    private VmOrigin? OriginOf(VmName vm) =>
        _taken?.Of(vm) is { WasDefined: true } taken ? new(host, taken.Name ?? vm.Value, _taken.HadAutostart(vm)) : null;

    /// <summary>Records why a VM cannot start (null if it can), and returns the message for its description.</summary>
    private string NoteObstacle(VmName vm, string? why, bool isDaemonHung = false)
    {
        _obstacles[vm] = (why, isDaemonHung);
        return why is null ? "" : $"it cannot be started on {host}: {why}";
    }

    private VmDescription Describe(VmName vm, string trouble) =>
        new(vm, 0, null, trouble) { IsOfThisHost = true, WasDefinedHere = _keeper.HasArrived(vm), Undone = _keeper.Undone.Of(vm) };

    private string Look(LibvirtConnection connection, VmName vm, string definition, string? definedAs)
    {
        try
        {
            if (_taken is null) return "";
            var taken = _taken.Of(vm);
            if (taken is { IsOut: true }) return Keep(connection, vm, taken, definedAs);
            if (!IsSurelyManaged(vm, true)) return "";
            TakeOut(connection, vm, taken, _newest.GetValueOrDefault(vm, definition), definedAs);
            return _taken.Of(vm) is { IsOut: true, IsDefined: false } now ? Keep(connection, vm, now, null) : "";
        }
        catch (FormatException)
        {
            // The check of its start reports a definition that is no domain.
            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!connection.IsAlive) throw;
            if (definedAs is null) return $"its definition could not be written on {host} ({e.Message}), so virsh start does not work";
            return $"{host} keeps a definition of its own beside the cluster's ({e.Message}): "
                + $"see what \"virsh undefine --keep-nvram {definedAs}\" says";
        }
    }

    /// <summary>Applies the cluster's newest definition. If that has changed, libvirt's original XML is outdated and is dropped.</summary>
    private OriginalDomainDefinition Newest(VmName vm, OriginalDomainDefinition taken) =>
        _newest.TryGetValue(vm, out var newest) && newest != taken.Definition ? taken with { Definition = newest, Xml = null } : taken;

    private void TakeOut(LibvirtConnection connection, VmName vm, OriginalDomainDefinition? begun, string definition, string? definedAs)
    {
        using var domain = definedAs is null ? null : connection.Find(definedAs);
        var name = ids.NameFor(connection, vm);
        _definedAs.TryRemove(vm, out _);
        var taken = begun is null
            ? new OriginalDomainDefinition(definition, domain?.Definition(), definedAs is not null, IsOut: false) { Name = definedAs }
            : Newest(vm, begun);
        if (begun is null) _taken!.NoteAutostart(vm, had: false);
        if (domain is not null)
        {
            _taken!.Keep(vm, taken);
            if (domain.StartsWithHost) _taken.NoteAutostart(vm, had: true);
            domain.StartsWithHost = false;
            var xml = domain.Definition();
            // libvirt would delete the TPM's state when the domain stops without a definition. So wait until it has stopped.
            if (domain.IsActive && DomainXmlBuilder.MayLoseTpm(xml)) return;
            // If the definition is replaced rather than removed, the domain keeps its snapshots and its saved memory.
            var isReplaced = definedAs == name && _keeper.IsToKeep(vm) && _keeper.Write(connection, vm, definition);
            if (isReplaced) taken = taken with { IsDefined = true };
            else domain.Undefine(DomainXmlBuilder.HasTpm(xml));
        }

        _taken!.Keep(vm, taken with { IsOut = true });
    }

    private string Keep(LibvirtConnection connection, VmName vm, OriginalDomainDefinition taken, string? definedAs)
    {
        var now = Newest(vm, taken) with { Records = _keeper.RecordsOf(vm) ?? taken.Records };
        var trouble = "";
        if (IsSurelyManaged(vm, true))
        {
            if (definedAs is not null && !taken.IsDefined) _keeper.NoteArrival(vm);
            if (definedAs is not null) trouble = _keeper.Reconcile(connection, vm, now.Definition, definedAs, now.Records);
            else _keeper.Add(connection, vm, now.Definition, now.Records);
            var name = definedAs ?? ids.LastName(vm);
            now = now with { IsDefined = IsDefined(connection, name) && (definedAs is not null || _keeper.IsToKeep(vm)) };
            NoteChanges(vm, definedAs, isDefinedNow: now.IsDefined);
        }

        if (now != taken) _taken!.Keep(vm, now);
        return trouble;
    }

    private void NoteChanges(VmName vm, string? definedAs, bool isDefinedNow)
    {
        var advice = $"first run actorha vm release {vm}";
        if (_definedAs.GetValueOrDefault(vm) is { } before && before != definedAs && isDefinedNow)
            _keeper.Undone.Note(vm, definedAs is null
                ? $"{vm} was undefined in libvirt on {host}, and ActorHa has defined it again: to delete it, {advice}"
                : $"{vm} was renamed to {definedAs} in libvirt on {host}, which a failover will undo: to rename it, {advice}");
        _definedAs[vm] = isDefinedNow ? definedAs ?? ids.LastName(vm) : null;
    }

    private static bool IsDefined(LibvirtConnection connection, string name)
    {
        using var domain = connection.Find(name);
        return domain?.IsPersistent == true;
    }

    private void GiveBack(LibvirtConnection connection, VmName vm)
    {
        var given = _givenBack.GetValueOrDefault(vm);
        var kept = _taken!.Of(vm) is { } known ? Newest(vm, known) : null;
        // This host may have been down while the definition changed, or may never have seen the VM.
        if (given?.Definition is { } last && last != kept?.Definition)
            kept = (kept ?? new(last, null, WasDefined: false, IsOut: true)) with { Definition = last, Xml = null };
        if (kept is null) return;
        try
        {
            // libvirt can keep only one definition of this name, and one of this UUID.
            var isTaken = namesakes.Exists(vm) || HasSuccessor(kept.Definition);
            if (!isTaken) _returner.Return(connection, vm, kept, given);
            if (given is not null) _returned[vm] = given;
            if (_taken.Of(vm) is not null) _taken.Forget(vm);
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            // The next pass tries again. A domain of that name may be running under another UUID.
        }
    }

    private bool HasSuccessor(string definition) => LibvirtDomain.Read(definition, out _)?.Uuid is { } uuid
        && Vms.Values.Any(other => LibvirtDomain.Read(other, out _)?.Uuid == uuid);

    /// <summary>The VMs that the journal wants this host to define, and whether it has.</summary>
    private IEnumerable<(VmName Vm, bool IsDone)> Due() =>
        from vm in _givenBack
        where vm.Value.Definition is not null && vm.Value.Host == host && _taken is not null
        select (vm.Key, _returned.GetValueOrDefault(vm.Key) == vm.Value);

    private sealed record Managed(IReadOnlyDictionary<VmName, string> Vms, bool IsCurrent);
}
