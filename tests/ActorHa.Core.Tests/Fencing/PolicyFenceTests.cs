using System.Collections.Immutable;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>
/// A policy fences a host that is heard only to bring a VM back. applejack has the VMs and is isolated; rainbowdash judges.
/// </summary>
public sealed class PolicyFenceTests
{
    [Fact]
    public void A_policy_is_no_operator()
    {
        var c = Fencing();
        Assert.Equal((FenceReason.Isolation, null), (c.State.Host(A).Request!.Reason, c.State.Host(A).Request!.Operator));

        c.And(new HostFenced(E(5), A, I(1), new Proof(Proof.Device, [])));

        Assert.Equal((1, false), (c.State.Host(A).Fences, c.State.Host(A).SwitchedOff!.ByOperator));
    }

    [Fact]
    public void The_entry_names_the_vms_that_the_fence_ends() =>
        Seeing(Isolated().Later(121)).Decides().ThenBecause("tickets, monitor will run nowhere");

    [Fact]
    public void The_limit_counts_from_when_a_vm_could_first_have_left()
    {
        var c = Isolated(site => site.Hosts[B] = site.Hosts[B] with { MemoryMb = 1 }).Later(600);
        c.And(Configures(site => site.OnSecondLink.AddRange([A, B]), number: 2));

        Seeing(c.Later(119)).Decides().ThenRecordsNo<FenceRequested>();
        Seeing(c.Later(2)).Decides().ThenRecords<FenceRequested>();
    }

    [Fact]
    public void The_limit_begins_again_after_maintenance()
    {
        var c = Isolated().And(new MaintenanceBegan("ann", null)).Later(600).And(new MaintenanceEnded("ann"));

        Seeing(c.Later(1)).Decides().ThenRecordsNo<FenceRequested>();
    }

    [Fact]
    public void No_host_is_fenced_for_vms_that_this_one_could_not_start()
    {
        var c = Isolated().Later(600);

        Seeing(Lacking(c, "its disk")).Decides().ThenNothing("applejack is isolated, and is not fenced");
        Seeing(Lacking(c, "").Later(119)).Decides().ThenRecordsNo<FenceRequested>();
        Seeing(c.Later(2)).Decides().ThenRecords<FenceRequested>();
    }

    [Fact]
    public void No_host_is_fenced_for_vms_whose_guests_have_failed_on_this_one()
    {
        var c = Isolated().And([.. new[] { Mail, Lists, Tickets }.Select(vm => new VmLeftHost(vm, B, LeaveCause.GuestFailed))]);

        Seeing(c.Later(600)).Decides().ThenRecordsNo<FenceRequested>();
    }

    [Fact]
    public void No_host_is_fenced_for_vms_without_failover_whose_home_is_this_one()
    {
        var c = Isolated(site =>
        {
            foreach (var vm in site.Vms.Keys.ToList()) site.Vms[vm] = site.Vms[vm] with { Failover = false, Hosts = [B, A] };
        });

        Seeing(c.Later(600)).Decides().ThenNothing("applejack is isolated, and is not fenced");
    }

    [Fact]
    public void A_move_that_was_just_ordered_gets_time_to_show_progress()
    {
        var c = Isolated().Later(121).Enter(new VmMoveOrdered(Mail, B, "ann"), new VmMovePlanned(Mail, MoveMode.PreferLive, "ann"));

        Seeing(c.Later(19)).Decides().ThenRecordsNo<FenceRequested>();
        Seeing(c.Later(2)).Decides().ThenRecords<FenceRequested>();
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(2000, false)]
    public void Progress_begins_the_limit_again_but_not_for_ever(double isolatedFor, bool isRecorded)
    {
        var began = new VmOperationBegan(Mail, A, I(1), new(OperationKind.Migration, "ann", "")) { Migration = new(B, I(1)) };
        var c = Isolated().Later(isolatedFor).And(began).As(A);
        c.Sees(Mail, seen => seen with { Migration = seen.Migration with { ProgressAt = c.View.Now } });

        Assert.Equal(isRecorded, LinkRules.NoteProgress(c.State, c.View, new()) is not null);
    }

    [Fact]
    public void A_running_host_does_not_contest_a_fence_that_is_needed() =>
        Fencing().As(A).Sees(v => v with { Links = new() { HasLostGuestLink = true } }).Decides()
            .ThenRecordsNo<FenceDisputed>()
            .ThenRecordsNo<FenceReasonChanged>();

