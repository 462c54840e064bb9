using System.Net;
using System.Net.Sockets;
using System.Xml.Linq;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Libvirt;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>The host is a plain directory, with four processors and 64 MiB in free huge pages of 2 MiB.</summary>
public sealed class DomainResourcesTests : IDisposable
{
    private const string Pool = "/sys/kernel/mm/hugepages/hugepages-2048kB";

    private readonly string _root = Directory.CreateTempSubdirectory("ah-resources-").FullName;

    public DomainResourcesTests()
    {
        Write("/sys/devices/system/cpu/online", "0-3\n");
        Write("/sys/devices/system/cpu/possible", "0-5\n");
        Write("/proc/meminfo", "Hugepagesize:       2048 kB\n");
        Write($"{Pool}/free_hugepages", "40\n");
        Write($"{Pool}/resv_hugepages", "8\n");
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(64, "<memoryBacking><hugepages/></memoryBacking>", "")]
    [InlineData(66, "<memoryBacking><hugepages/></memoryBacking>", "66 MiB of free huge pages")]
    [InlineData(64, "<memoryBacking><hugepages><page size='2048'/></hugepages></memoryBacking>", "")]
    [InlineData(64, "<memoryBacking><hugepages><page size='1' unit='G'/></hugepages></memoryBacking>", "64 MiB of free huge pages")]
    [InlineData(999, "<vcpu cpuset='0-6,^6'>2</vcpu>", "")]
    [InlineData(64, "<vcpu cpuset='2-7'>2</vcpu>", "the pinned processors 2-7")]
    [InlineData(64, "<cputune><vcpupin vcpu='0' cpuset='1'/><emulatorpin cpuset='5'/></cputune>", "the pinned processors 5")]
    public void Huge_pages_and_pinned_processors_must_be_there(int mebibytes, string part, string missing) =>
        Assert.Equal(missing, Missing($"<memory unit='MiB'>{mebibytes}</memory>{part}"));

    [Fact]
    public void A_fixed_console_port_must_be_free_unless_the_domain_itself_is_here()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        string With(string more) => Missing($"<devices><graphics type='vnc' port='{port}' {more}/></devices>");
        Assert.Equal($"the console port {port} (it is in use)", With("listen='127.0.0.1'"));
        Assert.Equal(("", ""), (With("autoport='yes'"), With("listen='127.0.0.2'")));
        Write("/proc/77/cmdline", "qemu\0-name\0guest=mail,debug-threads=on\0");
        Assert.Equal("", With(""));
    }

    private string Missing(string parts) =>
        string.Join(", ", DomainResources.Missing(XElement.Parse($"<domain><name>mail</name>{parts}</domain>"), new HostResources(_root)));

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_root + path)!);
        File.WriteAllText(_root + path, text);
    }
}
