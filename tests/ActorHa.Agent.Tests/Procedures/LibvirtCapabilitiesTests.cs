using System.Xml.Linq;
using ActorHa.Agent.Procedures;

namespace ActorHa.Agent.Tests.Procedures;

/// <summary>The elements are those of <c>virsh capabilities</c> in libvirt 9.0.</summary>
public sealed class LibvirtCapabilitiesTests
{
    [Theory]
    [InlineData("x86_64", "<domain type='qemu'/><domain type='kvm'/>", true)]
    [InlineData("x86_64", "<domain type='qemu'/>", false)]
    [InlineData("aarch64", "<domain type='qemu'/><domain type='kvm'/>", false)]
    public void KVM_counts_only_if_libvirt_offers_it_for_the_test_guests_architecture(string architecture, string domains, bool hasKvm)
    {
        var xml = $"<capabilities><guest><os_type>hvm</os_type><arch name='{architecture}'>{domains}</arch></guest></capabilities>";
        Assert.Equal(hasKvm, new LibvirtCapabilities(XElement.Parse(xml)).HasKvm);
    }
}
