using System.Text.RegularExpressions;

namespace ActorHa.Configuration;

/// <summary>
/// Which disk a name means. The kernel numbers disks as it finds them: <c>/dev/sdb</c> is another one on the next host, or after a reboot,
/// and a virtual machine that is started there writes into it.
/// </summary>
public static partial class DiskNames
{
    /// <summary>Names that mean the same disk everywhere, for messages.</summary>
    public const string Lasting = "a persistent name such as /dev/disk/by-id/… or /dev/mapper/…";

    /// <summary>Whether the kernel gives this name anew with each start.</summary>
    public static bool IsNumberedByKernel(string path) => Numbered().IsMatch(path);

    [GeneratedRegex(@"^/dev/((sd|vd|xvd|hd)[a-z]+[0-9]*|nvme[0-9]+n[0-9]+(p[0-9]+)?|(dm-|nbd|rbd|loop)[0-9]+(p[0-9]+)?)\z")]
    private static partial Regex Numbered();
}
