using System.Text.RegularExpressions;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Lab;
using ActorHa.Lab.Demo;

namespace ActorHa.Site.Tests;

/// <summary>
/// A site that had its virtual machines before ActorHa: domains of libvirt that run on applejack, and the cluster.conf of an older cluster.
/// Its configuration is made of them by the commands of docs/import.md, typed on that host.
/// </summary>
public sealed partial class ImportedSite : SiteUnderTest
{
    public const string Programs = "libvirtd virsh";

    private const string Host = "applejack";

    private const string ClusterConf = """
        <?xml version="1.0"?>
        <!-- changed by hand: raise config_version -->
        <cluster name="ppnrw" config_version="17">
          <cman two_node="1" expected_votes="1"/>
          <clusternodes>
            <clusternode name="applejack" nodeid="1">
              <fence><method name="power"><device name="ims" port="1"/></method></fence>
            </clusternode>
            <clusternode name="rainbowdash" nodeid="2">
              <fence><method name="power"><device name="ims" port="2"/></method></fence>
            </clusternode>
          </clusternodes>
          <fencedevices>
            <fencedevice name="ims" agent="fence_intelmodular" ipaddr="192.168.41.2" login="snmpv3user" passwd="SNMPpass"
                         snmp_version="3" snmp_auth_prot="SHA" snmp_sec_level="authNoPriv"/>
          </fencedevices>
          <rm>
            <failoverdomains>
              <failoverdomain name="both" ordered="1">
                <failoverdomainnode name="applejack" priority="1"/>
                <failoverdomainnode name="rainbowdash" priority="2"/>
              </failoverdomain>
              <failoverdomain name="home" restricted="1"><failoverdomainnode name="applejack"/></failoverdomain>
            </failoverdomains>
            <vm name="mail" domain="both"/>
            <vm name="lists" domain="both"/>
            <vm name="tickets" domain="both"/>
            <vm name="monitor" domain="home"/>
          </rm>
        </cluster>
        """;

    /// <summary>The domains' processes before the cluster knew of them.</summary>
    public IReadOnlyDictionary<string, int> Before { get; private set; } = new Dictionary<string, int>();

    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override string? Missing => Needs.Missing(Programs);

    private string Folder => Path.Combine(Paths.Dir, "people");

    protected override SiteDescription Describe(SiteDescription site) => site with { Driver = "libvirt" };

    protected override async Task BeforeConfigurationAsync()
    {
        var lab = new LabClient(Paths.Dir);
        if (Directory.Exists(Folder)) Directory.Delete(Folder, recursive: true);
        Directory.CreateDirectory(Folder);
        await HaveDomainsAsync(lab);
        var processes = (await lab.StatusAsync())[Host].Processes;
        Before = processes.Where(p => p.Role.StartsWith("vm:", StringComparison.Ordinal)).ToDictionary(p => p.Role[3..], p => p.Pid);
        Assert.Equal(SiteFiles.Vms.Order(), Before.Keys.Order());
        // As people have such files.
        await File.WriteAllTextAsync(Path.Combine(Folder, "cluster.conf"), ClusterConf.ReplaceLineEndings("\r\n"));

        await TypeAsync(lab, "for vm in mail lists tickets monitor; do virsh dumpxml --inactive $vm > $vm.xml; done");
        const string dumps = "mail.xml lists.xml tickets.xml monitor.xml";
        await TypeAsync(lab, $"actorha import libvirt {dumps} --cluster-conf cluster.conf --output site.conf --secrets secrets");
        var left = await TypeAsync(lab, "actorha config check site.conf || [ $? -eq 2 ]");
        // The memory of two hosts, the addresses of three members.
        Assert.Equal(5, FoundFillIn().Count(left));
        var file = Path.Combine(Folder, "site.conf");
        await File.WriteAllTextAsync(file, Fill(await File.ReadAllTextAsync(file)));
        var secret = Path.Combine(Folder, "secrets", "ims-password");
        foreach (var member in new SiteDescription().Members)
            File.Copy(secret, Path.Combine(Paths.Etc(member.Name), "ims.password"), overwrite: true);
        await TypeAsync(lab, "actorha config check site.conf");

        var running = new RunningSite(lab, Paths);
        async Task<bool> IsQuorateAsync() => (await running.StatusAsync(Host))?.Quorate == true;
        await running.AwaitAsync("the agents to be quorate", IsQuorateAsync, TimeSpan.FromSeconds(60));
        await TypeAsync(lab, "actorha config apply site.conf --yes");
    }

    /// <summary>What only a person knows: room for two of the four on the other host, and the members' addresses.</summary>
    private static string Fill(string text)
    {
        foreach (var memory in (string[])["1G", "400M"]) text = MemoryToFillIn().Replace(text, $"memory = {memory}", 1);
        foreach (var member in new SiteDescription().Members)
            text = text.Replace($"FILL_IN_{member.Name.ToUpperInvariant()}_ADDRESS", $"{member.Address}", StringComparison.Ordinal);
        return text;
    }

    /// <summary>
    /// Makes the lab's guests domains that libvirt keeps. They tell the referee their host, which libvirt does not fill in: so they run
    /// with their host's name, and are kept with a place for it.
    /// </summary>
    private async Task HaveDomainsAsync(LabClient lab)
    {
        var vms = ClusterConfigReader.Parse(await File.ReadAllTextAsync(Paths.ClusterConf)).Whole().Vms;
        // libvirt looks at its QEMU for the first time, which takes seconds.
        await TypeAsync(lab, "until virsh domcapabilities >/dev/null; do sleep 0.2; done");
        foreach (var vm in SiteFiles.Vms)
        {
            var kept = vms[new VmName(vm)].Definition.Replace("{vm}", vm, StringComparison.Ordinal)
                .Replace("<memory ", $"<name>{vm}</name><uuid>{Guid.NewGuid()}</uuid><memory ", StringComparison.Ordinal);
            var runs = kept.Replace("{host}", Host, StringComparison.Ordinal).Replace("{epoch}", "0", StringComparison.Ordinal);
            await File.WriteAllTextAsync(Path.Combine(Folder, $"{vm}.runs"), runs.Trim());
            await File.WriteAllTextAsync(Path.Combine(Folder, $"{vm}.kept"), kept.Trim());
            await TypeAsync(lab, $"virsh define {vm}.kept && virsh create {vm}.runs");
        }
    }

    /// <summary>A command at the console of the host that has the domains; what it said.</summary>
    private async Task<string> TypeAsync(LabClient lab, string command)
    {
        Progress.Add($"# {command}");
        var script = $$"""
            cd '{{Folder}}' || exit
            actorha() { dotnet '{{Needs.Artifacts}}/actorha.dll' "$@"; }
            typed() { {{command}}; }
            said=$(typed 2>&1) || { printf '%s\n' "$said" >&2; exit 1; }
            printf '%s\n' "$said"
            """;
        var said = (await lab.AskAsync("inside", Host, "bash", "-c", script)).Text;
        Progress.Add(said);
        return said;
    }

    [GeneratedRegex("memory = FILL_IN")]
    private static partial Regex MemoryToFillIn();

    [GeneratedRegex("found \"?FILL_IN")]
    private static partial Regex FoundFillIn();
}
