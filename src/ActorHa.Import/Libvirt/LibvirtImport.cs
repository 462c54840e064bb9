using System.Xml.Linq;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>Imports libvirt domains from the output of <c>virsh dumpxml --inactive</c>, or from /etc/libvirt/qemu.</summary>
internal sealed class LibvirtImport(ImportReport report, ImportedSecretFiles secrets, ClusterDraft draft)
{
    private const string Expected = "<domain>, as virsh dumpxml --inactive NAME writes it";
    private readonly Dictionary<string, (Origin At, string? Uuid)> _met = new(StringComparer.Ordinal);
    private readonly Dictionary<string, VmDraft> _named = draft.VmsOf("libvirt");

    /// <summary>Reads all domains of one file.</summary>
    /// <exception cref="HoconException">The file holds something other than domains.</exception>
    public void Read(ImportFile file)
    {
        var elements = ImportXml.Elements(file);
        if (elements.Count == 0) throw ImportError.Of(file.Start, "text that is not XML", Expected);
        foreach (var element in elements)
        {
            if (element.Name.LocalName != "domain") throw ImportXml.Unexpected(file, element, Expected);
            ReadDomain(file, element);
        }
    }

    private void ReadDomain(ImportFile file, XElement domain)
    {
        var at = domain.At(file);
        if (domain.One("name").Text() is not { } name) throw ImportError.Of(at, "a domain without a name", "<name> in <domain>");
        if (domain.AttributeText("type") is { } type and not ("kvm" or "qemu"))
        {
            report.LeftOut(at, $"{name}: a domain of the type {type}; only those of QEMU (kvm, qemu) are run");
            return;
        }
        var uuid = domain.One("uuid").Text();
        if (!_met.TryAdd(name, (at, uuid)))
        {
            if (_met[name].Uuid == uuid) report.LeftOut(at, $"{name}: this domain was read before, from {_met[name].At}");
            else
                report.Unsafe(at,
                    $"{name}: left out; it differs from the domain in {_met[name].At}. Names must be unique across hosts: "
                    + $"before you apply, shut one of them down, virsh domrename {ShellQuoted(name)} NEW-NAME, and import both again");
            return;
        }
        // If a cluster.conf has named this VM already, its placement is kept.
        var vm = _named.GetValueOrDefault(name) ?? new VmDraft(draft.VmNames.For(name), "libvirt") { Source = name };

        // The agent finds a running domain by its UUID, or else by its name.
        if (vm.Name != name && uuid is null)
        {
            report.Unsafe(at,
                $"{name}: left out; it would be called {vm.Name} here, and without <uuid> it could be started a second time. "
                + $"Import the output of virsh dumpxml --inactive {ShellQuoted(name)}");
            return;
        }

        if (!_named.ContainsKey(name)) draft.Vms.Add(vm);
        if (vm.Name != name) report.Changed(at, $"the domain {name} is called {vm.Name} here; where it runs it is found by its <uuid>");

        vm.Notes.Clear();
        var ties = new DomainHostDependencies(file, domain);
        if (ties.Needs.Count > 0) vm.Notes.Add($"Each of its hosts needs {string.Join(", ", ties.Needs)}.");
        report.TakenOver(at,
            $"the virtual machine {vm.Name}{(ties.Needs.Count > 0 ? $"; each of its hosts needs {string.Join(", ", ties.Needs)}" : "")}");
        foreach (var (place, text) in ties.Warnings) report.Unsafe(place, $"{vm.Name}: {text}");
        Bind(vm, ties);
        if (domain.Attribute("id") is { } id)
            report.Changed(id.At(file),
                $"{vm.Name}: this is the live XML, with the ports and addresses of this run; use dumpxml --inactive");
        if (domain.One("uuid") is null)
            report.Unsafe(at, $"{vm.Name}: without <uuid>, the guest and its licences see a different machine at every start");
        LibvirtFolder.Look(file, name, vm.Name, at, report);
        Define(file, domain, vm);
    }

    /// <summary>Quotes a name for a shell.</summary>
    private static string ShellQuoted(string name) => $"'{name.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <summary>Turns failover off for a domain that depends on its host's hardware.</summary>
    private static void Bind(VmDraft vm, DomainHostDependencies ties)
    {
        if (ties.HostBindings.Count == 0) return;
        vm.Notes.Add($"It is bound to one host: {string.Join(", ", ties.HostBindings)}.");
        var home = vm.Placement.Hosts is { Count: > 0 } hosts ? hosts.Take(1).ToList() : null;
        vm.Placement = new(home, false);
    }

    /// <summary>Sets the VM's definition, and the memory that the configuration's parser finds in it.</summary>
    private void Define(ImportFile file, XElement domain, VmDraft vm)
    {
        var memory = domain.One("memory") ?? domain;
        vm.Definition = new DomainSecretRemover(file, vm.Name, report, secrets).Of(domain);
        if (LibvirtDomain.Read(vm.Definition, out var why) is not { } read) throw ImportError.Of(domain.At(file), why, Expected);
        if (read.MemoryMb == 0) throw ImportError.Of(memory.At(file), "a domain without memory", "<memory unit='KiB'>4194304</memory>");
        vm.MemoryMb = read.MemoryMb;
        if (domain.One("maxMemory") is { } most)
            report.Changed(most.At(file),
                $"{vm.Name}: planned with {Units.PrintMebibytes(read.MemoryMb)}, the most it can grow to while running; "
                + "if you never enlarge it, set a lower memory to leave room for other VMs");
    }
}
