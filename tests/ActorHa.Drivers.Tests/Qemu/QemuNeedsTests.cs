using ActorHa.Drivers.Tests.Journal;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>What is said to be missing for a plain QEMU is what keeps the real one from starting.</summary>
[Collection("vms of this host")]
public sealed class QemuNeedsTests
{
    [NeedsTheory("qemu-system-x86_64 qemu-img")]
    [InlineData("-drive file=DIR/none,format=raw", "DIR/none")]
    [InlineData("-drive file=DIR/top", "the backing file DIR/base")]
    [InlineData("-drive file=DIR/top,format=raw", "")]
    [InlineData(
        """-blockdev {"driver":"qcow2","node-name":"a","file":{"driver":"file","filename":"DIR/top"}}""", "the backing file DIR/base")]
    [InlineData("--cdrom DIR/install.iso", "DIR/install.iso")]
    [InlineData("-bios DIR/firmware -kernel DIR/kernel", "DIR/firmware, DIR/kernel")]
    [InlineData("-netdev bridge,id=n,br=br-none", "the bridge br-none")]
    [InlineData("-vnc 192.0.2.11:7", "the listen address 192.0.2.11")]
    [InlineData("-serial tcp:192.0.2.11:4444,server,nowait", "the listen address 192.0.2.11")]
    [InlineData("-serial file:{run}/serial -monitor unix:{run}/monitor,server=on,wait=off -vnc none", "")]
    [InlineData("-chardev file,id=c,path=DIR/logs/serial", "the directory DIR/logs")]
    [InlineData("-object secret,id=s,file=DIR/key", "the secret DIR/key")]
    [InlineData("-device vfio-pci,host=fe:1f.7", "the PCI device 0000:fe:1f.7")]
    public async Task A_missing_prerequisite_is_named_exactly_when_a_start_fails(string arguments, string missing)
    {
        await using var bench = new Bench();
        var driver = bench.Driver();
        Programs.Run("qemu-img", "create", "-f", "qcow2", "-u", "-b", "base", "-F", "raw", Path.Combine(bench.Dir, "top"), "1M");
        var order = bench.Order(7, arguments.Replace("DIR", bench.Dir).Split(' '));
        var lacks = await driver.LacksAsync(bench.Vm, new VmDefinition("qemu", order.Definition), None);
        Assert.Equal(missing.Replace("DIR", bench.Dir), lacks);
        var answer = await driver.StartAsync(order, None);
        Assert.True(answer.Started == (missing.Length == 0), answer.Detail);
        Assert.False(answer.IsBlocked);
    }

    [NeedsFact("qemu-system-x86_64")]
    public async Task A_need_that_cannot_be_checked_is_named()
    {
        await using var bench = new Bench();
        var driver = bench.Driver();
        var order = bench.Order(7, "-object", "memory-backend-ram,id=m,size=64M,host-nodes=0,policy=bind");
        Assert.Equal("", await driver.LacksAsync(bench.Vm, new VmDefinition("qemu", order.Definition), None));
        Assert.Equal("NUMA nodes", driver.UncheckedNeeds(bench.Vm));
    }
}
