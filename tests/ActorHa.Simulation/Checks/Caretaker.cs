using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>The operator of the liveness phase, who does what the alarms ask of a person.</summary>
internal sealed class Caretaker(WorldModel world, Plan plan, HealedSite site)
{
    /// <summary>Seconds within which a watchdog must have proven its host off, or a person is asked.</summary>
    private const int WatchdogsTime = 60;

    private const string Operator = "caretaker";

    /// <summary>Acts on the alarms, so many seconds after the site was healed.</summary>
    public void TakeCare(int seconds)
    {
        var s = world.Journal.State;
        foreach (var m in world.Members.Except(site.Lost))
        {
            if (!m.Machine.Powered) m.Machine.PowerOn();
            // "this life was declared over: its VMs are killed; it needs a reboot"; or its shutdown has yet to come to its end.
            else if (m.IsHost && s.Host(m.Name) is { Joined.Number: > 0 } h && (!h.IsLiving || h.Leaving)
                && h.Boot == m.Machine.Boot && m.Machine.Booted && m.Machine.Processes.Count == 0)
            {
                m.Machine.PowerOff(fence: false);
                m.Machine.PowerOn();
            }
        }
        if (s.ConfigNumber == 0) { site.Admin.Command(new ApplyConfig("text", "sha", plan.Variant.Config(), 0, Operator)); return; }
        if (NeedsAllToJoin(s))
            foreach (var host in world.Hosts.Where(host => host is { IsConfigured: true, IsInstalled: false })) host.Join();
        foreach (var vm in world.Inventory.Destroyed.Where(vm => s.IsObserving || HasAlarm("vm-destroyed", vm)).ToList())
            world.Inventory.Restore(vm);
        if (s.IsObserving)
        {
            foreach (var host in s.Hosts.Keys.Where(host => s.Host(host).Fences >= s.Config.Policies.MaxFences))
                site.Admin.Command(new ReleaseHost(host, Operator));
            ObserveFaults.Protect(world, site.Admin, Operator);
            return;
        }
        if (s.IsStopped && seconds >= 10) site.Admin.Command(new StartCluster(Operator));
        if (s.Maintenance is not null) { site.Admin.Command(new SetMaintenance(false, null, Operator)); return; }
        foreach (var (host, h) in s.Hosts)
        {
            if (h.Fences >= s.Config.Policies.MaxFences) site.Admin.Command(new ReleaseHost(host, Operator));
            // "… is not protected: its VMs wait for it, or for a person": a watchdog may prove it sooner.
            if (!h.IsClosed || !site.IsLost(host)) continue;
            if ((h.Watchdog is null || seconds > WatchdogsTime) && (Arming.WhyNot(s, host).Length > 0 || AsksForAPerson(host)))
            {
                world.Member(host).Machine.PowerOff(fence: false);
                site.Core.Command(new ConfirmFence(host, host.Value, Operator));
            }
        }
        FollowTheAlarms(s);
        foreach (var m in world.Members.Where(m => m.Machine.Runs)) m.Hypervisor.ResumeWhatPeopleLeftPaused();
        foreach (var m in world.Members.Where(m => m.Machine.Runs)) SimStorage.AbortCopies(m);
        // Whose disk was missing starts by itself once that is there.
        bool StartsByItself(VmName vm) =>
            s.Vm(vm) is { Wanted: true, GaveUpOn.IsEmpty: false } && site.Core.Machine.WaitForDisk.Contains(vm)
            && s.Vm(vm).Waiting?.Contains("policy freeze", StringComparison.Ordinal) != true;
        foreach (var vm in s.Config.Vms.Keys.Where(vm => !StartsByItself(vm)))
            if (!s.Vm(vm).Wanted || (!s.IsOwned(vm) && MayNeedAStart(s.Vm(vm).Waiting))) site.Admin.Command(new WantVm(vm, true, Operator));
    }

    /// <summary>Whether a start by an operator could end a wait for this reason. It brings no memory, unless the reason says so.</summary>
    private static bool MayNeedAStart(string? reason) =>
        reason is not null
        && (!reason.StartsWith("waits for memory", StringComparison.Ordinal)
            || reason.Contains("actorha vm start", StringComparison.Ordinal));

