using System.Diagnostics;
using System.Globalization;
using ActorHa.Lab.Guests;
using ActorHa.Lab.Referee;
using ActorHa.Ports.Api;
using Xunit.Abstractions;
using static ActorHa.Site.Tests.ZfsSite;

namespace ActorHa.Site.Tests;

/// <summary>Failovers and moves of a VM on real ZFS. Its guest's counter, on the serial line and on the disk, shows what is lost.</summary>
[Trait("Length", "Long")]
[Trait("Part", "storage-zfs")]
public sealed class ZfsTests(ZfsSite site, ITestOutputHelper output) : SiteTests<ZfsSite>(site, output)
{
    private const string A = "applejack", B = "rainbowdash";

    /// <summary>The guest writes after every other line, and its last write may not have been completed.</summary>
    private const int Unwritten = 2;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    private SerialLine LastLine => Lines[^1];

    private IReadOnlyList<SerialLine> Lines => GuestMarks.Read(Site.Paths.Dir, "mail").Lines;

    [ZfsFact]
    public Task A_pull_between_runs_loses_no_more_than_is_stated() => PullAsync("between runs", null);

    [ZfsFact]
    public Task A_pull_during_a_run_leaves_no_receive_that_could_roll_back_later() => PullAsync("during a run", $"within tank:{Second}");

    [ZfsFact]
    public Task A_pull_between_two_disks_starts_both_from_the_older_run() => PullAsync("between two disks", $"before tank:{Second}");

    [ZfsFact]
    public async Task Moves_lose_nothing_and_backups_and_snapshots_keep_working()
    {
        await ProtectedOnAsync(A);
        await Site.DoAsync(A, "qm", "snapshot", "101", "before");
        await Site.DoAsync(A, "vzdump", "101", "--mode", "snapshot");
        await MovesAsync("vm move --offline", A, B, () => Site.MoveAsync("mail", B));
        Assert.Contains($"{Second}@before", await Site.InPoolAsync(B, "zfs list -t snapshot"), StringComparison.Ordinal);

        var epoch = LastLine.Epoch;
        await MovesAsync("vm move", B, A, () => Running.MigrateAsync("mail", A));
        // A run of the replication job can hold the lock that a migration needs.
        string[] migrate = ["qm", "migrate", "101", B, "--online", "--with-local-disks", "1"];
        await MovesAsync("qm migrate", A, B, () => RepeatWhileRefusedAsync(A, "can't lock file", migrate));
        Assert.Equal(epoch, LastLine.Epoch);
        // Other tests count the snapshots, and this one has left its own.
        await RenewAsync();
    }

    [ZfsFact]
    public async Task A_host_that_is_shut_down_replicates_last()
    {
        await MovesAsync("a shutdown", A, B, () => Lab.ShutdownAsync(A));
        await UntilAsync("applejack to be off", () => IsOffAsync(A));
        await NobodyFencedAsync();
        await Lab.PowerOnAsync(A);
        await FinishAsync();
    }

    [ZfsFact]
    public async Task A_cluster_stop_leaves_a_replica_with_every_write()
    {
        await ProtectedOnAsync(A);
        var sum = await FillSecondDiskAsync(A);
        await Site.DoAsync(A, [.. ProxmoxHookedSite.Actorha, "cluster", "stop", "--yes", "--hold"]);
        await UntilAsync("the last run", async () => (await EventsAsync("witness")).Any(e => e.Name == "VmReplicaCompleted"));
        Assert.Equal((await SumAsync(A, First), sum), (await SumAsync(B, First), await SumAsync(B, Second)));
        await RenewAsync();
    }

