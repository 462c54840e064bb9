using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>A host with a libvirtd of its own, and agents that come and go on it.</summary>
internal sealed class LibvirtBench : IAsyncDisposable
{
    private readonly List<HostHypervisor> _agents = [];

    public OwnLibvirtd Daemon { get; } = new();

    public VmName Vm { get; } = new($"t{Guid.NewGuid().ToString("n")[..10]}");

    public string RuntimeDirectory => Path.Combine(Daemon.Dir, "agent");

    /// <summary>Another life of the agent.</summary>
    /// <param name="manages">Whether the cluster manages the VM.</param>
    /// <param name="definition">As the journal has it.</param>
    public HostHypervisor Agent(bool manages = true, string? definition = null)
    {
        var options = new HypervisorOptions
        {
            Qemu = new QemuOptions { Host = new MemberName("hostA"), RuntimeDirectory = RuntimeDirectory, UseScopes = false },
            Libvirt = Daemon.Options,
        };
        var agent = new HostHypervisor(options, HandsRegistry.Make(options), Bench.Kernel);
        Manage(agent, manages, definition);
        _agents.Add(agent);
        return agent;
    }

    /// <summary>The cluster's configuration has the VM, or has it no more.</summary>
    public void Manage(HostHypervisor agent, bool manages, string? definition = null)
    {
        var managed = new Dictionary<VmName, VmDefinition>();
        if (manages) managed[Vm] = new VmDefinition("libvirt", definition ?? Domain.Empty());
        agent.Know(managed);
    }

    public StartOrder Order(long epoch, string? definition = null) =>
        new(Vm, new Epoch(epoch), definition ?? Domain.Empty()) { Driver = "libvirt" };

    /// <summary>What people would do with virsh.</summary>
    public T WithLibvirt<T>(Func<LibvirtConnection, T> act)
    {
        using var connection = LibvirtConnection.Open(Daemon.Options.Uri);
        return act(connection);
    }

    /// <summary>The same, with the VM's domain.</summary>
    public T Virsh<T>(Func<LibvirtDomainRef?, T> act) => WithLibvirt(connection =>
    {
        using var domain = connection.Find(Vm.Value);
        return act(domain);
    });

    public async Task<VmNotice> NoticeAsync(HostHypervisor agent)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (true)
            if (await agent.Notices.ReadAsync(patience.Token) is var notice && notice.Vm == Vm) return notice;
    }

    /// <summary>The next notice of that kind.</summary>
    public async Task<VmNotice> NoticeAsync(HostHypervisor agent, VmNoticeKind kind)
    {
        while (true)
            if (await NoticeAsync(agent) is var notice && notice.Kind == kind) return notice;
    }

    /// <summary>A start that must succeed; its pid.</summary>
    public async Task<int> StartAsync(HostHypervisor agent, long epoch, string? definition = null, string records = "")
    {
        var started = await agent.StartAsync(Order(epoch, definition) with { Records = records }, CancellationToken.None);
        Assert.True(started.Started, started.Detail);
        return started.Pid;
    }

    public async Task<int> PidAsync(HostHypervisor agent) =>
        (await agent.FindAsync(CancellationToken.None)).SingleOrDefault(f => f.Vm == Vm)?.Pid ?? 0;

    public async ValueTask DisposeAsync()
    {
        Daemon.Thaw();
        if (_agents.Count > 0) await _agents[^1].StopAsync(Vm, TimeSpan.Zero, CancellationToken.None);
        foreach (var agent in _agents) await agent.DisposeAsync();
        await Daemon.DisposeAsync();
    }
}