    /// <summary>Only protection, a restored journal and VMs that are new to the cluster wait for a host that has never joined.</summary>
    private bool NeedsAllToJoin(ClusterState s) =>
        s.IsObserving || s.Restored > 0 || s.Config.Vms.Keys.Any(vm => s.Vm(vm).Epoch == Epoch.None);

    /// <summary>Alarms about searches and disks, each with the way out that it names.</summary>
    private void FollowTheAlarms(ClusterState s)
    {
        bool Says(string words) => site.Told.Any(r => r.Alarm && r.Because.Contains(words, StringComparison.Ordinal));
        foreach (var host in site.Lost)
        {
            if (Says($"{host.Name}, which was shut down") || Says($"ends it (actorha power off {host.Name})"))
                site.Core.Command(new PowerHost(host.Name, false, true, Operator));
            if (Says($"unplug it and run actorha fence confirm {host.Name}") && Arming.WhyNot(s, host.Name).Length > 0)
            {
                host.Machine.PowerOff(fence: false);
                site.Core.Command(new ConfirmFence(host.Name, host.Name.Value, Operator));
            }
            if (Says("or switch the host off") || Says($"(or actorha power off {host.Name})")) host.Machine.PowerOff(fence: false);
        }
        foreach (var host in world.Hosts.Except(site.Lost).Where(host => !host.IsInstalled))
            if (Says($"{host.Name} has not joined the cluster: let it join")) host.Join();
        foreach (var vm in s.Vms.Keys.Where(vm => Says($"kill it with actorha vm stop --force {vm}")))
            site.Admin.Command(new WantVm(vm, false, Operator) { Force = true });
        foreach (var vm in s.Config.Vms.Keys)
            if (site.Told.Any(r => r.Because.Contains($"actorha vm move --force {vm} kills it", StringComparison.Ordinal)))
                site.Admin.Command(new MoveVm(vm, null, Operator) { Force = true });
        // It was removed from the configuration while people ran it, and is theirs to shut down.
        foreach (var vm in s.Vms.Keys.Except(s.Config.Vms.Keys).Where(vm => Says($": {vm} may write to it")))
            foreach (var host in site.Healed.Where(host => host.Hypervisor.ProcessOf(vm) is { ByHand: true }))
                WorldModel.EndVm(host, host.Hypervisor.ProcessOf(vm)!, byGuest: true);
        foreach (var host in site.Healed)
            foreach (var process in host.Machine.Processes.Where(process => IsLeftToAPerson(host, process.Vm)).ToList())
                WorldModel.EndVm(host, process, byGuest: true);
        foreach (var host in site.Healed)
            foreach (var process in host.Machine.Processes.Where(p => !s.Vms.ContainsKey(p.Vm)).ToList())
                if (Says($"the unmanaged guest {process.Vm} may write to it")) WorldModel.EndVm(host, process, byGuest: true);
        foreach (var (vm, config) in s.Config.Vms)
        {
            // It was restored just as its definition changed. Another change makes the cluster accept the guest that is there.
            if (HasAlarm("vm-destroyed", vm) && !world.Inventory.Destroyed.Contains(vm) && s.Vm(vm).Waiting is not null
                && VmIdentity.Of(s, vm) is { } known && known != world.Inventory.IdentityOf(vm))
            {
                var vms = s.Config.Vms.SetItem(vm, config with { Definition = config.Definition + config.Definition });
                site.Admin.Command(new ApplyConfig("text", "redefined", s.Config with { Vms = vms }, null, Operator));
            }
            if (Says($": {vm} may write to it") && !CorrectsASharedDisk(s, vm)) site.Admin.Command(new WantVm(vm, false, Operator));
            if (site.Healed.SelectMany(m => m.Mind?.Refusals ?? [])
                .Any(r => r.Because.Contains($"actorha vm move {vm} tries it all the same", StringComparison.Ordinal)))
                site.Admin.Command(new MoveVm(vm, null, Operator));
            if (Says($"then actorha vm start {vm})") || HasAlarm("vm-outside", vm)) site.Admin.Command(new WantVm(vm, true, Operator));
            if (Says($"and then actorha vm start {vm} --use-copy-on HOST")) ChooseTheNewestDisks(vm);
            // A host that has power is taken to be booting for ten minutes, in which no loss is offered. This person knows better.
            var awaitsLostHost = site.Lost.Any(host => Says($"{vm} waits for {host.Name}, which alone has its newest data"));
            // With both hosts back, DRBD brings the copies together.
            var isLossOffered = site.Lost.Length > 0 && Says($"actorha vm start {vm} --use-copy-on");
            if ((isLossOffered || awaitsLostHost) && site.HasUsableCopy(site.Core, vm))
                site.Admin.Command(new UseCopy(vm, site.Core.Name, Operator));
            if (s.Vm(vm) is { IsReplicaUnknown: true } unknown && Says($"actorha vm start {vm} --use-copy-on"))
                site.Admin.Command(new UseCopy(vm, unknown.Replication?.Source ?? site.Core.Name, Operator));
            var hasChosenThatCopy = s.Vm(vm) is { Replication: { } replication, Home: var home }
                && (replication.Chosen == home || (site.IsLost(replication.Source) && home == site.Core.Name));
            if (Says($"{vm}: its configuration is on") && s.Vm(vm).Replication is { } r && !hasChosenThatCopy)
                SimReplication.Of(world, vm)!.MoveByHand(world.Member(r.Source));
            // A guest without failover runs only on the first host of its list, so the file must name the host that has its disks.
            if (!config.Failover && Says($"{vm} waits on") && Says("its configuration is on another host") && s.Vm(vm).Home is { } at)
            {
                var vms = s.Config.Vms.SetItem(vm, config with { Hosts = [at] });
                site.Admin.Command(new ApplyConfig("text", $"home{s.ConfigNumber}", s.Config with { Vms = vms }, null, Operator));
                site.Admin.Command(new WantVm(vm, false, Operator));
            }
            if (Says($"{vm}: its job to")) site.Admin.Command(ReplicationFaults.Discard(world, vm, Operator));
            foreach (var host in site.Lost.Where(host => Says($"Bring {host.Name} back") && s.Host(host.Name).IsLiving))
                site.Core.Command(new PowerHost(host.Name, false, true, Operator));
            if (Says($"--allow-old-disks {vm})"))
                site.Admin.Command(new ApplyConfig("text", "old", s.Config, null, Operator) { AllowOldDisks = [vm] });
        }
    }

