using static ActorHa.Lab.StorageLab;

namespace ActorHa.Lab;

/// <summary>Disks that have the same name on both hosts, and perhaps not the same data.</summary>
internal sealed class DiskTrials(StorageLab lab)
{
    private const string Extra = "iqn.2026-01.test.lab:extra";
    private const string LogIn = $"iscsiadm -m node -T {Extra} -p 192.0.2.14 -o new && iscsiadm -m node -T {Extra} -l && udevadm settle";

    /// <summary>The volume stays active on the other host, with the extents that it had before.</summary>
    public async Task MovedVolumeAsync()
    {
        await lab.AwaitProtectionAsync();
        var host = await lab.HostOfAsync("lvm");
        var survivor = Other(host);
        lab.Say("a volume that is moved to a LUN which the other host lacks");
        await lab.OnAsync(survivor, "lvchange -ay vms/lvm");
        await lab.OnAsync("storage", $"""
            set -e; truncate -s 64M /srv/lun-extra
            printf '<target {Extra}>\nbacking-store /srv/lun-extra\n</target>\n' >/etc/tgt/conf.d/extra.conf; tgt-admin --execute
            """);
        await lab.OnAsync(host, $"""
            set -e; {LogIn}; modprobe dm-mirror; cd /dev/disk/by-path
            vgextend -qq vms "$PWD"/*:extra-lun-1; pvmove -qq -i 1 "$(realpath ./*:lun-lun-1)"
            """);
        lab.Say(await lab.AwaitAlarmAsync($"could not fail over to {survivor}", "a physical volume of /dev/vms/lvm"));

        await lab.RunAsync("off", host);
        var pulled = DateTimeOffset.UtcNow;
        await lab.AwaitAsync("a start or its refusal", async () => lab.Referee.HasWrittenSince("lvm", pulled)
            || (await lab.HistoryAsync()).Exists(entry => entry.Because.Contains("lvchange exited", StringComparison.Ordinal)));
        Expect(!lab.Referee.HasWrittenSince("lvm", pulled), "the guest was started on the old extents");
        lab.Say("the start is refused; the other host gets the LUN");
        await lab.OnAsync(survivor, LogIn);
        await lab.AwaitWritesAsync();
        await lab.BringBackAsync(host);
        await lab.JudgeAsync();
        lab.Say("no completed write is lost");
    }

    /// <summary>What the last release has recorded about the disks keeps their VMs protected, also for a device without an ID.</summary>
    public async Task UpgradeAsync()
    {
        await lab.AwaitProtectionAsync();
        lab.Say("an upgrade with running guests");
        var epochs = lab.Vms.ToDictionary(vm => vm, EpochOf);
        foreach (var member in Hosts.Prepend("witness"))
        {
            await lab.RunAsync("upgrade-member", member);
            await lab.AwaitAsync($"the new agent of {member}", () => lab.SucceedsAsync(member, "actorha status --json || [ $? = 4 ]"));
        }
        await lab.AwaitWritesAsync();
        Expect(lab.Vms.All(IsFirstRun), "a guest was restarted");
        await lab.AwaitProtectionAsync();

        foreach (var vm in lab.Vms.Where(IsFirstRun))
        {
            var host = await lab.HostOfAsync(vm);
            lab.Say($"a pull of {host}");
            await lab.PullAsync(host);
            await lab.JudgeAsync();
            await lab.BringBackAsync(host);
        }
        lab.Say("all guests have failed over, and no completed write is lost");

        bool IsFirstRun(string vm) => EpochOf(vm) == epochs[vm];
    }

    private long EpochOf(string vm) => lab.Referee.Completed(vm).Keys.Max();
}
