using ActorHa.Lab;
using ActorHa.Lab.Guests;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>What people do with <c>virsh</c> works, and the journal follows. Live moves of domains.</summary>
public sealed class LibvirtOperationTests(LibvirtHookedSite site, ITestOutputHelper output) : LibvirtHookedTests(site, output)
{
    [SiteFact("libvirtd")]
    [Trait("Length", "Medium")]
    public async Task A_domain_stays_off_after_shutdown_and_destroy_and_virsh_starts_it()
    {
        await HookAsync();
        foreach (var stop in new[] { "shutdown", "destroy" })
        {
            var before = await IndexAsync();
            await VirshAsync(Here, $"{stop} mail");
            await StoppedAsync("mail");
            await RecordedAsync(before, "mail was stopped by libvirt");
            await VirshAsync(Here, "start mail");
            await RunsAsync("mail", Here);
        }

        var copy = Path.Combine(Site.Paths.Shared, "mail.xml");
        await File.WriteAllTextAsync(copy, await VirshAsync(Here, "dumpxml --inactive mail"));
        var refused = await Assert.ThrowsAsync<LabException>(() => VirshAsync(There, $"create {copy}"));
        Assert.Contains("mail is on applejack", refused.Message);
        await EndWithoutFailureAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Medium")]
    public async Task A_hibernated_guest_goes_on_whoever_starts_it()
    {
        await HookAsync();
        var began = LabClock.Now;
        await VirshAsync(Here, "managedsave mail");
        await StoppedAsync("mail");
        await VirshAsync(Here, "start mail");
        await RunsAsync("mail", Here);

        await VirshAsync(Here, "managedsave mail");
        await StoppedAsync("mail");
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Start, null, "test"));
        await RunsAsync("mail", Here);
        Assert.True(HasGoneOn("mail", began));
        await EndWithoutFailureAsync();
    }

    [SiteFact("libvirtd")]
    public async Task A_guest_goes_on_through_a_live_move_and_through_virsh_migrate()
    {
        await HookAsync();
        var began = LabClock.Now;
        await ActorhaAsync(Here, $"vm move mail {There} --live --wait");
        await RunsAsync("mail", There);
        await DefinedOnlyOnAsync("mail", There);

        await VirshAsync(There, $"migrate --live --persistent --undefinesource mail {LibvirtFiles.UriOf(Site.Paths, Here)}");
        await RunsAsync("mail", Here);
        await DefinedOnlyOnAsync("mail", Here);
        Assert.True(HasGoneOn("mail", began));
        await EndWithoutFailureAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task A_cancelled_move_leaves_the_guest_running_where_it_was()
    {
        await HookAsync();
        var (began, before, pid) = (LabClock.Now, await IndexAsync(), (await VmProcessesAsync(Here))["mail"]);
        var hold = await HoldStartsAsync(There);
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Move, There, "test") { Live = true });
        await UntilAsync("the process that receives it", async () => (await VmProcessesAsync(There)).ContainsKey("mail"));
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.CancelMove, null, "test"));
        await RecordedAsync(before, "applejack aborts the migration of mail");
        File.Delete(hold);
        await RecordedAsync(before, "test cancelled it");
        await RunsAsync("mail", Here);
        await UntilAsync("that process to end", async () => !(await VmProcessesAsync(There)).ContainsKey("mail"));
        Assert.Equal(pid, (await VmProcessesAsync(Here))["mail"]);

        await Running.MigrateAsync("mail", There);
        await Running.MigrateAsync("mail", Here);
        Assert.True(HasGoneOn("mail", began));
        await EndAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task A_move_that_libvirt_calls_unsafe_is_refused_if_it_must_be_live_and_is_offline_otherwise()
    {
        await HookAsync();
        var before = await IndexAsync();
        await Assert.ThrowsAsync<LabException>(() => ActorhaAsync(Here, $"vm move tickets {There} --live --wait"));
        await RecordedAsync(before, "tickets cannot be moved live to rainbowdash, and stays on applejack: libvirt: Unsafe migration");
        await RunsAsync("tickets", Here);

        await ActorhaAsync(Here, $"vm move tickets {There} --wait");
        await RecordedAsync(before, "tickets cannot be moved live, so it is stopped and started on rainbowdash");
        await RunsAsync("tickets", There);
        // A paused guest is resumed, so that it notices its power button.
        await VirshAsync(There, "suspend tickets");
        before = await IndexAsync();
        await ActorhaAsync(Here, $"vm move tickets {Here} --wait");
        await RecordedAsync(before, "its guest is paused");
        await RunsAsync("tickets", Here);
        var log = await File.ReadAllLinesAsync(Path.Combine(Site.Paths.Logs(There), "agent.log"));
        Assert.Contains("the guest shut down", log.Last(line => line.Contains("tickets is Absent pid", StringComparison.Ordinal)));
        await EndWithoutFailureAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task Reboot_snapshot_and_revert_are_no_failures()
    {
        await HookAsync();
        var (began, pid) = (LabClock.Now, (await VmProcessesAsync(Here))["tickets"]);
        await VirshAsync(Here, "reboot tickets");
        await UntilAsync("the guest to reboot", () => Task.FromResult(!HasGoneOn("tickets", began)));
        await RunsAsync("tickets", Here);
        Assert.Equal(pid, (await VmProcessesAsync(Here))["tickets"]);

        await VirshAsync(Here, "snapshot-create-as tickets running");
        await VirshAsync(Here, "snapshot-revert tickets running");
        await RunsAsync("tickets", Here);
        await VirshAsync(Here, "shutdown tickets");
        await StoppedAsync("tickets");
        await VirshAsync(Here, "snapshot-create-as tickets stopped");
        await VirshAsync(Here, "snapshot-revert tickets running");
        await RunsAsync("tickets", Here);
        await VirshAsync(Here, "snapshot-revert tickets stopped");
        await StoppedAsync("tickets");
        await VirshAsync(Here, "start tickets");
        await RunsAsync("tickets", Here);

        // libvirt does not migrate its records, and the journal carries them.
        await ActorhaAsync(Here, $"vm move tickets {There} --wait");
        await DefinedOnlyOnAsync("tickets", There);
        foreach (var name in new[] { "running", "stopped" }) await VirshAsync(There, $"snapshot-delete tickets {name}");
        await EndWithoutFailureAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task A_move_waits_for_a_backup()
    {
        await HookAsync();
        var (job, before) = (Path.Combine(Site.Paths.Shared, "backup.xml"), await IndexAsync());
        await File.WriteAllTextAsync(job, """
            <domainbackup mode='pull'>
              <server transport='unix' socket='/run/tmp/backup.sock'/>
              <disks><disk name='vdb' type='file'><scratch file='/run/tmp/backup.scratch'/></disk></disks>
            </domainbackup>
            """);
        await Lab.AskAsync("inside", [Here, "sh", "-c", "qemu-img create -f qcow2 $0 4M && chmod 666 $0", "/run/tmp/backup.scratch"]);
        await VirshAsync(Here, $"backup-begin tickets {job} --reuse-external");
        await ActorhaAsync(Here, $"vm move tickets {There}");
        await RecordedAsync(before, "a backup by libvirt has begun");
        await HoldsForAsync(TimeSpan.FromSeconds(2), "the backup goes on", async () =>
            await Site.VmAsync("tickets") is { State: VmState.Active, Host: Here });
        await VirshAsync(Here, "domjobabort tickets");
        await RunsAsync("tickets", There);
        await EndWithoutFailureAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task A_stopped_domain_is_migrated_offline_and_starts_on_its_new_host()
    {
        await HookAsync();
        var before = await IndexAsync();
        await VirshAsync(Here, "shutdown mail");
        await StoppedAsync("mail");
        await VirshAsync(Here, $"migrate --offline --persistent mail {LibvirtFiles.UriOf(Site.Paths, There)}");
        await RecordedAsync(before, "mail was migrated offline to rainbowdash");
        await VirshAsync(There, "start mail");
        await RunsAsync("mail", There);
        await DefinedOnlyOnAsync("mail", There);
        await EndWithoutFailureAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task Saved_memory_is_not_restored_after_the_vm_has_run_again()
    {
        await HookAsync();
        var (first, second) = (Path.Combine(Site.Paths.Shared, "first.save"), Path.Combine(Site.Paths.Shared, "second.save"));
        await VirshAsync(Here, $"save mail {first}");
        await StoppedAsync("mail");
        await VirshAsync(Here, $"restore {first}");
        await RunsAsync("mail", Here);
        await VirshAsync(Here, "shutdown mail");
        await StoppedAsync("mail");
        await RefusedAsync(Here, first);
        await RefusedAsync(There, first);

        await VirshAsync(Here, "start mail");
        await RunsAsync("mail", Here);
        await VirshAsync(Here, $"save mail {second}");
        await StoppedAsync("mail");
        await RefusedAsync(Here, first);
        await VirshAsync(Here, $"restore {second}");
        await RunsAsync("mail", Here);
        await EndWithoutFailureAsync();

        async Task RefusedAsync(string host, string file) => Assert.Contains(
            "since its memory was saved", (await Assert.ThrowsAsync<LabException>(() => VirshAsync(host, $"restore {file}"))).Message);
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task A_guest_that_powers_itself_off_is_restarted_or_stays_off_as_configured()
    {
        await HookAsync();
        var before = await IndexAsync();
        foreach (var vm in new[] { "mail", "lists" }) await PowerOffFromInsideAsync(vm);
        await RecordedAsync(before, "the guest of mail has powered itself off");
        await StoppedAsync("lists");
        await RunsAsync("mail", Here);
        await VirshAsync(Here, "start lists");
        await RunsAsync("lists", Here);
        await EndWithoutFailureAsync();
    }

    /// <summary>The guest's own ACPI power-off: QEMU's q35 has its control register at port 0x604.</summary>
    private async Task PowerOffFromInsideAsync(string vm)
    {
        try
        {
            await VirshAsync(Here, $"qemu-monitor-command {vm} --hmp o /h 0x604 0x2000");
        }
        catch (LabException e)
        {
            // QEMU may exit before libvirt has read its answer. The caller checks that the guest has powered off.
            Say(e.Message);
        }
    }
}
