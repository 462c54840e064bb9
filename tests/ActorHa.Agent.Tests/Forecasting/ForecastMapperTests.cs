using ActorHa.Agent.Forecasting;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Forecasting;

/// <summary>What the members report of themselves reaches the forecast.</summary>
public sealed class ForecastMapperTests
{
    [Fact]
    public void The_silent_voters_of_a_witness_count_and_those_of_an_older_member_are_unknown()
    {
        MemberName older = new("applejack"), host = new("rainbowdash"), witness = new("witness");
        var report = new OwnWordDto("0.4.0", 1, [], [], null, null, []);
        var site = new SiteDto(true, "",
        [
            new(older.Value, "0.4.0", "", report),
            new(witness.Value, "0.5.0", "", report with { SilentVoters = [host.Value] }),
        ], []);

        var facts = ForecastMapper.Facts(ClusterState.Empty, site, [older, host, witness]);

        Assert.Equal([host], facts.SilentVotersOf(witness));
        Assert.Null(facts.SilentVotersOf(older));
        Assert.Null(facts.SilentVotersOf(host));
    }
}