    /// <summary>The person looks at the disks of the hosts that are up.</summary>
    private void ChooseTheNewestDisks(VmName vm)
    {
        var hosts = site.Healed.Where(host => HostCapacity.Listed(world.Journal.State, vm).Contains(host.Name));
        var newest = hosts.OrderByDescending(host => DiskContents.AreNewestOn(world, vm, host)).FirstOrDefault() ?? site.Core;
        site.Admin.Command(new WantVm(vm, false, Operator));
        world.Time.After(TimeSpan.FromSeconds(3), () => site.Admin.Command(new UseCopy(vm, newest.Name, Operator)));
    }

    /// <summary>A VM whose definition has a disk that this one writes to gets a disk of its own.</summary>
    private bool CorrectsASharedDisk(ClusterState s, VmName writer)
    {
        IEnumerable<string> RealNames(VmConfig vm) => world.Storage.DisksOf(vm.Definition).Names.Select(SimStorage.RealName);
        foreach (var (vm, config) in s.Config.Vms)
        {
            if (vm == writer || s.Vm(vm).Active || !RealNames(config).Intersect(RealNames(s.Config.Vms[writer])).Any()) continue;
            var vms = s.Config.Vms.SetItem(vm, config with { Definition = SimStorage.Definition([$"own{s.ConfigNumber}"]) });
            site.Admin.Command(new ApplyConfig("text", "corrected", s.Config with { Vms = vms }, null, Operator) { AllowOldDisks = [vm] });
            return true;
        }
        return false;
    }

    private static bool IsLeftToAPerson(SimMember host, VmName vm) =>
        (host.Mind?.Refusals ?? []).Any(r => r.Subject == vm.Value && r.Because.Contains("down yourself", StringComparison.Ordinal));

    private bool HasAlarm(string name, VmName vm) => site.Told.Any(r => r.Subject == vm.Value && r.Kind?.Name() == name);

    private bool AsksForAPerson(MemberName host) => site.Told.Any(r =>
        r.Subject == host.Value && r.Because.Contains($"for an operator (actorha fence confirm {host})", StringComparison.Ordinal));
}
