using System.Diagnostics;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>ActorHa's own start of a domain: from the cluster's definition, or from a managed save.</summary>
/// <param name="libvirt">This host's libvirt.</param>
/// <param name="wasLeft">See <see cref="IStorageAuthority.WasLeft"/>.</param>
internal sealed class DomainStarter(LibvirtContext libvirt, Func<string, bool> wasLeft)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Starts the domain. Returns null when it runs, or else the reason why a person has to act.</summary>
    /// <exception cref="IOException">The domain did not start.</exception>
    internal string? Start(LibvirtConnection connection, StartOrder order, string name, string xml, CancellationToken cancelStart)
    {
        var overlay = UnknownOverlay(order);
        using var permit = libvirt.Permits.Issue("libvirt", name, order.Epoch);
        using var found = connection.Find(name);
        // The storage may have hung for long, or the lookup, while libvirt called the hook for somebody else's start.
        if (cancelStart.IsCancellationRequested) throw new IOException("the start was cancelled");
        if (found is { IsActive: false, IsPersistent: true } domain)
        {
            var kept = new PersistentDomainXml(domain.Definition());
            if (domain.HasSavedMemory && order.RestoresMemory) return Restore(domain, order, name);
            if ((WhyNotOnTheseDisks(order, name, kept) ?? overlay) is { } why) return why;
            // The next "virsh start" would restore this memory onto disks that have changed since.
            if (domain.HasSavedMemory) domain.RemoveSavedMemory();
            var isObsolete = !DomainXmlBuilder.HasIdentity(xml, domain.Uuid) && !kept.IsEdited;
            if (isObsolete)
                domain.Undefine(DomainXmlBuilder.HasTpm(domain.Definition()), withRecords: true);
            else if (kept.IsMarked) order = order with { Records = RecordsFor(order, domain) };
        }

        if (overlay is not null) return overlay;
        libvirt.Tracker.Expect(order.Vm, order.Epoch, order.Definition, order.Records);
        Create(connection, DomainXmlBuilder.Named(xml, order.Vm, name));
        return null;
    }

    /// <summary>If the VM last ran here, libvirt's own records are the newer ones: a person may have deleted some since.</summary>
    private string RecordsFor(StartOrder order, LibvirtDomainRef domain)
    {
        if (order.Records.Length == 0 || libvirt.Tracker.Of(order.Vm)?.Records is not { Trouble: "" } last) return order.Records;
        if (last.Known != order.Records) return order.Records;

        var own = domain.Records();
        return own.Count > 0 ? DomainSnapshotRecord.Pack(own) : order.Records;
    }

    /// <summary>A write to the image below an overlay makes the overlay invalid.</summary>
    private string? WhyNotOnTheseDisks(StartOrder order, string name, PersistentDomainXml kept)
    {
        if (!kept.IsMarked || !kept.HasOtherImages) return null;
        return Qcow2Overlays.Over(DomainXmlBuilder.Read(order.Definition, order.Vm, libvirt.Host, order.Epoch), kept.Domain) is { } overlay
            ? $"a snapshot that was taken while it was stopped has given it the image {overlay}: use virsh start {name} on {libvirt.Host}"
            : null;
    }

    /// <summary>The journal lacks a snapshot of a stopped domain, and one that was taken just before the guest or its host died.</summary>
    private string? UnknownOverlay(StartOrder order)
    {
        var images = libvirt.Storage.StorageOf(order.Vm, order.Definition).Paths;
        var managed = libvirt.Definitions.Vms.SelectMany(vm => VmDisks.Of(vm.Key, LibvirtContext.Driver, vm.Value).Names).ToHashSet();
        return Qcow2Overlays.Beside(images, managed.Contains, wasLeft) is var (overlay, image)
            ? $"{overlay} is a newer overlay on its image {image}, as a snapshot makes one: "
                + "name it in the guest's definition instead, or move it to another folder to give it up"
            : null;
    }

    private string? Restore(LibvirtDomainRef domain, StartOrder order, string name)
    {
        try
        {
            domain.ChangeSavedDomain(saved => name == order.Vm.Value || saved.Contains(DomainXmlBuilder.VmEntry, StringComparison.Ordinal)
                ? DomainXmlBuilder.WithEpoch(saved, order.Epoch)
                : throw new FormatException("its process would not say which VM it is"));
        }
        catch (Exception e) when (e is LibvirtException or FormatException)
        {
            return $"ActorHa cannot restore its saved memory ({e.Message}): use virsh start {name} on {libvirt.Host}";
        }

        libvirt.Tracker.Expect(order.Vm, order.Epoch, order.Definition, RecordsFor(order, domain));
        domain.Start();
        return null;
    }

    /// <summary>Creates the domain, and retries while libvirt is still cleaning up after the VM's last process.</summary>
    private void Create(LibvirtConnection connection, string xml)
    {
        // libvirt's calls block, so a start has a thread of its own, which may sleep.
        for (var since = Stopwatch.GetTimestamp(); ; Thread.Sleep(RetryInterval))
        {
            try
            {
                connection.Create(xml);
                return;
            }
            catch (LibvirtException e) when (e.Code is LibvirtCalls.OperationInvalid or LibvirtCalls.OperationFailed)
            {
                // The codes stand for "already active" and "already being removed", but also for permanent errors.
                if (Stopwatch.GetElapsedTime(since) >= libvirt.Options.CallTimeout) throw;
            }
        }
    }
}
