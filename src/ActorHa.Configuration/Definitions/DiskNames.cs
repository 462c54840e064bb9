using System.Text.RegularExpressions;

namespace ActorHa.Configuration;

/// <summary>
/// Recognises unstable disk names. The kernel numbers disks as it finds them, so <c>/dev/sdb</c> can be a different disk on another host or
/// after a reboot, and a VM would then write to the wrong disk.
/// </summary>
public static partial class DiskNames
{
    /// <summary>Names that mean the same disk everywhere, for messages.</summary>
    public const string Lasting = "a persistent name such as /dev/disk/by-id/… or /dev/mapper/…";

    /// <summary>Whether the kernel assigns this name again at every boot.</summary>
    public static bool IsNumberedByKernel(string path) => Numbered().IsMatch(path);

    [GeneratedRegex(@"^/dev/((sd|vd|xvd|hd)[a-z]+[0-9]*|nvme[0-9]+n[0-9]+(p[0-9]+)?|(dm-|nbd|rbd|loop)[0-9]+(p[0-9]+)?)\z")]
    private static partial Regex Numbered();
}
