using System.Text.RegularExpressions;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>
/// Recognises starts that have failed because an image is locked. NFS and Ceph keep a dead host's locks for a while, and then release them.
/// Such a start is retried, and counts as no failure of the VM or of this host.
/// </summary>
internal static partial class ImageLocks
{
    /// <summary>Marks the answer as blocked if a lock is the cause, with a message that is the same for every attempt.</summary>
    internal static StartAnswer Judge(StartAnswer answer)
    {
        if (answer.Started || answer.IsBlocked) return answer;
        if (CephLock().IsMatch(answer.Detail))
            return Blocked("Ceph still holds another client's lock on one of its images; a dead host's lock expires after about 30 s");
        if (!FileLock().IsMatch(answer.Detail)) return answer;
        var image = Image().Match(answer.Detail) is { Success: true } named ? $"its image {named.Groups[1].Value}" : "one of its images";
        return Blocked($"{image} is locked by another process or host; an NFS server keeps a dead host's locks for 90 s (NFSv4) "
            + "or until that host is back (NFSv3, on some servers)");

        StartAnswer Blocked(string why) => answer with { IsBlocked = true, Detail = why };
    }

    /// <summary>
    /// Matches the messages of QEMU (block/file-posix.c) and of libvirt's lock manager. "Failed to lock byte" with another reason, such as
    /// "No locks available", means a mount without a lock service, where waiting does not help.
    /// </summary>
    [GeneratedRegex("""
        Failed to get (shared )?"[a-z ]+" lock|Failed to lock byte \d+(?!\d|: (?!Resource temporarily))|Lockspace resource .* is locked
        """)]
    private static partial Regex FileLock();

    /// <summary>Ceph's words for an exclusive lock that another client has.</summary>
    [GeneratedRegex("rbd.*failed to (acquire|request) (exclusive )?lock", RegexOptions.IgnoreCase)]
    private static partial Regex CephLock();

    [GeneratedRegex(@"using the image \[(.+?)\]\?")]
    private static partial Regex Image();
}
