using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Failovers as they are read from the journal. ActorHa.Simulation.Tests compares forecasts with their outcomes.</summary>
public sealed class PastFailoverTests
{
    private static readonly Timers Timers = new();

    [Fact]
    public void A_failover_has_the_times_of_its_VMs_and_the_reason_of_one_that_waited()
    {
        var failover = Read(
            (0, [Asks(A, B), Switches(A, B)]),
            (0.2, [Fenced(A), new VmAssigned(Mail, B, I(1), E(6)), new VmStarting(Mail, E(6), I(1), RunOf(B))]),
            (0.5, [new VmActive(Mail, E(6), 1), new VmWaiting(Tickets, "no room")]))!;
        Assert.Equal((Timers.LookAfter, Sec(0.55), Sec(0.85)), (failover.Noticed, failover.Fenced, failover.Took));
        Assert.Equal([new(Mail, B, Sec(0.55), Sec(0.85)), new(Tickets, Reason: "no room")], failover.Vms.ToArray());
    }

    [Fact]
    public void A_guest_may_first_answer_after_the_lost_host_is_back()
    {
        var failover = Read(
            (0, [Asks(A, B), Switches(A, B)]),
            (0.2, [Fenced(A), new VmAssigned(Mail, B, I(1), E(6)), new VmActive(Mail, E(6), 1)]),
            (60, [Admits(A, life: 2)]),
            (70, [new GuestAnswered(Mail, E(6), "", null)]),
            (90, [new GuestAnswered(Mail, E(6), "", null)]))!;
        Assert.Equal(Sec(70.35), Assert.Single(failover.Vms).Answered);
    }

    [Fact]
    public void A_vm_that_comes_back_with_its_own_host_is_part_of_it_and_one_that_an_operator_starts_is_not()
    {
        var failover = Read(
            (0, [Asks(A, B)]),
            (1, [Fenced(A), new VmWaiting(Tickets, "no room")]),
            (5, [new VmWanted(Lists, true, "operator"), new VmAssigned(Lists, B, I(1), E(6))]),
            (60, [Admits(A, life: 2)]),
            (61, [new VmAssigned(Tickets, A, I(2), E(7)), new VmActive(Tickets, E(7), 1)]))!;
        Assert.Equal(Timers.SuspectAfter - Timers.Challenge, failover.Noticed);
        Assert.Equal([new(Tickets, A, Running: failover.Noticed + Sec(61))], failover.Vms.ToArray());
        Assert.False(failover.IsExact);
    }

    [Fact]
    public void The_times_count_from_the_recorded_silence()
    {
        var failover = Read((0, [Asks(A, B) with { Silence = Sec(24) }]), (1, [Fenced(A)]))!;
        Assert.Equal((Sec(25), true), (failover.Fenced, failover.IsExact));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_dispute_they_count_from_the_second_silence(bool isChallenged)
    {
        Event again = isChallenged ? new FenceChallenged(E(5), A) { Silence = Sec(3) } : Switches(A, B) with { Silence = Sec(3) };
        var request = Asks(A, B) with { Silence = Sec(9) };
        var failover = Read((0, [request]), (1, [new FenceDisputed(E(5), A)]), (40, [again]), (41, [Fenced(A)]));
        Assert.Equal(Sec(4), failover!.Fenced);
    }

    [Fact]
    public void A_power_off_that_an_operator_ordered_is_no_failover() =>
        Assert.Null(Read((0, [Asks(A, B, person: "operator")]), (1, [Fenced(A)])));

    private static PastFailover? Read(params (double Seconds, Event[] Events)[] past)
    {
        var blank = new JournalEntry(1, 0, "", B, DateTimeOffset.UnixEpoch, "", "", [], "", "", []);
        var entries = past.Select((e, i) => blank with { Index = i, When = blank.When + Sec(e.Seconds), Events = [.. e.Events] }).ToList();
        return PastFailover.Read(entries.First(entry => entry.Events.Any(e => e is HostFenced)), entries, Timers);
    }
}
