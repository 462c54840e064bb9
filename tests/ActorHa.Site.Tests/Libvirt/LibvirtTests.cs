using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A site whose hosts have a libvirtd each, which runs their VMs.</summary>
public sealed class LibvirtSite : SiteUnderTest
{
    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override string? Missing => Needs.Missing("libvirtd");

    protected override SiteDescription Describe(SiteDescription site) => site with { Driver = "libvirt" };
}

/// <summary>The faults of <see cref="FaultTests"/> with libvirt, and those of libvirt itself.</summary>
public sealed class LibvirtTests(LibvirtSite site, ITestOutputHelper output) : SiteTests<LibvirtSite>(site, output)
{
    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task A_host_loses_power_and_its_domains_run_on_the_other()
    {
        await RecoveredAsync(await Lab.PowerOffAsync("applejack"));
        await FencedOnceAsync();
        Assert.Equal(2, (await VmProcessesAsync("rainbowdash")).Count);
        await EndAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task A_domain_that_is_killed_is_started_again_and_an_agent_that_is_killed_finds_all_again()
    {
        var before = await VmProcessesAsync("applejack");
        Say((await Lab.KillAsync("applejack", "vm:mail")).Text);
        await UntilAsync("mail to start again", async () =>
            (await VmProcessesAsync("applejack")).GetValueOrDefault("mail", before["mail"]) != before["mail"]);
        await UntilAsync("all to run", Running.IsReadyAsync);

        var all = await VmProcessesAsync("applejack");
        Say((await Lab.KillAsync("applejack", "agent")).Text);
        await UntilAsync("the agent's next run", async () =>
            (await EventsAsync("witness")).Any(e => e is { Name: "AgentStarted", Host: "applejack" }));
        await UntilAsync("all to be protected and running", Running.IsReadyAsync);
        Assert.Equal(all, await VmProcessesAsync("applejack"));
        await NobodyFencedAsync();
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Start, null, "test"));
        await EndAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task An_orderly_shutdown_hands_the_domains_over()
    {
        Say((await Lab.ShutdownAsync("applejack")).Text);
        await UntilAsync("mail and lists to run on rainbowdash", async () => (await VmProcessesAsync("rainbowdash")).Count == 2);
        await NobodyFencedAsync("rainbowdash");
        await Lab.PowerOnAsync("applejack");
        await EndAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task A_frozen_or_cut_off_host_is_powered_off_and_its_domains_run_on_the_other()
    {
        await RecoveredAsync(await Lab.FreezeAsync("applejack"));
        Assert.True(await IsOffAsync("applejack"));
        await EndAsync();
        await RecoveredAsync(await Lab.IsolateAsync("applejack", alsoFromChassis: true));
        Assert.True(await IsOffAsync("applejack"));
        await EndAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task A_recovery_waits_for_a_libvirtd_that_hangs_and_is_done_when_it_goes_on()
    {
        await Lab.PauseAsync("rainbowdash", "libvirtd");
        var fault = await Lab.PowerOffAsync("applejack");
        await UntilAsync("the proof", async () => (await EventsAsync("witness")).Any(e => e is { Name: "HostFenced", Host: "applejack" }));
        await HoldsForAsync(TimeSpan.FromSeconds(3), "nothing runs on rainbowdash", async () =>
            (await VmProcessesAsync("rainbowdash")).Count == 0);
        await Lab.ResumeAsync("rainbowdash", "libvirtd");
        await RecoveredAsync(fault, TimeSpan.FromMinutes(2));
        await EndAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task A_recovery_ends_well_though_libvirtd_is_killed_in_its_middle()
    {
        var fault = await Lab.PowerOffAsync("applejack");
        await UntilAsync("the first process on rainbowdash", async () => (await VmProcessesAsync("rainbowdash")).Count > 0);
        Say((await Lab.KillAsync("rainbowdash", "libvirtd")).Text);
        await RecoveredAsync(fault, TimeSpan.FromMinutes(2));
        await EndAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task After_an_external_snapshot_a_power_loss_is_recovered_on_the_overlay_with_its_record()
    {
        var image = await AttachAsync("lists");
        var overlay = Path.ChangeExtension(image, "night");
        // The lab's shared folder outlasts a run.
        File.Delete(overlay);
        // Without dynamic_ownership, QEMU cannot open an overlay that libvirt has created.
        await Lab.AskAsync("inside", ["applejack", "qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", image, overlay]);
        LibvirtFiles.AllowQemu(overlay);
        await VirshAsync("applejack", $"snapshot-create-as lists night --disk-only --reuse-external --diskspec vdb,file={overlay}");
        await RecordedAsync("VmDisksChanged", overlay);
        await RecordedAsync("VmSnapshotsRecorded", "lists");
        // The lab's shared folder is on a local file system, so only the overlay's recorded ID shows that both hosts have the same file.
        await RecordedAsync("VmStorageRecorded", overlay);
        // The file that was applied before knows nothing of it.
        var unchanged = await File.ReadAllTextAsync(Site.Paths.ClusterConf);
        await Site.ConfigureAsync(unchanged.Replace("priority = 60", "priority = 61", StringComparison.Ordinal));

        await RecoveredAsync(await Lab.PowerOffAsync("applejack"));
        Assert.Contains(overlay, await VirshAsync("rainbowdash", "domblklist lists"));
        await UntilAsync("the snapshot's record", async () => (await VirshAsync("rainbowdash", "snapshot-list lists")).Contains("night"));
        await RenewAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task A_disk_that_was_attached_live_is_checked_on_the_other_host_and_is_there_after_a_power_loss()
    {
        var image = await AttachAsync("mail");
        File.Move(image, $"{image}.away");
        await UntilAsync("the witness to name the image", async () => (await Running.StatusAsync("witness"))!.Alarms.Any(alarm =>
            alarm.Name == "failover-would-fail" && alarm.Because == $"mail could not fail over to rainbowdash, which lacks {image}"));
        File.Move($"{image}.away", image);
        await UntilAsync("the alarm to end", async () =>
            (await Running.StatusAsync("witness"))!.Alarms.All(alarm => alarm.Name != "failover-would-fail"));

        await RecoveredAsync(await Lab.PowerOffAsync("applejack"));
        Assert.Contains(image, await VirshAsync("rainbowdash", "domblklist mail"));
        await RenewAsync();
    }

    [SiteFact("libvirtd")]
    [Trait("Length", "Long")]
    public async Task A_paused_guest_is_shown_as_paused_on_the_other_members()
    {
        await VirshAsync("applejack", "suspend mail");
        await UntilAsync("the pause to be shown", async () => await Site.VmAsync("mail") is { State: VmState.Active, Paused: true });
        await VirshAsync("applejack", "resume mail");
        await UntilAsync("the pause to be over", async () => await Site.VmAsync("mail") is { Paused: false });
        await EndAsync();
    }

    /// <summary>Gives a VM on applejack another disk, and waits until the journal has it.</summary>
    private async Task<string> AttachAsync(string vm)
    {
        var image = Path.Combine(Site.Paths.Shared, $"{vm}-data.raw");
        await File.WriteAllBytesAsync(image, new byte[1 << 20]);
        LibvirtFiles.AllowQemu(image);
        await VirshAsync("applejack", $"attach-disk {vm} {image} vdb --live");
        await RecordedAsync("VmDisksChanged", image);
        return image;
    }

    private Task RecordedAsync(string name, string text) => UntilAsync($"{name} with {text}", async () =>
        (await EventsAsync("witness")).Any(e => e.Name == name && e.Json.GetRawText().Contains(text, StringComparison.Ordinal)));

    private async Task<string> VirshAsync(string host, string command) =>
        (await Lab.AskAsync("inside", [host, "virsh", "-c", "qemu:///system", .. command.Split(' ')])).Text;
}
