using ActorHa.Configuration;
using ActorHa.Configuration.Proxmox;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// Imports guests of Proxmox VE. Their configuration stays there; ActorHa stores only the ID and what it needs for placement.
/// </summary>
internal sealed class ProxmoxImport(ImportFileReader reader, ImportReport report, ClusterDraft draft)
{
    private readonly ProxmoxStorages _storages = new();
    private readonly ProxmoxHaImport _ha = new(report);
    private readonly Dictionary<string, VmDraft> _named = draft.VmsOf("proxmox");
    private readonly Dictionary<string, string> _met = new(StringComparer.Ordinal);
    private readonly HashSet<VmDraft> _replaced = new(ReferenceEqualityComparer.Instance);
    private readonly ProxmoxStartup _startup = new(report);

    /// <summary>A node that only votes: it becomes no host, and its VMs are left out.</summary>
    public string? Witness { get; init; }

    /// <summary>Only the VMs are wanted, and an operator applies them to a cluster that exists.</summary>
    public bool IsForExistingCluster { get; init; }

    /// <exception cref="HoconException">A file cannot be read.</exception>
    public void Read(ProxmoxFiles files)
    {
        foreach (var path in files.Storages) _storages.Read(reader.Read(path));
        foreach (var path in files.Replications) _storages.ReadReplications(reader.Read(path));
        foreach (var path in files.Ha) _ha.Read(reader.Read(path));
        if (files.Datacenter is { } datacenter && !IsForExistingCluster)
            draft.Shutdown = ProxmoxShutdownPolicy.Read(reader.Read(datacenter), report);
        var corosync = files.Corosync is { } conf ? new CorosyncConf(reader.Read(conf)) : null;
        if (corosync is { Name: { } name }) ReadName(name, corosync.NameAt);
        if (corosync is { NeedsBothNodes: true })
            report.Changed(new(files.Corosync!, 1, 1),
                "two votes and no QDevice: while one host is off, VMs start on the other only after it is proven off. "
                + "A QDevice on the witness avoids that delay (pvecm qdevice setup)");
        // A copy may lack the folder of a member without virtual machines.
        var nodes = files.Nodes.Concat(files.Vms.Select(v => v.Node).OfType<string>()).Concat(corosync?.Members ?? []);
        foreach (var node in nodes.Distinct(StringComparer.Ordinal).Where(node => !IsWitness(node)))
        {
            if (corosync is null || corosync.Find(node) is not null) AddHost(node, corosync?.Find(node));
            else report.LeftOut(new(files.Corosync!, 1, 1), $"the node {node}, which is no longer a member of the cluster");
        }
        if (corosync is not null) ReadLinks(corosync, new(files.Corosync!, 1, 1));
        foreach (var vm in files.Vms) ReadVm(vm);
        draft.Vms.RemoveAll(_replaced.Contains);
        _startup.Apply();
        _ha.Finish(draft);
    }

    private bool IsWitness(string? node) => node is not null && node.Equals(Witness, StringComparison.OrdinalIgnoreCase);

    private void ReadName(string name, Origin at)
    {
        draft.Name ??= new UniqueNameGenerator("cluster").For(name);
        if (draft.Name != name) report.Changed(at, $"the cluster {name} is called {draft.Name}");
        else report.TakenOver(at, $"the cluster {name}");
    }

    private void ReadLinks(CorosyncConf corosync, Origin at)
    {
        var hosts = draft.Hosts.Where(host => host.Address is not null).Select(host => (host.Name, host.Address!)).ToList();
        draft.Links.AddRange(CorosyncLinks.Further(corosync.Nodes, hosts, MemberDraft.AddressIn));
        if (draft.Links.Count > 0) report.TakenOver(at, CorosyncLinks.Advice);
    }

    private void AddHost(string node, CorosyncNode? member)
    {
        var at = member?.At ?? new Origin(node, 1, 1);
        var isNew = draft.FindHost(node) is null;
        if (isNew && draft.Hosts.Count == ClusterDraft.MaxHosts)
            throw ImportError.Of(node, $"more than {ClusterDraft.MaxHosts} nodes", "fewer");
        var host = draft.FindHost(node) ?? draft.AddHost(node, at)!;
        if (member?.Address is { } address)
        {
            host.Address = address;
            report.TakenOver(at, $"the address {address} of {host.Name}: used for its heartbeats and its etcd");
        }
        if (!host.Name.Equals(node, StringComparison.OrdinalIgnoreCase))
            report.Unsafe(
                at,
                $"the node {node} is called {host.Name}, and cannot start VMs under that name: member and node names must match. "
                + $"Rename the node: {ConfigNames.Form}");
        else if (isNew && host.Name != node)
            report.Changed(at, $"the node {node} is the host {host.Name}: member names are lowercase, and both spellings match");
    }

