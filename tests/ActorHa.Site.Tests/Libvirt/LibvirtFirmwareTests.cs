using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A UEFI guest whose variables are where libvirt puts them. The lab has no shared file system to move them to.</summary>
[Trait("Length", "Long")]
public sealed class LibvirtFirmwareTests(LibvirtHookedSite site, ITestOutputHelper output) : LibvirtHookedTests(site, output)
{
    private const string Why = "wiki_VARS.fd holds its UEFI variables in a local folder";

    [SiteFact("libvirtd")]
    public async Task A_guest_with_local_uefi_variables_stays_on_its_host_and_says_why()
    {
        await HookAsync();
        foreach (var vm in new[] { "lists", "tickets" }) await ActorhaAsync("witness", $"vm stop {vm}");
        var file = Path.Combine(Site.Paths.Shared, "wiki.xml");
        await File.WriteAllTextAsync(file, """
            <domain type='qemu'><name>wiki</name><memory unit='MiB'>16</memory><features><acpi/></features>
              <os><type arch='x86_64' machine='q35'>hvm</type><loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader>
                <nvram template='/usr/share/OVMF/OVMF_VARS_4M.fd'>/var/lib/libvirt/qemu/nvram/wiki_VARS.fd</nvram></os>
              <devices><controller type='usb' model='none'/><memballoon model='none'/></devices></domain>
            """);
        await VirshAsync(Here, $"define {file}");
        await VirshAsync(Here, "start wiki --paused");
        await UntilAsync("wiki to be listed", async () => (await ActorhaAsync("witness", "vm list")).Contains("wiki"));
        Assert.Contains(Why, await ActorhaAsync("witness", "vm add wiki --yes"));
        await UntilAsync("the alarm", async () => (await Running.StatusAsync("witness"))!.Alarms
            .Any(alarm => alarm.Name == "failover-would-fail" && alarm.Because.Contains(Why)));

        await Lab.PowerOffAsync(Here);
        await UntilAsync("mail to fail over", async () => await Site.VmAsync("mail") is { State: VmState.Active, Host: There });
        await UntilAsync("wiki to say why it waits", async () => (await Site.VmAsync("wiki"))?.Reason.Contains(Why) == true);
        Assert.DoesNotContain("wiki", await VirshAsync(There, "list --name"));
        await RenewAsync();
    }
}
