using ActorHa.Drivers.Hypervisors.Libvirt;

namespace ActorHa.Drivers.Tests.Libvirt;

public sealed class LibvirtExceptionTests
{
    /// <summary>The message has the form of libvirt 9.0 with QEMU 7.2.</summary>
    [Fact]
    public void The_option_of_a_file_is_left_out_and_the_cause_stays()
    {
        const string Option = """-blockdev {"driver":"file","filename":"/srv/mail.img","cache":{"direct":true},"discard":"unmap"}""";
        const string Cause = "Could not open '/srv/mail.img': Permission denied";
        var error = new LibvirtException(1, $"qemu-system-x86_64: {Option}: {Cause}");
        Assert.Equal($"libvirt: qemu-system-x86_64: {Cause}", error.Message);
    }

    /// <summary>The cause may name neither the image nor <c>rbd</c>, by which a lock of Ceph is recognised.</summary>
    [Fact]
    public void The_option_of_a_network_disk_stays()
    {
        const string Message = """qemu-system-x86_64: -blockdev {"driver":"rbd","pool":"vms","image":"mail"}: failed to acquire lock""";
        Assert.Equal($"libvirt: {Message}", new LibvirtException(1, Message).Message);
    }
}
