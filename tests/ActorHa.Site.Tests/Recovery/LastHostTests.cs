using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>The witness and applejack are lost, and rainbowdash goes on alone (docs/recover.md).</summary>
[Trait("Length", "Long")]
public sealed class LastHostTests(ITestOutputHelper output) : InstalledSiteTests(output)
{
    private const string Last = "rainbowdash";
    private static readonly IReadOnlyList<string> Lost = ["witness", "applejack"];

    [SiteFact("libvirtd script")]
    public Task With_libvirt_one_command_brings_the_guests_back_and_returning_members_stay_out() => RecoverAsync("libvirt");

    [SiteFact(ProxmoxSite.Programs + " script")]
    public Task With_Proxmox_one_command_brings_the_guests_back_and_returning_members_stay_out() => RecoverAsync("proxmox");

    [SiteFact(ProxmoxSite.Programs + " script")]
    public async Task Proxmox_gets_its_quorum_back_also_when_all_guests_already_run_on_the_last_host()
    {
        await BootAsync("proxmox");
        await ProtectAsync();
        var guests = await GuestProcessesAsync("applejack");
        await PowerOffAsync("witness", "rainbowdash");
        await StatusAsync("applejack", "the advice", status => status.RecoveryAdvice is not null);
        await Site.AwaitAsync("Proxmox to lose its quorum", async () => !await HasProxmoxQuorumAsync("applejack"), Generous);

        var (code, text) = await Terminal.AnswerAsync("applejack", "cluster recover", "rainbowdash witness");
        Assert.True(code == 0, text);
        Assert.True(await HasProxmoxQuorumAsync("applejack"));
        Assert.Equal(guests, await GuestProcessesAsync("applejack"));
    }

    private async Task RecoverAsync(string hypervisor)
    {
        await BootAsync(hypervisor);
        await ProtectAsync();
        Assert.Contains("has a majority", await Terminal.RefusedAsync(Last, "cluster recover"));
        await PowerOffAsync(Lost);
        await ReturnBeforeTheSwitchAsync();

        // After a boot without a majority, the agent knows no configuration and etcd serves no client.
        await PowerOffAsync([.. Lost, Last]);
        await PowerOnAsync(Last);
        await StatusAsync(Last, "the advice", status => status.RecoveryAdvice is not null);
        foreach (var command in (string[])["status", "doctor"])
            Assert.Contains("actorha cluster recover", (await Terminal.TryAsync(Last, command)).Text.ReplaceLineEndings(" "));
        Assert.Equal(2, (await Terminal.AnswerAsync(Last, "cluster recover", "yes")).Code);

        var (code, text) =
            await Terminal.AnswerAsync(Last, "cluster recover", "applejack witness", "is recovered on", () => PowerOnAsync(Lost));
        Assert.True(code == 0, text);
        var guests = await GuestProcessesAsync(Last);
        Assert.Equal(SiteFiles.Vms.Count, guests.Length);

        await ReturnAsync(["witness"], ["applejack"]);
        await ReturnAsync(["applejack"], ["witness"]);
        await ReturnAsync(Lost);
        await MakeWholeAsync();
        Assert.Equal(guests, await GuestProcessesAsync(Last));
        Assert.Contains("ends observe mode", await Terminal.RunAsync(Last, "history --kind ProtectionBegan"));

        await PowerOffAsync(Last);
        await StatusAsync("applejack", "a failover", status => status.Vms.All(vm => vm is { State: VmState.Active, Host: "applejack" }));
        await AssertOneWriterAsync();
    }

    /// <summary>The command notices the returning members, changes nothing, and the cluster goes on as it was.</summary>
    private async Task ReturnBeforeTheSwitchAsync()
    {
        await StatusAsync(Last, "the advice", status => status.RecoveryAdvice is not null);
        var (code, text) = await Terminal.AnswerAsync(Last, "cluster recover", "applejack witness", "Preparing", () => PowerOnAsync(Lost));
        Assert.True(code == 1, text);
        await Site.AwaitReadyAsync(Say, Generous);
        Assert.Equal(1, (await Site.StatusAsync(Last))!.Lineage);
    }

    /// <summary>Each group is switched on when the one before it has heard of the recovery. All have forgotten earlier returns.</summary>
    private async Task ReturnAsync(params IReadOnlyList<IReadOnlyList<string>> groups)
    {
        await PowerOffAsync(Lost);
        foreach (var member in Lost) File.Delete(Path.Combine(Paths.Disk(member), "actorha", "seen-head"));
        foreach (var group in groups)
        {
            await PowerOnAsync(group);
            foreach (var member in group) await StatusAsync(member, "to hear of the recovery", HasHeardOfRecovery);
        }

        Assert.Empty(await GuestProcessesAsync("applejack"));

        static bool HasHeardOfRecovery(StatusDto status) =>
            status.Alarms.Any(alarm => alarm.Because.Contains("has recovered the cluster without", StringComparison.Ordinal));
    }

    private async Task MakeWholeAsync()
    {
        // The way of earlier versions still works. RecoveryProcedure follows the manual.
        foreach (var member in Lost) await Terminal.RunAsync(member, $"member remove {member} --yes");
        foreach (var member in Lost.Reverse())
            await JoinAsync(member, MemberConsole.Tokens(await Terminal.RunAsync(Last, $"member replace {member} --yes"))[0]);
        await Site.AwaitReadyAsync(Say, Generous);
    }
}
