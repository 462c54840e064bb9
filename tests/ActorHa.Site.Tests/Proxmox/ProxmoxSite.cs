using ActorHa.Lab;
using ActorHa.ProxmoxStandIn;

namespace ActorHa.Site.Tests;

/// <summary>
/// A site whose hosts are the two nodes of a Proxmox VE cluster, played by the stand-in; the witness has a vote there, too. Its VMs run
/// before the cluster knows them, started by their node at boot.
/// </summary>
public class ProxmoxSite : SiteUnderTest
{
    public const string Programs = "mountpoint /dev/fuse";

    private const string Mount = "/run/pve";

    /// <summary>
    /// Becomes the agent. A host comes up as a node of Proxmox VE first; its next agents find that.
    /// </summary>
    private string Start =>
        $"""
        home=$1 agent=$2 configuration=$3
        [ -d "$home" ] || exec dotnet "$agent" --config "$configuration"
        {BeforeNode}
        PATH=$home:$PATH
        if ! mountpoint -q /run/pve; then
          if [ -d /var/lib/lxc ]; then
            mount -t tmpfs lxc /var/lib/lxc && umount -l /sys/fs/cgroup && mount -t cgroup2 none /sys/fs/cgroup
          fi
          setsid "$home/node" </dev/null >>"$home/log" 2>&1 &
          until [ -e /run/pve/.vmlist ]; do sleep 0.1; done
        fi
        exec dotnet "$agent" --config "$home/actorha.conf"
        """;

    protected static readonly IReadOnlyList<string> Hosts = ["applejack", "rainbowdash"];

    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override string? Missing => Needs.Missing(Programs);

    /// <summary>Whether the witness has a vote in Proxmox's cluster.</summary>
    protected virtual bool HasQDevice => true;

    /// <summary>How long <c>qm</c> takes to load, ms.</summary>
    protected virtual int LoadMs => 0;

    /// <summary>Further lines of each VM's configuration.</summary>
    protected virtual string MoreSettings => "";

    /// <summary>Further lines of the cluster's configuration.</summary>
    protected virtual string MoreKeys => "";

    /// <summary>Shell commands that a host runs before its node and each of its agents start.</summary>
    protected virtual string BeforeNode => "";

    /// <summary>How long a node may take to start its VMs.</summary>
    protected virtual TimeSpan BootTimeout => TimeSpan.FromSeconds(60);

    /// <summary>Has a folder for each node, and the store that they share.</summary>
    protected string Home => Path.Combine(Paths.Dir, "proxmox");

    /// <summary>The number that Proxmox has of a VM.</summary>
    public static string IdOf(string vm) => $"{101 + SiteFiles.Vms.ToList().IndexOf(vm)}";

    /// <summary>Whose VM it is, as Proxmox has it.</summary>
    public string? NodeOf(string vm) => Hosts.SingleOrDefault(host => File.Exists(Node(host).ConfigurationOf(IdOf(vm), host)));

    /// <summary>What a VM's configuration says.</summary>
    public string ConfigurationOf(string vm) => File.ReadAllText(Node(NodeOf(vm)!).ConfigurationOf(IdOf(vm), NodeOf(vm)!));

    /// <summary>Runs a program of Proxmox's on a host, as a person there does.</summary>
    public Task<SshAnswer> RunAsync(string host, params string[] words) => Task.Run(() => Ssh.Run(Node(host), words));

    /// <summary>What was asked of the stand-in that Proxmox is not known to do.</summary>
    public string Refused => File.Exists(Node(Hosts[0]).Refused) ? File.ReadAllText(Node(Hosts[0]).Refused) : "";

