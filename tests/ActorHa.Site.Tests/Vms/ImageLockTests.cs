using System.Runtime.InteropServices;
using ActorHa.Ports.Api;
using Microsoft.Win32.SafeHandles;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>A site whose QEMU locks its images, as it does unless it is told not to.</summary>
public sealed class LockingSite : SiteUnderTest
{
    protected override string Agent => Path.Combine(Needs.Artifacts!, "actorha-agent.dll");

    protected override async Task BeforeConfigurationAsync() => await File.WriteAllTextAsync(
        Paths.ClusterConf, (await File.ReadAllTextAsync(Paths.ClusterConf)).Replace("locking=off", "locking=on", StringComparison.Ordinal));
}

/// <summary>An NFS server keeps the locks of a host that has died.</summary>
[Trait("Length", "Long")]
public sealed class ImageLockTests(LockingSite site, ITestOutputHelper output) : SiteTests<LockingSite>(site, output)
{
    private const long PidfdOpen = 434, PidfdGetFd = 438;

    [SiteFact]
    public async Task A_failover_waits_for_the_dead_hosts_lock_says_so_and_counts_no_failure()
    {
        var image = Path.Combine(Site.Paths.Shared, "mail.img");
        using (ShareOpenFile((await VmProcessesAsync("applejack"))["mail"], image))
        {
            await Lab.PowerOffAsync("applejack");
            await RunsOnRainbowdashAsync("lists");
            async Task<bool> IsSaidAsync() => (await Site.VmAsync("mail"))?.Reason.Contains($"{image} is locked") == true;
            await UntilAsync("the lock to be named", IsSaidAsync);
            // Longer than the restarts after which a VM is given up on a host.
            await HoldsForAsync(TimeSpan.FromSeconds(6), "the lock is named", IsSaidAsync);
        }

        await RunsOnRainbowdashAsync("mail");
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name == "VmFailed");
        var report = await Lab.RefereeAsync();
        Assert.True(report.Clean, report.ToText());
        Site.IsUnfinished = false;
    }

    private Task RunsOnRainbowdashAsync(string vm) =>
        UntilAsync($"{vm} to run on rainbowdash", async () => await Site.VmAsync(vm) is { State: VmState.Active, Host: "rainbowdash" });

    /// <summary>QEMU's locks belong to its open file, not to its process: they last until this handle is closed, too.</summary>
    private static SafeFileHandle ShareOpenFile(int pid, string path)
    {
        var link = new DirectoryInfo($"/proc/{pid}/fd").EnumerateFileSystemInfos().First(fd => fd.LinkTarget == path);
        using var process = new SafeFileHandle((nint)syscall(PidfdOpen, pid, 0, 0), ownsHandle: true);
        var shared = syscall(PidfdGetFd, process.DangerousGetHandle(), int.Parse(link.Name), 0);
        Assert.True(shared >= 0, $"pidfd_getfd: {Marshal.GetLastPInvokeErrorMessage()}");
        return new SafeFileHandle((nint)shared, ownsHandle: true);
    }

    [DllImport("libc", SetLastError = true)]
    private static extern long syscall(long number, long a, long b, long c);
}
