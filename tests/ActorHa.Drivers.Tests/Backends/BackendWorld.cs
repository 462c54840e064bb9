using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Drivers.Tests.Libvirt;
using ActorHa.Drivers.Tests.Proxmox;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Ports;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Backends;

/// <summary>A host with one hypervisor, and what can go wrong with that. One per driver.</summary>
internal abstract class BackendWorld : IAsyncDisposable
{
    /// <summary>The worlds by driver: a new driver is covered by its line here.</summary>
    public static readonly ImmutableSortedDictionary<string, Func<BackendWorld>> Of = new Dictionary<string, Func<BackendWorld>>
    {
        ["qemu"] = () => new QemuWorld(),
        ["libvirt"] = () => new LibvirtWorld(),
        ["proxmox"] = () => new ProxmoxWorld(),
        ["proxmox-lxc"] = () => new ContainerWorld(),
    }.ToImmutableSortedDictionary();

    private readonly List<HostHypervisor> _agents = [];

    public VmName Vm { get; } = new($"t{Guid.NewGuid().ToString("n")[..10]}");

    /// <summary>A VM of the driver "qemu", beside.</summary>
    public VmName Other { get; } = new($"t{Guid.NewGuid().ToString("n")[..10]}");

    public string Dir { get; } = Directory.CreateTempSubdirectory("ah-hands-").FullName;

    public abstract string Driver { get; }

    /// <summary>The definition of a machine that does nothing.</summary>
    public abstract string Empty { get; }

    /// <summary>The same with a disk that is not there.</summary>
    public abstract string Broken { get; }

    /// <summary>The definition of one with the real guest, which says its epoch in the file <see cref="Serial"/>.</summary>
    public abstract string Guest { get; }

    public string Serial => Path.Combine(Dir, "serial");

    protected string Image => Path.Combine(Dir, "disk.raw");

    /// <summary>From now on the hypervisor does nothing for <see cref="Vm"/>, and does not say so.</summary>
    public abstract void Freeze();

    /// <summary>Whether it has been asked to start <see cref="Vm"/>.</summary>
    public abstract bool IsAsked { get; }

    /// <summary>It goes on, and does what was asked meanwhile.</summary>
    public abstract void Thaw();

    /// <summary>Another life of the agent on this host.</summary>
    public HostHypervisor Agent()
    {
        var options = Fill(new HypervisorOptions
        {
            Qemu = new QemuOptions { Host = new MemberName("hostA"), RuntimeDirectory = Path.Combine(Dir, "run"), UseScopes = false },
        });
        var agent = new HostHypervisor(options, BackendRegistry.Make(options), Kernel);
        agent.Know(new Dictionary<VmName, VmDefinition> { [Vm] = new(Driver, Empty) });
        _agents.Add(agent);
        return agent;
    }

    public StartOrder Order(long epoch, string? definition = null) => new(Vm, new Epoch(epoch), definition ?? Empty) { Driver = Driver };

    /// <summary>Waits until the guest has said that it runs under this number.</summary>
    public virtual Task SpeaksAsync(long epoch) => Bench.UntilAsync(() =>
        File.Exists(Serial) && File.ReadAllText(Serial).Contains($"{Vm} hostA {epoch} 3", StringComparison.Ordinal));

    public StartOrder Beside(long epoch) => new(Other, new Epoch(epoch), Bench.Definition(Bench.Paused));

    /// <summary>The next that is told of the VM.</summary>
    public async Task<VmNotice> NoticeAsync(HostHypervisor agent)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (true)
            if (await agent.Notices.ReadAsync(patience.Token) is { Kind: not VmNoticeKind.DisksChanged } notice && notice.Vm == Vm)
                return notice;
    }

    protected virtual BlockingSystemCalls Kernel => Bench.Kernel;

    protected virtual HypervisorOptions Fill(HypervisorOptions options) => options;

    protected virtual ValueTask EndAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        Thaw();
        foreach (var vm in new[] { Vm, Other })
            if (_agents.Count > 0) await _agents[^1].StopAsync(vm, TimeSpan.Zero, CancellationToken.None);
        foreach (var agent in _agents) await agent.DisposeAsync();
        await EndAsync();
        Directory.Delete(Dir, recursive: true);
    }

    protected BackendWorld()
    {
        using var image = File.Create(Image);
        image.SetLength(1 << 20);
    }

    private sealed class QemuWorld : BackendWorld
    {
        private readonly ManualResetEventSlim _goesOn = new(true);
        private volatile bool _isAsked;

        public override string Driver => "qemu";

        public override string Empty => Bench.Definition(Bench.Paused);

        public override string Broken => Bench.Definition([.. Bench.Paused, "-drive", "file=/nowhere/disk.raw,format=raw,if=virtio"]);

        public override string Guest => Bench.Definition(
            "-machine", "q35,accel=tcg", "-m", "96", "-nodefaults", "-display", "none",
            "-kernel", Path.Combine(GuestFactAttribute.Directory, "kernel"),
            "-initrd", Path.Combine(GuestFactAttribute.Directory, "initrd.gz"),
            "-append", "console=ttyS0 quiet panic=-1 nokaslr cryptomgr.notests ah.vm={vm} ah.host={host} ah.epoch={epoch}",
            "-serial", $"file:{Serial}", "-drive", $"file={Image},format=raw,if=virtio");

        protected override BlockingSystemCalls Kernel => Bench.Kernel with
        {
            Spawn = (program, arguments, log) =>
            {
                _isAsked |= arguments.Any(a => a.Contains(Vm.Value, StringComparison.Ordinal));
                if (arguments.Any(a => a.Contains(Vm.Value, StringComparison.Ordinal))) _goesOn.Wait();
                return DetachedProcess.Start(program, arguments, log);
            },
        };

        public override bool IsAsked => _isAsked;

        public override void Freeze() => _goesOn.Reset();

        public override void Thaw() => _goesOn.Set();

        protected override ValueTask EndAsync()
        {
            _goesOn.Dispose();
            return ValueTask.CompletedTask;
        }
    }

    private sealed class LibvirtWorld : BackendWorld
    {
        private readonly OwnLibvirtd _daemon = new();

        public override string Driver => "libvirt";

        public override string Empty => Domain.Empty();

        public override string Broken => Domain.Empty(Domain.Disk("/nowhere/disk.raw"));

        public override string Guest => Domain.Guest(GuestFactAttribute.Directory, Image, Serial);

        /// <summary>Nobody can tell from outside; while its daemon stands still no stop says that it is done, asked or not.</summary>
        public override bool IsAsked => true;

        public override void Freeze() => _daemon.Freeze();

        public override void Thaw() => _daemon.Thaw();

        protected override HypervisorOptions Fill(HypervisorOptions options) => options with { Libvirt = _daemon.Options };

        protected override ValueTask EndAsync() => _daemon.DisposeAsync();
    }
}
