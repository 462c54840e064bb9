using System.Diagnostics;
using System.Text.Json;
using ActorHa.Lab;
using ActorHa.Lab.Demo;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>Observe mode through three faults; then protection, a failover, and the way back.</summary>
public abstract class ObserveTests<TSite>(TSite site, ITestOutputHelper output) : SiteTests<TSite>(site, output)
    where TSite : SiteUnderTest, IObservedSite
{
    protected const string Here = "applejack", There = "rainbowdash";

    protected async Task ObserveThreeFaultsAsync()
    {
        var files = Site.Files();
        Assert.Contains("The cluster is in observe mode", await ActorhaAsync("status || [ $? -eq 4 ]"));
        Assert.Contains("actorha protect", await ActorhaAsync("vm stop mail || [ $? -eq 1 ]"));

        var pulled = await OutageAsync(() => Lab.PowerOffAsync(Here), () => Site.PowerOnAsync(Here), TimeSpan.Zero);
        Assert.Equal(("rebooted", true, false), (pulled.Outcome, pulled.Failover!.ReadsOff, pulled.Mistake));
        Assert.Equal(Recovery.Vms.Order().Select(vm => KeyValuePair.Create(vm, There)), pulled.Failover.Targets.OrderBy(t => t.Key));
        var processes = await VmProcessesAsync(Here);

        var frozen = await OutageAsync(() => Lab.FreezeAsync(Here), () => Lab.ThawAsync(Here), TimeSpan.FromSeconds(6));
        var cut = await OutageAsync(() => Lab.IsolateAsync(Here), () => Lab.HealAsync(), TimeSpan.FromSeconds(3));
        foreach (var (outage, lasted) in new[] { (frozen, 6000), (cut, 3000) })
        {
            Assert.Equal(("came-back", false, true), (outage.Outcome, outage.Failover!.ReadsOff, outage.Mistake));
            Assert.InRange(outage.Failover.PowerOffMs, 2000, outage.HostBackMs!.Value + 2000);
            Assert.True(outage.HostBackMs >= lasted, $"{outage.HostBackMs} ms are reported of {lasted}");
        }
        Assert.Contains($"{Here} would have been powered off, and came back by itself", await ActorhaAsync("report"));
        Assert.Contains($"{Here} was silent for", await ActorhaAsync("doctor || [ $? -eq 4 ]"));
        Assert.Contains($"{Here} was silent for", await ActorhaAsync("protect </dev/null || true"));
        var report = await ReportAsync();
        Assert.True(report.Timers.Single().ShortestMs > 5000, $"{report.Timers.Single()} would not have outlasted the freeze");
        Assert.NotNull(report.Outages.Single(o => o.Outcome == "rebooted").VmsBackMs);

        Assert.Equal(0, (await Lab.StatusAsync()).ChassisSets);
        Assert.Equal(files, Site.Files());
        Assert.Equal(processes, await VmProcessesAsync(Here));
        Assert.Empty(await VmProcessesAsync(There));
    }

    protected async Task ProtectFailOverAndGiveBackAsync()
    {
        var processes = await VmProcessesAsync(Here);
        await ProtectAsync();
        await UntilAsync("no VM to start with its host", () => Task.FromResult(!SiteFiles.Vms.Any(vm => Site.StartsWith(vm, Here))));
        await UntilAsync("the check to have tried a SET", async () => (await Lab.StatusAsync()).ChassisSets > 0);
        Assert.Equal(processes, await VmProcessesAsync(Here));

        await RecoveredAsync(await Lab.PowerOffAsync(Here));
        if (Site is not ProxmoxSite) await Site.PowerOnAsync(Here);
        await UntilAsync("all to be protected and running", Running.IsReadyAsync);
        var (here, there) = (await VmProcessesAsync(Here), await VmProcessesAsync(There));

        Assert.Contains("every host has given its VMs back", await ActorhaAsync("unprotect --yes"));
        Assert.All(here.Keys, vm => Assert.True(Site.StartsWith(vm, Here) && !Site.StartsWith(vm, There), vm));
        Assert.All(there.Keys, vm => Assert.True(Site.StartsWith(vm, There) && !Site.StartsWith(vm, Here), vm));
        await AfterGivingBackAsync();

        await ProtectAsync();
        Assert.Equal(here, await VmProcessesAsync(Here));
        Assert.Equal(there, await VmProcessesAsync(There));
        var verdict = await Lab.RefereeAsync();
        Assert.True(verdict.Clean, verdict.ToText());
        Site.IsUnfinished = false;
    }

    protected virtual Task AfterGivingBackAsync() => Task.CompletedTask;

    protected async Task<string> ActorhaAsync(string command, string host = There)
    {
        var line = $"exec 2>&1; dotnet {Needs.Artifacts}/actorha.dll --timeout 60s {command}";
        var said = (await Lab.AskAsync("inside", host, "bash", "-c", line)).Text;
        if (command != "report --json") Say($"{host}: actorha {command}\n{said}");
        return said;
    }

    private async Task ProtectAsync()
    {
        await UntilAsync("protection to be turned on", async () => IsAccepted(await ActorhaAsync("protect --yes || true")));
        await UntilAsync("all to be protected and running", Running.IsReadyAsync);
    }

    /// <summary>The fault lasts at least that long, and on a slow machine until it was judged.</summary>
    private async Task<OutageDto> OutageAsync(Func<Task> begin, Func<Task> end, TimeSpan least)
    {
        await Lab.LeadAsync(There);
        var earlier = (await ReportAsync()).Outages.Count;
        var before = (await Running.StatusAsync(There))!.Index;
        Task RecordedAsync(string name) => UntilAsync(name, async () => (await Running.HistoryAsync(There, before))
            .Any(entry => entry.Events.Any(e => Fact.Parse(entry.Index, e) is { Host: Here } fact && fact.Name == name)));
        await begin();
        var began = Stopwatch.GetTimestamp();
        await RecordedAsync("WouldPowerOff");
        if (least - Stopwatch.GetElapsedTime(began) is { Ticks: > 0 } left) await Task.Delay(left);
        await end();
        await RecordedAsync("OutageEnded");
        await UntilAsync("all VMs to be seen running", Running.IsReadyAsync);
        return (await ReportAsync()).Outages.Skip(earlier).First(o => o.Host == Here);
    }

    private async Task<ReportDto> ReportAsync() =>
        JsonSerializer.Deserialize<ReportDto>(await ActorhaAsync("report --json"), ApiContract.Json)!;
}

