using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Tests.Journal;
using ActorHa.Drivers.Tests.Libvirt;
using ActorHa.Drivers.Tests.Proxmox;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Backends;

/// <summary>What <see cref="IChecksGuests"/> promises. The lab's <c>GuestHealthTests</c> ping a real guest agent.</summary>
[Collection("vms of this host")]
public sealed class GuestCheckTests
{
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(30);

    [GuestFact(OwnLibvirtd.Programs + " " + StandInCluster.Programs + " mount umount", root: true)]
    [Trait("Needs", "root")]
    public async Task A_guest_whose_disk_is_full_is_resumed_and_one_that_runs_is_left_alone()
    {
        // Mounted first: libvirtd gets a mount namespace of its own.
        var full = Directory.CreateTempSubdirectory("ah-full-").FullName;
        Programs.Run("mount", "-t", "tmpfs", "-o", "size=2m", "actorha-test", full);
        try
        {
            // Nothing pauses a container.
            foreach (var make in BackendWorld.Of.Remove("proxmox-lxc").Values)
            {
                await using var world = make();
                Programs.Run("truncate", "--size=1M", $"{full}/{world.Driver}");
                Programs.Try("dd", "if=/dev/zero", $"of={full}/filler", "bs=4096");
                Programs.Run("ln", "--symbolic", "--force", $"{full}/{world.Driver}", Path.Combine(world.Dir, "disk.raw"));
                await PausedAndResumedAsync(world, () => File.Delete($"{full}/filler"));
            }
        }
        finally
        {
            Programs.Run("umount", "--lazy", full);
            Directory.Delete(full);
        }
    }

    [Theory]
    [InlineData("/nowhere/disk.raw")]
    [InlineData("rbd:pool/disk")]
    [InlineData("/dev/zero")]
    public void A_disk_that_cannot_be_read_as_a_path_proves_no_loss(string disk) =>
        Assert.Equal(ProbeOutcome.Unknown, DiskReadProbe.Read(() => [disk]).Outcome);

    [Fact]
    public void The_guest_agents_socket_is_found_in_arguments_as_Proxmox_writes_them()
    {
        string[] arguments =
        [
            "/usr/bin/kvm", "-name", "mail", "-chardev", "socket,id=qmp,path=/var/run/qemu-server/101.qmp,server=on,wait=off",
            "-chardev", "socket,path=/var/run/qemu-server/101.qga,server=on,wait=off,id=qga0",
            "-device", "virtserialport,chardev=qga0,name=org.qemu.guest_agent.0",
        ];
        Assert.Equal("/var/run/qemu-server/101.qga", QemuProcessArguments.Read(1, arguments)!.GuestAgentSocket);
        Assert.Null(QemuProcessArguments.Read(1, arguments[..^2])!.GuestAgentSocket);
    }

    private static async Task PausedAndResumedAsync(BackendWorld world, Action makeRoom)
    {
        var (agent, definition) = (world.Agent(), world.Guest);
        var started = await agent.StartAsync(world.Order(5, definition), None);
        Assert.True(started.Started, $"{world.Driver}: {started.Detail}");
        // Proxmox VE's guests are asked with each search.
        await Bench.UntilAsync(() =>
        {
            agent.FindAsync(None).GetAwaiter().GetResult();
            return agent.Notices.TryRead(out var notice) && notice is { Kind: VmNoticeKind.Stopped, IsIoError: true };
        });
        var config = new VmConfig(0, 96, true, [], 0, TimeSpan.Zero, TimeSpan.Zero, world.Driver, definition);
        Assert.Equal(ProbeAnswer.Ok, await agent.ReadDisksAsync(world.Vm, config, Generous, None));
        Assert.Equal(ProbeOutcome.Unknown, (await agent.PingGuestAgentAsync(world.Vm, Generous, None)).Outcome);
        makeRoom();
        Assert.True(await agent.ResumeAfterIoErrorAsync(world.Vm, None), world.Driver);
        await world.SpeaksAsync(5);
        Assert.False(await agent.ResumeAfterIoErrorAsync(world.Vm, None), world.Driver);
    }
}