    /// <summary>The nodes of the stand-in share one /etc/pve, so the test itself puts the configuration where old files would.</summary>
    [ZfsFact]
    public async Task The_old_hosts_job_cannot_overwrite_the_running_guest_and_the_hold_ends_by_itself()
    {
        await ProtectedOnAsync(A);
        await FillSecondDiskAsync(A);
        await ActorhaAsync("power", "off", A, "--force", "--yes");
        await RunsOnAsync(B);
        var written = await FillSecondDiskAsync(B);
        // The survivor's agent would fetch the configuration again within seconds. The hold must not depend on winning that race.
        await ActorhaAsync("maintenance", "on");
        await Lab.PauseAsync(B, "agent");
        MoveConfiguration(B, A);
        await Lab.PowerOnAsync(A);
        await Running.AwaitAsync("applejack to boot", async () => (await Site.RunAsync(A, "pvesr", "status")).Code == 0, Patience);

        var said = await RunDespiteTheAgentAsync(A);

        Report($"the old host's job: {said}");
        Assert.Contains("dataset is busy", said, StringComparison.Ordinal);
        Assert.Equal(written, await SumAsync(B, Second));
        Assert.InRange(await Site.CounterAsync(B, First, LastLine.Epoch), 1, long.MaxValue);

        MoveConfiguration(A, B);
        await Lab.ResumeAsync(B, "agent");
        await RepeatWhileRefusedAsync(B, "not quorate", [.. ProxmoxHookedSite.Actorha, "maintenance", "off"]);
        await ProtectedOnAsync(B);
        await UntilAsync("the holds to end", async () => !await HasHoldAsync(B));
        await Site.DoAsync(B, "pvesr", "run", "--id", Job);
        Assert.False(await HasHoldAsync(A));
        Assert.Equal(written, await SumAsync(A, Second));

        await ActorhaAsync("vm", "stop", "mail");
        await StoppedAsync();
        var snapshots = $"zfs list -H -t snapshot -o name tank/{First}";
        await UntilAsync("only the last run's snapshot to be left", async () => !(await Site.InPoolAsync(B, snapshots)).Contains('\n'));
        await Site.InPoolAsync(B, $"zfs rollback $({snapshots}) && zfs destroy -r tank/{Second}");
        await RenewAsync();
    }

    [ZfsFact]
    public async Task A_rollback_of_a_stopped_guest_counts_towards_the_loss()
    {
        await ProtectedOnAsync(A);
        await Site.InPoolAsync(A, $"zfs snapshot tank/{Second}@earlier");
        var sent = await FillSecondDiskAsync(A);
        await ActorhaAsync("vm", "stop", "mail");
        await StoppedAsync();
        await Site.DoAsync(A, "pvesr", "run", "--id", Job);
        var sinceRun = Stopwatch.StartNew();
        await HoldsForAsync(TimeSpan.FromSeconds(15), "mail stays stopped", IsStoppedAsync);
        var lacking = sinceRun.Elapsed;
        await Site.InPoolAsync(A, $"zfs rollback -r tank/{Second}@earlier");

        await ActorhaAsync("power", "off", A, "--force", "--yes");
        await ActorhaAsync("vm", "start", "mail");
        await RunsOnAsync(B);

        var stated = await StatedLossAsync();
        Report($"a rollback {lacking.TotalSeconds:0} s after the last run: {stated:0} s stated");
        Assert.Equal(sent, await SumAsync(B, Second));
        Assert.True(stated >= lacking.TotalSeconds);
        await RenewAsync();
    }

    /// <summary>Enables the job and runs it, until a run has begun before the host's agent could disable the job again.</summary>
    private async Task<string> RunDespiteTheAgentAsync(string host)
    {
        var said = "";
        await UntilAsync("a run to begin", async () =>
        {
            if ((await Site.RunAsync(host, "pvesr", "enable", Job)).Code != 0) return false;
            said = (await Site.RunAsync(host, "pvesr", "run", "--id", Job)).Said.Trim();
            return !said.Contains("is disabled", StringComparison.Ordinal);
        });
        return said;
    }

    /// <summary>Runs a command again while it is refused with these words. Any other failure fails the test.</summary>
    private Task RepeatWhileRefusedAsync(string host, string refusal, string[] words)
    {
        async Task<bool> IsDoneAsync()
        {
            var answer = await Site.RunAsync(host, words);
            Assert.True(answer.Code == 0 || answer.Said.Contains(refusal, StringComparison.Ordinal), answer.Said);
            return answer.Code == 0;
        }

        return Running.AwaitAsync($"an answer other than \"{refusal}\"", IsDoneAsync, Patience);
    }

    private Task<string> ActorhaAsync(params string[] words) => Site.DoAsync(B, [.. ProxmoxHookedSite.Actorha, .. words]);

    private void MoveConfiguration(string from, string to) =>
        File.Move(Site.Node(from).ConfigurationOf("101", from), Site.Node(to).ConfigurationOf("101", to));

