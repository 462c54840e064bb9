using ActorHa.Lab;
using ActorHa.Lab.Guests;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>
/// A site with libvirt in which <c>tickets</c> can take snapshots with memory and reboot. It has a qcow2 disk that libvirt knows of, on a
/// file system that libvirt does not take for shared. <c>lists</c> stays off when its guest powers off.
/// </summary>
public sealed class LibvirtHookedSite : SiteUnderTest
{
    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override string? Missing => Needs.Missing("libvirtd");

    protected override SiteDescription Describe(SiteDescription site) => site with { Driver = "libvirt", UnwatchedDisks = ["tickets"] };

    protected override async Task BeforeConfigurationAsync()
    {
        var image = Path.Combine(Paths.Shared, "tickets.qcow2");
        File.Delete(image);
        using (var create = System.Diagnostics.Process.Start("qemu-img", ["create", "-q", "-f", "qcow2", image, "4M"]))
            await create.WaitForExitAsync();
        LibvirtFiles.AllowQemu(image);
        var disk = $"<disk type='file'><driver name='qemu' type='qcow2'/><source file='{image}'/><target dev='vdb' bus='virtio'/></disk>";
        var tickets = LibvirtFiles.Domain(Paths)
            .Replace("<on_reboot>destroy</on_reboot>", "")
            .Replace("file.locking=off", "file.locking=off,readonly=on")
            .Replace("</devices>", $"{disk}</devices>");
        await File.AppendAllTextAsync(
            Paths.ClusterConf,
            $"\ncluster.vms.tickets.definition = \"\"\"{tickets}\"\"\"\ncluster.vms.lists.on-guest-shutdown = stay-off\n");
    }
}

/// <summary>Tests in which a person uses <c>virsh</c> on hosts that have the real hook.</summary>
public abstract class LibvirtHookedTests(LibvirtHookedSite site, ITestOutputHelper output) : SiteTests<LibvirtHookedSite>(site, output)
{
    protected const string Here = "applejack", There = "rainbowdash";

    /// <summary>Installs the hook, and waits until the VMs' host has their definitions.</summary>
    protected async Task HookAsync()
    {
        foreach (var host in new[] { Here, There })
            if (!File.Exists(Path.Combine(Site.Paths.Disk(host), "libvirt/etc/hooks/qemu.d/actorha")))
                await ActorhaAsync(host, "hook on --driver libvirt");
        foreach (var vm in SiteFiles.Vms) await DefinedOnlyOnAsync(vm, Here);
    }

    protected Task DefinedOnlyOnAsync(string vm, string host) => UntilAsync($"{vm} to be defined on {host} alone", async () =>
        await IsDefinedAsync(vm, host) && !await IsDefinedAsync(vm, host == Here ? There : Here));

    protected async Task<string> VirshAsync(string host, string command)
    {
        Say($"{host}: virsh {command}");
        return (await Lab.AskAsync("inside", [host, "virsh", "-c", "qemu:///system", .. command.Split(' ')])).Text;
    }

    protected async Task<string> ActorhaAsync(string host, string command)
    {
        Say($"{host}: actorha {command}");
        return (await Lab.AskAsync("inside", [host, "dotnet", Path.Combine(Needs.Artifacts!, "actorha.dll"), .. command.Split(' ')])).Text;
    }

    /// <summary>Waits until the VM is active there with no operation open, and its guest speaks.</summary>
    protected async Task RunsAsync(string vm, string host)
    {
        await UntilAsync($"{vm} to run on {host}", async () =>
            await Site.VmAsync(vm) is { State: VmState.Active, Wanted: true, Move: null } now && now.Host == host
            && (await EventsAsync("witness")).LastOrDefault(e => IsOperationOf(vm, e))?.Name != "VmOperationBegan");
        await GuestMarks.AwaitNextAsync(Site.Paths.Dir, vm);
    }

    protected async Task StoppedAsync(string vm)
    {
        await UntilAsync($"{vm} to be stopped", async () => await Site.VmAsync(vm) is { State: VmState.Stopped, Wanted: false });
        Assert.DoesNotContain(vm, (await VmProcessesAsync(Here)).Keys.Concat((await VmProcessesAsync(There)).Keys));
    }

    /// <summary>Waits for an entry with this sentence after that index.</summary>
    protected Task RecordedAsync(long after, string sentence) => UntilAsync($"an entry that says \"{sentence}\"", async () =>
        (await Running.HistoryAsync("witness", after)).Any(entry => entry.Because.Contains(sentence, StringComparison.Ordinal)));

    /// <summary>Adds a hook that holds the host's libvirt when it has created a process, until the returned file is deleted.</summary>
    protected async Task<string> HoldStartsAsync(string host)
    {
        var hold = Path.Combine(Site.Paths.Disk(host), "libvirt/etc/hooks/qemu.d/hold");
        await File.WriteAllTextAsync(hold, "#!/bin/sh\ncat >/dev/null\nwhile [ $2 = started ] && [ -e $0 ]; do sleep 0.1; done\n");
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(hold, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return hold;
    }

    protected async Task<long> IndexAsync() => (await Running.StatusAsync("witness"))!.Index;

    /// <summary>Whether the guest has gone on counting since that time, without a boot.</summary>
    protected bool HasGoneOn(string vm, double since) => !GuestMarks.Read(Site.Paths.Dir, vm).Since(since).HasRebooted;

    /// <summary>Nothing that was done has counted as a failure or left an alarm, and no VM ran twice.</summary>
    protected async Task EndWithoutFailureAsync()
    {
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name is "VmFailed" or "VmStrayFound");
        await UntilAsync("the hypervisors to report nothing", async () =>
            (await Running.StatusAsync("witness"))!.Alarms.All(alarm => alarm.Name != "hypervisor-says"));
        await EndAsync();
    }

    private static bool IsOperationOf(string vm, Fact e) =>
        e.Name is "VmOperationBegan" or "VmOperationEnded" or "VmMigrationEnded" && e.Json.GetProperty("vm").GetString() == vm;

    private async Task<bool> IsDefinedAsync(string vm, string host) =>
        (await Lab.AskAsync("inside", [host, "virsh", "-c", "qemu:///system", "list", "--all", "--persistent", "--name"])).Text
        .Split('\n').Contains(vm);
}
