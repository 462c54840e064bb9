using System.Xml.Linq;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// Imports rgmanager's VMs of Proxmox VE (<c>pvevm</c>) and libvirt (<c>vm</c>). Other resources are reported as left out.
/// </summary>
internal sealed class ClusterConfVms(ImportFile file, ImportReport report, ClusterDraft draft)
{
    /// <summary>The attributes of a resource that are not imported, each with the reason for the report.</summary>
    private static readonly Dictionary<string, string> NotHere = new(StringComparer.Ordinal)
    {
        ["depend"] = "virtual machines do not wait for each other; give the one that goes first a higher priority",
        ["depend_mode"] = "virtual machines do not wait for each other",
        ["status_program"] = "ActorHa runs no guest health checks",
        ["migrate"] = "a move is a stop and a start",
    };

    private readonly HashSet<string> _known = new(StringComparer.Ordinal);

    public void Read(XElement cluster)
    {
        if (cluster.One("rm") is not { } manager) return;
        var domains = new FailoverDomains(file, manager, draft, report);
        var shared = manager.One("resources")?.Elements().Where(IsVm).GroupBy(KeyOf).ToDictionary(g => g.Key, g => g.First()) ?? [];
        foreach (var element in manager.Elements().Where(e => e.Name.LocalName is not ("failoverdomains" or "resources")))
        {
            var vms = element.DescendantsAndSelf().Where(IsVm).ToList();
            foreach (var vm in vms) ReadVm(vm, element, shared, domains);
            if (vms.Count == 0)
                report.LeftOut(
                    element.At(file), $"<{element.Name.LocalName}> {element.AttributeText("name")}: ActorHa runs virtual machines only");
        }
    }

    /// <summary>Imports a VM. An attribute that it lacks is taken from the resource that it refers to, or else from its service.</summary>
    private void ReadVm(XElement vm, XElement service, Dictionary<string, XElement> shared, FailoverDomains domains)
    {
        var at = vm.At(file);
        var source = vm.AttributeText("ref") is { } key ? shared.GetValueOrDefault($"{vm.Name.LocalName} {key}") : null;
        string? Of(string attribute) => vm.AttributeText(attribute) ?? source.AttributeText(attribute) ?? service.AttributeText(attribute);
        var isProxmox = vm.Name.LocalName == "pvevm";
        var id = isProxmox ? vm.AttributeText("vmid") ?? vm.AttributeText("ref") : vm.AttributeText("name") ?? vm.AttributeText("ref");
        if (id is null)
        {
            report.LeftOut(at, $"<{vm.Name.LocalName}> without {(isProxmox ? "vmid" : "name")}");
            return;
        }
        if (!_known.Add($"{vm.Name.LocalName} {id}"))
        {
            report.LeftOut(at, $"a second <{vm.Name.LocalName}> {id}");
            return;
        }
        if (Of("hypervisor") is "xen")
        {
            report.LeftOut(at, $"{id}: a virtual machine of Xen; only those of QEMU are run");
            return;
        }
        var draftVm = isProxmox ? ProxmoxVm(id, at) : LibvirtVm(id, at);
        draft.Vms.Add(draftVm);
        Place(draftVm, at, Of("domain"), domains);
        Restarts(draftVm, at, Of);
        foreach (var (attribute, why) in NotHere)
            if (Of(attribute) is { } said) report.LeftOut(at, $"{attribute} = {said} of {draftVm.Name}: {why}");
        if (Of("autostart") is "0" or "no")
            report.Changed(at,
                $"{draftVm.Name} was only started manually, but ActorHa starts every VM; to keep it off, "
                + $"run actorha vm stop {draftVm.Name}");
        if (Of("exclusive") is "1" or "yes") report.LeftOut(at, $"exclusive of {draftVm.Name}: it may run beside others");
    }

    /// <summary>Only the ID is imported, because the driver reads the name and the memory from Proxmox VE's own file.</summary>
    private VmDraft ProxmoxVm(string vmid, Origin at)
    {
        var vm = new VmDraft(draft.VmNames.For($"vm-{vmid}"), "proxmox") { Source = vmid, Definition = vmid };
        report.TakenOver(at, $"the virtual machine {vm.Name}, {vmid} in Proxmox VE");
        return vm;
    }

    private VmDraft LibvirtVm(string name, Origin at)
    {
        var vm = new VmDraft(draft.VmNames.For(name), "libvirt") { Source = name };
        vm.Notes.Add("Its definition and memory come from libvirt: actorha import libvirt FILE --cluster-conf FILE");
        report.TakenOver(at, $"the virtual machine {vm.Name}, without its definition, which libvirt has");
        if (vm.Name != name) report.Changed(at, $"the virtual machine {name} is called {vm.Name}");
        return vm;
    }

    private void Place(VmDraft vm, Origin at, string? domain, FailoverDomains domains)
    {
        if (domain is null) return;
        if (domains.Find(domain) is { } placement) vm.Placement = placement;
        else report.Changed(at, $"{vm.Name} names the failover domain {domain}, which does not exist: it may run on any host");
    }

    private void Restarts(VmDraft vm, Origin at, Func<string, string?> said)
    {
        // In rgmanager, 0 means unlimited restarts. ActorHa has no such setting, and uses its default.
        vm.MaxRestarts = NumberParser.Whole(said("max_restarts"), 1, 1000);
        if (NumberParser.Whole(said("restart_expire_time"), 1, 30 * 24 * 3600) is { } seconds)
            vm.SteadyAfter = TimeSpan.FromSeconds(seconds);
        switch (said("recovery"))
        {
            case "relocate":
                vm.MaxRestarts = 0;
                break;
            case "disable":
                vm.MaxRestarts = 0;
                report.Changed(at, $"{vm.Name} was set to stay down after a failure; ActorHa retries it and raises an alarm");
                break;
        }
    }

    private static bool IsVm(XElement element) => element.Name.LocalName is "pvevm" or "vm";

    private static string KeyOf(XElement vm) => $"{vm.Name.LocalName} {vm.AttributeText("vmid") ?? vm.AttributeText("name")}";
}
