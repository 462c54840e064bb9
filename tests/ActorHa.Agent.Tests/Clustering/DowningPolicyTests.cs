using System.Collections.Immutable;
using ActorHa.Agent.Clustering;
using ActorHa.Core;
using static ActorHa.Agent.Tests.Clustering.SiteBench;

namespace ActorHa.Agent.Tests.Clustering;

/// <summary>A member is removed from the management cluster on proof, or for silence if it cannot be fenced.</summary>
public sealed class DowningPolicyTests
{
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(1), Minutes = TimeSpan.FromMinutes(5);
    private static readonly Instant Now = new(TimeSpan.FromHours(1).Ticks);

    private readonly ClusterState _state = (ClusterState.Empty with
    {
        Config = ClusterConfig.None with
        {
            Hosts = new[] { A, B }.ToImmutableSortedDictionary(h => h, _ => new HostConfig(0, [])),
            Witnesses = [W],
        },
        Agents = new[] { A, B, W }.ToImmutableSortedDictionary(m => m, _ => new AgentRun("run")),
    }).With(A, h => h with { Joined = new Incarnation(2) });

    private readonly View _view = new() { Self = B, Run = new AgentRun("run"), Quorate = true, Now = Now };

    [Fact]
    public void A_host_is_never_downed_for_silence_alone() => Assert.Null(Why(_state, _view, A, 2, Minutes));

    [Fact]
    public void A_host_that_was_proven_off_is_downed_at_once()
    {
        var off = _state.With(A, h => h with { Over = new Incarnation(2) });
        Assert.Equal("the journal shows that its boot i2 has ended", Why(off, _view, A, 2, Moment));
        Assert.Equal("the journal shows that its boot i2 has ended", Why(off, _view with { Quorate = false }, A, 2, Moment));
    }

    [Fact]
    public void A_reboot_ends_the_session_of_the_old_boot_but_not_of_the_new_one()
    {
        var anew = _state.With(A, h => h with { Joined = new Incarnation(3) });
        Assert.NotNull(Why(anew, _view, A, 2, Moment));
        Assert.Null(Why(anew, _view, A, 3, Minutes));
        // A member that lacks the newest entries does not mistake a new boot for an old one.
        Assert.Null(Why(_state, _view, A, 3, Minutes));
    }

    /// <summary>Its old process is dead, and its new one may have no certificate to take its place with.</summary>
    [Theory]
    [InlineData(20, true, true)]
    [InlineData(1, true, false)]
    [InlineData(20, false, false)]
    public void An_agent_restart_ends_the_session_of_the_previous_agent(int silent, bool quorate, bool over)
    {
        var before = new ClusterPeer(A, new AgentRun("before"), new Incarnation(2));
        var why = DowningPolicy.WhyOver(_state, _view with { Quorate = quorate }, before, TimeSpan.FromSeconds(silent));
        Assert.Equal(over, why is not null);
    }

    /// <summary>No device proves anything about a witness.</summary>
    [Theory]
    [InlineData(70, 70, true, true)]
    [InlineData(70, 10, true, false)]
    [InlineData(10, 70, true, false)]
    [InlineData(70, 70, false, false)]
    public void A_witness_is_downed_after_a_minute_unreachable_and_without_heartbeats(int beats, int site, bool quorate, bool over)
    {
        var heard = PeerView.Unheard with { HeardAt = Now - TimeSpan.FromSeconds(beats) };
        var view = _view with { Quorate = quorate, Peers = _view.Peers.Add(W, heard) };
        Assert.Equal(over, Why(_state, view, W, 0, TimeSpan.FromSeconds(site)) is not null);
    }

    [Fact]
    public void A_session_begins_when_the_journal_knows_this_boot_and_this_agent()
    {
        var me = _view with { Self = A, Boot = new BootId("here") };
        Assert.Null(DowningPolicy.IncarnationOf(_state, me));
        var joined = _state.With(A, h => h with { Boot = me.Boot });
        Assert.Equal(new Incarnation(2), DowningPolicy.IncarnationOf(joined, me));
        Assert.Null(DowningPolicy.IncarnationOf(joined, me with { Run = new AgentRun("next") }));
        Assert.Equal(Incarnation.None, DowningPolicy.IncarnationOf(_state, _view with { Self = W, IsHost = false }));
    }

    [Fact]
    public void A_peer_is_identified_by_its_Akka_roles()
    {
        var mate = ClusterPeer.Of(["host", "member-applejack", "run-0.2.0-run", "life-7"]);
        Assert.Equal(new ClusterPeer(A, new AgentRun("0.2.0-run"), new Incarnation(7)), mate);
    }

    private static string? Why(ClusterState state, View view, MemberName member, long life, TimeSpan silent) =>
        DowningPolicy.WhyOver(state, view, new ClusterPeer(member, new AgentRun("run"), new Incarnation(life)), silent);
}