    private void ReadVm(ProxmoxVmFile from)
    {
        var file = reader.Read(from.Path);
        var config = new ImportedProxmoxGuest(file, report);
        var name = config[config.Kind.NameKey];
        if (!_met.TryAdd(from.Vmid, from.Path))
        {
            report.LeftOut(file.Start, $"{from.Vmid} was read before, from {_met[from.Vmid]}");
            return;
        }
        if (config["template"] is "1")
        {
            report.LeftOut(config.AtOf("template"), $"{name} ({from.Vmid}) is a template, which never runs");
            return;
        }
        if (IsWitness(from.Node))
        {
            report.LeftOut(file.Start, $"{name} ({from.Vmid}) is on {from.Node}, the witness: migrate it to a host to protect it");
            return;
        }
        var home = from.Node is { } node ? draft.FindHost(node)?.Name : null;
        var vm = NewVm(config.Kind, from.Vmid, name);
        vm.Notes.Add($"{from.Vmid} in Proxmox VE, called {name ?? "nothing"} there.");
        if (name is not null && vm.Name != name)
            report.Changed(config.AtOf(config.Kind.NameKey), $"{name} is called {vm.Name}; Proxmox VE still calls it {name}");
        report.TakenOver(file.Start,
            $"the {config.Kind.Noun} {vm.Name}, {from.Vmid} in Proxmox VE{(home is null ? "" : $", preferred host {home}")}");
        if (home is not null && vm.Placement == PlacementDraft.Anywhere)
            vm.Placement = PlacementDraft.Preferring([home], draft);
        ReadMemory(config, vm);
        _ha.Judge(config.Kind.ResourceOf(from.Vmid), vm, home, draft);
        var replication = new ProxmoxReplication(_storages, from);
        var ties = new ProxmoxNodeDependencies(config, _storages, from.Vmid, draft, replication);
        Bind(ties, vm, home);
        draft.HasClearableMmp |= ties.HasClearableMmp && vm.Placement.Failover;
        replication.Propose(vm, ties, report);
        ReadStart(config, vm);
        ReadState(config, from.Vmid, vm);
    }

    private VmDraft NewVm(ProxmoxGuestKind kind, string vmid, string? name)
    {
        // If a cluster.conf has named this ID already, its placement and restart limits are kept.
        var known = _named.GetValueOrDefault(vmid);
        var called = name is null && known is not null ? known.Name : draft.VmNames.For(name ?? $"vm-{vmid}");
        var vm = new VmDraft(called, kind.Driver) { Source = vmid, Definition = vmid };
        if (known is not null)
        {
            (vm.Placement, vm.MaxRestarts, vm.SteadyAfter) = (known.Placement, known.MaxRestarts, known.SteadyAfter);
            _replaced.Add(known);
        }
        draft.Vms.Add(vm);
        return vm;
    }

    private static void ReadMemory(ImportedProxmoxGuest config, VmDraft vm)
    {
        var now = config["memory"] is { } memory ? Mebibytes(memory, config.AtOf("memory")) : ProxmoxVmSettings.DefaultMemoryMb;
        var next = config.PendingMemory is var (text, at) ? Mebibytes(text, at) : now;
        vm.MemoryMb = config.Kind.HostMemoryMb(Math.Max(now, next));
    }

    /// <summary>Parses the full memory size. Ballooning is ignored, because the guest may ask for all of its memory back.</summary>
    private static int Mebibytes(string memory, Origin at)
    {
        var (first, others) = ImportedProxmoxGuest.Parts(memory);
        var mebibytes = NumberParser.Whole(first.Length > 0 ? first : others.GetValueOrDefault("current")) ?? 0;
        return mebibytes > 0 ? mebibytes : throw ImportError.Of(at, $"memory: {memory}", "a number of MiB, as in \"memory: 4096\"");
    }

    private void Bind(ProxmoxNodeDependencies ties, VmDraft vm, string? home)
    {
        foreach (var (at, text) in ties.Warnings) report.Unsafe(at, $"{vm.Name}: {text}");
        if (ties.HostBindings.Count == 0) return;
        vm.Notes.Add($"It is bound to one host: {string.Join(", ", ties.HostBindings)}.");
        vm.Placement = new(home is null ? null : [home], false);
    }

    private void ReadStart(ImportedProxmoxGuest config, VmDraft vm)
    {
        var whenStopped = IsForExistingCluster
            ? $"ActorHa will start it unless you run actorha vm stop {vm.Name}"
            : "if it is stopped, actorha protect leaves it so; once it runs, ActorHa starts it after a boot too";
        report.Changed(config.AtOf("onboot"), config["onboot"] is "1"
            ? $"{vm.Name}: ActorHa starts it, not its host at boot: onboot is set to 0 while the VM is managed, and restored afterwards"
            : $"{vm.Name} was not started with its host; {whenStopped}");
        if (config["startup"] is { } order) _startup.Read(order, config.AtOf("startup"), vm);
    }

    private void ReadState(ImportedProxmoxGuest config, string vmid, VmDraft vm)
    {
        if (config["lock"] is "suspended")
            report.Unsafe(config.AtOf("lock"),
                $"{vm.Name}: its memory was saved, and is lost when ActorHa starts it: qm start {vmid} before you apply");
        else if (config["lock"] is { } held)
            report.Unsafe(config.AtOf("lock"),
                $"{vm.Name} is locked ({held}): it cannot start until the lock is released, "
                + $"or you run {config.Kind.Program} unlock {vmid}");
        if (config.Pending is { } pending)
            report.Changed(pending, $"{vm.Name}: pending changes take effect at its next start, on any host");
        if (config["protection"] is "1")
            report.LeftOut(config.AtOf("protection"), $"protection of {vm.Name}: Proxmox VE still prevents its deletion");
        if (config["cipassword"] is not null)
            report.LeftOut(config.AtOf("cipassword"),
                $"the cloud-init password of {vm.Name}: it stays in Proxmox VE, and nothing here needs it");
    }
}