[Trait("Length", "Long")]
public sealed class ObserveLibvirtTests(ObservedLibvirtSite site, ITestOutputHelper output)
    : ObserveTests<ObservedLibvirtSite>(site, output)
{
    [SiteFact(ObservedLibvirtSite.Programs)]
    public async Task Three_faults_are_only_reported_then_the_domains_are_protected_and_given_back()
    {
        await ObserveThreeFaultsAsync();
        await ActorhaAsync("hook off --driver libvirt");
        await UntilAsync("the declined hook to be named", async () =>
            (await ActorhaAsync("protect </dev/null || true")).Contains($"actorha hook on (on {There})"));
        await ActorhaAsync("hook on --driver libvirt");
        await ProtectFailOverAndGiveBackAsync();
    }

    /// <summary>The hook is still installed, and has no VM left to refuse.</summary>
    protected override Task AfterGivingBackAsync()
    {
        foreach (var host in new[] { Here, There })
            Assert.Equal(0, Hooks.ManagedVmList.Count(Hooks.ManagedVmList.FolderIn(Path.Combine(Site.Paths.Disk(host), "actorha")), "libvirt"));
        Assert.DoesNotContain(Site.Files().Values, text => text.Contains("actorha:definition"));
        return Task.CompletedTask;
    }
}

[Trait("Length", "Long")]
public sealed class ObserveProxmoxTests(ObservedProxmoxSite site, ITestOutputHelper output)
    : ObserveTests<ObservedProxmoxSite>(site, output)
{
    [SiteFact(ProxmoxSite.Programs)]
    public async Task Three_faults_are_only_reported_then_the_vms_leave_proxmox_ha_are_protected_and_given_back()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Site.HaResources)!);
        await File.WriteAllTextAsync(Site.HaResources, $"vm: {ProxmoxSite.IdOf("mail")}\n\tstate started\n");
        await ObserveThreeFaultsAsync();
        Assert.Contains("Proxmox's HA manages mail", await ActorhaAsync("protect --yes || [ $? -eq 1 ]"));
        File.Delete(Site.HaResources);
        await ProtectFailOverAndGiveBackAsync();
        Assert.Equal("", Site.Refused);
    }
}
