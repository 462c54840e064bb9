using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>A host with a libvirtd of its own, and agents that come and go on it.</summary>
/// <param name="ownsImages">See <see cref="OwnLibvirtd"/>.</param>
/// <param name="share">See there too.</param>
internal sealed class LibvirtBench(bool ownsImages = false, string share = "") : IAsyncDisposable
{
    private readonly List<HostHypervisor> _agents = [];

    public OwnLibvirtd Daemon { get; } = new(ownsImages, share);

    public VmName Vm { get; init; } = new($"t{Guid.NewGuid().ToString("n")[..10]}");

    public string RuntimeDirectory => Path.Combine(Daemon.Dir, "agent");

    /// <summary>The libvirt backend of the newest agent.</summary>
    public LibvirtBackend Backend { get; private set; } = null!;

    /// <summary>See <see cref="LibvirtOptions.ShutdownTimeout"/>.</summary>
    public TimeSpan ShutdownTimeout { get; init; } = TimeSpan.FromMinutes(3);

    /// <summary>Another life of the agent.</summary>
    /// <param name="manages">Whether the cluster manages the VM.</param>
    /// <param name="definition">As the journal has it.</param>
    /// <param name="isCurrent">Whether the agent has read the journal to its end.</param>
    public HostHypervisor Agent(bool manages = true, string? definition = null, bool isCurrent = true)
    {
        var options = new HypervisorOptions
        {
            Qemu = new QemuOptions { Host = new MemberName("hostA"), RuntimeDirectory = RuntimeDirectory, UseScopes = false },
            Libvirt = Daemon.Options with { ShutdownTimeout = ShutdownTimeout },
        };
        var backends = BackendRegistry.Make(options);
        Backend = backends.OfType<LibvirtBackend>().Single();
        var agent = new HostHypervisor(options, backends, Bench.Kernel);
        Manage(agent, manages, definition);
        agent.Confirm(isCurrent);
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

    /// <summary>The journal says that the VM belongs here, or elsewhere.</summary>
    public void Place(HostHypervisor agent, bool isHere, bool isSettled = true) =>
        agent.Know(new Dictionary<VmName, VmPlace> { [Vm] = new(isHere, HasSavedMemory: false, isSettled) });

    /// <summary>Installs the real hook for the VM.</summary>
    public async Task<AnsweredHook> HookAsync()
    {
        var hook = new AnsweredHook(this);
        hook.Install();
        hook.Manage();
        // It looks for hooks when it starts.
        await Daemon.KillAsync();
        Daemon.Begin();
        return hook;
    }

    /// <summary>What a search says that libvirt is doing to the VM.</summary>
    public Task<VmActivity> ActivityAsync(HostHypervisor agent) => ActivityAsync(agent, _ => true);

    /// <summary>Waits until a complete search reports the expected activity.</summary>
    public async Task<VmActivity> ActivityAsync(HostHypervisor agent, Func<VmActivity, bool> isExpected)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        for (; ; await Task.Delay(20, patience.Token))
        {
            var search = await agent.SearchAsync(CancellationToken.None);
            var activity = search.Activities.GetValueOrDefault(Vm, VmActivity.None);
            if (!activity.IsIncomplete && isExpected(activity)) return activity;
        }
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

    /// <summary>The next notice of that kind.</summary>
    public async Task<VmNotice> NoticeAsync(HostHypervisor agent, VmNoticeKind kind)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (true)
            if (await agent.Notices.ReadAsync(patience.Token) is var notice && (notice.Vm, notice.Kind) == (Vm, kind)) return notice;
    }

    /// <summary>The VM's disks once they are as expected. Only a notice makes it look again, as it does a supervisor.</summary>
    public async Task<LiveDisks> DisksAsync(HostHypervisor agent, Func<LiveDisks, bool> isExpected)
    {
        while (true)
        {
            if (agent.DisksOf(Vm) is { } disks && isExpected(disks)) return disks;
            await NoticeAsync(agent, VmNoticeKind.DisksChanged);
        }
    }

    /// <summary>Runs a command of virsh on the VM.</summary>
    public Task<string> VirshAsync(string command, params string[] arguments) => Daemon.VirshAsync([command, Vm.Value, .. arguments]);

    /// <summary>Makes a small qcow2 image.</summary>
    public string Image(string name, params string[] options)
    {
        var path = Path.Combine(Daemon.Dir, name);
        Journal.Programs.Run("qemu-img", ["create", "-q", "-f", "qcow2", .. options, path, "4M"]);
        return path;
    }

    public async Task<string> TroubleAsync(HostHypervisor agent) =>
        Assert.Single(await agent.DescribeAsync(CancellationToken.None)).Trouble;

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
