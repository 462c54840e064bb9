using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Tests.Backends;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>One node of Proxmox VE, played by the stand-in. Its name has a capital, as no member's has.</summary>
internal abstract class ProxmoxNodeWorld : BackendWorld
{
    protected const string Node = "hostA";
    protected StandInCluster Cluster { get; } = new(true, Node);

    protected ProxmoxNodeWorld()
    {
        // Proxmox asks it before each start, and waits.
        Cluster.Hook("wait", $"touch {Asked}; while [ -e {Frozen} ]; do sleep 0.1; done");
    }

    public override bool IsAsked => File.Exists(Asked);

    private string Asked => Path.Combine(Cluster.Dir, "asked");

    private string Frozen => Path.Combine(Cluster.Dir, "frozen");

    public override void Freeze() => File.WriteAllText(Frozen, "");

    public override void Thaw() => File.Delete(Frozen);

    protected override HypervisorOptions Fill(HypervisorOptions options) => options with
    {
        Qemu = options.Qemu with { Host = StandInCluster.MemberOf(Node) },
        Proxmox = Cluster.OptionsOf(Node),
    };

    protected override ValueTask EndAsync() => Cluster.DisposeAsync();
}

internal sealed class ProxmoxWorld : ProxmoxNodeWorld
{
    public ProxmoxWorld()
    {
        Empty = Add("-S", "hookscript: local:snippets/wait");
        Broken = Add("-S -drive file=/nowhere/disk.raw,format=raw,if=virtio");
        Guest = Add(string.Join(' ',
            $"-kernel {GuestFactAttribute.Directory}/kernel -initrd {GuestFactAttribute.Directory}/initrd.gz",
            $"-append 'console=ttyS0 quiet panic=-1 nokaslr cryptomgr.notests ah.vm={Vm} ah.host={{node}} ah.epoch={{epoch}}'",
            // The guest writes to the first disk, and the stand-in adds an empty one.
            $"-serial file:{Serial} -drive file={Image},format=raw,if=none,id=disk -device virtio-blk-pci,drive=disk,bootindex=1"),
            "virtio0: /disk.raw");
        File.CreateSymbolicLink(Path.Combine(Cluster.OptionsOf(Node).HostRoot, "disk.raw"), Image);
    }

    public override string Driver => "proxmox";

    public override string Empty { get; }

    public override string Broken { get; }

    public override string Guest { get; }

    private string Add(string arguments, params string[] lines) => Cluster.Add(Node, [$"args: {arguments}", .. lines]).Id;
}

internal sealed class ContainerWorld : ProxmoxNodeWorld
{
    public ContainerWorld()
    {
        Empty = Cluster.AddContainer(Node, "hookscript: local:snippets/wait").Id;
        Broken = Cluster.AddContainer(Node, "rootfs: /nowhere/disk.raw").Id;
        Guest = Cluster.AddContainer(Node).Id;
        File.WriteAllText($"{Cluster.RootOf(Empty)}/deaf", "");
    }

    public override string Driver => "proxmox-lxc";

    public override string Empty { get; }

    public override string Broken { get; }

    public override string Guest { get; }

    /// <summary>A container is not told its epoch.</summary>
    public override Task SpeaksAsync(long epoch) => Bench.UntilAsync(() => new FileInfo($"{Cluster.RootOf(Guest)}/log").Length > 0);
}
