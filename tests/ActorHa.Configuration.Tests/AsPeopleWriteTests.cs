using System.Text;
using ActorHa.Hocon;
using static ActorHa.Configuration.Tests.Texts;

namespace ActorHa.Configuration.Tests;

/// <summary>Files from editors, shells and web pages: read like clean ones, or told by what is odd about them, once.</summary>
public sealed class AsPeopleWriteTests
{
    [Theory]
    [InlineData("“-m”, “96”")]
    [InlineData("„-m“, „96“")]
    [InlineData("‘-m’, ‘96’")]
    [InlineData("'-m', '96'")]
    public void Other_quotes_are_named_and_the_list_is_not_called_empty(string words) => Assert.Equal(
        $"c.conf:9:79: cluster.vms.mail.definition: found {words[0]}, expected \" (texts stand in plain double quotes)",
        Assert.Single(ClusterErrors(Site.Replace("\"-m\", \"96\"", words, StringComparison.Ordinal))));

    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("[::]")]
    [InlineData("127.0.1.1")]
    public void An_address_that_nobody_reaches_is_refused_and_advised_to_nobody(string address)
    {
        var error = Assert.Single(SiteFileCheck.Of(TwoMembers(address), null));
        Assert.Equal(("members.a.heartbeat.listen", "an address that the other members reach"), (error.Key, error.Expected));
        Assert.Equal(3, error.Origin.Line);
    }

    [Fact]
    public void Peers_must_send_heartbeats_to_the_address_on_which_a_member_listens()
    {
        Assert.Empty(SiteFileCheck.Of(TwoMembers("192.0.2.1"), null));
        var error = Assert.Single(SiteFileCheck.Of(TwoMembers("192.0.2.9"), null));
        Assert.Equal(("members.b.peers.a.heartbeat", "192.0.2.9:7411"), (error.Key, error.Expected));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void Password_and_key_files_are_decoded_by_their_byte_order_mark(string encoding)
    {
        var files = new Saved("\uFEFFSchlüssel\r\n", encoding) { Key = Encoding.GetEncoding(encoding).GetBytes($"\uFEFF{Digits}\r\n") };
        Assert.Equal("Schlüssel", Read(files).PasswordOf("ims")!.RevealText());
        Assert.Equal(Convert.FromHexString(Digits), Read(files).Heartbeat.Key.Reveal().ToArray());
        Assert.Empty(SecretCheck.Oddities(Own, "", files));
    }

    [Fact]
    public void Blanks_around_a_key_are_no_part_of_it()
    {
        var files = new Saved("SNMPpass", "utf-8") { Key = Encoding.UTF8.GetBytes($" {Digits} \n") };
        Assert.Equal(Convert.FromHexString(Digits), Read(files).Heartbeat.Key.Reveal().ToArray());
    }

    [Fact]
    public void A_key_in_UTF_16_without_a_mark_is_refused_by_that_name()
    {
        var files = new Saved("SNMPpass", "utf-8") { Key = Encoding.Unicode.GetBytes(Digits) };
        Assert.Contains("UTF-16", Assert.Single(MemberSettingsReader.Read(Own, "", files).Errors).Found, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SNMPpass \n", "utf-8", "it ends with a space")]
    [InlineData("SNMPpass\u00A0", "utf-8", "it ends with a space")]
    [InlineData("\tSNMPpass", "utf-8", "it begins with a space")]
    [InlineData("# the chassis\nSNMPpass\n", "utf-8", "it has more than one line")]
    [InlineData("SNMPpaß\n", "latin1", "it is not saved as UTF-8")]
    [InlineData("SNMPpass\r\n", "utf-16", "it has zero bytes, like UTF-16 without a byte order mark")]
    public void What_is_odd_about_a_password_is_named_and_the_password_is_not(string text, string encoding, string oddity) => Assert.Equal(
        $"m.conf:7:33: member.secrets.ims-password-file: found a password that looks wrong: {oddity}, "
        + "expected only the password, in UTF-8 (it is used exactly as written)",
        $"{Assert.Single(SecretCheck.Oddities(Own, "", new Saved(text, encoding)))}");

    [Fact]
    public void A_blank_that_is_meant_stops_no_agent() =>
        Assert.Equal("SNMPpass ", Read(new Saved("SNMPpass \n", "utf-8")).PasswordOf("ims")!.RevealText());

    private static string Digits => new('a', 64);

    private static HoconDocument Own => HoconDocument.Parse(Member, "m.conf");

    private static MemberSettings Read(Saved files) => MemberSettingsReader.Read(Own, "", files).Whole();

    private static HoconDocument TwoMembers(string listen) => HoconDocument.Parse(
        $$"""
        members.a {
          name = a, cluster = site, etcd.endpoint = "http://192.0.2.1:2379"
          heartbeat.listen = "{{listen}}:7411"
          peers.b { heartbeat = "192.0.2.2:7411", etcd = none }
        }
        members.b {
          name = b, cluster = site, etcd.endpoint = "http://192.0.2.2:2379"
          heartbeat.listen = "192.0.2.2:7411"
          peers.a { heartbeat = "192.0.2.1:7411", etcd = none }
        }
        """,
        "s.conf");

    private sealed class Saved(string password, string encoding) : IMemberFiles
    {
        public byte[] Key { get; init; } = Encoding.UTF8.GetBytes(Digits);

        public bool Exists(string path) => true;

        public byte[] Read(string path) => path == "hb.key" ? Key : Encoding.GetEncoding(encoding).GetBytes(password);

        public UnixFileMode? Mode(string path) => null;
    }
}
