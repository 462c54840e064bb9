using ActorHa.World;
using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>VMs that others start, too: they may run before the cluster knows of them, and are taken over as they run.</summary>
public sealed class AdoptionTests
{
    private static readonly VmName Wiki = new("wiki");

    private static ConfigurationApplied Brings(long number = 2, string driver = "libvirt", bool told = false) => Configures(
        b => b.Vms[Wiki] = b.Vms[Lists] with
        {
            MemoryMb = told ? 0 : 1,
            MemoryIsTold = told,
            Driver = driver,
            Definition = "its own",
        },
        number);

    private static Case Configured(string driver = "libvirt", bool told = false) => TheSite().And(Brings(driver: driver, told: told));

    [Fact]
    public void A_vm_that_runs_is_adopted_without_a_restart()
    {
        var c = Configured().As(A).Sees(Wiki, VmCondition.Running);
        c.Decides()
            .ThenBecause("applejack reports its running VMs: wiki")
            .ThenRecords<HostReported>(r => r.Running.Single() is { Adopted: true, Pid: 7 })
            .ThenRecordsNo<VmStrayFound>();
        c.Settle();
        Assert.True(c.State.Owns(A, Wiki));
        Assert.True(c.State.Vm(Wiki).Active);
        Assert.Equal(VmMode.Watch, c.Orders().Vms[Wiki].Mode);
    }

    [Fact]
    public void A_vm_that_is_added_during_a_migration_is_not_adopted_on_its_target()
    {
        var c = Configured().As(A).Sees(Wiki, VmCondition.Running)
            .Sees(Wiki, seen => seen with { Activity = seen.Activity with { CameByMigration = true, IsInert = true } });
        Assert.DoesNotContain(c.Settle(), e => e is HostReported { Running.IsEmpty: false });
    }

    [Fact]
    public void An_adopted_vm_is_no_stray_also_for_the_next_agent()
    {
        var c = Configured().As(A).Sees(Wiki, VmCondition.Running);
        c.Settle();
        c.As(A, run: 2).Sees(Wiki, VmCondition.Running);
        Assert.DoesNotContain(c.Settle(), e => e is VmStrayFound or VmStarting or VmStopping);
        // Another process in its place is the only copy, and is adopted in turn.
        c.Sees(Wiki, seen => seen with { Pid = 8, SearchedSince = long.MaxValue });
        Assert.Contains(c.Settle(), e => e is VmAdopted { Pid: 8 });
    }

    /// <summary>The guest was adopted with pid 7, which is the newer of the two if both ran when it was added.</summary>
    [Theory]
    [InlineData(8)]
    [InlineData(7)]
    public void A_second_copy_beside_the_guest_is_a_stray_and_not_its_only_copy(int pid)
    {
        var c = Configured().As(A).Sees(Wiki, VmCondition.Running);
        c.Settle();
        c.Sees(Wiki, seen => seen with { Pid = pid, Activity = seen.Activity with { SecondCopy = pid } })
            .Decides()
            .ThenRecords<VmStrayFound>(stray => stray.Pid == pid);
    }

    /// <summary>It carries no epoch, as before: by its number it is known to be the one that was taken over.</summary>
    [Fact]
    public void An_adopted_vm_keeps_running_when_the_journal_is_restored()
    {
        var c = Configured().And(new HostReported(A, I(1), [new ReportedVm(Wiki, E(9), 7) { Adopted = true }]));
        c.And(new JournalRestored("operator")).As(A).Sees(Wiki, VmCondition.Running);
        var report = c.Decides().ThenRecords<HostReported>(r => r.Running.Any(vm => vm.Vm == Wiki)).Findings.Next!;
        Assert.Null(Invariants.Breach(c.State, new JournalLine().Entry(A, [.. report.Events]), c.State));
        Assert.DoesNotContain(c.Settle(), e => e is VmStrayFound or VmStarting or VmStopping);
        Assert.True(c.State.Owns(A, Wiki));
    }

    [Fact]
    public void A_new_vm_starts_nowhere_before_each_host_has_looked_for_it()
    {
        var c = Configured().As(A).Sees(Wiki, VmCondition.Absent);
        var all = c.Settle();
        Assert.DoesNotContain(all, e => e is VmAssigned a && a.Vm == Wiki);
        Assert.Contains("waits for rainbowdash to look for it: it may run there already", c.State.Vm(Wiki).Waiting);
        var given = new JournalLine().Entry(A, new VmAssigned(Wiki, A, I(1), E(90)));
        Assert.Contains("has not looked for it", Invariants.Breach(c.State, given, c.State));
        c.And(new HostReported(B, I(1), [])).Decides().ThenRecords<VmAssigned>(a => a.Vm == Wiki);
    }

