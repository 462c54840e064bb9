using ActorHa.Core;
using static ActorHa.Configuration.Tests.Texts;

namespace ActorHa.Configuration.Tests;

public sealed class LinkReaderTests
{
    private const string Direct = "cluster.links.direct { applejack = 198.51.100.1, rainbowdash = 198.51.100.2 }\n";

    [Fact]
    public void A_link_is_a_change_that_needs_the_new_version_and_may_name_a_former_member()
    {
        var read = ClusterConfigReader.Parse(
            $"{Site}{Direct}cluster.links.direct.gone = 198.51.100.3\ncluster.policies.guest-link = Direct");
        Assert.Equal(["198.51.100.1", "198.51.100.2"], read.Whole().Links["direct"].Addresses.Values);
        Assert.Single(read.Doubts.Warnings, warning => warning.Key == "cluster.links.direct.gone");
        Assert.Contains(new SchemaAddition("cluster.links", new(0, 4, 0)), read.NewKeys);
        Assert.Contains("links.direct: added", ConfigDiff.Between(ClusterConfigReader.Parse(Site).Whole(), read.Whole()));
    }

    [Theory]
    [InlineData("cluster.links.direct.applejack = \"198.51.100.1/24\"", "without a port or a prefix")]
    [InlineData("cluster.links.direct.applejack = 198.51.100.2", "twice")]
    [InlineData("cluster.links.direct.applejack = \"2001:db8::1\"", "IPv4 and IPv6")]
    [InlineData("cluster.links.direct.applejack = 127.0.0.1", "that the other members reach")]
    [InlineData("cluster.links.main.applejack = 198.51.100.7", "another name")]
    [InlineData("cluster.policies.guest-link = lan", "main or direct or none")]
    public void Invalid_links_are_refused(string line, string error) =>
        Assert.Contains(error, $"{Assert.Single(ClusterConfigReader.Parse(Site + Direct + line).Errors)}");
}
