using System.Text.RegularExpressions;
using ActorHa.Core;

namespace ActorHa.Drivers.Storage.Drbd;

/// <summary>
/// DRBD devices that VMs have as disks. Which copy may be written is decided by the cluster; see <see cref="DrbdCopies"/>. A resource with
/// DRBD 9's own quorum is promoted by DRBD, and only checked here.
/// </summary>
internal sealed partial class DrbdStorage(StorageSystem system) : IStorageKind
{
    /// <summary>A promotion waits for a dead peer's last ping, and then for the <c>fence-peer</c> handler.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly ExpiringCache<Settings> _settings = new(system.Time, TimeSpan.FromSeconds(30), TimeSpan.Zero);

    /// <summary>This host's copy of any resource; null = it has none.</summary>
    public ReplicaCopy? CopyOf(string resource) => All().Find(one => one.Copy.Resource == resource) is { } one ? CopyOf(one) : null;

    public DiskFacts Check(VmStorageParts vm, DiskFacts facts)
    {
        var own = Find(vm.Paths);
        foreach (var (path, one) in own)
            facts = one is null ? facts.WithMissing(path) : facts.WithLack(QuorumOf(one)?.Lack);
        foreach (var (path, one) in Find(vm.OfHypervisor.Select(disk => disk.Path)))
            if (one is not null) facts = Judge(vm.OfHypervisor.First(disk => disk.Path == path).Name, one, facts);
        return facts with { Replicas = [.. Resources(own).Where(IsFollowed).Select(CopyOf)] };
    }

    /// <summary>
    /// Promotes copies that are in sync, for which DRBD itself vouches. With two Primaries allowed, the earlier one is not demoted.
    /// </summary>
    public void Prepare(VmStorageParts vm)
    {
        foreach (var one in Of(vm).Where(one => one.Copy is { IsInSync: true, IsPrimary: false }))
            if (!one.Copy.IsPeerPrimary || SettingsOf(one).AllowsTwoPrimaries)
                system.Run(Timeout, ["drbdadm", "primary", one.Copy.Resource]);
    }

    /// <summary>
    /// Promotes the copies, with a second attempt if the dead peer still counts as Primary. The first call then finds that the peer is gone
    /// and runs the handler, which uses up its tries (<c>drbd_set_role</c> in Linux's drbd_nl.c).
    /// </summary>
    public void Open(VmStorageParts vm, DiskFacts facts)
    {
        foreach (var copy in facts.Replicas.Where(copy => !copy.IsPrimary))
        {
            string[] promote = ["drbdadm", "primary", copy.Resource];
            if (!copy.IsPeerPrimary || system.Run(Timeout, promote).ExitCode != 0) system.Ask(Timeout, promote);
        }
    }

    /// <summary>
    /// Demotes the VM's resources. A failure is ignored if a resource has further volumes, which another guest may have open.
    /// </summary>
    public void Release(VmStorageParts vm)
    {
        var own = vm.Paths.Select(system.DeviceOf).ToList();
        foreach (var one in Of(vm).Where(one => one.Copy.IsPrimary))
        {
            // The settings may be from before an operator has allowed two Primaries, and made the second.
            if (one.Copy.IsPeerPrimary || SettingsOf(one).AllowsTwoPrimaries)
            {
                if (one.Copy.IsSuspended) Reconnect(one.Copy.Resource);
                continue;
            }
            var result = system.Run(Timeout, ["drbdadm", "secondary", one.Copy.Resource]);
            if (one.Devices.All(own.Contains)) StorageSystem.Checked("drbdadm", result);
        }
    }

    /// <summary>With a quorum of its own, DRBD promotes the target when QEMU opens the device there.</summary>
    public string? WhyNotLive(VmStorageParts vm) => Resources(Find(vm.Paths))
        .Where(one => IsFollowed(one) ? !one.Copy.IsPeerPrimary : !SettingsOf(one).AllowsTwoPrimaries)
        .Select(one => $"its DRBD resource {one.Copy.Resource} is Primary on one host only").FirstOrDefault();

