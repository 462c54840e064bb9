using ActorHa.Configuration;
using ActorHa.Hocon;

namespace ActorHa.Configuration.Tests;

/// <summary>A member's part is mostly a copy of another's. An address that was not changed shows only when a host dies.</summary>
public sealed class MemberAddressesTests
{
    [Theory]
    [InlineData("192.0.2.1", "a itself")]
    [InlineData("localhost", "a itself")]
    [InlineData("127.0.1.1", "a itself")]
    [InlineData("[::1]", "a itself")]
    [InlineData("192.0.2.3", "w")]
    [InlineData("192.0.2.2", null)]
    [InlineData("198.51.100.2", null)] // etcd on a network of its own
    public void An_etcd_that_would_answer_for_another_member_is_a_warning(string address, string? whose)
    {
        var doubts = new ConfigWarnings();
        Assert.Empty(SiteFileCheck.Of(Part("members.a", etcd: address), null, doubts));
        foreach (var (key, warnings) in new[] { ("members.a", doubts.Warnings), ("member", OfOwn(Part("member", etcd: address))) })
        {
            (string, int, string)[] expected = whose is null ? [] : [($"{key}.peers.b.etcd", 4, $"{address}, which is {whose}")];
            Assert.Equal(expected, warnings.Select(w => (w.Key, w.Origin.Line, w.Found)));
        }
    }

    [Theory]
    [InlineData("127.0.1.1", "192.0.2.2", "member.heartbeat.listen")]
    [InlineData("0.0.0.0", "192.0.2.2", "member.heartbeat.listen")]
    [InlineData("192.0.2.1", "127.0.1.1", "member.peers.b.heartbeat")]
    public void Loopback_heartbeat_addresses_are_found_in_a_members_own_file_too(string listen, string beats, string key)
    {
        var warning = Assert.Single(OfOwn(Part("member", listen: listen, beats: beats)));
        Assert.Equal((key, "an address that the other members reach"), (warning.Key, warning.Expected));
    }

    [Fact]
    public void An_etcd_address_that_needs_DNS_is_a_warning()
    {
        var warning = Assert.Single(OfOwn(Part("member", etcd: "b.example.org")));
        Assert.Equal("b.example.org", warning.Found);
        Assert.Contains("etcd member", warning.Why, StringComparison.Ordinal);
    }

    [Fact]
    public void A_site_on_one_machine_is_valid() =>
        Assert.Empty(OfOwn(Part("member", listen: "127.0.0.1", beats: "127.0.0.2", etcd: "127.0.0.2", witness: "127.0.0.3")));

    private static IReadOnlyList<HoconError> OfOwn(HoconDocument document) => SiteFileCheck.WarningsOfOwn(document, "");

    private static HoconDocument Part(
        string key, string listen = "192.0.2.1", string beats = "192.0.2.2", string etcd = "192.0.2.2", string witness = "192.0.2.3") =>
        HoconDocument.Parse(
            $$"""
            {{key}} {
              name = a, cluster = site, etcd.endpoint = "http://127.0.0.1:2379"
              heartbeat.listen = "{{listen}}:7411"
              peers.b { heartbeat = "{{beats}}:7411", etcd = "http://{{etcd}}:2379" }
              peers.w { heartbeat = "{{witness}}:7411", etcd = none }
            }
            """,
            "s.conf");
}