    private async Task<bool> HasHoldAsync(string host) =>
        (await Site.InPoolAsync(host, "zfs list -H -t snapshot -o userrefs")).Split('\n').Any(holds => holds != "0");

    private async Task<bool> IsStoppedAsync() => await Site.VmAsync("mail") is { State: VmState.Stopped };

    private Task StoppedAsync() => UntilAsync("mail to stop", IsStoppedAsync);

    private async Task RunsOnAsync(string host)
    {
        async Task<bool> RunsAsync() => await Site.VmAsync("mail") is { State: VmState.Active } vm && vm.Host == host;
        await Running.AwaitAsync($"mail to run on {host}", RunsAsync, Patience);
        await GuestMarks.AwaitNextAsync(Site.Paths.Dir, "mail");
    }

    private async Task<double> StatedLossAsync()
    {
        var change = (await EventsAsync("witness")).Single(e => e is { Name: "VmSourceChanged", Host: B });
        return TimeSpan.Parse(change.Json.GetProperty("loss").GetString()!, CultureInfo.InvariantCulture).TotalSeconds;
    }

    private async Task PullAsync(string trial, string? holdAt)
    {
        await ProtectedOnAsync(A);
        var sent = await FillSecondDiskAsync(A);
        await Site.DoAsync(A, "pvesr", "run", "--id", Job);
        var afterRun = LastLine;
        var unsent = await FillSecondDiskAsync(A);
        await UntilAsync("the guest to write more", () => Task.FromResult(LastLine.Counter > afterRun.Counter + 100));
        if (holdAt is not null) await BeginRunAsync(holdAt);

        var pull = await Lab.PowerOffAsync(A);
        var pulledAt = DateTimeOffset.UtcNow.AddMilliseconds(pull.AtMs - LabClock.Now);
        if (holdAt is not null) File.Delete(Site.Node(A).ReplicationHold(holdAt));
        await RecoveredAsync(pull, TimeSpan.FromMinutes(3));
        await ReportTimeAsync(trial, pulledAt);
        Assert.False(await IsReceivingAsync());
        Assert.Equal(sent, await SumAsync(B, Second));

        var lines = Lines.Where(line => line.Epoch == afterRun.Epoch).ToList();
        var onReplica = await Site.CounterAsync(B, First, afterRun.Epoch);
        Assert.InRange(onReplica, 1, afterRun.Counter);
        var lost = (lines[^1].ArrivalMs - lines.Last(line => line.Counter <= onReplica).ArrivalMs) / 1000;
        var stated = await StatedLossAsync();
        Report($"{trial}: {stated:0.0} s stated, {lost:0.0} s lost: the replica has counter {onReplica} of {lines[^1].Counter}");
        Assert.True(stated >= lost);
        await ReturnsAsync(trial, lines[^1], unsent);
        await FinishAsync();
    }

    /// <summary>The old host gets its power back by policy. Its kept copy is read after the first run backwards.</summary>
    private async Task ReturnsAsync(string trial, SerialLine last, string unsent)
    {
        await ProtectedOnAsync(B);
        // After an interrupted run, the snapshot that both hosts had before it is a replica again before the last disk has arrived.
        var current = await SumAsync(B, Second);
        await Running.AwaitAsync("the first run backwards to end", async () => await SumAsync(A, Second) == current, Patience);
        var volumes = (await Site.InPoolAsync(A, "ls -d actorha-kept-*")).Split('\n');
        var kept = await Site.CounterAsync(A, volumes[0], last.Epoch);
        Report($"{trial}: the kept copy has counter {kept} of {last.Counter}");
        Assert.True(kept >= last.Counter - Unwritten);
        Assert.Equal(unsent, await SumAsync(A, volumes[1]));

        var copy = volumes[0]["actorha-kept-".Length..^(First.Length + 1)];
        Assert.Contains(copy, await Site.DoAsync(B, [.. ProxmoxHookedSite.Actorha, "replica", "list"]), StringComparison.Ordinal);
        await Site.DoAsync(B, [.. ProxmoxHookedSite.Actorha, "replica", "discard", "mail", copy, "--yes"]);
        await UntilAsync("the hold to end", async () => !await HasHoldAsync(B));
        await UntilAsync("the copy to be gone", async () => await Site.InPoolAsync(A, "ls") == $"{First}\n{Second}");
    }

