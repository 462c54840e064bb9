using System.Reflection;

namespace ActorHa.Core.Tests;

/// <summary>What makes a difference between two views of a peer.</summary>
public sealed class PeerViewTests
{
    private static readonly PeerView Some = new()
    {
        Verdict = Verdict.Alive,
        Evidence = "it beats",
        EverHeard = true,
        HeardAt = new Instant(1),
        HearsUs = new Instant(2),
        Direct = true,
        IsNewlyRelayed = true,
        Power = Power.On,
        IsPowerOld = true,
        ConfigNumber = 3,
        AnsweredAt = new Instant(4),
        JournalPosition = 5,
        EchoPosition = 5,
        Boot = 6,
        BootLearnedAt = new Instant(7),
        ReachedAt = new Instant(8),
        OffSince = new Instant(9),
        PowerBackAt = new Instant(10),
    };

    /// <summary>Any other field that a later version adds reaches the decision loop at once.</summary>
    [Fact]
    public void Nothing_but_when_a_peer_was_heard_may_differ()
    {
        string[] times = [nameof(PeerView.HeardAt), nameof(PeerView.HearsUs), nameof(PeerView.AnsweredAt)];
        foreach (var said in typeof(PeerView).GetProperties(BindingFlags.Public | BindingFlags.Instance).Where(p => p.SetMethod is not null))
        {
            var other = Some with { };
            said.SetValue(other, said.GetValue(PeerView.Unheard));
            Assert.NotEqual(Some, other);
            Assert.False(Some.DiffersOnlyInTimes(other));
            if (!times.Contains(said.Name)) continue;
            said.SetValue(other, new Instant(9));
            Assert.True(Some.DiffersOnlyInTimes(other));
        }
    }

    [Theory]
    [InlineData(null, null, null)]
    [InlineData(5L, null, 5L)]
    [InlineData(null, 6L, 6L)]
    [InlineData(5L, 6L, 6L)]
    [InlineData(6L, 5L, 6L)]
    public void An_agent_counts_as_down_since_it_was_last_heard_or_since_its_host_is_reachable(long? heard, long? reached, long? since)
    {
        static Instant? At(long? ticks) => ticks is { } t ? new Instant(t) : null;
        Assert.Equal(At(since), (Some with { HeardAt = At(heard), ReachedAt = At(reached) }).AgentAwaySince);
    }
}
