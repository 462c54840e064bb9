using System.Text.RegularExpressions;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

[Trait("Length", "Long")]
[Trait("Part", "tutorials")]
public sealed class ProxmoxTutorialTests(ITestOutputHelper output) : RecoveryProcedure(output, ProxmoxServers.Page)
{
    private protected override ReferenceSite Reference => Servers;

    private ProxmoxServers Servers => new(Machines);

    [PackageFact]
    public async Task Each_command_prints_what_the_page_shows()
    {
        await BuildAsync();
        await FailOverAsync();
        await MoveLiveAsync();
        await MailFromTheWitnessAsync();
        await RenameAsync();
        await RecoverAndMakeWholeAsync("qm start 101");

        var refusedCalls = Servers.Node("pve1").Refused;
        Assert.Empty(File.Exists(refusedCalls) ? await File.ReadAllLinesAsync(refusedCalls) : []);
    }

    protected override async Task SwitchWitnessAsync(bool isOn)
    {
        await base.SwitchWitnessAsync(isOn);
        Servers.SetQDevice(isOn);
    }

    /// <summary>The picture of the dashboard is docs/dashboard.png.</summary>
    private async Task FailOverAsync()
    {
        await Lab.FreezeAsync("pve1");
        await Site.AwaitAsync("the failover", async () => (await Lab.StatusAsync())["pve2"].Process("vm:mail") is not null, Generous);
        await AwaitAllWellAsync();
        var taskLog = await Console.ShellAsync("pve2", "find /run/actorha* -name 101.start -exec cat {} +");
        Assert.Contains("Started by ActorHa: failover, pve1 was proven off", taskLog);
        await WithDashboardAsync("pve2", (browser, page) => browser.CheckAsync(page, "tutorial"));
    }

    /// <summary>proxmox-mail-forward takes the subject and the first text part (proxmox-notify, new_forwarded_mail).</summary>
    private async Task MailFromTheWitnessAsync()
    {
        await TypeAsync("witness", "actorha notify test", _ => null);
        const string Mail = @"Subject: \[office\] test: (?:.+\n)+Content-Type: text/plain.*\n(?:.*\n){1,9}Reported by witness";
        await Site.AwaitAsync("the mail", async () => Regex.IsMatch(await Machines.MailAsync(), Mail), Generous);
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
        Assert.Contains("lists", await TypeAsync("witness", "actorha vm start docs", _ => null));

        async Task<bool> IsListedAsync() => (await Console.TryAsync("witness", "vm list")).Text.Contains("lists (docs)");
    }
}
