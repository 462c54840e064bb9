using ActorHa.Ports.Api;
using Xunit.Abstractions;
using static ActorHa.Site.Tests.ZfsSite;

namespace ActorHa.Site.Tests;

/// <summary>No byte of a guest is gone from both hosts, whatever its volumes are. Its job then runs again, or says what it needs.</summary>
[Trait("Length", "Long")]
[Trait("Part", "storage-zfs")]
public sealed class ZfsVolumeTests(ZfsSite site, ITestOutputHelper output) : SiteTests<ZfsSite>(site, output)
{
    private const string A = "applejack", B = "rainbowdash";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    /// <summary>The volumes are destroyed and created anew, as by <c>qm destroy</c> and <c>qm create</c>. The replica stays.</summary>
    [ZfsFact]
    public async Task A_new_guest_does_not_fail_over_to_the_replica_of_a_destroyed_one()
    {
        await ProtectedOnAsync(A);
        await StopAsync();
        await Site.InPoolAsync(A, $"for v in {First} {Second}; do zfs destroy -r tank/$v; zfs create -V 1024k tank/$v; done");
        var own = await FillAsync(Second);
        await ActorhaAsync("vm", "start", "mail");
        await MailAsync("have no replica", vm => vm.State == VmState.Active && NamesTheVolume(vm.Replication?.Problem));
        Assert.True(NamesTheVolume(await ActorhaAsync("replica", "list")));

        await ActorhaAsync("power", "off", A, "--force", "--yes");
        await MailAsync("wait for its host", vm => vm.State == VmState.Waiting && NamesTheVolume(vm.Reason));
        await Lab.PowerOnAsync(A);
        await MailAsync("run on its own disks", vm => vm is { State: VmState.Active, Host: A });

        Assert.Equal(own, await SumAsync(A, Second));
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name == "VmSourceChanged");
        await Site.InPoolAsync(B, $"zfs destroy -r tank/{First}; zfs destroy -r tank/{Second}");
        await RunJobAsync(A);
        await ProtectedOnAsync(A);
        Assert.Equal(own, await SumAsync(B, Second));
        await RenewAsync();

