using System.Text.RegularExpressions;
using ActorHa.Core;

namespace ActorHa.Drivers.Storage.Lvm;

/// <summary>Logical volumes on a LUN that all hosts have. A host knows nothing of what another has created or resized.</summary>
/// <param name="system">This host.</param>
/// <param name="say">Hears sentences for the log.</param>
internal sealed partial class LvmStorage(StorageSystem system, Action<string> say) : IStorageKind
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30), ListHolds = TimeSpan.FromSeconds(20);

    /// <summary>Folders under /dev that look like a volume group's.</summary>
    private static readonly string[] NoGroups = ["disk", "drbd", "rbd", "md", "shm", "block", "zvol"];

    private readonly AnswerCache<Dictionary<string, string>> _volumes = new(system.Time, ListHolds, ListHolds);

    /// <summary>Whether a start would activate what is missing at this path.</summary>
    public bool IsInactive(string path) => InactiveId(path) is not null;

    public DiskFacts Check(VmStorageParts vm, DiskFacts facts)
    {
        var inactive = from path in vm.Paths let id = InactiveId(path) where id is not null select new DiskIdentity(path, id, true);
        return facts with { Identities = [.. facts.Identities.Concat(inactive).OrderBy(disk => disk.Name, StringComparer.Ordinal)] };
    }

    public void Prepare(VmStorageParts vm)
    {
        List<string> active = [.. vm.Paths.Select(ActiveName).OfType<string>()];
        List<string> inactive = [.. vm.Paths.Where(path => system.Resolve(path) is null).Select(NameOf).OfType<string>()];
        if (inactive.Count > 0) system.Ask(Timeout, ["lvchange", "--activate", "y", "--", .. inactive]);
        try
        {
            if (active.Count > 0) system.Ask(Timeout, ["lvchange", "--refresh", "--", .. active]);
        }
        catch (IOException e) when (e is not StorageTimeoutException)
        {
            // It matters only after a resize, and the volume is usable.
            say($"{string.Join(", ", active)} could not be refreshed: {e.Message}");
        }
    }

    /// <summary><c>VG/LV</c> for <c>/dev/VG/LV</c> and <c>/dev/mapper/VG-LV</c>; null for any other path.</summary>
    internal static string? NameOf(string path) => path.Split('/') switch
    {
        ["", "dev", "mapper", var name] when Mapped().Match(name) is { Success: true } parts =>
            $"{parts.Groups[1]}/{parts.Groups[2]}".Replace("--", "-", StringComparison.Ordinal),
        ["", "dev", not "mapper" and var group, var volume] when !NoGroups.Contains(group) => $"{group}/{volume}",
        _ => null,
    };

    private string? ActiveName(string path) =>
        system.DeviceOf(path) is { } device && system.Read($"/sys/class/block/{device}/dm/uuid") is ['L', 'V', 'M', '-', ..]
            ? NameOf($"/dev/mapper/{system.Read($"/sys/class/block/{device}/dm/name")}")
            : null;

    /// <summary>The ID that the device mapper would give it.</summary>
    private string? InactiveId(string path)
    {
        try
        {
            return NameOf(path) is { } name && system.Resolve(path) is null ? _volumes.Get("", List).GetValueOrDefault(name) : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    private Dictionary<string, string> List()
    {
        Dictionary<string, string> volumes = [];
        var lines = system.Ask(Timeout, "lvs", "--noheadings", "--options", "lv_full_name,vg_uuid,lv_uuid").Split('\n');
        foreach (var line in lines)
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var name, var group, var volume])
                volumes[name] = $"LVM-{(group + volume).Replace("-", "", StringComparison.Ordinal)}";
        return volumes;
    }

    [GeneratedRegex(@"^((?:[^-]|--)+)-((?:[^-]|--)+)\z")]
    private static partial Regex Mapped();
}
