using static ActorHa.Configuration.Tests.Texts;

namespace ActorHa.Configuration.Tests;

public sealed class DashboardSettingsTests
{
    private const string Password = "password-file = p", Tls = "certificate-file = c, key-file = k";

    [Fact]
    public void There_is_no_dashboard_unless_it_is_configured_and_on_the_loopback_it_needs_only_a_password()
    {
        Assert.Null(ReadMember(Member).Whole().Dashboard);
        var local = ReadMember(With("listen = \"127.0.0.1:80\"")).Whole().Dashboard!;
        Assert.Equal(("/etc/actorha/dashboard.password", null, false), (local.PasswordFile, local.Tls, local.NeedsOwnCertificate));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData(Tls, false)]
    public void A_dashboard_that_other_machines_can_reach_makes_a_certificate_unless_it_is_given_one(string keys, bool makes) =>
        Assert.Equal(makes, ReadMember(With($"listen = \"192.0.2.1:7443\"\n{keys}")).Whole().Dashboard!.NeedsOwnCertificate);

    [Theory]
    [InlineData("listen = \"0.0.0.0:7443\"", "https://192.168.41.11:7443/")]
    [InlineData("listen = \"[2001:db8::1]:7443\"", "https://[2001:db8::1]:7443/")]
    [InlineData("listen = \"0.0.0.0:7443\", url = \"https://ha.example.org\"", "https://ha.example.org/")]
    public void Other_members_link_to_an_address_that_browsers_can_reach(string keys, string url) =>
        Assert.Equal(url, $"{ReadMember(With($"{keys}, {Password}, {Tls}")).Whole().Dashboard!.Url}");

    [Theory]
    [InlineData("listen = \"127.0.0.1:7443\", key-file = k", "TLS needs both")]
    [InlineData("listen = 7443", "an address with its port")]
    [InlineData("listen = \"127.0.0.1:7443\", url = \"javascript:x()\"", "member.dashboard.url")]
    public void Settings_that_could_not_work_are_refused(string keys, string error) =>
        Assert.Contains(error, Assert.Single(MemberErrors(With(keys))));

    private static string With(string keys) => $"{Member}member.dashboard {{ {keys} }}";
}
