using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A domain that is created after the cluster is named, protected, failed over and released.</summary>
[Trait("Length", "Long")]
public sealed class LibvirtNewGuestTests(LibvirtHookedSite site, ITestOutputHelper output) : LibvirtHookedTests(site, output)
{
    [SiteFact("libvirtd")]
    public async Task New_domains_are_named_protected_by_command_and_by_policy_and_released_while_the_first_host_is_dead()
    {
        await HookAsync();
        foreach (var vm in new[] { "lists", "tickets" }) await ActorhaAsync("witness", $"vm stop {vm}");
        var process = await CreateAsync(Here, "Wiki");
        await UntilAsync("Wiki to be listed", async () => (await ActorhaAsync("witness", "vm list")).Contains("Wiki"));
        Assert.Contains("wiki (Wiki in libvirt) is protected", await ActorhaAsync("witness", "vm add --all --yes"));
        Assert.Equal(process, await ProcessAsync(Here, "Wiki"));
        await UntilAsync("the journal to know the domain's name", async () =>
            (await ActorhaAsync("witness", "history --vm wiki --json")).Contains("vmoriginfound", StringComparison.OrdinalIgnoreCase));

        await Lab.PowerOffAsync(Here);
        await IsActiveAsync("wiki");
        process = await ProcessAsync(There, "Wiki");
        var config = await ActorhaAsync(There, "config show");
        await Site.ConfigureAsync($"{config}\ncluster.policies.new-guests = protect\n");
        await CreateAsync(There, "build");
        await IsActiveAsync("build");

        await ActorhaAsync("witness", "vm release wiki build");
        await UntilAsync(
            "both to be ignored", async () => (await Running.StatusAsync(There))!.Members.Single(m => m.Name == There).Unmanaged
            is [{ Ignored: true, Running: true }, { Ignored: true, Running: true }]);
        await UntilAsync("Wiki to be defined again", async () =>
            (await VirshAsync(There, "list --persistent --name")).Split('\n').Contains("Wiki"));
        await ActorhaAsync("witness", "vm add Wiki --yes");
        await IsActiveAsync("wiki");
        Assert.Equal(process, await ProcessAsync(There, "Wiki"));
        await RenewAsync();
    }

    private async Task<string> CreateAsync(string host, string name)
    {
        var file = Path.Combine(Site.Paths.Shared, $"{name}.xml");
        await File.WriteAllTextAsync(file, $"""
            <domain type='qemu'><name>{name}</name><memory unit='MiB'>16</memory><os><type arch='x86_64' machine='q35'>hvm</type></os>
              <devices><controller type='usb' model='none'/><memballoon model='none'/></devices></domain>
            """);
        await VirshAsync(host, $"define {file}");
        await VirshAsync(host, $"start {name}");
        return await ProcessAsync(host, name);
    }

    private async Task<string> ProcessAsync(string host, string name) =>
        (await Lab.AskAsync("inside", [host, "cat", $"/run/libvirt/qemu/{name}.pid"])).Text;

    private Task IsActiveAsync(string vm) => UntilAsync($"{vm} to be managed on {There}", async () =>
        await Site.VmAsync(vm) is { State: VmState.Active, Wanted: true, Host: There });
}
