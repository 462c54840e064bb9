using ActorHa.Core;

namespace ActorHa.Drivers.Storage.Lvm;

/// <summary>A logical volume as <c>lvs</c> lists it on this host. lvs(8) and vgs(8) explain the attributes.</summary>
/// <param name="Id">The ID that the device mapper gives it.</param>
/// <param name="Attributes">The volume's <c>lv_attr</c>.</param>
/// <param name="GroupAttributes">The volume group's <c>vg_attr</c>.</param>
/// <param name="PhysicalVolumes">The paths of those that it has extents on.</param>
internal sealed record LogicalVolume(string Id, string Attributes, string GroupAttributes, IReadOnlyList<string> PhysicalVolumes)
{
    /// <summary>The columns of <c>lvs</c> that <see cref="Parse"/> expects.</summary>
    public const string Columns = "lv_full_name,vg_uuid,lv_uuid,lv_attr,vg_attr,devices";

    /// <summary>The UUID of its volume group.</summary>
    public string Group { get; private init; } = "";

    /// <summary>Some of its extents are on a physical volume that this host does not have.</summary>
    public bool IsPartial => Attributes[8] == 'p';

    /// <summary>It is a snapshot, or has one.</summary>
    public bool HasSnapshot => Attributes[6] == 's';

    /// <summary>Reads all volumes, by <c>VG/LV</c>. Each segment of a volume has a line.</summary>
    public static Dictionary<string, LogicalVolume> Parse(string text)
    {
        Dictionary<string, LogicalVolume> volumes = [];
        foreach (var words in text.Split('\n').Select(line => line.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries)))
        {
            if (words is not [var name, var group, var volume, { Length: >= 9 } own, { Length: >= 6 } ofGroup, .. var places]) continue;
            var id = $"LVM-{(group + volume).Replace("-", "", StringComparison.Ordinal)}";
            var physical = places.Where(place => place.StartsWith('/')).Select(place => place.Split('(')[0]);
            var all = physical.Union(volumes.GetValueOrDefault(name)?.PhysicalVolumes ?? []);
            volumes[name] = new(id, own, ofGroup, [.. all]) { Group = group };
        }
        return volumes;
    }

    /// <summary>Why it must not be active on two hosts; null = it may be.</summary>
    public DiskDoubt? DoubtAs(string disk) => (Attributes[6], GroupAttributes[5]) switch
    {
        ('t', _) => new(disk, "is a thin volume, whose pool is damaged if two hosts activate it", "copy it to a thick volume"),
        ('s', _) => new(disk, "is or has an LVM snapshot, which is damaged if two hosts activate it", "remove or merge the snapshot"),
        (_, 's') => new(disk, "is locked by lvmlockd, which ActorHa does not support", "use a volume group with the lock type none"),
        _ => null,
    };
}
