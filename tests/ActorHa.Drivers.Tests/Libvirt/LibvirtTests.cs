using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>What only libvirt's hands do; what all do is in <see cref="Backend.BackendContractTests"/>.</summary>
[Collection("vms of this host")]
[Trait("Needs", "root")]
public sealed class LibvirtTests
{
    [Fact]
    public async Task The_exit_reason_is_the_first_that_libvirt_reports_for_this_run()
    {
        var (ends, vm) = (new DomainExitReasons(TimeSpan.FromMinutes(3)), new VmName("mail"));
        void Hear(DomainEventKind kind, int detail) => ends.OnEvent(vm, new DomainEvent("mail", kind, detail));
        Hear(DomainEventKind.Stopped, 5);
        Assert.Null(await ends.WhyAsync(vm));
        Hear(DomainEventKind.Started, 0);
        var why = ends.WhyAsync(vm);
        Assert.False(why.IsCompleted);
        Hear(DomainEventKind.Shutdown, 1);
        Hear(DomainEventKind.Stopped, 0);
        Assert.Equal("guest-shutdown", await why);
        Hear(DomainEventKind.Resumed, 0);
        Hear(DomainEventKind.Stopped, 1);
        Assert.Contains("virsh destroy", await ends.WhyAsync(vm));
    }

    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task A_permit_exists_only_during_the_call_to_libvirt()
    {
        await using var bench = new LibvirtBench();
        var permit = Path.Combine(bench.RuntimeDirectory, StartPermitFiles.Folder, "libvirt", bench.Vm.Value);
        var seen = Path.Combine(bench.Daemon.Dir, "seen");
        var hook = Path.Combine(Directory.CreateDirectory(Path.Combine(bench.Daemon.Dir, "etc", "hooks")).FullName, "qemu");
        await File.WriteAllTextAsync(hook, $"#!/bin/sh\ncat >/dev/null\n[ \"$2\" != prepare ] || cp {permit} {seen}\n");
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(hook, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        // It looks for hooks when it starts.
        await bench.Daemon.KillAsync();
        bench.Daemon.Begin();

        var started = await bench.Agent().StartAsync(bench.Order(7), None);
        Assert.True(started.Started, started.Detail);
        Assert.Equal("7", await File.ReadAllTextAsync(seen));
        Assert.False(File.Exists(permit));
    }

    [NeedsFact(OwnLibvirtd.Programs, root: true)]
    public async Task A_process_without_arguments_is_known_by_libvirts_pid_file()
    {
        await using var bench = new LibvirtBench();
        var agent = bench.Agent();
        var started = await agent.StartAsync(bench.Order(7), None);
        Assert.True(started.Started, started.Detail);
        await using var backend = new LibvirtBackend(bench.Daemon.Options, new MemberName("hostA"), bench.RuntimeDirectory);
        Assert.Equal(bench.Vm, backend.OwnerOf(started.Pid));
        Assert.Null(backend.OwnerOf(1));
    }

    [NeedsFact]
    public async Task Without_a_daemon_a_start_says_so_and_other_drivers_are_not_delayed()
    {
        var (folder, vm) = (Directory.CreateTempSubdirectory("ah-lv-"), new VmName($"t{Guid.NewGuid().ToString("n")[..10]}"));
        var options = new HypervisorOptions
        {
            Qemu = new QemuOptions { Host = new MemberName("hostA"), RuntimeDirectory = folder.FullName },
            Libvirt = new LibvirtOptions { Uri = "qemu+unix:///system?socket=/nowhere/libvirt-sock" },
        };
        await using var agent = new HostHypervisor(options);
        var answer = await agent.StartAsync(new StartOrder(vm, new Epoch(1), Domain.Empty()) { Driver = "libvirt" }, None);
        Assert.False(answer.Started);
        Assert.Contains("libvirt", answer.Detail);
        Assert.True((await agent.StopAsync(new VmName("of-another-driver"), TimeSpan.Zero, None)).Drained);
        folder.Delete(recursive: true);
    }
}
