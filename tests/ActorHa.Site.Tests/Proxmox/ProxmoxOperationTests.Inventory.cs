using ActorHa.Ports.Api;

namespace ActorHa.Site.Tests;

// VMs that people create, restore and destroy, and guests that ActorHa does not manage.
public sealed partial class ProxmoxOperationTests
{
    private const string Hook = "hookscript: local:snippets/actorha-hook\n";

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task A_destroyed_vm_is_an_alarm_and_a_new_one_under_its_id_is_left_alone()
    {
        await AwaitAsync("the identities to be recorded", async () =>
            (await Running.HistoryAsync("witness", 0)).Any(entry => entry.Events.Any(e => e.Contains($"444455556{Lists}"))));
        await DoAsync(A, "api", Ann, "stop", Lists);
        await IsStoppedAsync("lists");
        await DoAsync(A, "api", Ann, "destroy", Lists);
        await AlarmAsync("vm-destroyed", "lists");

        await CreateAsync(A, Lists, "--onboot", "1");
        var (process, configuration) = ((await VmProcessesAsync(A))["newcomer"], Site.ConfigurationOf("lists"));
        await AlarmAsync("vm-destroyed", "lists");
        await Running.PostAsync("witness", ApiContract.Vm, new VmCommand("lists", VmAction.Start, null, "test"));
        await ActorhaAsync("witness", "vm release lists");
        var note = Path.Combine(Path.GetDirectoryName(Site.StorageConfiguration)!, "actorha", "onboot", Lists);
        await AwaitAsync("lists to be forgotten", async () => await Site.VmAsync("lists") is null && !File.Exists(note));
        Assert.Equal((process, configuration), ((await VmProcessesAsync(A))["newcomer"], Site.ConfigurationOf("lists")));
        Assert.Equal("", Site.Refused);
        await RenewAsync();
    }

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task A_vm_that_is_started_or_restored_without_the_hook_is_adopted_and_wanted()
    {
        await DoAsync(A, "api", Ann, "stop", Mail);
        await IsStoppedAsync("mail");
        Site.Edit("mail", text => text.Replace(Hook, "", StringComparison.Ordinal));
        await DoAsync(A, "api", Ann, "start", Mail);
        await IsAdoptedAsync();

        await DoAsync(A, "vzdump", Mail);
        Site.Edit("mail", text => Hook + text);
        await DoAsync(A, "api", Ann, "stop", Mail);
        await DoAsync(A, "qmrestore", Site.Node(A).BackupOf(Mail), Mail, "--force", "1", "--start", "1");
        await IsAdoptedAsync();
        Site.Edit("mail", text => Hook + text);
        await NothingWasRestartedAsync();
        await FinishAsync();

        async Task IsAdoptedAsync()
        {
            var process = (await VmProcessesAsync(A))["mail"];
            Assert.Equal(process, await RunsAsync("mail", A));
            await AwaitAsync("mail to be wanted", async () => await Site.VmAsync("mail") is { Wanted: true, State: VmState.Active });
            Assert.Equal(process, (await VmProcessesAsync(A))["mail"]);
        }
    }

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task No_vm_starts_on_the_disk_of_an_unmanaged_guest_and_no_drill_cuts_its_power()
    {
        const string Disk = "ceph:vm-101-disk-0";
        await File.WriteAllTextAsync(Site.StorageConfiguration, "rbd: ceph\n\tpool vms\n");
        Site.Edit("mail", text => $"scsi0: {Disk}\n{text}");
        await CreateAsync(B, "200", "--scsi0", Disk);
        await AlarmAsync("vm-disks", Disk);
        await DoAsync(A, "api", Ann, "stop", Mail);
        await IsStoppedAsync("mail");
        var drill = await Running.PostAsync("witness", ApiContract.FenceDrill, new FenceDrillCommand(B, "test"));
        Assert.True(!drill.Accepted && drill.Because.Contains("newcomer", StringComparison.Ordinal), drill.Because);

        Assert.Contains("newcomer", (await Site.RunAsync(A, "api", Ann, "start", Mail)).Said, StringComparison.Ordinal);
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Start, null, "test"));
        await AwaitAsync("mail to wait for the guest", async () => (await Site.VmAsync("mail"))!.Reason.Contains("newcomer"));
        Assert.DoesNotContain("mail", (await VmProcessesAsync(A)).Keys.Concat((await VmProcessesAsync(B)).Keys));
        await DoAsync(B, "qm", "stop", "200");
        await RunsAsync("mail", A);
        await RenewAsync();
    }

    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task Two_guests_on_one_drive_that_is_marked_shared_get_a_warning()
    {
        Site.Edit("mail", text => $"scsi0: /dev/null,shared=1\n{text}");
        await CreateAsync(B, "200", "--scsi0", "/dev/null,shared=1");
        await AwaitAsync("a warning that names the guest", async () =>
            await Running.StatusAsync(A) is { } status
            && status.Alarms.Select(a => a.Because).Concat(status.Refusals.Select(r => r.Because))
                .Any(text => text.Contains("newcomer", StringComparison.Ordinal)));
        await RunsAsync("mail", A);
        await RenewAsync();
    }

    /// <summary>Creates and starts an unmanaged VM, and waits until the journal has it.</summary>
    private async Task CreateAsync(string host, string id, params string[] more)
    {
        await DoAsync(host, ["api", Ann, "create", id, "--name", "newcomer", "--memory", "32", "--args", "-S", "--start", "1", .. more]);
        var listed = new UnmanagedGuestDto("proxmox", id, "newcomer", Running: true);
        await AwaitAsync("the new VM to be listed", async () =>
            (await Running.StatusAsync("witness"))!.Members.Single(member => member.Name == host).Unmanaged?.Contains(listed) == true);
    }

    private Task AlarmAsync(string name, string about) => AwaitAsync($"the alarm {name}", async () =>
        (await Running.StatusAsync(A))!.Alarms.Any(alarm => alarm.Name == name && alarm.Because.Contains(about, StringComparison.Ordinal)));
}
