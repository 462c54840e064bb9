using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>No host is powered on automatically while the survivor has lowered the QDevice's vote, or may be about to.</summary>
public sealed class HypervisorQuorumTests
{
    private static readonly Proof Off = new(Proof.Device, ["off", "off again"]);

    private static Case Proxmox() => SiteOf("proxmox", (Mail, "101"));

    private static Case Fence(Case c) => c.And(Asks(A, B), Switches(A, B)).And(new HostFenced(E(5), A, I(1), Off));

    private static Case Finds(Case c, DeviceVote vote) =>
        c.Sees(v => new LocalReports().Apply(new DeviceVoteReported(vote), c.State, v, v.Now));

    private static Case WitnessAfter(DeviceVote vote) => Fence(Proxmox()).And(new DeviceVoteRecorded(B, vote)).As(W);

    private static Case WithoutQuorum(Case c) => c.Sees(v => v with { Quorate = false, NotQuorateSince = v.Now });

    private static bool StaysOff(Case c) => HypervisorQuorum.WhyNoAutomaticPowerOn(c.State, c.View, A) is not null;

    [Fact]
    public void Nobody_powers_a_host_on_before_the_survivor_has_looked()
    {
        Assert.True(StaysOff(Fence(Proxmox()).Later(600)));
        Assert.True(StaysOff(Fence(Proxmox()).As(W).Later(600)));
    }

    [Theory]
    [InlineData(DeviceVote.NeverLowered, false, false)]
    [InlineData(DeviceVote.Confirmed, false, false)]
    [InlineData(DeviceVote.Unconfirmed, true, false)]
    [InlineData(DeviceVote.Lowered, true, true)]
    public void The_survivor_and_the_witness_follow_what_the_survivor_has_found(DeviceVote vote, bool atFirst, bool later)
    {
        foreach (var c in new[] { Finds(Fence(Proxmox()), vote), WithoutQuorum(Finds(Fence(Proxmox()), vote)), WitnessAfter(vote) })
        {
            Assert.Equal(atFirst, StaysOff(c));
            Assert.Equal(later, StaysOff(c.Later(61)));
        }
    }

    [Fact]
    public void A_record_from_before_the_fence_permits_nothing() =>
        Assert.True(StaysOff(Fence(Proxmox().And(new DeviceVoteRecorded(B, DeviceVote.Confirmed))).As(W)));

    [Fact]
    public void A_witness_without_quorum_may_have_missed_that_the_vote_was_lowered()
    {
        Assert.True(StaysOff(WithoutQuorum(WitnessAfter(DeviceVote.Confirmed)).Later(600)));
        Assert.False(StaysOff(WithoutQuorum(WitnessAfter(DeviceVote.NeverLowered))));
    }

    [Fact]
    public void A_survivor_without_power_has_no_lowered_vote() =>
        Assert.False(StaysOff(WithoutQuorum(WitnessAfter(DeviceVote.Lowered)).Sees(B, Verdict.PoweredOff)));

    [Fact]
    public void Other_hypervisors_delay_nothing() => Assert.False(StaysOff(Fence(Case.TheSite())));

    [Fact]
    public void The_survivor_records_each_change_once()
    {
        var c = Fence(Proxmox());
        foreach (var vote in new[] { DeviceVote.Unconfirmed, DeviceVote.Lowered, DeviceVote.Confirmed })
        {
            Finds(c, vote).Decides().ThenRecords<DeviceVoteRecorded>(e => e == new DeviceVoteRecorded(B, vote));
            c.And(new DeviceVoteRecorded(B, vote)).Decides().ThenRecordsNo<DeviceVoteRecorded>();
        }
    }

    [Fact]
    public void A_whole_cluster_records_only_the_return_of_a_vote()
    {
        var c = Finds(Proxmox(), DeviceVote.Unconfirmed);
        c.Decides().ThenRecordsNo<DeviceVoteRecorded>();
        c.And(new DeviceVoteRecorded(B, DeviceVote.Lowered)).Decides().ThenRecords<DeviceVoteRecorded>();
    }
}
