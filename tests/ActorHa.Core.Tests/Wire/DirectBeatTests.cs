using ActorHa.Core.Wire;
using static ActorHa.Core.Tests.Wire.Beats;

namespace ActorHa.Core.Tests.Wire;

/// <summary>What another member says of a peer is news only where we have not heard as much ourselves.</summary>
public class DirectBeatTests
{
    private const uint Stuck = 42;
    private readonly DirectBeat _newest = new();

    private bool IsNews(long sequence, Guid? boot = null) => _newest.IsNews(new Sighting(Name("applejack"), WireIds.PrefixOf(boot ?? BootA), new Incarnation(3), sequence, 0));

    [Fact]
    public void Only_a_newer_heartbeat_or_another_boot_is_news()
    {
        Assert.True(IsNews(1));
        _newest.Heard(Of("applejack", sequence: 10), Stuck);
        Assert.False(IsNews(9));
        Assert.False(IsNews(10));
        Assert.True(IsNews(11));
        Assert.True(IsNews(9, BootB));
    }

    [Fact]
    public void A_heartbeat_of_a_stalled_agent_does_not_replace_other_members_sightings()
    {
        _newest.Heard(Of("applejack", sequence: 10), Stuck - 1);
        Assert.True(IsNews(10));
    }
}
