using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A site in observe mode whose domains have names that no VM can have.</summary>
public sealed class NamedDomainsSite : SiteUnderTest
{
    public const string Stopped = "NW_Old";

    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override string? Missing => Needs.Missing(ObservedLibvirtSite.Programs);

    public static string DomainOf(string vm) => $"NW_{vm}";

    protected override SiteDescription Describe(SiteDescription site) => site with { Driver = "libvirt" };

    protected override async Task BeforeConfigurationAsync()
    {
        var lab = new LabClient(Paths.Dir);
        await lab.AskAsync("inside", "applejack", "bash", "-c", "until virsh domcapabilities >/dev/null; do sleep 0.2; done");
        await File.AppendAllTextAsync(Paths.ClusterConf, "\ncluster.observe-first = yes\n");
        foreach (var vm in SiteFiles.Vms)
        {
            var name = DomainOf(vm);
            var domain = LibvirtFiles.Domain(Paths).Replace("{vm}", vm)
                .Replace("<memory ", $"<name>{name}</name><uuid>{Guid.NewGuid()}</uuid><memory ");
            await File.AppendAllTextAsync(Paths.ClusterConf, $"cluster.vms.{vm}.definition = \"\"\"{domain}\"\"\"\n");
            var file = Path.Combine(Paths.Dir, $"{vm}.xml");
            await File.WriteAllTextAsync(file, domain.Replace("{host}", "applejack").Replace("{epoch}", "0").Trim());
            await lab.AskAsync("inside", "applejack", "bash", "-c", $"virsh define {file} && virsh autostart {name} && virsh start {name}");
        }
    }
}

/// <summary>What people see in libvirt from <c>protect</c> to <c>unprotect</c>.</summary>
[Trait("Length", "Long")]
public sealed class LibvirtGiveBackTests(NamedDomainsSite site, ITestOutputHelper output) : SiteTests<NamedDomainsSite>(site, output)
{
    private const string Here = "applejack", There = "rainbowdash", Old = NamedDomainsSite.Stopped;

    [SiteFact(ObservedLibvirtSite.Programs)]
    public async Task Domains_stay_visible_under_their_names_can_be_edited_and_come_back_without_their_first_host()
    {
        await AddStoppedAsync();
        await UntilAsync("protection", async () => (await ActorhaAsync("protect --yes || true")).Contains("accepted"));
        await ActorhaAsync("hook status");
        await UntilAsync("the cluster's definition", async () => (await OnAsync(Here, $"virsh dumpxml {Old} || true")).Contains("actorha"));
        await OnAsync(Here, $"virsh setmaxmem {Old} 48M --config");
        await UntilAsync("the edit to be followed", async () => (await ActorhaAsync("config show")).Contains(">49152</memory>"));

        await Lab.PowerOffAsync(Here);
        var mail = NamedDomainsSite.DomainOf("mail");
        await UntilAsync("mail to keep its name", async () => (await ListAsync(There, "--persistent")).Contains(mail));
        await UntilAsync("mail to be active", async () => (await Running.StatusAsync(There))!.Vms.Any(
            vm => vm is { Name: "mail", Host: There, State: VmState.Active }));
        var pid = await OnAsync(There, $"cat /run/libvirt/qemu/{mail}.pid");
        await ReleaseAsync("mail");
        await UntilAsync("mail to be given back", async () => (await ListAsync(There, "--autostart")).Contains(mail));

        await UntilAsync("the way back", async () => (await ActorhaAsync("unprotect --yes || true")).Contains("accepted"));
        string[] all = [.. SiteFiles.Vms.Select(NamedDomainsSite.DomainOf).Append(Old).Order()];
        await UntilAsync("all to be defined", async () => (await ListAsync(There, "--all --autostart")).SequenceEqual(all));
        Assert.Contains(">49152</memory>", await OnAsync(There, $"virsh dumpxml {Old}"));
        await Lab.PowerOnAsync(Here);
        await UntilAsync("the first host", async () => (await ActorhaAsync("unprotect --yes || true")).Contains("every host has given"));
        Assert.Empty(await ListAsync(Here, "--all"));
        Assert.Equal(pid, await OnAsync(There, $"cat /run/libvirt/qemu/{mail}.pid"));
    }

    private async Task AddStoppedAsync()
    {
        var xml = $"<domain type='qemu'><name>{Old}</name><uuid>{Guid.NewGuid()}</uuid><memory unit='MiB'>32</memory>"
            + "<os><type arch='x86_64' machine='q35'>hvm</type></os></domain>";
        var (domain, file) = (Path.Combine(Site.Paths.Dir, "old.xml"), Path.Combine(Site.Paths.Dir, "with-old.conf"));
        await File.WriteAllTextAsync(domain, xml);
        await OnAsync(Here, $"virsh define {domain} && virsh autostart {Old}");
        var text = await File.ReadAllTextAsync(Site.Paths.ClusterConf);
        await File.WriteAllTextAsync(file, $"{text}\ncluster.vms.nw-old {{ driver = libvirt, definition = \"{xml}\" }}\n");
        await ActorhaAsync($"config apply --yes {file}");
    }

    private Task ReleaseAsync(string vm) => UntilAsync("the release", async () =>
    {
        var text = Configuration.ConfigEdits.RemoveVms(await ActorhaAsync("config show"), [vm]);
        var command = new ApplyConfigCommand(text, (await Running.StatusAsync(There))!.ConfigNumber, "test") { Release = [vm] };
        var result = await Running.PostAsync(There, ApiContract.ConfigApply, command);
        Say(result.Because);
        return result.Accepted;
    });

    private async Task<string[]> ListAsync(string host, string options) =>
        [.. (await OnAsync(host, $"virsh list --name {options}")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Order()];

    private Task<string> ActorhaAsync(string command) => OnAsync(There, $"dotnet {Needs.Artifacts}/actorha.dll --timeout 60s {command}");

    private async Task<string> OnAsync(string host, string command)
    {
        var said = (await Lab.AskAsync("inside", host, "bash", "-c", $"exec 2>&1; {command}")).Text;
        Say($"{host}: {command}\n{said[..Math.Min(said.Length, 500)]}");
        return said;
    }
}
