using ActorHa.Ports.Api;
using static ActorHa.Lab.StorageLab;

namespace ActorHa.Lab;

/// <summary>What a site must survive on each kind of storage. After each trial the disks are judged.</summary>
internal sealed class StorageTrials(StorageLab lab)
{
    /// <summary>For all VMs together.</summary>
    public async Task RunAsync()
    {
        await lab.AwaitProtectionAsync();
        await TrialAsync("a move", MoveAsync);
        await TrialAsync("a pull, and the old host's return", async host =>
        {
            await lab.PullAsync(host);
            await lab.JudgeAsync();
            await lab.BringBackAsync(host);
        });
        await TrialAsync("a host that is frozen for a second, and then for longer", FreezeAsync);
        await TrialAsync("the server away for a minute", ServerAwayAsync);
        await TrialAsync("a disk that each host has for itself", LocalDiskAsync);
    }

    /// <summary>
    /// DRBD notices a cut link after about 11 s. Before that the other copy has every completed write; afterwards it has not.
    /// </summary>
    public async Task CutAndPullAsync()
    {
        await lab.AwaitProtectionAsync();
        foreach (var seconds in (int[])[0, 4, 7, 10, 18])
            await TrialAsync($"a cut replication link, and a pull {seconds} s later", async host =>
            {
                await lab.RunAsync("cut", "drbd");
                await Task.Delay(TimeSpan.FromSeconds(seconds));
                await lab.RunAsync("off", host);
                var (pulled, waits) = (DateTimeOffset.UtcNow, false);
                await lab.AwaitAsync("a failover or an alarm", async () =>
                    lab.Referee.HasWrittenSince("drbd", pulled) || (waits = await lab.FindAlarmAsync("--use-copy-on") is not null));
                lab.Say(waits ? "the VM waits for the newest copy" : "the VM has failed over");
                if (!waits) await lab.JudgeAsync();
                await lab.RunAsync("mend", "drbd");
                await lab.BringBackAsync(host);
            });
    }

    private async Task TrialAsync(string name, Func<string, Task> trial)
    {
        lab.Say(name);
        await trial(await lab.HostOfAsync(lab.Vms[0]));
        await lab.JudgeAsync();
        lab.Say("no completed write is lost");
    }

    /// <summary>The logical volume is active on both hosts, and grows on one.</summary>
    private async Task MoveAsync(string from)
    {
        var (to, hasLvm) = (Other(from), lab.Vms.Contains("lvm"));
        if (hasLvm) await lab.OnAsync(to, "lvchange -ay vms/lvm");
        if (hasLvm) await lab.OnAsync(from, "lvextend -qq -L 8M vms/lvm");
        foreach (var vm in lab.Vms) await lab.MoveAsync(vm, to, vm == "lvm" ? "--offline" : "");
        await lab.AwaitProtectionAsync();
        if (hasLvm)
            Expect(await lab.OnAsync(to, "blockdev --getsize64 /dev/vms/lvm") == $"{8 << 20}\n", $"{to} has not seen the volume grow");
        // The next start there must activate it again.
        if (hasLvm) await lab.OnAsync(from, "lvchange -an vms/lvm");
    }

    private async Task FreezeAsync(string host)
    {
        await lab.RunAsync("freeze", host);
        await Task.Delay(TimeSpan.FromSeconds(1));
        await lab.RunAsync("thaw", host);
        await lab.AwaitProtectionAsync();
        Expect(await lab.HostOfAsync(lab.Vms[0]) == host, $"{host} was fenced for a second of silence");
        await lab.RunAsync("freeze", host);
        await lab.AwaitWritesAsync();
        await lab.RunAsync("thaw", host);
        await lab.JudgeAsync();
        await lab.BringBackAsync(host);
    }

    private async Task ServerAwayAsync(string host)
    {
        var before = (await lab.HistoryAsync())[^1].Index;
        await lab.RunAsync("cut", "storage");
        await Task.Delay(TimeSpan.FromMinutes(1));
        var mended = (await lab.HistoryAsync()).Where(entry => entry.Index > before).ToList();
        await lab.RunAsync("mend", "storage");
        Expect(
            !mended.Exists(entry => entry.Because.Contains("works again", StringComparison.Ordinal)), "a guest works without its storage");
        await lab.AwaitProtectionAsync();
        foreach (var vm in lab.Vms) Expect(await lab.HostOfAsync(vm) == host, $"{vm} has left {host}");
    }

    private async Task LocalDiskAsync(string host)
    {
        const string vm = """
            cluster.vms.local { memory = 64M, stop-grace = 0s, max-restarts = 0, definition = [
              "-machine", "q35,accel=tcg", "-m", "32", "-nodefaults", "-display", "none", "-drive", "file=/root/local.img,format=raw" ] }
            """;
        foreach (var each in new[] { host, Other(host) }) await lab.OnAsync(each, "truncate -s 1M /root/local.img");
        await lab.OnAsync(host, $"{{ actorha config show; echo '{vm}'; }} >local.conf; actorha config apply --yes local.conf");
        await lab.AwaitAlarmAsync("waits for a person", "--use-copy-on");
        await lab.ActorHaAsync("vm stop local");
        await lab.AwaitAsync("its stop", async () => (await lab.VmAsync("local")).State == VmState.Stopped);
        await lab.OnAsync(host, $"actorha vm start local --use-copy-on {host}");
        await lab.AwaitAsync("its start", async () => (await lab.VmAsync("local")).State == VmState.Active);
        await lab.AwaitAlarmAsync("another disk of the same name");
        var refusal = await lab.OnAsync("witness", $"! actorha vm move --offline local {Other(host)} 2>&1");
        Expect(refusal.Contains("another disk of the same name", StringComparison.Ordinal), $"the refusal has another reason: {refusal}");
        var after = await lab.VmAsync("local");
        Expect(after.State == VmState.Active && after.Host == host, $"local no longer runs on {host}");
    }
}
