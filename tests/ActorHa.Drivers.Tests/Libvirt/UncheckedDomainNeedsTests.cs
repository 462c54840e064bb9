using System.Xml.Linq;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>The forecast names what only a domain's start would show.</summary>
public sealed class UncheckedDomainNeedsTests
{
    [Theory]
    [InlineData("<disk type='file'><source file='/srv/vms/mail.img'/></disk>", "")]
    [InlineData("<disk type='file'><encryption><secret type='passphrase' usage='mail'/></encryption></disk>", "the values of its secrets")]
    [InlineData("<tpm><backend type='emulator'><encryption secret='0a81f5b2'/></backend></tpm>", "the values of its secrets")]
    [InlineData("<disk type='network'/>", "the servers of its network disks")]
    public void A_devices_need_is_named(string device, string needs) =>
        Assert.Equal(needs, string.Join(", ", UncheckedNeeds.Of(XElement.Parse($"<domain><devices>{device}</devices></domain>"))));

    [NeedsFact]
    public void The_permission_for_an_image_is_named_if_another_account_than_qemus_has_it()
    {
        var image = typeof(UncheckedNeeds).Assembly.Location;
        var owner = RootSquashFileAccess.UserOf(image);
        Assert.Empty(UncheckedNeeds.OfImages([image], owner));
        Assert.Empty(UncheckedNeeds.OfImages(["/dev/null", "/no/image"], owner + 1));
        Assert.Equal(["permission to write its images"], UncheckedNeeds.OfImages([image], owner + 1));
    }
}
