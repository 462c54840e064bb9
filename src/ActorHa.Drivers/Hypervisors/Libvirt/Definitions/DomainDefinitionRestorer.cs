using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>Gives libvirt the definition of a VM that has left the cluster, on the one host that the journal names.</summary>
internal sealed class DomainDefinitionRestorer(LibvirtOptions options, MemberName host, DomainStatusTracker follower)
{
    /// <summary>Defines the domain here, or removes its definition. May hang with libvirt.</summary>
    /// <param name="connection">To this host's libvirt.</param>
    /// <param name="vm">The former VM.</param>
    /// <param name="taken">This host's record of the domain, with the cluster's last definition.</param>
    /// <param name="given">
    /// The journal's record of the release. Null if it has none: the domain is then defined where it was before, or runs.
    /// </param>
    /// <exception cref="IOException">libvirt refuses, or does not answer.</exception>
    /// <exception cref="FormatException">The definition is no domain.</exception>
    internal void Return(LibvirtConnection connection, VmName vm, OriginalDomainDefinition taken, GivenBackVm? given)
    {
        var name = NameOf(connection, vm, taken.Definition, given?.Name ?? taken.Name);
        using var domain = connection.Find(name);
        var isToKeep = domain?.IsActive == true || (given is null ? taken.WasDefined : given.Host == host);
        if (domain?.IsPersistent != true)
        {
            if (isToKeep) Define(connection, vm, name, Original(vm, name, taken));
        }
        else if (!isToKeep && given is not null && IsLeftOver(taken, new PersistentDomainXml(domain.Definition()))) Remove(domain);
        else if (taken.IsOut) Unmark(connection, vm, name, taken, new PersistentDomainXml(domain.Definition()));
        // libvirt's original definition was never removed, and lacks the changes of disks that were made on another host.
        else if (taken.Xml is null) Define(connection, vm, name, WithDisksOf(taken, vm, domain.Definition()));
        if (given is not { Autostart: true, Definition: not null } || given.Host != host) return;
        using var defined = connection.Find(name);
        defined?.StartsWithHost = true;
    }

    /// <summary>The name that the domain has here, or else the one that it had, if no other domain has that.</summary>
    internal string NameOf(LibvirtConnection connection, VmName vm, string? definition, string? former)
    {
        if (LibvirtDomain.Read(definition ?? "", out _)?.Uuid is not { } uuid) return vm.Value;
        return connection.NameOf(uuid) ?? (former is not null && DomainVmMap.IsFree(connection, former) ? former : vm.Value);
    }

    /// <summary>
    /// Whether a definition may be removed. A person's own stays, and so does one with other images: it may be the only record of the
    /// newest.
    /// </summary>
    private static bool IsLeftOver(OriginalDomainDefinition taken, PersistentDomainXml kept) =>
        !taken.IsOut || kept is { IsMarked: true, HasOtherImages: false };

    /// <summary>The guest may run on the other host at any time from now on, so memory that was saved here is useless.</summary>
    private static void Remove(LibvirtDomainRef domain)
    {
        if (domain.HasSavedMemory) domain.RemoveSavedMemory();
        domain.Undefine(DomainXmlBuilder.HasTpm(domain.Definition()), withRecords: true);
    }

    private string Original(VmName vm, string name, OriginalDomainDefinition taken) =>
        LibvirtDomain.Read(taken.Xml ?? "", out _) is { } own && own.Name == name && !DomainXmlBuilder.IsOurs(own.Element)
            ? taken.Xml!
            : DomainXmlBuilder.ForKeeping(taken.Xml ?? taken.Definition, vm, host, name);

    /// <summary>Removes ActorHa's marks from the definition that it kept, and preserves a person's edits.</summary>
    private void Unmark(LibvirtConnection connection, VmName vm, string name, OriginalDomainDefinition taken, PersistentDomainXml kept)
    {
        if (!kept.IsMarked) return;
        if (kept.IsEdited || kept.HasOtherImages) connection.Define(DomainXmlBuilder.ForKeeping(kept.Domain.ToString(), vm, host, name));
        else Define(connection, vm, name, Original(vm, name, taken));
    }

    private string WithDisksOf(OriginalDomainDefinition taken, VmName vm, string xml) =>
        DomainDisks.Follow(xml, DomainXmlBuilder.Read(taken.Definition, vm, host, Epoch.None), text => text);

    /// <summary>Defines the domain with the disks and records of its last process here. The journal no longer follows the VM.</summary>
    private void Define(LibvirtConnection connection, VmName vm, string name, string xml)
    {
        var last = follower.Of(vm) is { RanLast: true } followed ? followed : null;
        var status = DomainStatus.Read(options.RuntimeDirectory, name) ?? last?.Status;
        connection.Define(status is null ? xml : DomainDisks.Follow(xml, status.Domain, text => text));
        using var domain = connection.Find(name);
        if (domain is null || last is null) return;
        var present = domain.Records();
        foreach (var record in DomainSnapshotRecord.Unpack(last.Records.Known) ?? [])
            if (!present.Exists(record.IsSame)) domain.Redefine(record);
    }
}
