using ActorHa.Ports.Api;
using static ActorHa.Lab.StorageLab;

namespace ActorHa.Lab;

/// <summary>What operators do to a DRBD resource besides ActorHa: they make both copies Primary, and fail over by hand.</summary>
internal sealed class DrbdTrials(StorageLab lab)
{
    private const string Vm = "drbd", Process = "$(cat /run/actorha/vms/drbd/pid)";

    /// <summary>After a live move, both copies ask whether they may write alone. Only the guest's host may be allowed to.</summary>
    public async Task TwoPrimariesAsync()
    {
        await lab.AwaitProtectionAsync();
        foreach (var host in Hosts)
            await lab.OnAsync(host, "sed -i 's/protocol C; }/protocol C; allow-two-primaries; }/' /etc/drbd.d/vm.res; drbdadm adjust vm");
        foreach (var isIdle in (bool[])[true, false])
        {
            lab.Say($"a live move between two Primaries, and a cut link {(isIdle ? "while the guest is idle" : "under writes")}");
            var from = await lab.HostOfAsync(Vm);
            var to = Other(from);
            await lab.OnAsync(to, "drbdadm primary vm");
            await lab.MoveAsync(Vm, to, "--live");
            await lab.AwaitProtectionAsync();
            var process = await lab.OnAsync(to, $"echo {Process}");
            await (isIdle ? CutWhileIdleAsync(to) : lab.RunAsync("cut", "drbd"));
            await AwaitStateAsync(to, "peer-disk:Outdated");
            await lab.AwaitWritesAsync();
            await lab.RunAsync("mend", "drbd");
            await AwaitStateAsync(to, "peer-disk:UpToDate");
            await lab.AwaitProtectionAsync();
            Expect(await lab.OnAsync(to, $"echo {Process}") == process, "the guest was restarted");
            await lab.JudgeAsync();
            lab.Say("the guest has kept writing, and the copies are in sync again");
        }
        foreach (var host in Hosts) await lab.OnAsync(host, "sed -i 's/ allow-two-primaries;//' /etc/drbd.d/vm.res; drbdadm adjust vm");
    }

    /// <summary>Both copies then have writes that the other lacks, and only a person can choose one.</summary>
    public async Task FailoverByHandAsync()
    {
        await lab.AwaitProtectionAsync();
        var old = await lab.HostOfAsync(Vm);
        var chosen = Other(old);
        lab.Say("a cut link in observe mode, a pull, and a failover by hand");
        await lab.ActorHaAsync("unprotect --yes");
        var arguments = await lab.OnAsync(old, $"sed 's/{old}/{chosen}/g' /proc/{Process}/cmdline | base64 -w0");
        await lab.RunAsync("cut", "drbd");
        await AwaitStateAsync(old, "peer-disk:Outdated");
        await lab.AwaitWritesAsync();
        await lab.RunAsync("off", old);
        // The guest counts from 1 again in the same epoch, and the old host's last writes are given up on purpose.
        lab.Referee.Forget(Vm);
        // DRBD refuses even a forced promotion that begins before the Secondary has noticed the loss of its Primary.
        await AwaitStateAsync(chosen, "connection:Connecting");
        await lab.OnAsync(chosen, "drbdadm primary --force vm && mkdir -p /run/actorha/vms/drbd");
        await lab.OnAsync(chosen, $"echo {arguments} | base64 -d >by-hand; systemd-run -q xargs -0 -a /root/by-hand env");
        await lab.AwaitWritesAsync(Vm);

        lab.Say("the old host's return, and protection");
        await lab.RunAsync("mend", "drbd");
        await lab.RunAsync("on", old);
        var process = await lab.OnAsync(chosen, $"echo {Process}");
        await lab.AwaitAsync("protection", () => lab.SucceedsAsync("witness", "actorha protect --yes"));
        lab.Say(await lab.AwaitAlarmAsync("diverged"));
        await lab.AwaitAsync("the adoption", async () => await lab.VmAsync(Vm) is { State: VmState.Active } vm && vm.Host == chosen);
        await lab.AwaitWritesAsync();
        Expect(await lab.OnAsync(chosen, $"echo {Process}") == process, "the guest was restarted");

        lab.Say("the guest's crash");
        await lab.OnAsync(chosen, $"kill -KILL {Process}");
        var killed = DateTimeOffset.UtcNow;
        await lab.AwaitAsync("the guest's end", async () => (await lab.VmAsync(Vm)).State != VmState.Active);
        lab.Say(await lab.AwaitAlarmAsync($"{Vm} waits", "--use-copy-on"));
        Expect(!lab.Referee.HasWrittenSince(Vm, killed), "the guest was started on one of two diverged copies");
        await lab.OnAsync(chosen, $"actorha vm start {Vm} --use-copy-on {chosen}");
        await lab.AwaitWritesAsync();
        Expect(await lab.HostOfAsync(Vm) == chosen, $"the guest has not started on {chosen}");
        await lab.OnAsync(old, "drbdadm disconnect vm 2>/dev/null; drbdadm secondary vm; drbdadm connect --discard-my-data vm");
        await lab.OnAsync(chosen, "drbdadm adjust vm");
        await lab.AwaitProtectionAsync();
        await lab.JudgeAsync();
        lab.Say("the guest has waited for the operator's choice, and is protected again");
    }

    /// <summary>The empty host is made to notice first, as it often does when no write is waiting for its answer.</summary>
    private async Task CutWhileIdleAsync(string host)
    {
        var empty = Other(host);
        await lab.ActorHaAsync($"vm pause-checks {Vm}");
        await lab.OnAsync(host, $"drbdadm net-options --ping-int=30 vm; kill -STOP {Process}");
        await lab.OnAsync(empty, "drbdadm net-options --ping-int=2 vm");
        await lab.RunAsync("cut", "drbd");
        await AwaitStateAsync(empty, "suspended:fencing");
        await AwaitStateAsync(host, "peer-disk:Outdated");
        await lab.OnAsync(host, $"kill -CONT {Process}");
        foreach (var each in Hosts) await lab.OnAsync(each, "drbdadm net-options --ping-int=10 vm");
        await lab.ActorHaAsync($"vm resume-checks {Vm}");
    }

    private Task AwaitStateAsync(string host, string state) =>
        lab.AwaitAsync($"{state} on {host}", () => lab.SucceedsAsync(host, $"drbdsetup events2 --now vm | grep -q {state}"));
}
