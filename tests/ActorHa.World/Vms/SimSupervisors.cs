using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// The supervisors of a host's VMs, the search for processes, and the hypervisor's desk: orders for one VM one after the
/// other, a stop voids every start that was asked before it.
/// </summary>
internal sealed class SimSupervisors(WorldModel world, SimMember member)
{
    /// <summary>Patience with a process that does not answer, or does not die.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly Dictionary<VmName, VmBox> _boxes = [];
    private ImmutableArray<VmDescription> _described = [];
    private bool _killAll;
    private ImmutableSortedSet<VmName> _spared = [];

    /// <summary>The agent begins.</summary>
    public void Begin()
    {
        (_killAll, _described) = (false, []);
        if (member.IsHost) member.Every(() => world.Cadence.Look, Look);
    }

    /// <summary>The agent is gone.</summary>
    public void End() => _boxes.Clear();

    /// <summary>The state has changed.</summary>
    public void Know(ClusterState s)
    {
        if (!member.IsHost) return;
        var known = _boxes.Count;
        foreach (var vm in s.Vms.Keys.Where(vm => !_boxes.ContainsKey(vm)))
            _boxes[vm] = new VmBox(world, member, vm, new(member.Machine.Now, s.Config.Timers.RetryFirst)
            {
                MayBeRecordedAsRunning = () =>
                    member.Mind is not { View.Quorate: true } mind || Presence.IsActiveOn(mind.State, vm, member.Name),
            });
        if (_boxes.Count > known) Look();
    }

    /// <summary>Orders have changed.</summary>
    public void Obey(Orders orders)
    {
        foreach (var (vm, order) in orders.Vms)
            if (_boxes.TryGetValue(vm, out var box)) box.Send(order);
    }

    /// <summary>This life was declared over: every VM process is killed, again with each search.</summary>
    public void KillAll(ImmutableSortedSet<VmName> spared)
    {
        if (!_killAll) world.Say(member.Name.Value, "it is recorded as fenced, and kills all its VMs");
        if (!_killAll) world.Audit.Commands.Acts(member, "kills all its VMs");
        (_killAll, _spared) = (true, spared);
        foreach (var box in _boxes.Values) box.Void();
        member.Machine.EndAll(_spared);
        Look();
    }

    /// <summary>A VM process has ended by itself or was killed: the pidfd says so.</summary>
    public void Ended(SimProcess process, bool byGuest)
    {
        world.Audit.Recovery.Failed(process.Vm);
        member.Hypervisor.Ended(process.Vm);
        member.Machine.WaitForDisk.Remove(process.Vm);
        if (!_boxes.TryGetValue(process.Vm, out var box)) return;
        var how = byGuest ? "the guest shut itself down" : "killed by signal 9";
        var moved = process.Guest.HasMoved;
        member.Post(box, new VmEnded(process.Pid, byGuest, moved ? "its process has ended" : how)
        {
            MayHaveMoved = moved,
            WasMigrated = member.Hypervisor.WasMigrated(process.Vm),
        });
    }

    /// <summary>A task of the hypervisor has ended a VM process.</summary>
    public void Ended(SimProcess process, HypervisorTask by)
    {
        if (_boxes.TryGetValue(process.Vm, out var box)) member.Post(box, new VmEnded(process.Pid, false, "it was stopped") { By = by });
    }

    /// <summary>The hypervisor says that a VM's disks have changed.</summary>
    public void DisksChanged(VmName vm)
    {
        if (_boxes.TryGetValue(vm, out var box)) member.Post(box, new VmTick());
    }

    /// <summary>What the hypervisors' own configurations would say.</summary>
    private void Describe(ClusterState s)
    {
        var defined = member.Hypervisor.Defined;
        defined.RemoveWhere(vm => s.Vm(vm) is var state && (state.Owner is not null || state.LastHost == member.Name));
        var isOfAll = world.Corosync.IsUsed || world.Storage.Local.Count > 0;
        ImmutableArray<VmDescription> described =
            [.. s.Config.Vms.Where(vm => isOfAll || vm.Value.Driver != "qemu").Select(vm => Describe(vm.Key, vm.Value.Driver != "qemu"))];
        if (!described.SequenceEqual(_described)) member.Tell(new VmsDescribed(_described = described));
    }

