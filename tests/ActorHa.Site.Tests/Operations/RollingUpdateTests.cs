using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary><c>actorha cluster update</c>, typed on applejack, which has all guests. The hosts really reboot, under systemd.</summary>
[Trait("Length", "Long")]
public sealed class RollingUpdateTests(ITestOutputHelper output) : InstalledSiteTests(output)
{
    [SiteFact("libvirtd")]
    public Task With_libvirt_no_guest_reboots_although_the_command_fails_and_the_update_is_interrupted() => UpdateAsync("libvirt");

    [SiteFact(ProxmoxSite.Programs)]
    public Task With_Proxmox_no_guest_reboots_although_the_command_fails_and_the_update_is_interrupted() => UpdateAsync("proxmox");

    private async Task UpdateAsync(string hypervisor)
    {
        await BootAsync(hypervisor);
        await ProtectAsync($$"""cluster.notify.log { by = command, command = ["/bin/sh", "-c", "cat >>{{Paths.Shared}}/notified"] }""");
        foreach (var host in Hosts) await SetCommandAsync(host);
        await Site.AwaitAsync("a plan", async () => (await Terminal.TryAsync("applejack", "cluster update --dry-run")).Code == 0, Generous);
        var before = (await Site.StatusAsync("witness"))!.Index;
        // The shared folder outlives a lab.
        foreach (var file in (string[])["notified", "repository", "updated"]) File.Delete(Path.Combine(Paths.Shared, file));
        Assert.Contains("type this on applejack or rainbowdash", await Terminal.RefusedAsync("witness", "cluster update --yes"));

        Assert.Contains("rainbowdash was not rebooted", await Terminal.RefusedAsync("applejack", "cluster update --yes"));
        Assert.Equal([1, 1], await BootsAsync());

        await File.WriteAllTextAsync(Path.Combine(Paths.Shared, "repository"), "");
        Assert.Equal(3, (await Terminal.TryAsync("applejack", "cluster update --yes", interruptAt: "moving mail")).Code);
        Assert.Contains("That is this machine", (await Terminal.TryAsync("applejack", "cluster update --yes")).Text);
        var progress = Path.Combine(Paths.Disk("applejack"), "actorha", "update.json");
        await Site.AwaitAsync("the update to finish by itself", () => Task.FromResult(!File.Exists(progress)), Generous);

        Assert.Equal([2, 2], await BootsAsync());
        Assert.Equal(["rainbowdash", "applejack"], await File.ReadAllLinesAsync(Path.Combine(Paths.Shared, "updated")));
        await AssertGuestsUndisturbedAsync(before);
        var notified = await Terminal.ShellAsync("witness", $"cat {Paths.Shared}/notified 2>/dev/null || true");
        Say($"notifications: {notified}");
        Assert.DoesNotMatch("""alarm","name":"(no-tolerance|nothing-to-recover|etcd-silent|not-in-site|agent-silent)""", notified);
        await StandbyAndUndoAsync(hypervisor);
    }

    private async Task StandbyAndUndoAsync(string hypervisor)
    {
        Assert.EndsWith("applejack is empty", await Terminal.RunAsync("witness", "standby on applejack --wait"));
        Assert.Equal(4, (await Terminal.TryAsync("witness", "standby on rainbowdash --wait")).Code);
        Assert.Contains("Move of mail", await Terminal.RunAsync("witness", "history --fold"));
        var qm = $"{Paths.Dir}/proxmox/rainbowdash/qm set {ProxmoxSite.IdOf("mail")} --onboot 1";
        await Terminal.ShellAsync("rainbowdash", hypervisor == "libvirt" ? "virsh undefine mail" : qm);
        await Site.AwaitAsync("the history to say that this was undone", IsRecordedAsync, Generous);

        async Task<bool> IsRecordedAsync() =>
            (await Site.GetAsync<HistoryDto>("rainbowdash", $"{ApiContract.History}?vm=mail"))!.Entries.Any(e => e.Command == "undo");
    }

    private async Task SetCommandAsync(string host)
    {
        var script = $"cd {Paths.Shared}; host={host}; test -e repository && echo ${{host}} >>updated";
        await Terminal.ShellAsync(host, $"""echo 'member.update-command = ["/bin/sh", "-c", "{script}"]' >>/etc/actorha/actorha.conf""");
        await Terminal.ExecuteAsync(host, "systemctl restart actorha-agent");
    }

    private async Task<List<long>> BootsAsync() =>
        [.. (await Site.StatusAsync("witness"))!.Members.Where(member => member.Role == "host").Select(host => host.Incarnation)];
}