    [Fact]
    public void A_host_whose_link_is_back_stops_the_executor_and_withdraws_only_when_no_command_can_take_effect()
    {
        var c = Fencing().As(A).Sees(v => v with { Links = new() { HasGuestLinkSince = v.Now } });

        var atOnce = c.Settle();

        Assert.Equal([typeof(FenceReasonChanged), typeof(FenceDisputed)], atOnce.Take(2).Select(e => e.GetType()));
        Assert.Null(c.State.Host(A).Request!.Executor);
        Assert.DoesNotContain(c.Later(179).Settle(), e => e is FenceWithdrawn);
        Assert.Contains(c.Later(2).Settle(), e => e is FenceWithdrawn);
    }

    [Fact]
    public void The_silence_that_follows_the_power_off_does_not_end_the_reason()
    {
        var c = Fencing().Sees(A, Verdict.Looking).Sees(v => v with { Links = new() { HasGuestLinkSince = v.Now - Sec(600) } });

        c.Decides().ThenRecordsNo<FenceReasonChanged>();
        Assert.False(c.Orders().Fences[A].StandDown);
    }

    [Fact]
    public void A_cluster_stop_ends_the_reason() =>
        Fencing().And(new ClusterStopBegan("ann", true, null)).Decides().ThenRecords<FenceReasonChanged>();

    [Fact]
    public void The_witness_does_not_carry_the_fence_out_when_the_other_host_has_died() =>
        Fencing().As(W).Later(60).Sees(B, Verdict.Silent).Decides().ThenRecords<FenceReasonChanged>();

    [Fact]
    public void A_request_of_an_older_version_is_not_carried_out_again_after_its_reason_has_gone()
    {
        var c = Isolated().Enter(Asks(A, W, person: LinkRules.Policy), Switches(A, W)).And(new HostReconnected(A));

        c.Later(600).Decides().ThenRecordsNo<FenceSwitching>();
    }

    [Fact]
    public void A_storage_fence_needs_room_for_the_vm_that_is_stuck()
    {
        Assert.Equal([Mail], NeedForLostStorage(Mail, isAllowed: true).BringsBack);
        Assert.NotNull(NeedForLostStorage(Tickets, isAllowed: true).WhyNot);
    }

    [Fact]
    public void A_storage_fence_needs_the_word_of_the_vms_configuration() =>
        Assert.NotNull(NeedForLostStorage(Mail, isAllowed: false).WhyNot);

    private static FenceNeed NeedForLostStorage(VmName vm, bool isAllowed)
    {
        var health = World.HealthStories.Health(ProbeKind.Tcp) with { StorageFence = isAllowed };
        var c = Case.TheSite(site => site.Vms[vm] = site.Vms[vm] with { Health = health });
        var failed = new GuestFailed(vm, c.State.Vm(vm).Epoch, FailureCause.Storage, "I/O error");
        var ordered = new GuestRestartOrdered(vm, c.State.Vm(vm).Epoch, FailureCause.Storage, "lost storage", B);
        return FenceNeeds.OfNew(c.State.Evolve([failed, ordered], c.Index + 1), c.View, A, FenceReason.LostStorage);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Guests_that_nobody_can_reach_fail_the_status_also_under_maintenance(bool isInMaintenance)
    {
        var c = isInMaintenance ? Site().And(new MaintenanceBegan("ann", null)).Later(10) : Isolated();

        var alarm = Assert.Single(Seeing(c).Decides().Findings.Refusals, r => r.Kind == AlarmKind.GuestUnreachable);

        Assert.Contains("mail", alarm.Because, StringComparison.Ordinal);
        Assert.True(alarm.Kind!.Value.FailsStatus());
    }

    private static Case Site(Action<World.Site.Builder>? change = null) => Case.TheSite(site =>
    {
        site.OnSecondLink.AddRange([A, B]);
        change?.Invoke(site);
    });

    private static Case Isolated(Action<World.Site.Builder>? change = null) => Site(change).And(new HostIsolated(A, 4));

    /// <summary>rainbowdash has requested the fence, and has authorised itself to power applejack off.</summary>
    private static Case Fencing()
    {
        var c = Seeing(Isolated().Later(121));
        return c.AndMine([.. c.Decides().ThenRecords<FenceSwitching>().Findings.Next!.Events]);
    }

    private static Case Seeing(Case c) => c.Sees(A, Verdict.Alive).Sees(v => v with
    {
        Links = new() { WithoutGuestLink = v.Links.WithoutGuestLink.SetItem(A, v.Now - Sec(9000)), HasGuestLinkSince = v.Now - Sec(9000) },
    });

    private static Case Lacking(Case c, string what) => c.Sees(v => v with
    {
        FailoverLacks = v.FailoverLacks.Looked(c.State.Vms.Keys.ToImmutableSortedDictionary(vm => vm, _ => what), v.Now),
    });
}
