using ActorHa.Core;
using ActorHa.Drivers.Tests.Backends;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>All domains of a host are listed, and one that only has a VM's name is left alone.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
[Trait("Length", "Medium")]
public sealed class DomainInventoryTests
{
    [NeedsFact(Virsh.Programs, root: true)]
    public async Task An_unmanaged_domain_is_listed_with_its_disks_whether_it_is_stopped_running_or_saved()
    {
        await using var bench = new LibvirtBench();
        var (known, passed, uuid, name) = (bench.Image("known.qcow2"), bench.Image("passed.qcow2"), Guid.NewGuid(), $"other-{bench.Vm}");
        var arguments = $"""
            <commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'>
              <arg value='-drive'/><arg value='file={passed},if=none'/>
            </commandline>
            """;
        Define(bench, name, uuid, Domain.Empty(Domain.Qcow2(known), arguments));
        var agent = bench.Agent(isCurrent: false);
        var stopped = new HostGuest("libvirt", name, name) { Identity = $"{uuid}", Disks = new([known, passed]), MemoryMb = 64 + 96 };
        Assert.Equal(stopped, await agent.GuestAsync(name, guest => guest is not null));

        await bench.Daemon.VirshAsync("start", name);
        bench.Daemon.Freeze();
        var running = await agent.GuestAsync(name, guest => guest is { IsRunning: true, DiskIds.Names.Length: 2 });
        Assert.Equal(stopped with { IsRunning = true }, running! with { DiskIds = null });
        bench.Daemon.Thaw();
        await bench.Daemon.VirshAsync("managedsave", name);
        var saved = await agent.GuestAsync(name, guest => guest is { HasSavedMemory: true, IsRunning: false });
        Assert.Equal(stopped with { HasSavedMemory = true }, saved);
        await bench.Daemon.VirshAsync("undefine", name, "--managed-save");
        await agent.GuestAsync(name, guest => guest is null);
    }

    [NeedsTheory(Virsh.Programs, root: true)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public async Task A_domain_with_the_vms_name_and_another_uuid_and_other_disks_is_left_alone(bool hasUuid, bool hasDisk)
    {
        await using var bench = new LibvirtBench();
        var disk = hasDisk ? Domain.Qcow2(bench.Image("own.qcow2")) : "";
        var definition = Domain.Empty(disk, hasUuid ? $"<uuid>{Guid.NewGuid()}</uuid>" : "");
        Define(bench, bench.Vm.Value, Guid.NewGuid(), Domain.Empty(Domain.Qcow2(bench.Image("other.qcow2"))));
        await bench.VirshAsync("autostart");
        await bench.VirshAsync("start");
        // The agent has met its process before the VM is configured.
        var agent = bench.Agent(manages: false);
        await agent.FindAsync(None);
        bench.Manage(agent, manages: true, definition);

        Assert.True((await agent.StopAsync(bench.Vm, TimeSpan.Zero, None)).Drained);
        Assert.Equal(0, await bench.PidAsync(agent));
        Assert.Null((await agent.GuestAsync(bench.Vm.Value, guest => guest is { IsRunning: true }))!.Vm);
        Assert.Contains("another domain", await bench.TroubleAsync(agent), StringComparison.Ordinal);
        Assert.Equal("running", await bench.VirshAsync("domstate"));
        Assert.True(agent.IsOtherGuest(bench.Vm, new HookCall("libvirt", "start", 0, await bench.VirshAsync("dumpxml"))));

        await bench.VirshAsync("destroy");
        Assert.Contains("another domain", (await agent.StartAsync(bench.Order(7, definition), None)).Detail, StringComparison.Ordinal);
        Assert.Null((await agent.GuestAsync(bench.Vm.Value, guest => guest is { IsRunning: false }))!.Vm);
        Assert.True(bench.Virsh(domain => domain is { IsPersistent: true, StartsWithHost: true }));
    }

    [NeedsFact(Virsh.Programs, root: true)]
    public async Task A_copy_on_the_vms_disk_is_the_vm_whatever_its_uuid_and_its_disks_are_followed_in_observe_mode()
    {
        await using var bench = new LibvirtBench();
        var (disk, overlay) = (Domain.Qcow2(bench.Image("own.qcow2")), Path.Combine(bench.Daemon.Dir, "overlay.qcow2"));
        Define(bench, bench.Vm.Value, Guid.NewGuid(), Domain.Empty(disk));
        await bench.VirshAsync("start");
        var agent = bench.Agent(definition: Domain.Empty(disk, $"<uuid>{Guid.NewGuid()}</uuid>"), isCurrent: false);
        Assert.Equal(bench.Vm, (await agent.GuestAsync(bench.Vm.Value, guest => guest is { IsRunning: true }))!.Vm);

        await bench.VirshAsync("snapshot-create-as", "--disk-only", "--no-metadata", "--diskspec", $"vda,file={overlay}");
        var disks = await bench.DisksAsync(agent, now => now.Definition.Contains(overlay, StringComparison.Ordinal));
        Assert.Equal(disks.Pid, await bench.PidAsync(agent));
        Assert.True((await agent.StopAsync(bench.Vm, TimeSpan.Zero, None)).Drained);
        Assert.False(Bench.Runs(disks.Pid));
    }

    private static void Define(LibvirtBench bench, string name, Guid uuid, string xml) => bench.WithLibvirt(connection =>
    {
        connection.Define(xml.Replace("as-it-was-called</name>", $"{name}</name><uuid>{uuid}</uuid>", StringComparison.Ordinal));
        return true;
    });
}
