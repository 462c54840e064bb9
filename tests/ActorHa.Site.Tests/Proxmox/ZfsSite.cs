using System.Globalization;
using ActorHa.Lab;
using ActorHa.ProxmoxStandIn;

namespace ActorHa.Site.Tests;

/// <summary>
/// A Proxmox VE site where mail has two disks on real ZFS, and a job that runs only when asked. Each host has its pool in a QEMU machine
/// of its own (ops/zfs), which loses its power with the host.
/// </summary>
public class ZfsSite : ProxmoxHookedSite
{
    public const string Job = "101-0", First = "vm-101-disk-0", Second = "vm-101-disk-1";

    /// <summary>Why there can be no such site here; null when there can be one.</summary>
    internal static string? WhyNot => Needs.Missing(Programs) ?? Needs.Absent("ACTORHA_ZFS", Machine, "kernel", "initrd");

    protected override string? Missing => WhyNot;

    /// <summary>A lab host gets its power back at once, so a guest that waited for it would never use its replica.</summary>
    protected override string MoreKeys => "cluster.vms.mail { max-data-loss = 30m, wait-for-host = 0s }";

    protected override TimeSpan BootTimeout => TimeSpan.FromMinutes(5);

    protected override string BeforeNode => $$"""
        PATH=$home:{{Machine}}:$PATH
        if ! mountpoint -q /run/pve; then
          mkdir -p "$home/../store/lib/$HOSTNAME" && mount --bind "$home/../store/lib/$HOSTNAME" /var/lib
          [ -e "$home/pool" ] || [ "$HOSTNAME" != {{Hosts[0]}} ] || volumes='{{Volumes}}'
          boot "$home/pool" "$home/zfs.log" || exit
          for volume in $volumes; do zfs create {{VolumeOptions}} "tank/$volume"; done
        fi
        """;

    /// <summary>The volumes that the first host has at first.</summary>
    protected virtual string Volumes => $"{First} {Second}";

    protected virtual string VolumeOptions => "-V 1024k";

    protected string JobsFile => Path.Combine(Home, "store", "tree", "replication.cfg");

    private static string? Machine => Environment.GetEnvironmentVariable("ACTORHA_ZFS");

    /// <summary>Runs a script in a host's ZFS machine, in the folder of its volumes, and returns what it prints.</summary>
    public Task<string> InPoolAsync(string host, string script) =>
        DoAsync(host, $"{Machine}/in-machine", "sh", "-ec", $"/init links; cd /dev/zvol/tank; {script}");

    /// <summary>Runs a program that must succeed.</summary>
    public async Task<string> DoAsync(string host, params string[] words)
    {
        var answer = await RunAsync(host, words);
        Assert.True(answer.Code == 0, $"{string.Join(' ', words)}: {answer.Said}");
        return answer.Said;
    }

    /// <summary>The last counter that a boot of the guest has written to a volume.</summary>
    public async Task<long> CounterAsync(string host, string volume, long epoch)
    {
        var line = await InPoolAsync(host, $"dd if={volume} bs=4096 skip={epoch % 256} count=1 2>/dev/null | head -n 1");
        Assert.Matches($@"^mail \w+ {epoch} \d+$", line);
        return long.Parse(line.Split(' ')[3], CultureInfo.InvariantCulture);
    }

    /// <summary>The calls of <c>zfs</c> since a host has booted, with their times in seconds since 1970.</summary>
    public async Task<List<(double From, double To, string Command)>> CallsAsync(string host)
    {
        var init = (await Running.Lab.StatusAsync())[host].Process("init")!.Pid;
        static double Time(string text) => double.Parse(text, CultureInfo.InvariantCulture);
        var calls = File.ReadLines($"/proc/{init}/root/run/zfs-calls").Select(line => line.Split(' ', 3));
        return [.. calls.Select(w => (Time(w[0]), Time(w[1]), w[2]))];
    }

    /// <summary>The bytes of all that <c>zfs send</c> has sent since a host has booted.</summary>
    public async Task<long> SentBytesAsync(string host) =>
        (await DoAsync(host, "/bin/cat", "/run/zfs-sent")).Split('\n').Sum(bytes => long.Parse(bytes, CultureInfo.InvariantCulture));

    public override StandInNode Node(string host) =>
        base.Node(host) with { Zfs = $"{Machine}/zfs", ZfsVolumes = "nbd://127.0.0.1", SchedulerMs = 2000 };

    protected override string[] DiskArguments(string vm) => vm == "mail" ? [] : base.DiskArguments(vm);

    protected override SiteDescription Describe(SiteDescription site)
    {
        var described = base.Describe(site);
        DeclareSnippetsOf(Hosts[0]);
        File.AppendAllText(StorageConfiguration, "\nzfspool: tank\n\tpool tank\n");
        Edit("mail", text => $"{text}virtio0: tank:{First},size=1M\nvirtio1: tank:{Second},size=1M\n");
        File.WriteAllText(JobsFile, DisabledJob(Job));
        return described with { UnwatchedDisks = ["mail"] };
    }

    protected static string DisabledJob(string id) =>
        $"local: {id}\n\ttarget {Hosts[1]}\n\tschedule yearly\n\tsource {Hosts[0]}\n\tdisable 1\n\n";

    /// <summary>A run that finds its target still booting would be repeated only after five minutes.</summary>
    protected override async Task BeforeConfigurationAsync()
    {
        await base.BeforeConfigurationAsync();
        async Task<bool> IsEnabledAsync() => (await RunAsync(Hosts[1], "pvesr", "enable", Job)).Code == 0;
        await Lab.Demo.RunningSite.AwaitConditionAsync("the second node to boot", IsEnabledAsync, BootTimeout);
    }
}

/// <summary>The same with larger, sparse volumes, and with lists in the same pools. That VM also has a cloud-init drive.</summary>
public sealed class ZfsSiteOfTwo : ZfsSite
{
    public const string ListsJob = "102-0", ListsDisk = "vm-102-disk-0", CloudInit = "vm-102-cloudinit";

    /// <summary>How many jobs are disabled.</summary>
    public int DisabledJobs => File.ReadLines(JobsFile).Count(line => line.Trim() == "disable 1");

    protected override string MoreKeys => $$"""
        {{base.MoreKeys}}
        cluster.vms.lists { max-data-loss = 30m, wait-for-host = 0s }
        cluster.policies.unsent-writes = keep-if-room
        """;

    protected override string Volumes => $"{base.Volumes} {ListsDisk} {CloudInit}";

    protected override string VolumeOptions => "-s -V 16M";

    protected override string[] DiskArguments(string vm) => vm == "lists" ? [] : base.DiskArguments(vm);

    protected override SiteDescription Describe(SiteDescription site)
    {
        var described = base.Describe(site);
        Edit("lists", text => $"{text}virtio0: tank:{ListsDisk},size=16M\nide2: tank:{CloudInit},media=cdrom\n");
        File.AppendAllText(StorageConfiguration, "\tsparse 1\n");
        File.AppendAllText(JobsFile, DisabledJob(ListsJob));
        return described with { UnwatchedDisks = ["mail", "lists"] };
    }

    protected override async Task BeforeConfigurationAsync()
    {
        await base.BeforeConfigurationAsync();
        await DoAsync(Hosts[1], "pvesr", "enable", ListsJob);
    }
}

/// <summary>A test on a <see cref="ZfsSite"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ZfsFactAttribute : FactAttribute
{
    public ZfsFactAttribute() => Skip = ZfsSite.WhyNot;
}
