using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Tests;

/// <summary>Each exemption of the checks has its limit: beyond it, a planted breach is found.</summary>
public sealed class ExemptionTests
{
    private const string WritesOutside = "while vm0 outside the cluster writes";

    private static readonly VmName Vm = new("vm0"), Neighbour = new("vm1");

    private static readonly AgentRun AgentRun = SimMember.RunOf(1);

    private WorldModel _world = null!;

    private ClusterState State => _world.Journal.State;

    private SimMember Owner => _world.Member(State.Vm(Vm).Owner!.Host);

    private SimMember Other => _world.OtherHost(Owner, 0);

    private Epoch Epoch => State.Vm(Vm).Epoch;

    [Fact]
    public void Each_exemption_links_to_the_section_that_states_its_limit_and_the_manual_has_no_others()
    {
        const string page = "tests/ActorHa.Simulation/README.md";
        var (section, stated) = ("", new List<string>());
        foreach (var line in File.ReadLines(Path.Combine(MutantFileTests.Root(), page)))
        {
            if (line.StartsWith('#')) section = line.TrimStart('#', ' ').ToLowerInvariant().Replace(' ', '-');
            if (line.Split('`') is ["| ", var name, ..]) stated.Add($"{name} {page}#{section}");
        }
        Assert.Equal(stated, Exemption.All.Select(exemption => $"{exemption.Name} {exemption.Link}"));
    }

    [Fact]
    public void A_run_prints_how_often_each_exemption_was_used()
    {
        var plan = new Plan(1, Variant.Plain, Safety: 10, Core: 0, Fate.Healed, []);
        var run = Run.Play(plan, world => world.Time.After(TimeSpan.FromSeconds(15), () => world.Hosts[1].Machine.Spawn(Vm, null)));
        Assert.Equal([KeyValuePair.Create(Exemption.StartedPastTheHook, 1)], run.World.Audit.Exemptions);
        var totals = new Totals();
        totals.Add(run);
        using var printed = new StringWriter();
        totals.Print(printed);
        Assert.Matches("StartedPastTheHook +1 +1 +tests/ActorHa.Simulation/README.md#what-people-do", printed.ToString());
        Assert.Matches("LostEntries +0 +0 ", printed.ToString());
    }

