using System.Text.RegularExpressions;
using ActorHa.Lab;
using ActorHa.Ports.Api;
using ActorHa.ProxmoxStandIn;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>
/// A ZFS site whose storage is sparse, as Proxmox VE's installer makes it. The stand-in's live migration copies whole disks at 2 MB/s, so
/// only the beginning of the test guest's disk is a volume. That holds 16,000 writes.
/// </summary>
public sealed class SparseZfsSite : ZfsSite
{
    /// <summary>The job of mail runs only once.</summary>
    protected override string MoreKeys => "cluster.vms.mail.max-data-loss = 24h";

    protected override string BeforeNode => $"{base.BeforeNode}\nin-machine sh -c 'echo 256M >/disk-size'";

    /// <summary>The text of <c>replication.cfg</c>.</summary>
    public string Jobs => File.ReadAllText(JobsFile);

    public override StandInNode Node(string host) => base.Node(host) with { ZfsVolumeLimit = 8 << 20 };

    protected override SiteDescription Describe(SiteDescription site)
    {
        var described = base.Describe(site);
        File.AppendAllText(StorageConfiguration, "\tsparse 1\n");
        return described;
    }
}

/// <summary><c>actorha selftest</c> on real ZFS, typed on applejack.</summary>
[Trait("Length", "Long")]
[Trait("Part", "storage-zfs")]
public sealed class ZfsSelfTestTests(SparseZfsSite site, ITestOutputHelper output) : SiteTests<SparseZfsSite>(site, output)
{
    private const string A = "applejack", B = "rainbowdash", Disk = "vm-999999000-disk-0";

    /// <summary>The guest needs at least 38 s for so many writes.</summary>
    private const int ManyWrites = 700;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(30);

    private string Log => Path.Combine(Site.Paths.Dir, "selftest.log");

    private string Printed => File.Exists(Log) ? File.ReadAllText(Log) : "";

    [ZfsFact]
    public async Task The_self_test_passes_and_then_fails_for_a_replica_that_is_older_than_stated()
    {
        await StopGuestsAsync();
        await BeginAsync("--storage local");
        Assert.Contains("local is neither shared nor a ZFS pool", await ResultAsync(code: 1), StringComparison.Ordinal);
        Assert.DoesNotContain("Step 1", Printed, StringComparison.Ordinal);

        await BeginAsync("--storage tank");
        var passed = await ResultAsync(code: 0);
        var cut = Regex.Match(passed, @"fence rainbowdash .* [1-9]\d* \(\d+ s; stated: \d+ s\) +0 +passed .*");
        Assert.True(cut.Success, passed);
        var log = await File.ReadAllTextAsync(Path.Combine(Site.Paths.Logs(A), "agent.log"));
        Assert.DoesNotContain("to boot with all its writes", log, StringComparison.Ordinal);
        Report(cut.Value);
        await AssertCleanAsync();

        await BeginAsync("--storage tank --pull-cord");
        await AwaitTextAsync("Pull all");
        await AwaitManyWritesAsync();
        await DateReplicaToNowAsync();
        await Lab.PowerOffAsync(B);
        var failed = await ResultAsync(code: 1);
        Assert.Matches(@"pulled cord of rainbowdash .* FAILED", failed);
        Assert.Matches(@"the replica lacks the writes of at least \d+ s, but at most \d+ s were stated", failed);
        await AssertCleanAsync();
        await JudgeLastTestAsync();
    }

    /// <summary>The test outlasts a call of a program on a host, so it runs in the background.</summary>
    private async Task BeginAsync(string options)
    {
        File.Delete(Log);
        var command = $"{string.Join(' ', ProxmoxHookedSite.Actorha)} selftest --yes {options}";
        await Site.DoAsync(A, "/bin/sh", "-c", $"({command}; echo \"exit code $?\") </dev/null >{Log} 2>&1 &");
    }

    private async Task<string> ResultAsync(int code)
    {
        await AwaitTextAsync("exit code");
        Say(Printed);
        Assert.EndsWith($"exit code {code}\n", Printed, StringComparison.Ordinal);
        Assert.DoesNotContain("clean-up is not complete", Printed, StringComparison.Ordinal);
        return Printed;
    }

    private async Task AwaitTextAsync(string text)
    {
        bool Has(string part) => Printed.Contains(part, StringComparison.Ordinal);
        await Running.AwaitAsync($"the self-test to print '{text}'", () => Task.FromResult(Has(text) || Has("exit code")), Patience);
        Assert.True(Has(text), Printed);
    }

    /// <summary>The guest fills one sector with each write.</summary>
    private async Task AwaitManyWritesAsync()
    {
        var sector = 0;
        while (await IsWrittenAsync(sector)) sector += 256;
        await Running.AwaitAsync("the guest to write more", () => IsWrittenAsync(sector + ManyWrites), Patience);
    }

    private async Task<bool> IsWrittenAsync(int sector) =>
        await Site.InPoolAsync(B, $"dd if={Disk} bs=512 skip={sector} count=1 2>/dev/null | tr -d '\\000' | wc -c") != "0";

    /// <summary>A snapshot's name has its time, so this is what a host leaves whose clock is ahead.</summary>
    private Task DateReplicaToNowAsync()
    {
        var name = $"tank/{Disk}@__replicate_999999000-0_{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}__";
        return Site.InPoolAsync(A, $"zfs rename $(zfs list -H -t snapshot -o name tank/{Disk}) {name}");
    }

    private async Task AssertCleanAsync()
    {
        foreach (var host in (string[])[A, B])
            Assert.DoesNotContain("999999000", await Site.InPoolAsync(host, "zfs list -t all"), StringComparison.Ordinal);
        Assert.DoesNotContain("999999000", Site.Jobs, StringComparison.Ordinal);
        Assert.Equal("", Site.Refused);
        await AwaitHealthAsync(status => status.Vms.All(vm => vm.Name != SelfTestRequest.Guest));
    }

    /// <summary>The emulated machines need the processors.</summary>
    private async Task StopGuestsAsync()
    {
        foreach (var vm in SiteFiles.Vms) await Site.DoAsync(A, [.. ProxmoxHookedSite.Actorha, "vm", "stop", vm]);
        await AwaitHealthAsync(status => status.Vms.All(vm => vm.State == VmState.Stopped));
    }

    private Task AwaitHealthAsync(Func<StatusDto, bool> condition) => Running.AwaitAsync(
        "a healthy site",
        async () => await Running.StatusAsync(A) is { } status && status.IsHealthy() && condition(status),
        Patience);
}
