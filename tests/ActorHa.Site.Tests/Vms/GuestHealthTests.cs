using System.Diagnostics;
using ActorHa.Lab;
using ActorHa.Lab.Demo;
using ActorHa.Lab.Guests;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A site whose VM <c>mail</c> is a Linux server with probes.</summary>
public abstract class ServiceSite(string driver) : SiteUnderTest
{
    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override string? Missing => ServiceFactAttribute.Missing;

    protected override SiteDescription Describe(SiteDescription site) => site with { Driver = driver, Services = true };
}

public sealed class QemuServiceSite() : ServiceSite("qemu");

public sealed class LibvirtServiceSite() : ServiceSite("libvirt");

/// <summary>A test that needs the guest of <c>ops/build-guest --service</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ServiceFactAttribute : FactAttribute
{
    public ServiceFactAttribute() => Skip = Missing;

    internal static string? Missing =>
        Needs.Missing("libvirtd qemu-storage-daemon") ?? Needs.Absent("ACTORHA_GUEST", Needs.Guest, ServiceGuest.Files);
}

public sealed class QemuGuestHealthTests(QemuServiceSite site, ITestOutputHelper output) : GuestHealthTests<QemuServiceSite>(site, output);

public sealed class LibvirtGuestHealthTests(LibvirtServiceSite site, ITestOutputHelper output)
    : GuestHealthTests<LibvirtServiceSite>(site, output);