    private VmDescription Describe(VmName vm, bool hasIdentity)
    {
        var isLocal = world.Storage.Local.TryGetValue(vm, out var home);
        if (SimReplication.Of(world, vm) is { } replication) (isLocal, home) = (true, replication.Home.Name);
        var identity = hasIdentity ? world.Inventory.IdentityOf(vm) : null;
        return new(vm, 0, isLocal ? home : null, "")
        {
            LocalDisk = isLocal ? "its disk is on storage that is not shared" : "",
            IsUnderOtherHa = false,
            NeedsOthersOff = !world.Storage.Local.ContainsKey(vm) && world.Corosync.LacksVotes(member),
            WasDefinedHere = !isLocal && member.Hypervisor.Defined.Contains(vm),
            Disks = UnknownDisks(vm),
            Identity = identity,
            IsMissing = hasIdentity && identity is null,
        };
    }

    /// <summary>Proxmox VE's own configuration names a running VM's disks, whatever the definition says.</summary>
    private DiskSet? UnknownDisks(VmName vm)
    {
        if (!world.IsOnProxmox(vm) || world.Storage.Configured(vm) is not { } configured) return null;
        var known = configured.Union(world.Journal.State.Vm(vm).Writes);
        return world.Hosts.Select(host => host.Hypervisor.ProcessOf(vm)?.Guest.Disks)
            .FirstOrDefault(disks => disks?.Except(known).IsEmpty == false);
    }

    /// <summary>Whether the disks of VMs that failed here are there again.</summary>
    private void LookForWhatWasMissing()
    {
        if (member.Mind is not { State: var s, View.Lacks: var known }) return;
        var failed = s.Vms.Where(vm => vm.Value is { Wanted: true } && vm.Value.GaveUpOn.Contains(member.Name) && !s.IsOwned(vm.Key));
        var missing = failed.ToImmutableSortedDictionary(vm => vm.Key, vm => member.Machine.Lacks(vm.Key) ? "its disk" : "");
        if (missing.Count + known.Missing.Count > 0) member.Tell(new MissingResourcesReported(missing));
    }

    /// <summary>What this host lacks for the VMs of the others. As in the agent, it is reported only around a lack.</summary>
    private void LookForWhatAFailoverWouldLack()
    {
        if (member.Mind is not { State: var s, View: var view }) return;
        var others = s.Config.Vms.Keys.Where(vm => s.IsOwned(vm) && !s.Owns(member.Name, vm));
        var missing = others.ToImmutableSortedDictionary(vm => vm, vm => LackFor(vm) ?? "");
        var hadAny = view.FailoverLacks.Missing.Values.Any(lack => lack.Length > 0);
        var hasAny = missing.Values.Any(lack => lack.Length > 0);
        if ((hadAny || hasAny) && !missing.SequenceEqual(view.FailoverLacks.Missing)) member.Tell(new FailoverLacksReported(missing));

        string? LackFor(VmName vm) => member.Machine.Lacks(vm) ? "its disk" : DiskClaims.Lacks(s, view, vm);
    }

    /// <summary>Searches for VM processes.</summary>
    public void Look()
    {
        var asked = member.Machine.Now;
        world.Corosync.Report(member);
        if (member.Machine.StorageStalls || member.Hypervisor.ScansTimeOut)
        {
            var life = member.Life;
            world.Time.After(TimeSpan.FromSeconds(2), () =>
            {
                if (life != member.Life) return;
                member.Tell(new HostHealthReported(false, "the hypervisor does not answer"));
                foreach (var box in _boxes.Values) member.Post(box, new VmScanFailed("the hypervisor does not answer"));
            });
            return;
        }
        if (member.Mind is { View.Well: false }) member.Tell(new HostHealthReported(true, ""));
        LookForWhatWasMissing();
        LookForWhatAFailoverWouldLack();
        if (member.Mind is { } describing) Describe(describing.State);
        // These hypervisors keep nothing that would have to be given back.
        if (member.Mind?.State.Observation is { } o && o.IsGivingBack(member.Name))
            member.Tell(new GiveBackReported(o.Index, "", [], []) { ConfigNumber = member.Mind.State.ConfigNumber });
        if (_killAll) member.Machine.EndAll(_spared);
        if (member.Mind is { } listing) member.Tell(new GuestsListed(world.Inventory.List(member, listing.State), asked));
        foreach (var (vm, box) in _boxes.ToArray())
        {
            var found = member.Machine.Processes.Find(p => p.Vm == vm);
            var mistaken = world.Inventory.MistakenFor(vm, member) is { IsRunning: true } other && other.Host == member ? other : null;
            var looked = new VmScanned(found?.Pid ?? mistaken?.Pid, found?.Epoch, asked) { Activity = member.Hypervisor.ActivityOf(vm) };
            if (world.Cadence.SearchTakes == TimeSpan.Zero) member.Post(box, looked);
            else member.PostLater(world.UpTo(world.Cadence.SearchTakes) + member.Machine.SearchLag, box, looked);
        }
    }
}