    /// <summary>It was a VM of QEMU's before: the other hypervisor may have run it all the time.</summary>
    [Fact]
    public void A_vm_whose_driver_changes_is_looked_for_like_a_new_one()
    {
        var c = Configured("qemu").And(Brings(3)).As(A).Sees(Wiki, VmCondition.Absent);
        Assert.DoesNotContain(c.Settle(), e => e is VmAssigned a && a.Vm == Wiki);
        Assert.Contains("waits for rainbowdash to look for it: it may run there already", c.State.Vm(Wiki).Waiting);
        c.And(new HostReported(B, I(1), [])).Decides().ThenRecords<VmAssigned>(a => a.Vm == Wiki);
        // What does not change asks for nothing.
        Assert.Null(HostReports.Unlooked(c.And(Brings(4)).State, Wiki));
    }

    /// <summary>People may have started it since it was seen last: a number of Proxmox VE's says nothing while no VM has it.</summary>
    [Fact]
    public void An_observation_from_before_a_vm_was_added_is_no_search()
    {
        var c = Configured("qemu").As(B).Sees(Wiki, VmCondition.Absent).And(Brings(3, "proxmox"));
        c.Decides().ThenRecordsNo<HostReported>().ThenSays("rainbowdash does not know yet whether wiki runs here");
        c.Sees(Wiki, VmCondition.Absent).Decides().ThenRecords<HostReported>();
    }

    /// <summary>It waits for each host's word, which nobody else asks for where QEMU starts all VMs (seed 1814).</summary>
    [Fact]
    public void A_new_vm_that_is_given_to_qemu_before_it_was_looked_for_is_looked_for_all_the_same()
    {
        var c = Configured().And(Brings(3, "qemu")).As(B).Sees(Wiki, VmCondition.Absent);
        Assert.NotNull(HostReports.Unlooked(c.State, Wiki));
        c.Decides().ThenRecords<HostReported>();
    }

    [Fact]
    public void A_host_whose_agent_never_ran_may_run_a_new_vm_too()
    {
        var c = Given(Brings(1), Joins(A), Admits(A), new AgentStarted(A, RunOf(A), "1")).As(A).Sees(B, Verdict.Silent, ever: false);
        Assert.DoesNotContain(c.Settle(), e => e is VmAssigned a && a.Vm == Wiki);
        Assert.Equal(B, HostReports.Unlooked(c.State, Wiki));
    }

    [Fact]
    public void A_host_that_boots_looks_again_before_anybody_starts_a_new_vm()
    {
        var c = Configured().And(new HostReported(A, I(1), []), new HostReported(B, I(1), []));
        Assert.Null(HostReports.Unlooked(c.State, Wiki));
        Assert.Equal(B, HostReports.Unlooked(c.And(Joins(B, 2)).State, Wiki));
    }

    /// <summary>Its life is over, and it has power again: people may have started the VM there before the cluster got it (seed 4134).</summary>
    [Fact]
    public void A_host_that_is_up_again_without_its_agent_keeps_a_new_vm_from_starting_elsewhere()
    {
        var off = new HostFenced(E(50), B, I(1), new Proof(Proof.Device, []));
        var c = TheSite().And(Asks(B, A, 50), Switches(B, A, 50), off, Brings(), new HostReported(A, I(1), []))
            .As(A).Sees(Wiki, VmCondition.Absent);
        Assert.Null(HostReports.Unlooked(c.State, Wiki));
        c.Sees(B, Verdict.Silent, power: Power.On);
        Assert.DoesNotContain(c.Settle(), e => e is VmAssigned a && a.Vm == Wiki);
        c.Decides().ThenSays("wiki waits for the agent of rainbowdash, which has power");
        c.Sees(B, Verdict.PoweredOff, power: Power.Off).Decides().ThenRecords<VmAssigned>(a => a.Vm == Wiki);
    }

    [Fact]
    public void A_second_process_of_an_adopted_vm_is_a_stray()
    {
        var c = Configured().And(new HostReported(A, I(1), [new ReportedVm(Wiki, E(9), 5) { Adopted = true }]));
        c.As(B).Sees(Wiki, VmCondition.Running).Decides().ThenRecords<VmStrayFound>(s => s.Host == B && s.Vm == Wiki);
        var late = new JournalLine().Entry(B, new HostReported(B, I(1), [new ReportedVm(Wiki, E(10), 7) { Adopted = true }]));
        Assert.Contains("takes over a VM that another owns", Invariants.Breach(c.State, late, c.State));
    }

