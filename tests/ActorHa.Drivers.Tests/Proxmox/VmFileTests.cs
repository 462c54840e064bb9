using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Proxmox;

namespace ActorHa.Drivers.Tests.Proxmox;

public sealed class VmFileTests
{
    private static VmFile Read(params string[] lines) => new(new MemberName("hosta"), string.Join('\n', lines) + "\n");

    [Fact]
    public void Only_settings_before_the_first_section_are_current()
    {
        string[] before = ["[before-upgrade]", "lock: snapshot", "template: 1", "vmstate: local:x"];
        var file = Read(["#notes: lock: backup", "name: mail", "onboot: 1", "", .. before]);
        Assert.Equal((null, false, true, true), (file.Lock, file.IsTemplate, file.StartsAtBoot, file.MayStartInPlace));
    }

    [Theory]
    [InlineData("lock: backup")]
    [InlineData("vmstate: local:vm-101-state")]
    [InlineData("[PENDING]")]
    [InlineData("net0: virtio=BC:24:11:00:00:01,bridge=vmbr0,link_down=1")]
    public void A_vm_whose_start_would_write_its_configuration_does_not_start_in_another_nodes_folder(string line) =>
        Assert.False(Read("name: mail", line).MayStartInPlace);

    [Theory]
    [InlineData(512, "name: mail")]
    [InlineData(2048, "memory: 2048", "balloon: 512")]
    [InlineData(4096, "memory: current=4096")]
    [InlineData(4096, "memory: 2048\r", "hugepages: 1024", "[PENDING]", "memory: 4096")]
    [InlineData(2048, "memory: 2048", "[before]", "memory: 8192")]
    public void A_vms_memory_is_the_guests_whole_memory_plus_the_process_overhead(long guest, params string[] lines) =>
        Assert.Equal(guest + 96 + guest / 256, Read(lines).MemoryMb);
}
