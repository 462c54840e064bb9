using System.Text.RegularExpressions;
using ActorHa.Core;

namespace ActorHa.Drivers.Storage.Drbd;

/// <summary>
/// DRBD devices that VMs have as disks. Which copy may be written is decided by the cluster; see <see cref="Replicas"/>. A resource with
/// DRBD 9's own quorum is left to DRBD.
/// </summary>
internal sealed partial class DrbdStorage(StorageSystem system) : IStorageKind
{
    /// <summary>A promotion waits for a dead peer's last ping, and then for the <c>fence-peer</c> handler.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly AnswerCache<Settings> _settings = new(system.Time, TimeSpan.FromSeconds(30), TimeSpan.Zero);

    /// <summary>This host's copy of any resource; null = it has none.</summary>
    public ReplicaCopy? CopyOf(string resource) => All().Find(one => one.Copy.Resource == resource)?.Copy;

    public DiskFacts Check(VmStorageParts vm, DiskFacts facts) => facts with
    {
        Replicas = [.. Of(vm).Select(one => one.Copy with { IsGuarded = one.Copy.IsInSync && SettingsOf(one).IsGuarded })],
    };

    /// <summary>While both copies are connected and nobody writes, DRBD itself vouches for this one.</summary>
    public void Prepare(VmStorageParts vm)
    {
        foreach (var one in Of(vm).Where(one => one.Copy is { IsInSync: true, IsPrimary: false, IsPeerPrimary: false }))
            system.Run(Timeout, ["drbdadm", "primary", one.Copy.Resource]);
    }

    /// <summary>
    /// If the dead peer still counts as Primary, the first call finds out that it is gone, runs the handler, and has then used up its tries
    /// (<c>drbd_set_role</c> in Linux's drbd_nl.c).
    /// </summary>
    public void Open(DiskFacts facts)
    {
        foreach (var copy in facts.Replicas.Where(copy => !copy.IsPrimary))
        {
            string[] promote = ["drbdadm", "primary", copy.Resource];
            if (!copy.IsPeerPrimary || system.Run(Timeout, promote).ExitCode != 0) system.Ask(Timeout, promote);
        }
    }

    /// <summary>Two Primaries are so on purpose. Another guest may have another volume of the resource open.</summary>
    public void Release(VmStorageParts vm)
    {
        var own = vm.Paths.Select(system.DeviceOf).ToList();
        foreach (var one in Of(vm).Where(one => one.Copy.IsPrimary && !SettingsOf(one).AllowsTwoPrimaries))
        {
            var result = system.Run(Timeout, ["drbdadm", "secondary", one.Copy.Resource]);
            if (one.Devices.All(own.Contains)) StorageSystem.Checked("drbdadm", result);
        }
    }

    public string? WhyNotLive(VmStorageParts vm) => Of(vm).Where(one => !one.Copy.IsPeerPrimary)
        .Select(one => $"its DRBD resource {one.Copy.Resource} is Primary on one host only").FirstOrDefault();

    private List<DrbdStatus> Of(VmStorageParts vm)
    {
        var devices = vm.Paths.Select(system.DeviceOf).Where(device => device?.StartsWith("drbd", StringComparison.Ordinal) == true)
            .ToList();
        return devices.Count == 0
            ? []
            : All().FindAll(one => one.Devices.Any(devices.Contains) && !(one.CanHaveQuorum && SettingsOf(one).HasQuorum));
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
        return new(isGuarded, options["quorum"].Any(quorum => quorum != "off"), IsEverywhere("allow-two-primaries", "yes"));
    });

    [GeneratedRegex(@"^\s*([a-z-]+)\s+([^\s;]+);", RegexOptions.Multiline)]
    private static partial Regex Option();

    [GeneratedRegex(@"\A/bin/sh -c /\S*/drbd-fence-peer\s*\z")]
    private static partial Regex Handler();

    private sealed record Settings(bool IsGuarded, bool HasQuorum, bool AllowsTwoPrimaries);
}