    [Fact]
    public void A_copy_by_hand_of_what_the_cluster_has_started_is_stopped() =>
        Configured().And(new HostReported(A, I(1), []), new HostReported(B, I(1), [])).Runs(Wiki, A, 9)
            .As(B).Sees(Wiki, VmCondition.Running).Decides().ThenRecords<VmStrayFound>(s => s.Vm == Wiki);

    [Fact]
    public void Operators_may_start_a_vm_that_has_left_the_cluster()
    {
        var c = TheSite().And(Configures(b => b.Vms.Remove(Lists), 2));
        c.As(B).Sees(Lists, VmCondition.Running).Decides().ThenRecords<VmStrayFound>(s => s.Vm == Lists);
        c.And(new VmReleased(Lists, E(2), false)).As(B).Sees(Lists, VmCondition.Running).Decides().ThenRecordsNo<VmStrayFound>();
        // One that carries an epoch is a leftover of ours.
        c.Sees(Lists, VmCondition.Running, 1).Decides().ThenRecords<VmStrayFound>(s => s.Vm == Lists);
    }

    /// <summary>A new boot of a host reports what it runs.</summary>
    [Fact]
    public void A_vm_that_has_left_the_cluster_is_not_stopped_when_its_host_reports()
    {
        var without = Configures(b => b.Vms[Lists] = b.Vms[Lists] with { Driver = "libvirt" }, 3);
        var c = Configured().Runs(Wiki, A, 9).And(without, new VmReleased(Wiki, E(9), false), Joins(B, 2)).As(B, life: 2);
        foreach (var vm in c.State.Vms.Keys) c.Sees(vm, vm == Wiki ? VmCondition.Running : VmCondition.Absent);
        c.Decides().ThenRecords<HostReported>().ThenRecordsNo<VmStrayFound>();
    }

    /// <summary>Numbers of processes are each host's own (seed 209).</summary>
    [Fact]
    public void An_adopted_vm_is_known_by_its_number_on_its_own_host_alone()
    {
        var c = Configured().And(new HostReported(A, I(1), [new ReportedVm(Wiki, E(9), 7) { Adopted = true }]), new HostReported(B, I(1), []));
        c.And(Configures(number: 3), new VmReleased(Wiki, E(9), false)).As(B).Sees(Wiki, VmCondition.Running);
        Assert.DoesNotContain(c.Settle(), e => e is VmStrayFound);
    }

    [Fact]
    public void A_vm_that_has_left_and_comes_back_is_adopted_without_a_restart()
    {
        var c = Configured().And(new HostReported(A, I(1), []), new HostReported(B, I(1), [])).Runs(Wiki, A, 9);
        c.And(Configures(number: 3), new VmReleased(Wiki, E(9), false), Brings(4)).As(B).Sees(Wiki, VmCondition.Running);
        Assert.DoesNotContain(c.Settle(), e => e is VmStrayFound);
        Assert.True(c.State.Owns(B, Wiki));
    }

    /// <summary>It was to look for a VM that was found elsewhere meanwhile.</summary>
    [Fact]
    public void A_silent_host_is_left_alone_where_the_vm_that_it_did_not_look_for_runs_elsewhere()
    {
        var c = Configured().And(new HostReported(A, I(1), [new ReportedVm(Wiki, E(9), 7) { Adopted = true }]));
        c.As(A).Sees(B, Verdict.Silent).Decides()
            .ThenRecordsNo<FenceRequested>()
            .ThenSays("rainbowdash is silent; it has no VMs to fail over, so it is not fenced");
        // Lost there, it waits for this host as well.
        c.And(new VmReleased(Wiki, E(9), false)).Decides().ThenRecords<FenceRequested>(r => r.Host == B);
    }

    [Fact]
    public void A_qemu_vm_that_was_started_outside_the_cluster_is_searched_for() =>
        Configured("qemu").As(A).Sees(Wiki, VmCondition.Running).Decides().ThenRecords<VmSearchBegan>(s => s.Vm == Wiki);