/// <summary>Faults of a real Linux guest and of its disk. Each test prints the time until the guest answers again.</summary>
[Trait("Length", "Long")]
[Trait("Part", "health")]
public abstract class GuestHealthTests<TSite>(TSite site, ITestOutputHelper output) : SiteTests<TSite>(site, output)
    where TSite : ServiceSite
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private string Image => Path.Combine(Site.Paths.Shared, "mail.img");

    [ServiceFact]
    public Task A_guest_that_panics_is_restarted() => RestartedAsync("panic", "crash", checks: 0);

    [ServiceFact]
    public Task A_guest_that_hangs_is_restarted_when_the_others_have_confirmed_it() => RestartedAsync("hang", "probe", checks: 2);

    [ServiceFact]
    public Task A_guest_whose_service_is_dead_is_restarted() => RestartedAsync("stop-service", "probe", checks: 2);

    [ServiceFact]
    public async Task A_guest_that_reboots_gets_its_start_up_grace_again()
    {
        var pid = await PidAsync();
        await FaultAsync("reboot");
        await UntilAsync("the guest to go down", async () => !await RequestAsync(""));
        await UntilAsync("the guest to be back", () => RequestAsync(""));
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name == "GuestFailed");
        Assert.Equal(pid, await PidAsync());
        await EndAsync();
    }

    [ServiceFact]
    public async Task A_cut_path_between_a_host_and_its_healthy_guest_restarts_nothing()
    {
        var pid = await PidAsync();
        var rule = $"table inet cut {{ chain in {{ type filter hook input priority 0; ip saddr {ServiceGuest.Address} drop; }}; }}";
        Assert.True(await RunAsync("applejack", "nft", rule));
        await UntilAsync("an alarm", () => HasAlarmAsync("guest-unchecked"));
        await HoldsForAsync(TimeSpan.FromSeconds(10), "the same process", async () => await PidAsync() == pid);
        Assert.True(await RunAsync("applejack", "nft", "delete table inet cut"));
        await UntilAsync("the alarm to end", async () => !await HasAlarmAsync("guest-unchecked"));
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name == "GuestRestartOrdered");
        await EndAsync();
    }

    [ServiceFact]
    public Task A_guest_whose_disk_fails_is_resumed_when_it_returns() => WithFailingDiskAsync(async disk =>
    {
        var pid = await PidAsync();
        await disk.FailAsync(true);
        await UntilAsync("an alarm", () => HasAlarmAsync("storage-lost"));
        await HoldsForAsync(
            TimeSpan.FromSeconds(5), "a paused guest", async () => await Site.VmAsync("mail", "applejack") is { Paused: true });
        var (index, from) = (await IndexAsync(), LabClock.Now);
        await disk.FailAsync(false);
        await AnswersAsync("its disk returned", from, index);
        Assert.Equal(pid, await PidAsync());
    });

    [ServiceFact]
    public Task A_VM_leaves_a_host_whose_storage_stalls_only_after_its_queued_writes_have_landed() => WithFailingDiskAsync(async disk =>
    {
        await Site.ConfigureAsync($"{await ConfigWithSharedImageAsync()}cluster.vms.mail.health.storage-move-after = 5s\n");
        var index = await IndexAsync();
        await disk.StallAsync(true);
        async Task<bool> IsStuckAsync() =>
            (await Running.StatusAsync("witness"))!.Alarms.Any(a => a.Because.Contains("has flushed", StringComparison.Ordinal));
        await Running.AwaitAsync("the move to be stuck", IsStuckAsync, Patience);
        Assert.DoesNotContain("mail", (await VmProcessesAsync("rainbowdash")).Keys);
        var from = LabClock.Now;
        await disk.StallAsync(false);
        await AnswersAsync("its queued writes could land", from, index);
        Assert.Equal("rainbowdash", (await Site.VmAsync("mail"))!.Host);
        await NobodyFencedAsync();
    });

    private async Task RestartedAsync(string fault, string cause, int checks)
    {
        var (pid, index) = (await PidAsync(), await IndexAsync());
        var from = await FaultAsync(fault);
        await AnswersAsync(fault, from, index);
        var events = await EventsAsync("witness");
        var order = Assert.Single(events, e => e.Name == "GuestRestartOrdered");
        Assert.Equal(("applejack", cause), (order.Host, order.Json.GetProperty("cause").GetString()!.ToLowerInvariant()));
        Assert.Equal(checks, events.Count(e => e.Name == "GuestChecked" && e.Index < order.Index));
        Assert.NotEqual(pid, await PidAsync());
        Assert.NotNull((await Site.VmAsync("mail"))!.Guest!.AnsweredAfterSeconds);
        await EndAsync();
    }

    private async Task AnswersAsync(string what, double from, long index)
    {
        var took = await Recovery.AnswersAsync(Running, from, index, Patience);
        foreach (var entry in await HistoryAsync()) Say($"    {entry.When:HH:mm:ss.f} {entry.Because}");
        Report($"{GetType().Name}, {what}: the guest answers again after {took / 1000:0.0} s");
        Assert.True(await RequestAsync(""));
    }

    /// <summary>
    /// Puts the VM's image behind a FUSE mount on both hosts. To ActorHa that is another disk, on a file system that is not known to be
    /// shared. So the test takes the two steps that docs/storage.md gives for that: it declares the disk, and accepts it for the start.
    /// </summary>
    private async Task WithFailingDiskAsync(Func<FailingDisk, Task> play)
    {
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Stop, null, "test"));
        await UntilAsync("mail to stop", async () => await Site.VmAsync("mail") is { State: VmState.Stopped });
        await using (await FailingDisk.MountAsync(Lab, "rainbowdash", Image))
        await using (var disk = await FailingDisk.MountAsync(Lab, "applejack", Image))
        {
            await Site.ConfigureAsync(await ConfigWithSharedImageAsync());
            await Site.CommandAsync(ApiContract.UseCopy, new UseCopyCommand("mail", "applejack", "test"));
            await Site.RestoreAsync();
            await play(disk);
        }
        await RenewAsync();
    }

    private async Task<string> ConfigWithSharedImageAsync() =>
        $"{await File.ReadAllTextAsync(Site.Paths.ClusterConf)}cluster.vms.mail.shared-devices = [\"{Image}\"]\n";

    private async Task<double> FaultAsync(string fault)
    {
        await RequestAsync($"cgi-bin/fault?{fault}");
        return LabClock.Now;
    }

    private Task<bool> RequestAsync(string path) =>
        RunAsync("witness", "timeout", "1", "busybox", "wget", "-qO", "/dev/null", $"http://{ServiceGuest.Address}/{path}");

    private async Task<bool> RunAsync(string member, params string[] words)
    {
        var init = (await Lab.StatusAsync())[member].Process("init")!.Pid;
        using var program =
            Process.Start(new ProcessStartInfo("nsenter", ["-t", $"{init}", "-n", .. words]) { RedirectStandardError = true })!;
        await program.WaitForExitAsync();
        return program.ExitCode == 0;
    }

    private async Task<int> PidAsync() => (await VmProcessesAsync("applejack")).GetValueOrDefault("mail");

    private async Task<long> IndexAsync() => (await Running.StatusAsync("witness"))!.Index;

    private async Task<bool> HasAlarmAsync(string name) => (await Running.StatusAsync("applejack"))!.Alarms.Any(a => a.Name == name);
}
