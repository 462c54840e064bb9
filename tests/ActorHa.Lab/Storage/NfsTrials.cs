using ActorHa.Ports.Api;
using static ActorHa.Lab.StorageLab;

namespace ActorHa.Lab;

/// <summary>The name of the NFS server leads to another address: first of the same server, and then of one that has a copy.</summary>
internal sealed class NfsTrials(StorageLab lab)
{
    private const string Vm = "nfs", Image = "/srv/vms/nfs.img", FirstAddress = "192.0.2.14", SecondAddress = "192.0.2.24";

    /// <summary>The agent reads the share now and then, so it may be busy for a moment.</summary>
    private const string Unmount = "! mountpoint -q /srv/vms || umount /srv/vms";

    public async Task SecondAddressAsync()
    {
        await lab.AwaitProtectionAsync();
        var first = await lab.HostOfAsync(Vm);
        var second = Other(first);

        lab.Say("both hosts mount the share from the server's second address");
        await StopAsync();
        await lab.OnAsync("storage", $"ip addr add {SecondAddress}/24 dev eth0");
        foreach (var host in Hosts) await MountAsync(host, SecondAddress);
        await lab.ActorHaAsync($"vm start {Vm}");
        await lab.AwaitWritesAsync();
        await lab.JudgeAsync();

        lab.Say($"the guest writes again; {second} goes back to the first address, and {first} loses power");
        await MountAsync(second, FirstAddress);
        await lab.AwaitProtectionAsync();
        await lab.PullAsync(first);
        await lab.JudgeAsync();
        await lab.BringBackAsync(first);

        await CopyAsync(last: second, server: first);
        lab.Say("no completed write is lost");
    }

    /// <summary>The other host is the second server. It has the copy in its local folder below the mount point.</summary>
    private async Task CopyAsync(string last, string server)
    {
        lab.Say($"{server} serves a copy under the same name, path and fsid=");
        await StopAsync();
        var fsid = await FsidAsync(last);
        var exports = await lab.OnAsync("storage", "cat /etc/exports");
        await lab.OnAsync(server, $"dd if={Image} of=/root/original.img iflag=direct bs=1M status=none; stat -c %i {Image} >/root/inode");
        await lab.AwaitAsync($"{server} to unmount the share", () => lab.SucceedsAsync(server, Unmount));
        // The machines' disks are clones, so a new file could get the original's inode. Only one of two files can.
        await lab.OnAsync(server, $"""
            set -e; cp /root/original.img {Image}
            [ "$(stat -c %i {Image})" != "$(cat /root/inode)" ] || mv /root/original.img {Image}
            chmod 666 {Image}; echo '{exports.Trim()}' >/etc/exports; systemctl start nfs-server
            """);
        await MountAsync(last, (await lab.OnAsync(last, $"getent hosts {server}")).Split(' ')[0]);
        Expect(await FsidAsync(last) == fsid, "the second server has another FSID, so the trial would not show that the inode counts");

        var ordered = DateTimeOffset.UtcNow;
        await lab.ActorHaAsync($"vm start {Vm}");
        await lab.AwaitAsync("a start or its refusal", async () => lab.Referee.HasWrittenSince(Vm, ordered) || await IsRefusedAsync(last));
        Expect(!lab.Referee.HasWrittenSince(Vm, ordered), "the guest was started on the copy");

        lab.Say($"neither host starts the guest ({(await lab.VmAsync(Vm)).Reason}); {last} mounts the first server again");
        await MountAsync(last, SecondAddress);
        await lab.AwaitWritesAsync();
        await lab.JudgeAsync();
    }

    /// <summary>The VM's own reason may be the other host's, which lacks the share.</summary>
    private async Task<bool> IsRefusedAsync(string last) =>
        await lab.VmAsync(Vm) is { State: VmState.Waiting or VmState.Failed }
        && (await lab.HistoryAsync()).Exists(entry => entry.Because.Contains($"{last} has other disks", StringComparison.Ordinal));

    private async Task StopAsync()
    {
        await lab.ActorHaAsync($"vm stop {Vm}");
        await lab.AwaitAsync($"{Vm} to stop", async () => (await lab.VmAsync(Vm)).State == VmState.Stopped);
    }

    /// <summary>While Linux still has a connection to a server, it uses that for a mount from the server's other address too.</summary>
    private Task MountAsync(string host, string address) => lab.AwaitAsync($"{host} to mount the share from {address}", () =>
        lab.SucceedsAsync(host, $"""
            set -e; {Unmount}
            sed -i 's/.* storage$/{address} storage/' /etc/hosts
            mount /srv/vms; grep -qw 'addr={address}' /proc/self/mountinfo
            """));

    private Task<string> FsidAsync(string host) =>
        lab.OnAsync(host, "awk -v dev=$(mountpoint -d /srv/vms) '$4 == dev { print $5 }' /proc/fs/nfsfs/volumes | grep .");
}
