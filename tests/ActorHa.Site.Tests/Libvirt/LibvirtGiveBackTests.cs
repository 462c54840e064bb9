using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>What people see in libvirt from <c>protect</c> to <c>unprotect</c>.</summary>
[Trait("Length", "Long")]
public sealed class LibvirtGiveBackTests(ObservedLibvirtSite site, ITestOutputHelper output) : SiteTests<ObservedLibvirtSite>(site, output)
{
    private const string Here = "applejack", There = "rainbowdash", Old = "NW_Old", Win = "NW_Win10";

    [SiteFact(ObservedLibvirtSite.Programs)]
    public async Task Domains_stay_visible_under_their_names_can_be_edited_and_come_back_without_their_first_host()
    {
        await AddDomainsAsync();
        await UntilAsync("protection", async () => IsAccepted(await ActorhaAsync("protect --yes || true")));
        await ActorhaAsync("hook status");
        await UntilAsync("the cluster's definition", async () => (await OnAsync(Here, $"virsh dumpxml {Old} || true")).Contains("actorha"));
        await OnAsync(Here, $"virsh setmaxmem {Old} 48M --config");
        await UntilAsync("the edit to be followed", async () => (await ActorhaAsync("config show")).Contains(">49152</memory>"));

        await Lab.PowerOffAsync(Here);
        await UntilAsync("it to keep its name", async () => (await ListAsync(There, "--persistent")).Contains(Win));
        await UntilAsync("it to be active", async () => (await Running.StatusAsync(There))!.Vms.Any(
            vm => vm is { Name: "nw-win10", Host: There, State: VmState.Active }));
        var pid = await OnAsync(There, $"cat /run/libvirt/qemu/{Win}.pid");
        await ReleaseAsync("nw-win10");
        await UntilAsync("it to be given back", async () => (await ListAsync(There, "--autostart")).Contains(Win));

        await UntilAsync("the way back", async () => IsAccepted(await ActorhaAsync("unprotect --yes || true")));
        string[] all = [.. SiteFiles.Vms.Append(Old).Append(Win).Order()];
        await UntilAsync("all to be defined", async () => (await ListAsync(There, "--all --autostart")).SequenceEqual(all));
        Assert.Contains(">49152</memory>", await OnAsync(There, $"virsh dumpxml {Old}"));
        await Lab.PowerOnAsync(Here);
        await UntilAsync("the first host", async () => (await ActorhaAsync("unprotect --yes || true")).Contains("every host has given"));
        Assert.Empty(await ListAsync(Here, "--all"));
        Assert.Equal(pid, await OnAsync(There, $"cat /run/libvirt/qemu/{Win}.pid"));
        Site.IsUnfinished = false;
    }

    /// <summary>One that runs and one that does not, both with autostart.</summary>
    private async Task AddDomainsAsync()
    {
        var text = await File.ReadAllTextAsync(Site.Paths.ClusterConf);
        foreach (var (name, vm) in new[] { (Old, "nw-old"), (Win, "nw-win10") })
        {
            var xml = $"<domain type='qemu'><name>{name}</name><uuid>{Guid.NewGuid()}</uuid><memory unit='MiB'>16</memory>"
                + "<os><type arch='x86_64' machine='q35'>hvm</type></os></domain>";
            var domain = Path.Combine(Site.Paths.Dir, $"{vm}.xml");
            await File.WriteAllTextAsync(domain, xml);
            await OnAsync(Here, $"virsh define {domain} && virsh autostart {name}");
            text += $"\ncluster.vms.{vm} {{ driver = libvirt, priority = 1000, definition = \"{xml}\" }}\n";
        }
        await OnAsync(Here, $"virsh start {Win}");
        var file = Path.Combine(Site.Paths.Dir, "with-more.conf");
        await File.WriteAllTextAsync(file, text);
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