    [Theory]
    [InlineData(0.9, false)]
    [InlineData(0, true)]
    public void An_unmanaged_guest_counts_while_etcd_is_nearly_full_and_if_it_declares_its_disk_shared(double used, bool isShared)
    {
        Boot();
        _world.Journal.Room.Fill(Owner, used);
        _world.Inventory.Create(Other, "clone", _world.Storage.Configured(Vm)!, isShared);
        _world.Run(10);
        Restart();
        Assert.True(Finds("while the unmanaged guest clone"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Vm_start_ends_a_guest_outside_the_cluster_only_if_its_departure_is_recorded(bool isRecorded)
    {
        Boot();
        LeaveUnnoticed();
        if (isRecorded) Plant(new VmLeftCluster(Vm, "was migrated away"));
        Plant(new VmWanted(Vm, false, "ann"));
        _world.Run(1);
        _world.Admin.Command(new WantVm(Vm, true, "ann"));
        _world.Run(1);
        Assert.True(State.Vm(Vm).Wanted);
        Restart();
        Assert.Equal(!isRecorded, Finds(WritesOutside));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_guest_outside_the_cluster_counts_after_a_restore_that_has_kept_its_departure(bool isKept)
    {
        Boot();
        LeaveUnnoticed();
        if (isKept) Plant(new VmLeftCluster(Vm, "was migrated away"));
        Restore();
        Restart();
        Assert.True(_world.Outside.Has(Vm));
        Assert.Equal(isKept, Finds(WritesOutside));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_guest_is_a_writer_again_once_its_host_has_reported_it_after_a_restore(bool isReported)
    {
        Boot();
        var host = _world.Member(State.Vm(Neighbour).Owner!.Host);
        var process = host.Hypervisor.ProcessOf(Neighbour)!;
        Restore();
        var running = new ReportedVm(Neighbour, process.Epoch!.Value, process.Pid);
        if (isReported) Plant(new HostReported(host.Name, State.Host(host.Name).Joined, [running]));
        Owner.Machine.End(Vm);
        Owner.Machine.Spawn(Vm, Epoch, definition: process.Definition);
        Assert.Equal(isReported, Finds("both write to disk1"));
        Assert.Equal(!isReported, _world.Audit.Exemptions.ContainsKey(Exemption.UnreportedAfterRestore));
    }

    [Fact]
    public void A_start_on_a_second_name_of_a_migrated_guests_disk_is_found()
    {
        Boot();
        _world.Hosts.SelectMany(host => host.Machine.Processes).Single(process => process.Vm == Neighbour).Guest.CameByMigration = true;
        Owner.Machine.End(Vm);
        Owner.Machine.Spawn(Vm, Epoch, definition: "@disk1~2");
        Assert.True(Finds("write to one disk under two names"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failover_has_to_search_for_a_copy_on_a_third_host(bool startsOnTarget)
    {
        Boot(size: SiteSize.Three);
        var (source, target, third) = (Owner, Other, _world.OtherHost(Owner, 1));
        foreach (var host in _world.Hosts) host.CrashAgent(TimeSpan.FromHours(1));
        HandMigration.Begin(_world, source, target, Vm, TimeSpan.FromSeconds(0.1), MigrationEnd.Succeeds, marked: false);
        _world.Run(0.2);
        source.Machine.PowerOff(fence: false);
        var (boot, request) = (State.Host(source.Name).Joined, State.LastEpoch.Next());
        _world.Journal.Plant(third, "because", new FenceRequested(request, source.Name, boot, third.Name, null));
        _world.Journal.Plant(third, "because", new HostFenced(request, source.Name, boot, new Proof(Proof.Device, ["off"])));
        var starter = startsOnTarget ? target : third;
        _world.Journal.Plant(starter, "because", new VmStarting(Vm, Epoch, new Incarnation(1), AgentRun));
        Assert.Equal(!startsOnTarget, Finds("without having asked"));
    }

    [Fact]
    public void Old_memory_is_found_after_a_restore()
    {
        Boot();
        Restore();
        Owner.Machine.End(Vm);
        var process = new SimProcess(Vm, Epoch, 99, ByHand: false, "") { Guest = new() { Run = 0 } };
        _world.Audit.Executes(Owner.Machine, process);
        Assert.True(Finds("from old memory"));
    }

    [Fact]
    public void A_reboot_for_a_move_needs_a_lasting_obstacle_after_a_restore()
    {
        Boot();
        Restore();
        Plant(new VmActive(Vm, Epoch, Owner.Hypervisor.ProcessOf(Vm)!.Pid));
        Plant(new VmMoveOrdered(Vm, Other.Name, "ann"), new VmMovePlanned(Vm, MoveMode.PreferLive, "ann"));
        Plant(new VmMovePlanned(Vm, MoveMode.Offline, "ann"));
        Assert.True(Finds("nothing that lasts keeps it from being migrated"));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void An_only_copy_may_not_be_killed_for_standby_or_because_it_does_not_fail_over(bool failsOver, bool isInStandby)
    {
        Boot(vm => vm with { Failover = failsOver });
        var host = Owner;
        _world.Admin.Command(new WantVm(Vm, false, "ann"));
        _world.Run(10);
        host.CrashAgent(TimeSpan.FromHours(1));
        if (isInStandby) _world.Journal.Plant(host, "because", new StandbyBegan(host.Name, "ann"));
        People.StartPastTheHook(_world, host, Vm);
        _world.Run(0.1);
        var pid = host.Hypervisor.ProcessOf(Vm)!.Pid;
        _world.Journal.Plant(host, "because", new VmStrayFound(Vm, host.Name, new Incarnation(1), AgentRun, pid));
        Assert.True(Finds("stops the only copy of vm0"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_preemptible_vm_is_stopped_only_for_a_more_important_one_that_waits(bool isOtherWaiting)
    {
        Boot(vm => vm with { Preemptible = true, Priority = 1 });
        if (isOtherWaiting) Plant(new VmReleased(Neighbour, State.Vm(Neighbour).Epoch, GaveUp: false));
        Plant(new VmStopping(Vm, Epoch, AgentRun, "it makes room"));
        Assert.Equal(!isOtherWaiting, Finds("no more important VM waits"));
    }

    [Theory]
    [InlineData(true, 5, false)]
    [InlineData(true, 60, true)]
    [InlineData(false, 5, false)]
    [InlineData(false, 60, true)]
    public void A_stall_or_a_fault_of_the_bridge_excuses_a_restart_only_for_a_while(bool isStall, int seconds, bool isFound)
    {
        Boot(vm => vm with { Health = HealthStories.Health(ProbeKind.Tcp) });
        if (isStall) Owner.Machine.StorageStalls = true;
        else _world.Guests.BridgeDown.Add(Owner.Name);
        _world.Run(0.5);
        Owner.Machine.StorageStalls = false;
        _world.Guests.BridgeDown.Clear();
        _world.Run(seconds);
        Plant(new GuestRestartOrdered(Vm, Epoch, FailureCause.Probe, "it has failed", Owner.Name));
        Plant(new VmStopping(Vm, Epoch, AgentRun, "it has failed"));
        Assert.Equal(isFound, Finds("its guest never failed"));
    }

    [Fact]
    public void Force_excuses_no_later_command()
    {
        Boot();
        var (host, other) = (Owner, Other);
        _world.Inventory.Create(host, "test", new(["own"]));
        _world.Run(10);
        host.Command(new PowerHost(host.Name, false, true, "ann"));
        _world.Admin.Command(new WantVm(Neighbour, false, "ann"));
        _world.Run(10);
        Assert.False(Assert.Single(host.Answers).Accepted);

        Plant(new WatchdogDrillBegan(host.Name, State.Host(host.Name).Joined, other.Name, AgentRun, AgentRun, "ann"));
        Assert.True(Finds("without --force"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restore_excuses_a_late_power_off_only_until_the_host_is_admitted(bool wasAdmitted)
    {
        Boot();
        var host = Owner;
        Restore();
        var boot = State.Host(host.Name).Joined;
        if (wasAdmitted) Plant(new HostAdmitted(host.Name, boot), new HostJoined(host.Name, boot.Next(), host.Machine.Boot, [], ""));
        _world.Audit.PoweredOff(host.Machine, _world.Admin, "chassis");
        Assert.Equal(wasAdmitted, Finds("without an open request"));
    }

    [Fact]
    public void A_new_configuration_excuses_a_broken_rule_only_until_the_rule_holds()
    {
        Boot(vm => vm with { ApartFrom = [Neighbour] });
        _world.Admin.Command(new ApplyConfig("text", "again", State.Config, null, "ann"));
        _world.Run(0.1);
        Assert.True(MayBeBroken());

        _world.Admin.Command(new WantVm(new("vm2"), false, "ann"));
        _world.Run(1);
        Assert.False(MayBeBroken());

        bool MayBeBroken() => _world.Audit.Placement.MayBeBroken([Vm, Neighbour], isSplitGroup: false);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_hosts_own_bad_link_excuses_its_silence(bool isOwnLink)
    {
        Boot();
        _world.Network.Trouble(isOwnLink ? Owner : Other, _world.Admin, LinkTrouble.Documented);
        Assert.Equal(isOwnLink, Wellness.WhyNot(_world, Owner) is not null);
    }

    private void Boot(Func<VmConfig, VmConfig>? change = null, SiteSize? size = null)
    {
        var variant = Variant.Plain with
        {
            Operations = "libvirt",
            Roomy = true,
            Size = size ?? SiteSize.Two,
            Change = site => site.Vms[Vm] = change?.Invoke(site.Vms[Vm]) ?? site.Vms[Vm],
        };
        _world = new(1, Cadence.Agent, variant.Size);
        variant.Prepare(_world);
        _world.Boot(variant.Config(), Run.Settle);
    }

    /// <summary>The VM is migrated out of the cluster while its host has no agent.</summary>
    private void LeaveUnnoticed()
    {
        Owner.CrashAgent(TimeSpan.FromHours(1));
        _world.Outside.Take(Owner, Vm, TimeSpan.FromSeconds(0.1));
        _world.Run(0.2);
    }

    /// <summary>A restore from a backup that has all entries.</summary>
    private void Restore()
    {
        _world.Audit.EntriesLost();
        Plant(new JournalRestored("ann"));
    }

    /// <summary>As a wrong member would do it, past every rule.</summary>
    private void Restart()
    {
        Owner.Machine.End(Vm);
        Plant(new VmStarting(Vm, Epoch, new Incarnation(1), AgentRun));
        Owner.Machine.Spawn(Vm, Epoch);
    }

    private void Plant(params Event[] events) => _world.Journal.Plant(Owner, "because", events);

    private bool Finds(string words) => _world.Audit.Breaches.Any(breach => breach.Contains(words, StringComparison.Ordinal));
}
