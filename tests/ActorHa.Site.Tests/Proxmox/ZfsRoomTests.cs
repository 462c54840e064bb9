using System.Globalization;
using ActorHa.Ports.Api;
using Xunit.Abstractions;
using static ActorHa.Site.Tests.ZfsSite;
using static ActorHa.Site.Tests.ZfsSiteOfTwo;

namespace ActorHa.Site.Tests;

/// <summary>Two guests fail over with a loss, on real ZFS. Their old host returns, and nobody acts.</summary>
[Trait("Length", "Long")]
[Trait("Part", "storage-zfs")]
public sealed class ZfsRoomTests(ZfsSiteOfTwo site, ITestOutputHelper output) : SiteTests<ZfsSiteOfTwo>(site, output)
{
    private const string A = "applejack", B = "rainbowdash";

    /// <summary>The random data on each of two disks. The guests themselves write only to the first MiB.</summary>
    private const int DataMib = 8;

    [ZfsFact]
    public async Task A_pool_that_is_one_third_full_keeps_the_unsent_writes()
    {
        var unsent = await FailOverAsync(thirds: 1);

        await BothAsync("kept", vm => vm.Kept.Count == 1);
        var kept = (await VolumesAsync(A)).Single(name => name.EndsWith($"-{Second}", StringComparison.Ordinal));
        Assert.Equal(unsent, await SumAsync(A, kept));
        var doctor = await Site.RunAsync(A, [.. ProxmoxHookedSite.Actorha, "doctor"]);
        Assert.Contains("with the unsent writes of mail", doctor.Said.ReplaceLineEndings(" "), StringComparison.Ordinal);
        await FinishAsync();
    }

    [ZfsFact]
    public async Task A_pool_that_is_two_thirds_full_gives_them_up()
    {
        await FailOverAsync(thirds: 2);

        Assert.Equal([First, Second, ListsDisk], await VolumesAsync(A));
        Assert.Equal(2, (await HistoryAsync()).Count(entry => entry.Because.Contains("has no room for a copy", StringComparison.Ordinal)));
        await FinishAsync();
    }

    /// <summary>Returns the checksum of mail's second disk with its unsent writes, once both guests are protected again.</summary>
    private async Task<string> FailOverAsync(int thirds)
    {
        await BothAsync("protected on applejack", vm => vm is { IsProtected: true, Source: A });
        foreach (var volume in (string[])[Second, ListsDisk]) await WriteAsync(volume, kib: DataMib << 10);
        foreach (var job in (string[])[Job, ListsJob]) await Site.DoAsync(A, "pvesr", "run", "--id", job);
        foreach (var volume in (string[])[Second, ListsDisk]) await WriteAsync(volume, kib: 64);
        var unsent = await SumAsync(A, Second);
        var used = long.Parse(await Site.InPoolAsync(A, "zpool sync; zfs list -Hp -o used tank"), CultureInfo.InvariantCulture);
        await Site.InPoolAsync(A, $"zfs set quota={used * 3 / thirds} tank");

        await RecoveredAsync(await Lab.PowerOffAsync(A), TimeSpan.FromMinutes(3));
        Assert.Contains(CloudInit, await VolumesAsync(B));
        await BothAsync("protected on rainbowdash", vm => vm is { IsProtected: true, Source: B });

        var sent = await Site.SentBytesAsync(B);
        Report($"a pool that is {thirds}/3 full: the first runs backwards have sent {sent} bytes, of {used} in use");
        Assert.InRange(sent, 1, (DataMib << 20) / 2);
        Assert.Equal(0, Site.DisabledJobs);
        Assert.Equal(await SumAsync(B, Second), await SumAsync(A, Second));
        Assert.NotEqual(unsent, await SumAsync(A, Second));
        return unsent;
    }

    private async Task FinishAsync()
    {
        await Running.AwaitAsync("the site to be ready", Running.IsReadyAsync, TimeSpan.FromMinutes(2));
        Assert.DoesNotContain("actorha-copying-", await Site.InPoolAsync(A, "zfs list -H -t volume -o name"), StringComparison.Ordinal);
        Assert.Equal("", Site.Refused);
        await RenewAsync();
    }

    private Task<string> WriteAsync(string volume, int kib) =>
        Site.InPoolAsync(A, $"dd if=/dev/urandom of={volume} bs=64k seek=32 count={kib / 64} conv=fsync");

    private Task<string> SumAsync(string host, string volume) => Site.InPoolAsync(host, $"md5sum <{volume}");

    private async Task<string[]> VolumesAsync(string host) => (await Site.InPoolAsync(host, "ls")).Split('\n');

    private Task BothAsync(string what, Func<ReplicationDto, bool> condition) => Running.AwaitAsync(
        $"mail and lists to be {what}",
        async () => await Site.VmAsync("mail") is { Replication: { } mail } && condition(mail)
            && await Site.VmAsync("lists") is { Replication: { } lists } && condition(lists),
        TimeSpan.FromMinutes(6));
}
