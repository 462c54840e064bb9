using ActorHa.Lab;

namespace ActorHa.Site.Tests;

/// <summary>A site in observe mode whose VMs were there before ActorHa, and start with applejack.</summary>
public interface IObservedSite
{
    /// <summary>The hypervisor's files about the VMs, with their texts.</summary>
    SortedDictionary<string, string> Files();

    /// <summary>Whether that host's hypervisor would start the VM at its next boot.</summary>
    bool StartsWith(string vm, string host);
}

/// <summary>Domains of libvirt with autostart.</summary>
public sealed class ObservedLibvirtSite : SiteUnderTest, IObservedSite
{
    public const string Programs = "libvirtd virsh";

    private static readonly string[] Hosts = ["applejack", "rainbowdash"];

    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override string? Missing => Needs.Missing(Programs);

    public SortedDictionary<string, string> Files() => new(Hosts
        .Select(DomainsOf).Where(Directory.Exists)
        .SelectMany(folder => Directory.GetFiles(folder, "*.xml", SearchOption.AllDirectories))
        // The links in autostart lead to the host's own /etc.
        .ToDictionary(file => file, file => new FileInfo(file).LinkTarget ?? File.ReadAllText(file)));

    public bool StartsWith(string vm, string host) =>
        File.Exists(Path.Combine(DomainsOf(host), $"{vm}.xml"))
        && new FileInfo(Path.Combine(DomainsOf(host), "autostart", $"{vm}.xml")).LinkTarget is not null;

    protected override SiteDescription Describe(SiteDescription site) => site with { Driver = "libvirt" };

    protected override async Task BeforeConfigurationAsync()
    {
        var lab = new LabClient(Paths.Dir);
        Task TypeAsync(string command) => lab.AskAsync("inside", Hosts[0], "bash", "-c", command);
        await TypeAsync("until virsh domcapabilities >/dev/null; do sleep 0.2; done");
        await File.AppendAllTextAsync(Paths.ClusterConf, "\ncluster.observe-first = yes\n");
        foreach (var vm in SiteFiles.Vms)
        {
            var domain = LibvirtFiles.Domain(Paths).Replace("{vm}", vm)
                .Replace("<memory ", $"<name>{vm}</name><uuid>{Guid.NewGuid()}</uuid><memory ");
            await File.AppendAllTextAsync(Paths.ClusterConf, $"cluster.vms.{vm}.definition = \"\"\"{domain}\"\"\"\n");
            var file = Path.Combine(Paths.Dir, $"{vm}.xml");
            await File.WriteAllTextAsync(file, domain.Replace("{host}", Hosts[0]).Replace("{epoch}", "0").Trim());
            await TypeAsync($"virsh define {file} && virsh autostart {vm} && virsh start {vm}");
        }
    }

    private string DomainsOf(string host) => Path.Combine(Paths.Disk(host), "libvirt/etc/qemu");
}

/// <summary>VMs of Proxmox VE with <c>onboot: 1</c>.</summary>
public sealed class ObservedProxmoxSite : ProxmoxSite, IObservedSite
{
    /// <summary>The list of VMs that Proxmox's own HA manages.</summary>
    public string HaResources => Path.Combine(Home, "store", "tree", "ha", "resources.cfg");

    public SortedDictionary<string, string> Files() => new(SiteFiles.Vms.ToDictionary(vm => $"{NodeOf(vm)}/{vm}", ConfigurationOf));

    public bool StartsWith(string vm, string host) => NodeOf(vm) == host && ConfigurationOf(vm).Contains("onboot: 1");

    protected override async Task BeforeConfigurationAsync()
    {
        await base.BeforeConfigurationAsync();
        await File.AppendAllTextAsync(Paths.ClusterConf, "\ncluster.observe-first = yes\n");
    }
}
