using System.Text.RegularExpressions;
using ActorHa.Core;

namespace ActorHa.Drivers.Storage.Lvm;

/// <summary>Logical volumes on a LUN that all hosts have. A host knows nothing of what another has created, moved or resized.</summary>
/// <param name="system">This host.</param>
internal sealed partial class LvmStorage(StorageSystem system) : IStorageKind
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30), ListHolds = TimeSpan.FromSeconds(20);

    /// <summary>Folders under /dev that look like a volume group's.</summary>
    private static readonly string[] NoGroups = ["disk", "drbd", "rbd", "md", "shm", "block", "zvol"];

    private readonly ExpiringCache<Dictionary<string, LogicalVolume>> _volumes = new(system.Time, ListHolds, ListHolds);

    /// <summary>For a volume that the older list lacks, since another host may just have created it.</summary>
    private readonly ExpiringCache<Dictionary<string, LogicalVolume>> _recent = new(system.Time, TimeSpan.FromSeconds(3), TimeSpan.Zero);
    private readonly BlockDeviceStack _stack = new(system);

    /// <summary>Whether a start would activate what is missing at this path.</summary>
    public bool IsInactive(string path) => InactiveName(path) is { } name && TryFind(name) is not null;

    /// <summary>The name of the volume at this path, and the ID of its group; null if there is no such volume.</summary>
    public string? PlaceOf(string path) => (ActiveName(path) ?? InactiveName(path)) is { } name && TryFind(name) is { } volume
        ? $"{name.Split('/')[1]} in the volume group {volume.Group}"
        : null;

    public DiskFacts Check(VmStorageParts vm, DiskFacts facts)
    {
        foreach (var path in vm.Paths)
        {
            if (ActiveName(path) is { } active)
            {
                facts = Find(active) is { } listed
                    ? Judge(path, listed, facts)
                    : facts.WithLack($"the physical volumes of {path} (it is still active there, but lvs does not list it)");
            }
            else if (InactiveName(path) is { } inactive && TryFind(inactive) is { } volume)
            {
                var identities = facts.Identities.Add(new(path, volume.Id, IsExact: true));
                facts = Judge(path, volume, facts with { Identities = identities, Missing = facts.Missing.Except(new([path])) });
            }
        }
        foreach (var (disk, path) in vm.OfHypervisor)
        {
            if ((ActiveName(path) ?? InactiveName(path)) is not { } name) continue;
            facts = TryFind(name) is { } volume ? Judge(disk, volume, facts) : facts.WithLack($"the volume {name} (lvs does not list it)");
        }
        return facts with { Identities = [.. facts.Identities.OrderBy(disk => disk.Name, StringComparer.Ordinal)] };
    }

    /// <summary>Activates the volumes, except those that only one host may have active: they wait for <see cref="Open"/>.</summary>
    public void Prepare(VmStorageParts vm) => Activate([.. vm.Paths.Where(path => !IsForOneHost(path))]);

    public void Open(VmStorageParts vm, DiskFacts facts) => Activate([.. vm.Paths.Where(IsForOneHost)]);

    /// <summary><c>VG/LV</c> for <c>/dev/VG/LV</c> and <c>/dev/mapper/VG-LV</c>; null for any other path.</summary>
    internal static string? NameOf(string path) => path.Split('/') switch
    {
        ["", "dev", "mapper", var name] when Mapped().Match(name) is { Success: true } parts =>
            $"{parts.Groups[1]}/{parts.Groups[2]}".Replace("--", "-", StringComparison.Ordinal),
        ["", "dev", not "mapper" and var group, var volume] when !NoGroups.Contains(group) => $"{group}/{volume}",
        _ => null,
    };

    private DiskFacts Judge(string disk, LogicalVolume volume, DiskFacts facts)
    {
        var devices = volume.PhysicalVolumes.Select(system.DeviceOf).OfType<string>().ToList();
        facts = facts.With(_stack.DoubtAbout(disk, devices)).WithMultipaths(_stack.MultipathsOf(devices));
        var isOnlySnapshot = volume.HasSnapshot && facts.Doubts.All(doubt => doubt.Name != disk);
        if (isOnlySnapshot) facts = facts with { DoubtedByAll = facts.DoubtedByAll.Union(new([disk])) };
        return facts.With(volume.DoubtAs(disk)).WithLack(volume.IsPartial ? $"a physical volume of {disk}" : null);
    }

    /// <summary>
    /// Activates or refreshes volumes. Without a refresh, an active volume keeps its old extents after another host has moved its data.
    /// </summary>
    private void Activate(List<string> paths)
    {
        List<string> active = [.. paths.Select(ActiveName).OfType<string>()];
        List<string> inactive = [.. paths.Select(InactiveName).OfType<string>()];
        if (inactive.Count > 0) system.Ask(Timeout, ["lvchange", "--activate", "y", "--", .. inactive]);
        if (active.Count > 0) system.Ask(Timeout, ["lvchange", "--refresh", "--", .. active]);
    }

    /// <exception cref="IOException">LVM does not say.</exception>
    private bool IsForOneHost(string path) => (ActiveName(path) ?? InactiveName(path)) is { } name && Find(name)?.DoubtAs(path) is not null;

    private string? ActiveName(string path) =>
        system.DeviceOf(path) is { } device && system.Read($"/sys/class/block/{device}/dm/uuid") is ['L', 'V', 'M', '-', ..]
            ? NameOf($"/dev/mapper/{system.Read($"/sys/class/block/{device}/dm/name")}")
            : null;

    private string? InactiveName(string path) => NameOf(path) is { } name && system.Resolve(path) is null ? name : null;

    /// <exception cref="IOException">LVM does not say.</exception>
    private LogicalVolume? Find(string name) => _volumes.Get("", Recent).GetValueOrDefault(name) ?? Recent().GetValueOrDefault(name);

    private Dictionary<string, LogicalVolume> Recent() => _recent.Get("", List);

    /// <summary>For a path that may only look like a volume's, on a host that may have no LVM.</summary>
    private LogicalVolume? TryFind(string name)
    {
        try
        {
            return Find(name);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private Dictionary<string, LogicalVolume> List() =>
        LogicalVolume.Parse(system.Ask(Timeout, "lvs", "--noheadings", "--options", LogicalVolume.Columns));

    [GeneratedRegex(@"^((?:[^-]|--)+)-((?:[^-]|--)+)\z")]
    private static partial Regex Mapped();
}
