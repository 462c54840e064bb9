using System.Collections.Concurrent;
using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Keeps a persistent definition of a managed VM on the host where it belongs, and only behind the hook: <c>virsh start</c> and
/// <c>managedsave</c> need one. It is removed on every other host. What a person has changed in one is passed on, and never overwritten.
/// </summary>
internal sealed class PersistentDefinitionSync(LibvirtOptions options, MemberName host, DomainVmMap ids, DomainStatusTracker follower)
{
    /// <summary>A definition that has arrived by an offline migration waits this long for the journal to follow.</summary>
    private static readonly TimeSpan RelocateWithin = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<VmName, long> _arrived = new();
    private readonly ConcurrentDictionary<VmName, VmEdit> _edits = new();

    /// <summary>The last edits that were passed on since the definition was written. A further edit builds on them.</summary>
    private readonly ConcurrentDictionary<VmName, string[]> _passedOn = new();
    private volatile IReadOnlyDictionary<VmName, VmPlace> _places = new Dictionary<VmName, VmPlace>();

    /// <summary>The changes that people have made to definitions here, and that ActorHa undoes.</summary>
    internal RevertedUserChanges Undone { get; } = new();

    /// <summary>Updates where the VMs belong. Returns true if a definition may have to be written or removed now.</summary>
    internal bool Know(IReadOnlyDictionary<VmName, VmPlace> places)
    {
        var before = _places;
        _places = places;
        return places.Any(place => place.Value.IsSettled && before.TryGetValue(place.Key, out var was) && was != place.Value);
    }

    /// <summary>Whether this host is to have a definition of the VM.</summary>
    internal bool IsToKeep(VmName vm) => PlaceOf(vm).IsHere && IsGuarded(vm);

    /// <summary>See <see cref="VmDescription.WasDefinedHere"/>.</summary>
    internal bool HasArrived(VmName vm) => _arrived.TryGetValue(vm, out var since) && Stopwatch.GetElapsedTime(since) < RelocateWithin;

    /// <summary>The edit that the last <see cref="Reconcile"/> has found; null = none. It is returned once.</summary>
    internal VmEdit? TakeEdit(VmName vm) => _edits.TryRemove(vm, out var edit) ? edit : null;

    /// <summary>A definition has appeared that this host's agent did not write.</summary>
    internal void NoteArrival(VmName vm)
    {
        if (!PlaceOf(vm).IsHere && IsGuarded(vm)) _arrived[vm] = Stopwatch.GetTimestamp();
    }

    /// <summary>The snapshot and checkpoint records of the VM's last process here, which the journal has too; null = not known.</summary>
    internal string? RecordsOf(VmName vm) => follower.Of(vm)?.Records.Known;

    /// <summary>Writes a definition where one is missing and belongs.</summary>
    /// <param name="connection">To this host's libvirt.</param>
    /// <param name="vm">The VM.</param>
    /// <param name="definition">The cluster's definition.</param>
    /// <param name="records">
    /// The snapshot records of the VM's last process here. libvirt has dropped them if the domain was transient.
    /// </param>
    internal void Add(LibvirtConnection connection, VmName vm, string definition, string records)
    {
        _arrived.TryRemove(vm, out _);
        if (!IsToKeep(vm) || !PlaceOf(vm).IsSettled || !Write(connection, vm, definition)) return;
        using var domain = connection.Find(ids.NameFor(connection, vm));
        if (domain is null || domain.IsActive) return;
        var present = domain.Records();
        foreach (var record in DomainSnapshotRecord.Unpack(records) ?? [])
            if (!present.Exists(record.IsSame)) domain.Redefine(record);
    }

    /// <summary>Updates or removes the definition that libvirt has. Returns what a person must know; empty = nothing.</summary>
    internal string Reconcile(LibvirtConnection connection, VmName vm, string definition, string definedAs, string records)
    {
        using var domain = connection.Find(definedAs);
        if (domain is null) return "";
        if (domain.StartsWithHost)
        {
            domain.StartsWithHost = false;
            Undone.Note(vm, $"autostart was set for {vm} on {host}, and ActorHa has cleared it: the cluster starts the VM itself");
        }
        // Memory that was saved here is out of date once the VM runs, or belongs to another host.
        if (IsSavedMemoryOld(vm, definedAs, domain)) domain.RemoveSavedMemory();
        if (PlaceOf(vm).IsHere) _arrived.TryRemove(vm, out _);
        else if (HasArrived(vm)) return "";
        var kept = new PersistentDomainXml(domain.Definition());
        if (definedAs != ids.NameFor(connection, vm)) return IgnoredEditMessage(definedAs, "under another name");
        var isCurrent = kept.IsMadeOf(Wanted(vm, definition, definedAs));
        if (IsChangedByPerson(vm, kept, definition)) return PassOn(vm, kept, definition, definedAs, isCurrent);
        if (IsGuarded(vm) && !PlaceOf(vm).IsSettled) return "";
        if (!IsToKeep(vm)) return Remove(vm, definedAs, domain, records);
        // The journal is about to follow the running domain's disks.
        if (kept.HasOtherImages && !HasDisksOf(vm, definition, kept)) return "";
        if (kept.IsEdited || kept.HasOtherImages || !isCurrent) Write(connection, vm, definition);
        return "";
    }

