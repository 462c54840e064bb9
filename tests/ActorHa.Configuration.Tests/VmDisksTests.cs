using ActorHa.Core;

namespace ActorHa.Configuration.Tests;

/// <summary>The disks that the rules compare: those that a VM writes to and has not declared shared.</summary>
public sealed class VmDisksTests
{
    private static string[] Of(string driver, string definition, string vm = "mail") =>
        [.. VmDisks.Of(new(vm), new VmConfig(0, 64, true, [], 3, TimeSpan.Zero, TimeSpan.Zero, driver, definition)).Names];

    [Fact]
    public void One_disk_has_one_name_under_qemu_and_under_libvirt() => Assert.Equal(
        Of("qemu", """["-drive", "file=/srv//vms/./mail.img,format=raw", "-cdrom", "/srv/debian.iso"]"""),
        Of("libvirt", """
            <domain><devices>
              <disk><source file='/srv/vms/mail.img'/><backingStore><source file='/srv/template.img'/></backingStore></disk>
              <disk><source dev='/dev/mapper/cluster'/><shareable/></disk>
              <interface><mac address='52:54:00:00:00:01'/></interface>
            </devices></domain>
            """));

    [Fact]
    public void A_disk_that_a_domain_hands_straight_to_qemu_counts() => Assert.Equal(["/srv/mail.img"], Of("libvirt", """
        <domain xmlns:q='http://libvirt.org/schemas/domain/qemu/1.0'>
          <q:commandline><q:arg value='-drive'/><q:arg value='file=/srv/{vm}.img,if=none'/></q:commandline>
        </domain>
        """));

    [Fact]
    public void The_same_text_means_other_disks_under_another_name()
    {
        const string definition = """["-hda", "/srv/{vm}.img"]""";
        Assert.Equal(["/srv/mail.img"], Of("qemu", definition));
        Assert.Equal(["/srv/post.img"], Of("qemu", definition, "post"));
    }

    [Fact]
    public void A_proxmox_vm_has_the_same_disks_under_any_name()
    {
        Assert.Equal(Of("proxmox", "101"), Of("proxmox", "101", "post"));
        Assert.NotEqual(Of("proxmox", "101"), Of("proxmox", "102"));
    }

    [Theory]
    [InlineData("qemu", "{")]
    [InlineData("qemu", "[null, 1]")]
    [InlineData("libvirt", "<domain")]
    public void An_unreadable_definition_has_no_disks_and_does_not_throw(string driver, string definition) =>
        Assert.Empty(Of(driver, definition));
}
