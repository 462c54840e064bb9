using ActorHa.Ports.Api;
using ActorHa.Setup.Checks;
using ClusterConfig = ActorHa.Core.ClusterConfig;

namespace ActorHa.Cli.Tests;

public sealed class AcceptedRiskTests
{
    [Theory]
    [InlineData("other", false, 2)]
    [InlineData("bmc/applejack", false, 1)]
    [InlineData("bmc", false, 0)]
    [InlineData("bmc", true, 2)]
    public void An_accepted_warning_is_no_finding_and_a_serious_one_stays(string risk, bool isSerious, int left)
    {
        FindingDto[] found = [new("bmc", "applejack", isSerious, "", ""), new("bmc", "rainbowdash", isSerious, "", "")];
        var report = new OwnWordDto("0.5.0", 0, [], [], null, null, []) { Findings = found };
        var site = new SiteDto(true, "", [new("applejack", "0.5.0", "", report)], []);
        var config = ClusterConfig.None with { AcceptedRisks = [risk, "notify"] };
        Assert.Equal(left, ClusterChecks.Run(new(Samples.Well, site, config, default)).Count);
    }
}
