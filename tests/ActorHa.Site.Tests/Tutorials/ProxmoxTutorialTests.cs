using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using ActorHa.Dashboard.Tests;
using ActorHa.Lab;
using ActorHa.Ports.Api;
using ActorHa.ProxmoxStandIn;
using Microsoft.Playwright;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>The stand-in is where Proxmox VE has its programs and files, so the package runs with its default settings.</summary>
[Trait("Length", "Long")]
public sealed class ProxmoxTutorialTests(ITestOutputHelper output) : RecoveryProcedure(output, "tutorial-proxmox.md")
{
    private const string Mailbox = "/var/tmp/forwarded";

    protected override string StorageMount => "/mnt/pve/nas";

    private static string DotNet => Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));

    private static string StandIn => typeof(StandInNode).Assembly.Location;

    [PackageFact]
    public async Task Each_command_prints_what_the_page_shows()
    {
        await CopyProgramsAsync();
        foreach (var host in Hosts) Node(host).Install($"{Shared}/{host}");
        await File.WriteAllTextAsync(
            $"{Shared}/store/tree/storage.cfg",
            $"dir: local\n\tpath /var/lib/vz\n\tcontent iso\n\ndir: nas\n\tpath {StorageMount}\n\tshared 1\n\tcontent images\n");
        await CreateVmAsync("pve1", "101", "mail");
        await CreateVmAsync("pve2", "102", "wiki");
        await Task.WhenAll(Hosts.Select(InstallPostfixAsync));
        foreach (var host in Hosts) await StartNodeAsync(host);

        await FollowAsync();
        var taskLog = await Console.ShellAsync("pve2", "find /run/actorha* -name 101.start -exec cat {} +");
        Assert.Contains("Started by ActorHa: failover, pve1 was proven off", taskLog);
        await OpenDashboardAsync();
        await MoveLiveAsync();
        await MailFromTheWitnessAsync();
        await RenameAsync();
        await RecoverAndMakeWholeAsync("qm start 101");

        var refusedCalls = Node("pve1").Refused;
        Assert.Empty(File.Exists(refusedCalls) ? await File.ReadAllLinesAsync(refusedCalls) : []);
    }

    /// <summary>The QDevice lives and dies with the witness.</summary>
    protected override async Task SwitchWitnessAsync(bool isOn)
    {
        await base.SwitchWitnessAsync(isOn);
        if (isOn) File.Delete(Node("pve1").QDeviceDead);
        else await File.WriteAllTextAsync(Node("pve1").QDeviceDead, "");
    }

    /// <summary>The picture of this page is docs/dashboard.png.</summary>
    private async Task OpenDashboardAsync()
    {
        await Site.AwaitAsync("pve1 to be back", async () => (await Site.StatusAsync("pve1"))?.IsHealthy() == true, Generous);
        await WithDashboardAsync("pve2", async (browser, page) =>
        {
            await Assertions.Expect(page.Locator(".answer")).ToContainTextAsync("After a crash or a hang, yes");
            await Assertions.Expect(page.Locator("#problems h2")).ToHaveCountAsync(0);
            await browser.CheckAsync(page, "tutorial");
        });
    }

    /// <summary>Proxmox VE has Postfix, and pipes root's mail into proxmox-mail-forward by /root/.forward.</summary>
    private Task<string> InstallPostfixAsync(string host) => Console.ShellAsync(host, $"""
        echo 'postfix postfix/main_mailer_type select Local only' | debconf-set-selections
        DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends postfix >/dev/null 2>&1
        install -m 666 /dev/null {Mailbox}
        echo '"|cat >>{Mailbox}"' >/root/.forward
        systemctl restart postfix
        """);

    /// <summary>proxmox-mail-forward takes the subject and the first text part (proxmox-notify, new_forwarded_mail).</summary>
    private async Task MailFromTheWitnessAsync()
    {
        // The member that has run for the longest time sends for all.
        foreach (var host in Hosts) await TypeAsync(host, "systemctl restart actorha-agent; actorha vm list", _ => null);
        await TypeAsync("pve1", "actorha maintenance on", _ => null);
        const string Mail = @"Subject: \[office\] ALARM: maintenance(?:.+\n)+Content-Type: text/plain.*\n(?:.*\n){1,9}Reported by witness";
        await Site.AwaitAsync("the mail", async () => Regex.IsMatch(await Console.ShellAsync("pve1", $"cat {Mailbox}"), Mail), Generous);
        await TypeAsync("pve1", "actorha maintenance off", _ => null);
    }

    private async Task MoveLiveAsync()
    {
        foreach (var host in Hosts)
        {
            var move = TypeAsync("pve1", $"actorha vm move mail {host} --live", _ => null);
            while (!move.IsCompleted)
            {
                Assert.All((await Site.StatusAsync("pve1"))?.Vms ?? [], vm => Assert.Null(vm.IfHostFails));
                var list = await Site.GetAsync<GuestListDto>("pve1", ApiContract.Guests);
                Assert.All(list?.Guests ?? [], guest => Assert.Equal(GuestProtection.Protected, guest.Protection));
                await Task.Delay(100);
            }
            await move;
        }
        // Proxmox VE resumes the guest on its target a moment after the move.
        await Site.AwaitAsync(
            "mail to be resumed", async () => (await Site.StatusAsync("pve1"))?.Vms.All(vm => !vm.Paused) == true, Generous);
        await AssertViewsAgreeAsync("pve1", GuestProtection.Protected);
    }

    private async Task RenameAsync()
    {
        await Console.ShellAsync("pve2", "qm set 102 --name docs");
        await Site.AwaitAsync("the name", IsListedAsync, Generous);
        Assert.Contains("wiki", await TypeAsync("witness", "actorha vm start docs", _ => null));

        async Task<bool> IsListedAsync() => (await Console.TryAsync("witness", "vm list")).Text.Contains("wiki (docs)");
    }

    private StandInNode Node(string host) => new(host, Hosts, $"{Shared}/store", "/etc/pve", "/run/qemu-server");

    /// <summary>The hosts see only the lab's folder, and have no .NET runtime for the stand-in.</summary>
    private async Task CopyProgramsAsync()
    {
        const string copy = """mkdir "$1"; cp -a "$2/dotnet" "$2/host" "$2/shared" "${3%.dll}".* "$1" """;
        using var copying = Process.Start("sh", ["-ec", copy, "copy", $"{Shared}/programs", DotNet, StandIn]);
        await copying.WaitForExitAsync();
        Assert.Equal(0, copying.ExitCode);
    }

    private async Task CreateVmAsync(string host, string id, string name)
    {
        Directory.CreateDirectory($"{Shared}/storage/images/{id}");
        await File.WriteAllBytesAsync($"{Shared}/storage/images/{id}/vm-{id}-disk-0.raw", new byte[1 << 20]);
        await File.WriteAllTextAsync(Node(host).ConfigurationOf(id, host), $"""
            name: {name}
            memory: 256
            onboot: 1
            smbios1: uuid=5ab0c2e4-1111-4222-8333-444455556{id}
            virtio0: nas:{id}/vm-{id}-disk-0.raw

            """);
    }

    private async Task StartNodeAsync(string host)
    {
        await Console.ShellAsync(host, $"""
            cd {Shared}/{host}
            sed -i "s|^exec '[^']*' '{StandIn}'|exec {Shared}/programs/dotnet {Shared}/programs/{Path.GetFileName(StandIn)}|" *
            cp qm kvm pvecm pvesm pvesr ha-manager corosync-cmapctl corosync-quorumtool /usr/sbin
            mkdir -p /etc/pve /var/lib/vz
            cat >/etc/systemd/system/pve-cluster.service <<END
            [Service]
            ExecStart={Shared}/{host}/node
            KillMode=process
            [Install]
            WantedBy=multi-user.target
            END
            systemctl enable --quiet --now pve-cluster
            """);
        await Site.AwaitAsync($"the VM of {host} to run", RunsAsync, Generous);

        async Task<bool> RunsAsync() => await Console.ShellAsync(host, "find /run -path '/run/qemu-server/*.pid'") != "";
    }
}
