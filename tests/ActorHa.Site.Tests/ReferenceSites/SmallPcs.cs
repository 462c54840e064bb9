using ActorHa.Lab;
using ActorHa.ProxmoxStandIn;

namespace ActorHa.Site.Tests;

/// <summary>Two PCs behind Shelly plugs. Each has its pool on real ZFS, in a QEMU machine that loses its power with it (ops/zfs).</summary>
internal sealed class SmallPcs(SiteMachines machines) : ProxmoxNodes(machines)
{
    public const string Page = "tutorial-small-pcs.md";

    public override TimeSpan MaxDataLoss => TimeSpan.FromMinutes(10);

    public override string ContainerWrites => Container.Writes;

    private ZfsContainer Container => new(Machines, Node("pve1"));

    protected override string StorageName => "local-zfs";

    protected override string StorageSection => "zfspool: local-zfs\n\tpool tank\n\tsparse 1\n\tcontent images,rootdir\n";

    public override SiteDescription Describe(SiteDescription site) => site with { Device = "shelly", Bridge = "vmbr0" };

    /// <summary>The stand-in's live migration copies whole disks, so only the beginning of the self-test's disk is a volume.</summary>
    public override StandInNode Node(string host) => base.Node(host) with
    {
        Zfs = "/usr/local/sbin/zfs",
        ZfsVolumes = "nbd://127.0.0.1",
        ZfsVolumeLimit = 8 << 20,
        SchedulerMs = 10_000,
    };

    public override async Task PrepareAsync()
    {
        var machine = $"{Machines.Shared}/zfs";
        await SiteMachines.RunAsync("""cp -a "$1" "$2" """, Environment.GetEnvironmentVariable("ACTORHA_ZFS")!, machine);
        await StartNodesAsync("busybox-static");
        await Machines.OnHostsAsync($"""
            cp -a {machine}/zfs {machine}/dd {machine}/in-machine {machine}/mount-subvolume /usr/local/sbin
            mkdir -p {Store}/lib/$(hostname)/pve-manager
            ln -s {Store}/lib/$(hostname)/pve-manager /var/lib
            cat >/etc/systemd/system/zfs-import.service <<END
            [Unit]
            Before=pve-cluster.service
            [Service]
            Type=oneshot
            RemainAfterExit=yes
            ExecStart={machine}/boot /var/lib/pool /var/log/zfs-machine.log
            ExecStart={machine}/in-machine sh -c 'echo 256M >/disk-size'
            [Install]
            WantedBy=multi-user.target
            END
            systemctl enable --quiet zfs-import
            """);
        await Task.WhenAll(SiteMachines.Hosts.Select(host => RunAsync(host, "systemctl start zfs-import")));
    }

    /// <summary>The self-test's disk is gone, so volumes are shown with their own size again.</summary>
    public override async Task BeforeSectionAsync(string section)
    {
        if (section != "Add your guests") return;
        await Machines.OnHostsAsync("""
            sed -i /disk-size/d /etc/systemd/system/zfs-import.service
            /usr/local/sbin/in-machine rm /disk-size
            """);
        await CreateGuestsAsync();
    }

    /// <summary>Adds a container. Other data fills each pool to two thirds.</summary>
    public override async Task AddCountingGuestsAsync()
    {
        await Container.CreateAsync();
        await RunAsync("pve1", $"pct start {IdOf(ZfsContainer.Name)}");
        await ProtectAsync("pve1", ZfsContainer.Name);
        await Machines.OnHostsAsync("""
            set -- $(/usr/local/sbin/zfs list -Hp -o used,available tank)
            /usr/local/sbin/zfs create -o mountpoint=none -o reservation=$((($1 + $2) * 2 / 3 - $1)) tank/other
            """);
    }

    /// <summary>With <c>--yes</c>, <c>vm add</c> accepts no loss, so the keys that it proposes are set afterwards.</summary>
    public override async Task ProtectAsync(string host, string name)
    {
        await RunAsync(host, $"pvesr create-local-job {IdOf(name)}-0 {SiteMachines.Hosts.Single(other => other != host)} --schedule '*/5'");
        await base.ProtectAsync(host, name);
        await Machines.Console.RunAsync(host, $"vm set {name} max-data-loss=10m");
    }
}
