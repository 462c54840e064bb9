using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Two machines with one name, by a copied member file: one of both decides, no VM runs twice, and everybody is told.</summary>
public sealed class NamesakeTests
{
    private static readonly string[] Elsewhere = ["02:00:00:00:09:01"];

    private static EngineBench Twinned(MemberName self, params Event[] by)
    {
        var bench = EngineBench.Loaded(self, Joins(B), Admits(B)).Commits();
        bench.Journal.Add(self, by);
        return bench.Reads();
    }

    [Fact]
    public void A_member_that_reads_a_newer_run_of_its_own_name_records_nothing_more()
    {
        var bench = Twinned(W, new AgentStarted(W, RunOf(W, 2), "1"));
        Assert.Equal("another machine is called witness: its agent has started while this one is running", bench.Mind.ReadOnly);
        Assert.Contains(
            bench.Mind.Refusals,
            r => r.Alarm && r.Because.Contains("another machine is called witness", StringComparison.Ordinal));
        bench.Passes(20);
        Assert.DoesNotContain(bench.Effects, e => e is SendAppend);
        Assert.DoesNotContain(bench.Effects, e => e is OrdersChanged { Orders.KillAll: true });
    }

    /// <summary>After an ordinary restart the older run is dead; its entries are read by the one that follows it.</summary>
    [Fact]
    public void Runs_of_before_are_no_other_machine()
    {
        var bench = EngineBench.Loaded(W, new AgentStarted(W, RunOf(W, 7), "1"), new AgentStarted(W, RunOf(W, 8), "1")).Commits();
        Assert.Equal((null, RunOf(W)), (bench.Mind.ReadOnly, bench.Mind.State.Agents[W]));
        bench.Journal.Add(B, new AgentStarted(B, RunOf(B, 2), "1"));
        Assert.Null(bench.Reads().Mind.ReadOnly);
    }

    [Fact]
    public void A_host_that_is_replaced_while_it_runs_kills_its_vms_at_once()
    {
        var other = new HostJoined(A, I(2), BootOf(A, 2), [.. Elsewhere], "");
        Assert.Contains(Twinned(A, other, new AgentStarted(A, RunOf(A, 2), "1")).Effects, e => e is OrdersChanged { Orders.KillAll: true });
        // On the same boot the other agent has the same VMs in its care.
        Assert.DoesNotContain(Twinned(A, new AgentStarted(A, RunOf(A, 2), "1")).Effects, e => e is OrdersChanged { Orders.KillAll: true });
    }

    /// <summary>A new boot proves that the one before is over only where both are of one machine.</summary>
    [Fact]
    public void Another_machine_does_not_join_while_the_first_one_may_run_vms()
    {
        Case NewBoot() => TheSite().As(A, life: 2).Sees(v => v with { Macs = [.. Elsewhere] });
        NewBoot().Decides().ThenNothing(
            "another machine is called applejack, which has lists, mail, monitor, tickets and other network cards or another UUID",
            alarm: true);
        // Nor does it speak for the first one: its own stop would be announced in that one's name.
        NewBoot().Commands(new AnnounceStop(Sec(60), "system")).ThenNothing("another machine is called applejack");
        NewBoot().Sees(v => v with { Macs = [.. Elsewhere, .. Joins(A).Macs] }).Decides().ThenRecords<HostJoined>();
        NewBoot().Sees(v => v with { Macs = [] }).Decides().ThenRecords<HostJoined>();
        NewBoot().And(Asks(A, B), Fenced(A)).Decides().ThenRecords<HostJoined>();
        TheSite().As(B, life: 2).Sees(v => v with { Macs = [.. Elsewhere] }).Decides().ThenRecords<HostJoined>(j => j.Host == B);
        var copy = TheSite().And(new VmStrayFound(Mail, B, I(1), RunOf(B), 5)).As(B, life: 2);
        copy.Sees(v => v with { Macs = [.. Elsewhere] }).Decides().ThenNothing("another machine is called rainbowdash, which has mail");
    }

    [Fact]
    public void All_members_are_alerted_while_the_other_machine_sends_quorum_probes()
    {
        var bench = EngineBench.AtRest();
        EngineBench Pulses(string sign, double after)
        {
            var pulses = new Dictionary<MemberName, string> { [A] = $"{bench.Now}", [Namesakes.Of(A)] = sign };
            return bench.Hear(new QuorumProbeSettled(bench.Now, true, "") { Pulses = pulses }, after);
        }
        bool Told() => bench.Refusals.Any(r => r.StartsWith("another machine is called applejack", StringComparison.Ordinal));
        // What one left that is gone says nothing.
        Pulses("1", 0);
        Pulses("1", 2);
        Assert.False(Told());
        Pulses("2", 2);
        Assert.True(Told());
        Pulses("2", 5.9);
        Assert.True(Told());
        Pulses("2", 0.2);
        Assert.False(Told());
    }

    [Fact]
    public void A_replaced_machine_sends_quorum_probes_under_a_name_that_no_member_can_have()
    {
        static MemberName? As(EngineBench bench) =>
            bench.Passes(5).Effects.OfType<SendQuorumProbe>().Select(p => (MemberName?)p.As).FirstOrDefault();
        Assert.Equal(W, As(EngineBench.Loaded().Commits().Quorate()));
        Assert.Equal("witness+", As(Twinned(W, new AgentStarted(W, RunOf(W, 2), "1")).Quorate())!.Value.Value);
        Assert.Equal((W, null), (Namesakes.MemberOf(Namesakes.Of(W)), Namesakes.MemberOf(W)));
    }
}