        static bool NamesTheVolume(string? text) => Has(text, $"its tank/{First}");
    }

    [ZfsFact]
    public async Task Detached_disks_keep_their_names_also_one_that_was_never_sent()
    {
        const string Sent = "vm-101-disk-2", Unsent = "vm-101-disk-3";
        await ProtectedOnAsync(A);
        var sent = await CreateAsync(Sent, $"unused0: tank:{Sent}");
        await RunJobAsync(A);
        var unsent = await CreateAsync(Unsent, $"unused1: tank:{Unsent}");
        // The first run of that disk has begun.
        await Site.InPoolAsync(A, $"zfs snapshot tank/{Unsent}@__replicate_{Job}_1__");
        await MailAsync("name the disk", vm => Has(vm.Reason, $"no copy yet of the detached disk tank/{Unsent}"));

        await FailOverAsync();
        await ProtectedOnAsync(B);

        await HistoryHasAsync($"it also loses the detached disk tank/{Unsent}");
        Assert.Equal((sent, sent, unsent), (await SumAsync(A, Sent), await SumAsync(B, Sent), await SumAsync(A, Unsent)));
        // After a power failure ZFS can count bytes as written to the disk that was sent, which is then copied aside too.
        Assert.DoesNotContain(Unsent, await KeptAsync());
        await RenewAsync();
    }

    /// <summary>The stand-in saves memory only to files, so random data stands for it.</summary>
    [ZfsFact]
    public async Task A_late_snapshot_with_memory_leaves_the_file_and_stays_in_the_kept_copy()
    {
        const string Early = "vm-101-state-early", Late = "vm-101-state-late";
        await ProtectedOnAsync(A);
        await Site.DoAsync(A, "qm", "snapshot", "101", "early");
        var early = await CreateAsync(Early, $"vmstate: tank:{Early}");
        await RunJobAsync(A);
        await Site.DoAsync(A, "qm", "snapshot", "101", "late");
        var late = await CreateAsync(Late, $"vmstate: tank:{Late}");

        await FailOverAsync();
        await ProtectedOnAsync(B);

        await HistoryHasAsync("it also loses the snapshot late, which only applejack has");
        Assert.Equal(["[early]"], File.ReadLines(Site.Node(B).ConfigurationOf("101", B)).Where(line => line.StartsWith('[')));
        Assert.Equal([First, Second, Late], await KeptAsync());
        Assert.Equal((early, early), (await SumAsync(A, Early), await SumAsync(B, Early)));
        Assert.Equal(late, await SumAsync(A, $"$(ls actorha-kept-*-{Late})"));
        Assert.Matches($"actorha-kept-[0-9-]+-{First}@late", await Site.InPoolAsync(A, "zfs list -H -t snapshot -o name"));
        await RenewAsync();
    }

    [ZfsFact]
    public async Task A_migration_does_not_overwrite_unsent_writes_that_have_no_room()
    {
        await ProtectedOnAsync(A);
        var unsent = await FillAsync(Second);
        // A file system with a reservation fills the pool, and leaves room for the guest's own writes.
        await Site.InPoolAsync(A, "zfs create -o reservation=$(($(zfs list -Hp -o available tank) * 19 / 20)) tank/filler");
        await FailOverAsync();
        const string NoRoom = "would leave less than a tenth of its pool free";
        await Running.AwaitAsync("the job to wait", async () => (await HistoryAsync()).Any(e => Has(e.Because, NoRoom)), Patience);
        await StopAsync();

        var migration = await Site.RunAsync(B, "qm", "migrate", "101", A);

        Report($"the migration: {migration.Said.Trim()}");
        Assert.NotEqual(0, migration.Code);
        Assert.Equal(unsent, await SumAsync(A, Second));
        await Site.InPoolAsync(A, "zfs destroy tank/filler");
        await ActorhaAsync("vm", "start", "mail");
        await ProtectedOnAsync(B);
        Assert.Equal(unsent, await SumAsync(A, $"$(ls actorha-kept-*-{Second})"));
        await RenewAsync();
    }

    private static bool Has(string? text, string words) => text?.Contains(words, StringComparison.Ordinal) == true;

    private Task<string> ActorhaAsync(params string[] words) => Site.DoAsync(B, [.. ProxmoxHookedSite.Actorha, .. words]);

    /// <summary>The old host gets its power back by policy.</summary>
    private async Task FailOverAsync() => await RecoveredAsync(await Lab.PowerOffAsync(A), Patience);

    private async Task StopAsync()
    {
        await ActorhaAsync("vm", "stop", "mail");
        await MailAsync("stop", vm => vm.State == VmState.Stopped);
    }

    /// <summary>A scheduled run may have the lock.</summary>
    private Task RunJobAsync(string host) =>
        Running.AwaitAsync("a run of the job", async () => (await Site.RunAsync(host, "pvesr", "run", "--id", Job)).Code == 0, Patience);

    /// <summary>Creates a volume with random data, and names it at the end of the guest's file. Returns its checksum.</summary>
    private async Task<string> CreateAsync(string volume, string line)
    {
        await Site.InPoolAsync(A, $"zfs create -V 1024k tank/{volume}");
        var sum = await FillAsync(volume);
        await File.AppendAllTextAsync(Site.Node(A).ConfigurationOf("101", A), $"{line}\n");
        return sum;
    }

    private async Task<string> FillAsync(string volume)
    {
        await Site.InPoolAsync(A, $"dd if=/dev/urandom of={volume} bs=64k count=16 conv=fsync");
        return await SumAsync(A, volume);
    }

    private Task<string> SumAsync(string host, string volume) => Site.InPoolAsync(host, $"md5sum <{volume}");

    /// <summary>The former names of the old host's kept volumes.</summary>
    private async Task<string[]> KeptAsync() => (await Site.InPoolAsync(A, "ls -d actorha-kept-* | sed s/.*-vm-/vm-/")).Split('\n');

    private async Task HistoryHasAsync(string words) =>
        Assert.Contains(await HistoryAsync(), entry => Has(entry.Because, words));

    private Task MailAsync(string what, Func<VmDto, bool> condition) =>
        Running.AwaitAsync($"mail to {what}", async () => await Site.VmAsync("mail") is { } vm && condition(vm), Patience);

    private Task ProtectedOnAsync(string host) => Running.AwaitAsync(
        $"mail to be protected on {host}",
        async () => await Site.VmAsync("mail") is { Replication: { IsProtected: true } now } && now.Source == host
            && await Running.IsReadyAsync(),
        Patience);
}
