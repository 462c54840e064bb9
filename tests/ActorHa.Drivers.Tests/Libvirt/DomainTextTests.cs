using System.Xml.Linq;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Libvirt;

namespace ActorHa.Drivers.Tests.Libvirt;

public sealed class DomainTextTests
{
    private static readonly VmName Mail = new("mail");
    private static readonly MemberName Host = new("hostA");

    private static XElement Started(string definition, long epoch = 8) =>
        XElement.Parse(DomainXmlBuilder.ForStart(definition, Mail, Host, new Epoch(epoch)));

    private static string[] Epochs(XElement domain)
    {
        var entries = domain.Elements("sysinfo").Elements("entry");
        return [.. entries.Where(e => (string?)e.Attribute("name") == "opt/actorha/epoch").Select(e => e.Value)];
    }

    [Fact]
    public void The_domain_xml_has_the_vms_name_and_carries_the_epoch()
    {
        var domain = Started(Domain.Empty());
        Assert.Equal("mail", domain.Element("name")!.Value);
        Assert.Equal(["8"], Epochs(domain));
    }

    [Fact]
    public void Xml_copied_from_a_started_domain_carries_only_the_new_epoch()
    {
        var again = Started(DomainXmlBuilder.ForStart(Domain.Empty(more: "<sysinfo type='smbios'><bios/></sysinfo>"), Mail, Host, new Epoch(7)));
        Assert.Equal(["8"], Epochs(again));
        Assert.Equal(2, again.Elements("sysinfo").Count());
        Assert.DoesNotContain("opt/actorha", DomainXmlBuilder.ForKeeping(again.ToString(), Mail, Host));
    }

    [Fact]
    public void Generated_ids_are_the_same_at_each_start_and_configured_ones_stay()
    {
        const string card = "<interface type='network'><source network='default'/></interface>";
        var (first, second) = (Started(Domain.Empty(card + card)), Started(Domain.Empty(card + card), epoch: 9));
        string[] Invented(XElement domain) =>
            [domain.Element("uuid")!.Value, .. domain.Descendants("mac").Select(m => m.Attribute("address")!.Value)];
        Assert.Equal(Invented(first), Invented(second));
        Assert.Equal(3, Invented(first).Distinct().Count());

        var given = Guid.NewGuid().ToString();
        Assert.Equal([given, "52:54:00:00:00:07"], Invented(Started(Domain.Empty(
            "<interface type='network'><mac address='52:54:00:00:00:07'/></interface>", $"<uuid>{given}</uuid>"))));
    }

    [Fact]
    public void Place_holders_are_filled()
    {
        var domain = Started(Domain.Empty(Domain.Disk("/shared/{vm}.img"), "<title>{vm} of {host}, {epoch}</title>"));
        Assert.Equal("/shared/mail.img", domain.Descendants("source").Single().Attribute("file")!.Value);
        Assert.Equal("mail of hostA, 8", domain.Element("title")!.Value);
    }

    [Fact]
    public void The_store_of_a_tpm_outlives_the_domain()
    {
        const string tpm = "<tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm>";
        Assert.True(DomainXmlBuilder.MayLoseTpm(Domain.Empty(tpm)));
        var started = DomainXmlBuilder.ForStart(Domain.Empty(tpm), Mail, Host, new Epoch(8));
        Assert.True(DomainXmlBuilder.HasTpm(started));
        Assert.False(DomainXmlBuilder.MayLoseTpm(started));
        Assert.False(DomainXmlBuilder.HasTpm(Domain.Empty()));
    }

    [Fact]
    public void A_definition_that_is_no_domain_is_refused_with_the_reason() =>
        Assert.Contains("<network>", Assert.Throws<FormatException>(() => Started("<network/>")).Message);
}