    [Fact]
    public void Memory_that_a_file_leaves_out_comes_from_the_hypervisor_and_is_one_number_for_all()
    {
        var c = Configured("proxmox", told: true)
            .And(new HostReported(A, I(1), []), new HostReported(B, I(1), []))
            .As(A)
            .Sees(Wiki, VmCondition.Absent);
        Assert.DoesNotContain(c.Settle(), e => e is VmAssigned a && a.Vm == Wiki);
        Assert.Contains("waits until its memory is known", c.State.Vm(Wiki).Waiting);
        Tells(c, new VmDescription(Wiki, 7, A, ""));
        c.Decides().ThenBecause("wiki takes 7 MiB and is configured on applejack, according to its hypervisor");
        c.Settle();
        Assert.Equal(7, c.State.Config.Vms[Wiki].MemoryMb);
        Assert.True(c.State.IsOwned(Wiki));
        // A new configuration keeps it.
        Assert.Equal(7, c.And(Brings(3, "proxmox", told: true)).State.Config.Vms[Wiki].MemoryMb);
    }

    [Fact]
    public void A_host_that_would_start_a_vm_by_itself_gets_no_power_while_it_runs_elsewhere()
    {
        var c = Configured("proxmox").And(new HostReported(A, I(1), []), new HostReported(B, I(1), []), new VmDescribed(Wiki, 700, A))
            .And(Asks(A, B, 50), Switches(A, B, 50), Fenced(A, 50)).Runs(Wiki, B, 60).As(B).Sees(A, Verdict.PoweredOff);
        Assert.Contains("still configured on applejack", PowerRules.WhyNot(c.State, c.View, A));
        c.And(new VmDescribed(Wiki, 700, B));
        Assert.DoesNotContain("still configured", PowerRules.WhyNot(c.State, c.View, A) ?? "");
    }

    /// <summary>The majority was lost before it could be recorded that the VM's configuration has moved: it may need that very host.</summary>
    [Fact]
    public void Without_a_majority_the_host_that_runs_a_vm_knows_whether_it_was_moved()
    {
        var off = new HostFenced(E(50), A, I(1), new Proof(Proof.Device, []));
        var c = Configured("proxmox").And(new HostReported(A, I(1), []), new HostReported(B, I(1), []), new VmDescribed(Wiki, 700, A))
            .And(Asks(A, B, 50), Switches(A, B, 50), off).Runs(Wiki, B, 60).As(B).Sees(A, Verdict.PoweredOff)
            .Sees(v => v with { Quorate = false, NotQuorateSince = v.Now }).Later(100);
        Tells(c, new VmDescription(Wiki, 700, A, "it has no quorum"));
        Assert.Contains("still configured on applejack", PowerRules.WhyNotWithoutQuorum(c.State, c.View, A));
        Tells(c, new VmDescription(Wiki, 700, B, ""));
        Assert.Null(PowerRules.WhyNotWithoutQuorum(c.State, c.View, A));
    }

    [Fact]
    public void A_step_that_an_operator_must_take_at_the_hypervisor_is_an_alarm()
    {
        var c = Configured("proxmox").And(new HostReported(A, I(1), []), new HostReported(B, I(1), [])).Runs(Wiki, A, 9).As(A);
        Tells(c, new VmDescription(Wiki, 0, null, "Proxmox's own HA manages it, too"));
        c.Decides().ThenSays("the hypervisor reports a problem with wiki: Proxmox's own HA manages it, too", alarm: true);
    }

    [Fact]
    public void A_problem_of_one_host_is_reported_there_whoever_runs_the_vm()
    {
        var c = Configured().And(new HostReported(A, I(1), []), new HostReported(B, I(1), [])).Runs(Wiki, A, 9).As(B);
        Tells(c, new VmDescription(Wiki, 0, null, "libvirt does not answer"));
        c.Decides().ThenSaysNo("libvirt does not answer");
        Tells(c, new VmDescription(Wiki, 0, null, "libvirt does not answer") { IsOfThisHost = true });
        c.Decides().ThenSays("the hypervisor reports a problem with wiki: libvirt does not answer", alarm: true);
    }

    /// <summary>While its driver changes both hypervisors may have it.</summary>
    [Fact]
    public void Two_descriptions_of_one_vm_do_not_end_the_agent()
    {
        var bench = EngineBench.AtRest().Hear(new VmsDescribed([new(Mail, 1, A, ""), new(Mail, 0, null, "the other")]));
        Assert.Single(bench.Mind.View.Described);
    }

    private static void Tells(Case c, VmDescription told) => c.Sees(v => v with { Described = v.Described.SetItem(told.Vm, told) });

    [Fact]
    public void A_vm_that_is_stopped_before_its_host_has_reported_is_shut_down_and_not_killed()
    {
        var events = Configured().And(new VmWanted(Wiki, false, "ann")).As(A).Sees(Wiki, VmCondition.Running).Settle();
        Assert.Contains(events, e => e is VmStopping stop && stop.Vm == Wiki);
        Assert.DoesNotContain(events, e => e is VmStrayFound);
    }
}
