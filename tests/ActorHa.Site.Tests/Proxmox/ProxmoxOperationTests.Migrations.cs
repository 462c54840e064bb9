using ActorHa.Ports.Api;

namespace ActorHa.Site.Tests;

// Migrations by Proxmox VE: those that people begin, and "actorha vm move".
public sealed partial class ProxmoxOperationTests
{
    /// <summary>KiB/s at which a copy takes minutes.</summary>
    private const int Slow = 2;

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Medium")]
    public async Task Migrate_and_vm_move_are_live()
    {
        var boot = Site.BootOf("mail");
        await DoAsync(A, "api", Ann, "migrate", Mail, B, "--online");
        await RunsAsync("mail", B);
        await HistoryHasAsync($"mail was migrated live from {A} to {B}");
        await DoAsync(B, [.. ProxmoxHookedSite.Actorha, "vm", "move", "mail", A, "--live", "--wait"]);
        await RunsAsync("mail", A);
        Assert.Equal((boot, A), (Site.BootOf("mail"), Site.NodeOf("mail")));
        await NothingWasRestartedAsync();
        await FinishAsync();
    }

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task A_cancelled_move_leaves_the_guest_running_and_one_that_cannot_be_live_is_offline()
    {
        var before = await RunsAsync("mail", A);
        await BeginSlowMoveAsync();
        await DoAsync(A, [.. ProxmoxHookedSite.Actorha, "vm", "move", "--cancel", "mail"]);
        Assert.Equal(before, await RunsAsync("mail", A));
        Assert.DoesNotContain("mail", (await VmProcessesAsync(B)).Keys);
        Assert.DoesNotContain("lock:", Site.ConfigurationOf("mail"), StringComparison.Ordinal);
        Site.LimitMigrations(null);

        Site.DeclareSnippetsOf(B);
        Site.Edit("mail", text => $"ivshmem: size=1\n{text}");
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Move, B, "test"));
        await RunsAsync("mail", B);
        await HistoryHasAsync("it shares memory with its host");
        Site.Edit("mail", text => text.Replace("ivshmem: size=1\n", "", StringComparison.Ordinal));
        await FinishAsync();
    }

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task A_stopped_vm_is_migrated_and_started_there_and_a_paused_one_is_moved_offline()
    {
        await DoAsync(A, "qm", "shutdown", Mail);
        await IsStoppedAsync("mail");
        await DoAsync(A, "qm", "migrate", Mail, B);
        await HistoryHasAsync($"mail was migrated offline to {B}");
        await DoAsync(B, "qm", "start", Mail);
        await RunsAsync("mail", B);
        await NothingWasRestartedAsync();

        Site.DeclareSnippetsOf(A);
        await DoAsync(B, "qm", "suspend", Mail);
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Move, A, "test"));
        await RunsAsync("mail", A);
        await HistoryHasAsync("its guest is paused");
        await FinishAsync();
    }

    [SiteTheory(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    [InlineData(B, "vm:mail")]
    [InlineData(B, "agent")]
    [InlineData(A, "vm:mail")]
    [InlineData(A, "agent")]
    public async Task A_process_that_is_killed_during_the_copy_leaves_one_running_guest(string host, string role)
    {
        var boot = Site.BootOf("mail");
        await BeginSlowMoveAsync();
        await Lab.KillAsync(host, role);
        Site.LimitMigrations(null);
        if (role == "agent")
        {
            // The copy goes on without an agent, and the next one can still cancel it.
            await UntilAsync("the agent's next run", async () => (await EventsAsync("witness")).Any(e => e.Name == "AgentStarted"));
            await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.CancelMove, null, "test"));
        }
        await HistoryHasAsync($"mail was not moved to {B}");
        await RunsAsync("mail", A);
        Assert.DoesNotContain("mail", (await VmProcessesAsync(B)).Keys);
        Assert.Equal((host, role) != (A, "vm:mail"), Site.BootOf("mail") == boot);
        await FinishAsync();
    }

    [SiteTheory(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    [InlineData(A, B)]
    [InlineData(B, A)]
    public async Task A_host_that_loses_power_during_the_copy_leaves_one_running_guest(string lost, string survivor)
    {
        var boot = Site.BootOf("mail");
        await BeginSlowMoveAsync();
        await Lab.PowerOffAsync(lost);
        Site.LimitMigrations(null);
        await RunsAsync("mail", survivor);
        Assert.Equal(survivor == A, Site.BootOf("mail") == boot);
        foreach (var line in await LinesAsync()) Say(line);
        await EndOrRenewAsync();
    }

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task A_source_that_loses_power_after_the_commit_leaves_the_guest_running_on_the_target()
    {
        var (boot, held) = (Site.BootOf("mail"), Path.Combine(Site.Node(B).Store, "held"));
        await BeginSlowMoveAsync(limit: 100);
        // The VM's lock on the target keeps the migration from finishing after the configuration has moved.
        await File.WriteAllTextAsync(held, "");
        var lockFile = $"/run/qemu-server/lock-{Mail}.conf";
        var holder = Site.RunAsync(B, "/usr/bin/env", "flock", lockFile, "sh", "-c", $"while [ -e {held} ]; do sleep 0.1; done");
        await AwaitAsync("the commit", () => Task.FromResult(File.Exists(Site.Node(B).ConfigurationOf(Mail, B))));
        await Lab.PowerOffAsync(A);
        File.Delete(held);
        await holder;
        Site.LimitMigrations(null);
        await HistoryHasAsync($"{B} takes mail over from {A}");
        await RunsAsync("mail", B);
        await AwaitAsync("the lock to go", () => Task.FromResult(!Site.ConfigurationOf("mail").Contains("lock:")));
        Assert.Equal("status: running", (await Site.RunAsync(B, "qm", "status", Mail)).Said);
        Assert.Equal(boot, Site.BootOf("mail"));
        foreach (var line in await LinesAsync()) Say(line);
        await EndOrRenewAsync();
    }

    private async Task BeginSlowMoveAsync(int limit = Slow)
    {
        Site.LimitMigrations(limit);
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Move, B, "test"));
        await HistoryHasAsync($"{B} starts the process that receives mail");
        string[] reported = ["/usr/bin/env", "grep", "-q", "migration active", $"/run/actorha/vms/.proxmox/{Mail}.migrate"];
        await AwaitAsync("the copy to begin", async () => (await Site.RunAsync(A, reported)).Code == 0);
        Assert.NotNull((await Site.VmAsync("mail", A))!.Move!.Percent);
    }
}
