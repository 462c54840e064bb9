using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>What people do through Proxmox VE works as it does without ActorHa. The agents and the hook are real.</summary>
public sealed partial class ProxmoxOperationTests(ProxmoxHookedSite site, ITestOutputHelper output)
    : SiteTests<ProxmoxHookedSite>(site, output)
{
    private const string A = "applejack", B = "rainbowdash", Ann = "ann@pve";
    private static readonly string Mail = ProxmoxSite.IdOf("mail"), Lists = ProxmoxSite.IdOf("lists");

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Medium")]
    public async Task Shutdown_stop_start_reboot_and_pause_work_and_are_no_failures()
    {
        await DoAsync(A, "api", Ann, "shutdown", Mail);
        await IsStoppedAsync("mail");
        await HistoryHasAsync($"mail was stopped by {Ann} on {A}");
        await DoAsync(A, "api", Ann, "start", Mail);
        var started = await RunsAsync("mail", A);
        Assert.True((await Site.VmAsync("mail"))!.Wanted);

        await DoAsync(A, "api", Ann, "reboot", Mail);
        await RunsAsync("mail", A, not: started);
        await HistoryHasAsync($"after a reboot by {Ann}");

        await DoAsync(A, "qm", "suspend", Mail);
        await UntilAsync("mail to show as paused", async () => await Site.VmAsync("mail", A) is { Paused: true, State: VmState.Active });
        await DoAsync(A, "qm", "resume", Mail);
        await DoAsync(A, "qm", "stop", Mail);
        await IsStoppedAsync("mail");
        await HistoryHasAsync($"mail was stopped by root@pam on {A}");
        await DoAsync(A, "qm", "start", Mail);
        await RunsAsync("mail", A);
        await NothingWasRestartedAsync();
        await FinishAsync();
    }

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task A_backup_that_stops_one_vm_and_starts_a_stopped_one_leaves_both_as_they_were()
    {
        await DoAsync(A, "qm", "stop", Lists);
        await IsStoppedAsync("lists");
        var before = await RunsAsync("mail", A);
        await DoAsync(A, "vzdump", Mail, Lists, "--mode", "stop");
        await RunsAsync("mail", A, not: before);
        await IsStoppedAsync("lists");
        await HistoryHasAsync($"mail may start on {A} for a backup by root@pam");
        await HistoryHasAsync($"lists may start on {A} for a backup by root@pam");
        await DoAsync(A, "qm", "start", Lists);
        await RunsAsync("lists", A);
        await NothingWasRestartedAsync();
        await FinishAsync();
    }

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task Snapshots_rollbacks_and_hibernation_work_and_are_no_failures()
    {
        var first = await RunsAsync("mail", A);
        await DoAsync(A, "qm", "snapshot", Mail, "warm", "--vmstate", "1");
        await DoAsync(A, "qm", "snapshot", Mail, "cold");
        Assert.Equal(first, await RunsAsync("mail", A));
        await DoAsync(A, "api", Ann, "rollback", Mail, "warm");
        await RunsAsync("mail", A, not: first);
        Assert.True((await Site.VmAsync("mail"))!.Wanted);
        await DoAsync(A, "api", Ann, "rollback", Mail, "cold");
        await IsStoppedAsync("mail");
        await DoAsync(A, "qm", "rollback", Mail, "cold", "--start", "1");
        await RunsAsync("mail", A);

        var boot = Site.BootOf("mail");
        await DoAsync(A, "api", Ann, "suspend", Mail, "--todisk", "1");
        await IsStoppedAsync("mail");
        await HistoryHasAsync("mail was hibernated by ");
        await DoAsync(A, "api", Ann, "resume", Mail);
        await RunsAsync("mail", A);
        await NothingWasRestartedAsync();

        await DoAsync(A, "qm", "suspend", Mail, "--todisk", "1");
        await IsStoppedAsync("mail");
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Start, null, "test"));
        await RunsAsync("mail", A);
        Assert.Equal(boot, Site.BootOf("mail"));
        await FinishAsync();
    }

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task A_move_waits_for_a_backup_unless_it_is_forced()
    {
        var before = await RunsAsync("mail", A);
        await DoAsync(A, "vzdump", Mail, "--mode", "suspend");
        Assert.Equal(before, await RunsAsync("mail", A));

        var backup = await BeginBackupAsync("mail", A);
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Move, B, "test") { Live = false });
        await AwaitAsync("the move to say that it waits", async () =>
            (await Site.VmAsync("mail", A))!.Reason is var why && why.Contains("a backup by root@pam") && why.Contains("waits"));
        Assert.Equal(before, (await VmProcessesAsync(A))["mail"]);
        File.Delete(Site.Node(A).BackupsLast);
        Assert.Equal(0, (await backup).Code);
        await RunsAsync("mail", B);

        backup = await BeginBackupAsync("mail", B);
        await HistoryHasAsync($"mail on {B}: a backup by root@pam has begun");
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Move, A, "test") { Force = true });
        await RunsAsync("mail", A);
        Assert.NotEqual(0, (await backup).Code);
        File.Delete(Site.Node(A).BackupsLast);
        await FinishAsync();
    }

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task Without_its_agent_a_start_is_refused_and_a_stop_is_recorded_later()
    {
        await Lab.StopAsync(A, "agent");
        await UntilAsync("the agent to end", async () => (await Lab.StatusAsync())[A].Process("agent") is null);
        await DoAsync(A, "api", Ann, "shutdown", Mail);
        var refused = await Site.RunAsync(A, "qm", "start", Mail);
        Assert.Equal(255, refused.Code);
        Assert.Contains($"its agent on {A} does not answer", refused.Said, StringComparison.Ordinal);
        Assert.DoesNotContain("mail", (await VmProcessesAsync(A)).Keys);
        await Lab.StartAsync(A, "agent");
        await IsStoppedAsync("mail");
        await HistoryHasAsync($"mail was stopped by {Ann} on {A}");
        await DoAsync(A, "qm", "start", Mail);
        await RunsAsync("mail", A);
        await FinishAsync();
    }

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task A_crash_and_a_power_off_by_the_guest_are_restarted_and_a_second_copy_is_refused()
    {
        await DoAsync(A, "qm", "stop", Mail);
        await IsStoppedAsync("mail");
        await DoAsync(A, "qm", "start", Mail);
        var first = await RunsAsync("mail", A);
        await Lab.KillAsync(A, "vm:mail");
        var second = await RunsAsync("mail", A, not: first);
        await DoAsync(A, "power-button", Mail);
        await RunsAsync("mail", A, not: second);
        await HistoryHasAsync("the guest of mail has powered itself off");

        var refused = await Site.RunAsync(B, "qm", "start", Mail, "--migratedfrom", A);
        Assert.Equal(255, refused.Code);
        Assert.Contains($"mail is on {A}", refused.Said, StringComparison.Ordinal);
        await FinishAsync();
    }

    private async Task<Task<ProxmoxStandIn.SshAnswer>> BeginBackupAsync(string vm, string host)
    {
        await File.WriteAllTextAsync(Site.Node(host).BackupsLast, "");
        var backup = Site.RunAsync(host, "vzdump", ProxmoxSite.IdOf(vm), "--mode", "snapshot");
        await UntilAsync("the backup's lock", () => Task.FromResult(Site.ConfigurationOf(vm).Contains("lock: backup")));
        return backup;
    }

    /// <summary>Runs a program on a host, which must succeed.</summary>
    private async Task DoAsync(string host, params string[] words)
    {
        var answer = await Site.RunAsync(host, words);
        Say($"{host}: {string.Join(' ', words)}: {answer.Code}");
        Assert.True(answer.Code == 0, answer.Said);
    }

    /// <summary>Waits until the VM is active there, its guest speaks and no operation is open; its process id.</summary>
    private async Task<int> RunsAsync(string vm, string host, int not = 0)
    {
        var pid = 0;
        await AwaitAsync($"{vm} to run on {host}", async () =>
            (await VmProcessesAsync(host)).TryGetValue(vm, out pid) && pid != not
            && await Site.VmAsync(vm) is { State: VmState.Active, Move: null } now && now.Host == host
            && await IsSettledAsync(vm)
            && (await Lab.RefereeAsync()).Vms.Single(v => v.Vm == vm).Runs.MaxBy(run => run.ToMs)!.FirstWordMs is not null);
        return pid;
    }

    private Task IsStoppedAsync(string vm) => AwaitAsync($"{vm} to stay stopped", async () =>
        await Site.VmAsync(vm) is { State: VmState.Stopped, Wanted: false } && await IsSettledAsync(vm)
        && !(await VmProcessesAsync(A)).ContainsKey(vm) && !(await VmProcessesAsync(B)).ContainsKey(vm));

    private async Task<bool> IsSettledAsync(string vm)
    {
        var names = (await EventsAsync("witness")).Where(e => e.Name.StartsWith("Vm", StringComparison.Ordinal))
            .Where(e => e.Json.TryGetProperty("vm", out var name) && name.GetString() == vm).Select(e => e.Name).ToList();
        var end = names.FindLastIndex(n => n is "VmOperationEnded" or "VmAssigned" or "VmAdopted" or "VmSearchEnded" or "VmReleased");
        return names.LastIndexOf("VmOperationBegan") <= end;
    }

    /// <summary>With the history, if it does not come true.</summary>
    private async Task AwaitAsync(string what, Func<Task<bool>> condition)
    {
        try
        {
            await UntilAsync(what, condition);
            Say(what);
        }
        catch
        {
            foreach (var line in await LinesAsync()) Say(line);
            throw;
        }
    }

    private async Task<List<string>> LinesAsync() => [.. (await HistoryAsync()).Select(e => $"#{e.Index} {e.When:mm:ss.f} {e.Because}")];

    private Task HistoryHasAsync(string text) =>
        AwaitAsync($"the history to say \"{text}\"", async () =>
            (await LinesAsync()).Exists(l => l.Contains(text, StringComparison.Ordinal)));

    private async Task NothingWasRestartedAsync() =>
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name is "VmStarting" or "VmFailed");

    private async Task FinishAsync()
    {
        foreach (var line in await LinesAsync()) Say(line);
        await NobodyFencedAsync();
        Assert.Equal("", Site.Refused);
        await EndAsync();
    }
}
