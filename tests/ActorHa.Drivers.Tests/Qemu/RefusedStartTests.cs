using ActorHa.Drivers.Hypervisors;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>Which failed starts show that a host cannot run a guest, and for how long.</summary>
[Collection("vms of this host")]
public sealed class RefusedStartTests
{
    [Theory]
    [InlineData("MachineType", "unsupported configuration: Emulator '/usr/bin/kvm' does not support machine type 'pc-q35-10.0'")]
    [InlineData("MachineType", "Installed QEMU version '9.2.0' is too old to run machine type 'pc-q35-10.0+pve0', please upgrade node 'b'")]
    [InlineData("CpuModel", "the CPU is incompatible with host CPU: Host CPU does not provide required features: avx2")]
    [InlineData("CpuModel", "operation failed: guest CPU doesn't match specification: missing features: hle,rtm")]
    [InlineData("CpuModel", "kvm: Host doesn't support requested features | start failed: QEMU exited with code 1")]
    [InlineData("Processors", "MAX 2 vcpus allowed per VM on this node")]
    [InlineData("Kvm", "Domain requires KVM, but it is not available. Check that virtualization is enabled in the host BIOS")]
    [InlineData(null, "kvm: warning: host doesn't support requested feature: CPUID.07H:EBX.hle [bit 4] | Failed to get \"write\" lock")]
    [InlineData(null, "VM is locked (backup)")]
    [InlineData(null, "storage 'nas' is not online")]
    [InlineData(null, "no answer within 180 s")]
    [InlineData(null, "kvm: -accel kvm: failed to initialize kvm: Cannot allocate memory")]
    public void Only_the_hosts_own_hardware_and_version_count(string? lack, string output) =>
        Assert.Equal(lack, HostRefusal.In(output)?.Lack.ToString());

    [NeedsTheory("qemu-system-x86_64")]
    [InlineData("-machine pc-q35-99.0", "the machine type pc-q35-99.0 (its QEMU does not have it)")]
    [InlineData("-cpu qemu64,enforce,+avx512f", "the CPU model or its flags (TCG doesn't support requested features: avx512f)")]
    [InlineData("-machine pc-q35-6.2 -cpu qemu64,+avx512f", "")]
    public async Task Qemu_is_asked_beforehand_and_a_start_agrees(string arguments, string lack)
    {
        await using var bench = new Bench();
        var (driver, order) = (bench.Driver(), bench.Order(7, arguments.Split(' ')));
        var named = "";
        await Proxmox.ProxmoxCalls.UntilAsync(async () =>
            (named = await driver.LacksAsync(bench.Vm, new VmDefinition("qemu", order.Definition), None)) != "storage that answers");
        Assert.Equal((lack, lack.Length == 0), (named, (await driver.StartAsync(order, None)).Started));
    }

    [NeedsFact("qemu-system-x86_64")]
    public async Task A_refusal_is_kept_for_its_definition_and_prevents_no_further_start()
    {
        await using var bench = new Bench();
        var (driver, order) = (bench.Driver(), bench.Order(7, "-smp", "9999"));
        Assert.False((await driver.StartAsync(order, None)).Started);
        const string Lack = "enough processors (a start there has failed: Invalid SMP CPUs 9999";
        Assert.StartsWith(Lack, driver.RefusedStart(bench.Vm, new("qemu", order.Definition)), StringComparison.Ordinal);
        Assert.Equal("", driver.RefusedStart(bench.Vm, new("qemu", bench.Order(8).Definition)));
        Assert.StartsWith("QEMU ended", (await driver.StartAsync(order, None)).Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_refusal_ends_when_qemu_changes_or_a_start_succeeds()
    {
        var folder = Directory.CreateTempSubdirectory("ah-refused-").FullName;
        var (refusals, guest, qemu) = (new RefusedStarts(folder), new VmDefinition("qemu", "[]"), Path.Combine(folder, "qemu"));
        string Conditions() => FileVersions.Of(qemu);
        refusals.Note(guest, "unsupported machine type", Conditions);
        Assert.NotNull(refusals.Lack(guest, Conditions));
        File.WriteAllText(qemu, "a newer one");
        Assert.Null(refusals.Lack(guest, Conditions));
        refusals.Note(guest, "unsupported machine type", Conditions);
        refusals.Forget(guest);
        Assert.Null(refusals.Lack(guest, Conditions));
        Directory.Delete(folder, recursive: true);
    }
}