    protected override SiteDescription Describe(SiteDescription site)
    {
        if (Directory.Exists(Home)) Directory.Delete(Home, recursive: true);
        foreach (var host in Hosts)
        {
            var bin = Path.Combine(Home, host);
            Node(host).Install(bin);
            File.WriteAllText(Path.Combine(bin, "actorha.conf"), $$"""
                include "{{Paths.Etc(host)}}/actorha.conf"
                member.proxmox { config-dir = "{{Mount}}", qm = "{{bin}}/qm", pvecm = "{{bin}}/pvecm" }
                # Some tests start a guest past the agent, and the others install the hook themselves.
                member { proxmox.install-hook = no }

                """);
        }
        File.WriteAllText(Path.Combine(Home, "start"), Start);
        foreach (var vm in SiteFiles.Vms) File.WriteAllText(Node(Hosts[0]).ConfigurationOf(IdOf(vm), Hosts[0]), Configuration(vm));
        return site with { AgentCommand = $"bash {Home}/start {Home}/{{host}} {Agent} {{etc}}/actorha.conf" };
    }

    /// <summary>The site's VMs are those that run already; how much memory they take Proxmox knows.</summary>
    protected override async Task BeforeConfigurationAsync()
    {
        var lab = new LabClient(Paths.Dir);
        async Task<bool> AllRunAsync()
        {
            var processes = (await lab.StatusAsync())[Hosts[0]].Processes;
            return SiteFiles.Vms.All(vm => processes.Any(p => p.Role == $"vm:{vm}"));
        }
        await Lab.Demo.RunningSite.AwaitConditionAsync("the node to have started its VMs", AllRunAsync, BootTimeout);
        var text = await File.ReadAllTextAsync(Paths.ClusterConf);
        foreach (var memory in (string[])["96M", "160M"]) text = text.Replace($"memory = {memory}, ", "", StringComparison.Ordinal);
        var vms = string.Concat(SiteFiles.Vms.Select(vm => $"  {vm} {{ driver = proxmox, definition = {IdOf(vm)} }}\n"));
        await File.WriteAllTextAsync(Paths.ClusterConf, $$"""
            {{text}}
            cluster.hosts { applejack { memory = 1G }, rainbowdash { memory = 400M } }
            cluster.policies.power-on-after-fence = on
            cluster.vms {
            {{vms}}}
            {{MoreKeys}}

            """);
    }

    /// <summary>A host as a node of Proxmox's cluster.</summary>
    public virtual StandInNode Node(string host) => new(host, Hosts, Path.Combine(Home, "store"), Mount, "/run/qemu-server")
    {
        HasWitness = HasQDevice,
        LoadMs = LoadMs,
        Snippets = Path.Combine(Home, host),
    };

    /// <summary>
    /// A shared disk, of which Proxmox does not know. The small guest writes to the BIOS's first disk, which without a boot index is the
    /// empty one that the stand-in adds.
    /// </summary>
    protected virtual string[] DiskArguments(string vm) =>
    [
        "-drive", $"file={Paths.Shared}/{vm}.img,id=shared,format=raw,if=none,cache=none,file.locking=off",
        "-device", "virtio-blk-pci,drive=shared,bootindex=100",
    ];

    private string Configuration(string vm) =>
        $"""
        name: {vm}
        memory: {(vm == "tickets" ? 160 : 96)}
        onboot: 1
        smbios1: uuid=5ab0c2e4-1111-4222-8333-444455556{IdOf(vm)}
        args: {string.Join(' ', Arguments(vm))}
        {MoreSettings}
        """;

    /// <summary>The guest of <c>hocon/lab.conf</c>.</summary>
    private IEnumerable<string> Arguments(string vm) =>
    [
        "-no-reboot", "-kernel", $"{Paths.Shared}/kernel", "-initrd", $"{Paths.Shared}/initrd.gz",
        "-append", $"'console=ttyS0 quiet panic=-1 nokaslr cryptomgr.notests ah.vm={vm} ah.host={{node}} ah.epoch={{epoch}}'",
        "-chardev", $"socket,id=serial0,path={Paths.Serial}/{vm}.sock,server=off", "-serial", "chardev:serial0",
        .. DiskArguments(vm),
    ];
}