    private static IEnumerable<DrbdStatus> Resources(List<(string Path, DrbdStatus? Resource)> disks) =>
        disks.Select(disk => disk.Resource).OfType<DrbdStatus>().Distinct();

    /// <summary>ActorHa does not promote a hypervisor's own resource, so only DRBD's quorum keeps an old copy from being used.</summary>
    private DiskFacts Judge(string disk, DrbdStatus one, DiskFacts facts) => QuorumOf(one) is { } quorum
        ? facts.WithLack(quorum.Lack)
        : facts.With(new(
            disk,
            "is on DRBD without quorum, so a copy can fall behind unnoticed",
            "add a third node as a diskless tie-breaker, and set quorum majority"));

    /// <summary>
    /// Demotes and reconnects a suspended copy of a dual-Primary resource, because DRBD resynchronises no Primary. Nothing is lost: a
    /// suspended copy has completed no write alone. DRBD refuses to demote an open device, and to connect one that is still trying.
    /// </summary>
    private void Reconnect(string resource)
    {
        if (system.Run(Timeout, ["drbdadm", "secondary", resource]).ExitCode == 0) system.Run(Timeout, ["drbdadm", "connect", resource]);
    }

    private ReplicaCopy CopyOf(DrbdStatus one) => one.Copy with { IsGuarded = one.Copy.IsInSync && SettingsOf(one).IsGuarded };

    private DrbdQuorum? QuorumOf(DrbdStatus one) => one.CanHaveQuorum ? DrbdQuorum.Of(SettingsOf(one).Quorum, one) : null;

    private bool IsFollowed(DrbdStatus one) => QuorumOf(one) is null;

    /// <summary>The resources of a VM about which the cluster decides.</summary>
    private IEnumerable<DrbdStatus> Of(VmStorageParts vm) => Resources(Find(vm.Paths)).Where(IsFollowed);

    /// <summary>The paths that lead to DRBD devices, each with its resource. A device's node can outlast a resource that is down.</summary>
    private List<(string Path, DrbdStatus? Resource)> Find(IEnumerable<string> paths)
    {
        var disks =
            paths.Select(path => (Path: path, Real: system.Resolve(path) ?? "")).Where(disk => BlockDeviceStack.IsDrbdNode(disk.Real));
        var all = new Lazy<List<DrbdStatus>>(All);
        return [.. disks.Select(disk => (disk.Path, all.Value.Find(one => one.Devices.Contains(Path.GetFileName(disk.Real)))))];
    }

    private List<DrbdStatus> All() => DrbdStatus.Parse(system.Ask(Timeout, "drbdsetup", "events2", "--now", "all"));

    /// <summary>The kernel has the policy that is in force, and reads the handler from the configuration file each time.</summary>
    private Settings SettingsOf(DrbdStatus one) => _settings.Get(one.Copy.Resource, () =>
    {
        var options = Option().Matches(system.Ask(Timeout, "drbdsetup", "show", one.Copy.Resource, "--show-defaults"))
            .ToLookup(option => option.Groups[1].Value, option => option.Groups[2].Value);
        bool IsEverywhere(string option, string value) => options[option].Any() && options[option].All(each => each == value);
        var isGuarded = IsEverywhere("protocol", "C") && IsEverywhere("fencing", "resource-and-stonith")
            && Handler().IsMatch(system.Run(Timeout, ["drbdadm", "--dry-run", "fence-peer", one.Copy.Resource]).Output);
        return new(isGuarded, options["quorum"].FirstOrDefault(), IsEverywhere("allow-two-primaries", "yes"));
    });

    [GeneratedRegex(@"^\s*([a-z-]+)\s+([^\s;]+);", RegexOptions.Multiline)]
    private static partial Regex Option();

    [GeneratedRegex(@"\A/bin/sh -c /\S*/drbd-fence-peer\s*\z")]
    private static partial Regex Handler();

    private sealed record Settings(bool IsGuarded, string? Quorum, bool AllowsTwoPrimaries);
}