    /// <summary>Writes the cluster's definition. False while the VM runs under another name or identity.</summary>
    internal bool Write(LibvirtConnection connection, VmName vm, string definition)
    {
        var name = ids.NameFor(connection, vm);
        if (follower.Of(vm) is { HasEnded: false } running && running.Name != name) return false;
        var wanted = Wanted(vm, definition, name);
        using (var before = connection.Find(name))
        {
            if (before is not null && !DomainXmlBuilder.HasIdentity(wanted, before.Uuid))
            {
                if (before.IsActive || before.HasSavedMemory) return false;
                before.Undefine(DomainXmlBuilder.HasTpm(before.Definition()), withRecords: true);
            }
        }

        _passedOn.TryRemove(vm, out _);
        connection.Define(PersistentDomainXml.FirstStep(wanted));
        using var domain = connection.Find(name) ?? throw new IOException("its definition was removed while it was being written");
        connection.Define(new PersistentDomainXml(domain.Definition()).SecondStep(wanted));
        return true;
    }

    private string Wanted(VmName vm, string definition, string name) =>
        DomainXmlBuilder.Named(DomainXmlBuilder.ForOwner(definition, vm, host), vm, name);

    private VmPlace PlaceOf(VmName vm) => _places.GetValueOrDefault(vm) ?? new(IsHere: false, HasSavedMemory: false, IsSettled: true);

    /// <summary>Whether the hook would ask before somebody starts this VM.</summary>
    private bool IsGuarded(VmName vm)
    {
        if (OperatingSystem.IsWindows() || !File.Exists(options.HookFile)) return false;
        if (!File.GetUnixFileMode(options.HookFile).HasFlag(UnixFileMode.UserExecute)) return false;
        var text = File.ReadAllText(options.HookFile);
        return HookScript.IsOurs(text) && HookScript.ListOf(text) is { } list && File.Exists(Path.Combine(list, "libvirt", vm.Value));
    }

    private bool IsSavedMemoryOld(VmName vm, string name, LibvirtDomainRef domain)
    {
        if (!domain.HasSavedMemory) return false;
        if (!PlaceOf(vm).IsHere) return true;
        // In this order: libvirt reports saved memory only after the process that it was saved from has ended.
        return domain.IsActive && DomainStatus.Read(options.RuntimeDirectory, name) is { Job: "", IsStarting: false };
    }

    private bool IsChangedByPerson(VmName vm, PersistentDomainXml kept, string definition)
    {
        if (DomainXmlBuilder.IsSame(kept.Domain.ToString(), definition, vm, host)) return false;
        if (kept.IsEdited) return true;
        if (!kept.HasOtherImages || HasDisksOf(vm, definition, kept)) return false;
        return follower.Of(vm) is not { } last || !HasDisksOf(vm, last.Disks.Definition, kept);
    }

    private bool HasDisksOf(VmName vm, string definition, PersistentDomainXml kept) =>
        DomainDisks.Follow(definition, kept.Domain, text => DomainXmlBuilder.Filled(text, vm, host, Epoch.None)) == definition;

    /// <summary>Notes an edit for the configuration, or returns why that cannot follow it.</summary>
    private string PassOn(VmName vm, PersistentDomainXml kept, string definition, string definedAs, bool isCurrent)
    {
        if (Qcow2Overlays.Over(DomainXmlBuilder.Read(definition, vm, host, Epoch.None), kept.Domain) is { } overlay)
            return $"a snapshot that was taken on {host} while it was stopped has given it the image {overlay}, which the cluster "
                + $"does not know yet: start it there with \"virsh start {definedAs}\", and on no other host";
        if (!IsToKeep(vm)) return IgnoredEditMessage(definedAs, "on a host where it does not belong, or without the hook");
        var earlier = _passedOn.GetValueOrDefault(vm, []);
        // Adopting an edit of an old definition would undo what the cluster has changed since.
        if (!isCurrent && !earlier.Contains(definition.Trim()))
            return IgnoredEditMessage(definedAs, "from a text that is not the cluster's newest");
        var edited = DomainEdits.ForConfiguration(kept.Domain, vm, host);
        if (DomainEdits.WhyNotFollow(definition, edited) is { } why) return IgnoredEditMessage(definedAs, why);
        _passedOn[vm] = [.. earlier.Union([edited]).TakeLast(8)];
        if (PlaceOf(vm).IsSettled) _edits[vm] = new(definition, edited);
        return "";
    }

    private string IgnoredEditMessage(string definedAs, string how) =>
        $"it was defined or edited in libvirt on {host} (virsh edit, virsh define) {how}, so ActorHa's own starts do not use that: "
        + $"change the cluster's configuration instead, then type \"virsh undefine --keep-nvram {definedAs}\" there";

    /// <summary>The journal carries the records of a running domain to the next host, but not those made while it was stopped.</summary>
    private string Remove(VmName vm, string name, LibvirtDomainRef domain, string records)
    {
        var carried = DomainSnapshotRecord.Unpack(records) ?? [];
        if (!domain.IsActive && domain.Records().Find(record => !carried.Exists(record.IsSame)) is { } only)
            return $"only {host} has the record of its {only.Kind} {only.Name}, so its definition stays there: move the VM to {host}, "
                + $"or discard the record with \"virsh {only.Kind}-delete --metadata {name} {only.Name}\"";
        if (!IsToKeep(vm)) domain.Undefine(DomainXmlBuilder.HasTpm(domain.Definition()), withRecords: true);
        return "";
    }
}