    private async Task MovesAsync(string trial, string from, string to, Func<Task> move)
    {
        await ProtectedOnAsync(from);
        var (sum, epoch) = (await FillSecondDiskAsync(from), LastLine.Epoch);
        await move();
        await RunsOnAsync(to);
        var (said, written) = (Lines.Last(line => line.Epoch == epoch).Counter, await Site.CounterAsync(to, First, epoch));
        Assert.True(written >= said - Unwritten, $"{trial}: the target has counter {written} of {said}");
        Assert.Equal(sum, await SumAsync(to, Second));
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name == "VmSourceChanged" && HasLoss(e));
        Report($"{trial}: nothing is lost");

        static bool HasLoss(Fact e) => e.Json.TryGetProperty("loss", out var loss) && loss.GetString() is not (null or "00:00:00");
    }

    /// <summary>Returns when the first disk has arrived, and the run waits at this step.</summary>
    private async Task BeginRunAsync(string step)
    {
        var hold = Site.Node(A).ReplicationHold(step);
        await File.WriteAllTextAsync(hold, "");
        await Site.DoAsync(A, "pvesr", "schedule-now", Job);
        await UntilAsync($"the run to be {step}", () => Task.FromResult(File.Exists($"{hold}.reached")));
        if (step.StartsWith("within", StringComparison.Ordinal)) await UntilAsync("the receive to begin", IsReceivingAsync);
        Assert.Equal("3", await Site.InPoolAsync(B, "zfs list -t snapshot | grep -c __replicate"));
    }

    /// <summary>ZFS receives into a hidden clone.</summary>
    private async Task<bool> IsReceivingAsync() =>
        await Site.InPoolAsync(B, $"if zfs list tank/{Second}/%recv >/dev/null 2>&1; then echo yes; fi") == "yes";

    /// <summary>The takeover's work while <c>/etc/pve</c> stands still counts as that wait. The decision before it does not.</summary>
    private async Task ReportTimeAsync(string trial, DateTimeOffset pulledAt)
    {
        var (events, history) = (await EventsAsync("witness"), await HistoryAsync());
        double At(long index) => history.Single(entry => entry.Index == index).When.ToUnixTimeMilliseconds() / 1000.0;
        var proof = At(events.Single(e => e.Name == "HostFenced").Index);
        var began = At(events.First(e => e.Name == "ReplicationStepBegan").Index);
        var order = At(await IndexOfAsync("VmStarting", "mail"));
        var writable = Math.Max(began, (pulledAt.ToUnixTimeMilliseconds() + Site.Node(B).StandstillMs) / 1000.0);
        var calls = await Site.CallsAsync(B);
        var held = calls.First(call => call.Command.StartsWith("zfs hold", StringComparison.Ordinal)).To;
        var (zfs, counted) = (0.0, writable);
        foreach (var call in calls.Where(call => call.To <= held).OrderBy(call => call.From))
            (zfs, counted) = (zfs + Math.Max(0, call.To - Math.Max(call.From, counted)), Math.Max(counted, call.To));
        var (all, pve) = (order - proof, writable - began);
        Report($"{trial}: proof to start order {all:0.00} s = /etc/pve {pve:0.00} + zfs {zfs:0.00} + the rest {all - pve - zfs:0.00}");
    }

    /// <summary>The guest writes only to its first disk. Returns the second one's checksum.</summary>
    private async Task<string> FillSecondDiskAsync(string host)
    {
        await Site.InPoolAsync(host, $"dd if=/dev/urandom of={Second} bs=64k count=16 conv=fsync");
        return await SumAsync(host, Second);
    }

    private Task<string> SumAsync(string host, string volume) => Site.InPoolAsync(host, $"md5sum <{volume}");

    private Task ProtectedOnAsync(string host) => Running.AwaitAsync(
        $"mail to be protected on {host}",
        async () => await Site.VmAsync("mail") is { Replication: { IsProtected: true } now } && now.Source == host
            && await Running.IsReadyAsync(),
        TimeSpan.FromMinutes(4));

    private async Task FinishAsync()
    {
        await ProtectedOnAsync(B);
        foreach (var entry in await HistoryAsync()) Say($"    #{entry.Index} {entry.When:mm:ss.ff} {entry.Because}");
        await EndAsync();
        Assert.Equal("", Site.Refused);
    }
}
