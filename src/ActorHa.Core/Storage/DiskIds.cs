using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>How the disk that a host has under a name relates to the recorded one.</summary>
internal enum DiskMatch
{
    /// <summary>Nothing tells them apart.</summary>
    Same,

    /// <summary>A new local file instead of a local file, or a new volume in the same volume group, as a restore leaves it.</summary>
    Recreated,

    /// <summary>A file on another server or export. That may also be the same server under another name and address.</summary>
    OtherShare,

    /// <summary>Another device, or another kind of storage.</summary>
    Other,
}

/// <summary>Compares the IDs of disks. Journals contain them, so their forms cannot change.</summary>
public static class DiskIds
{
    /// <summary>Begins the ID of a file on a local file system.</summary>
    public const string LocalFile = "inode ";

    /// <summary>The device mapper's ID of a logical volume is this, its group's UUID, and its own.</summary>
    private const string Volume = "LVM-";

    private const int UuidLength = 32;

    /// <summary>Compares a recorded disk with what a look has found under its name; null = it has found no identity.</summary>
    internal static DiskMatch? Compare(DiskIdentity recorded, DiskFacts facts)
    {
        if (facts.IdentityOf(recorded.Name) is not { } found) return null;
        if (recorded.Id == found.Id) return DiskMatch.Same;
        if (found.NfsId is not null && recorded.NfsId == found.NfsId) return DiskMatch.Same;
        if (recorded.IsExact != found.IsExact) return DiskMatch.Other;
        if (!found.IsExact) return CommonPart(recorded.Id) == CommonPart(found.Id) ? DiskMatch.Same : DiskMatch.OtherShare;
        return PlaceOf(found.Id) is { } place && place == PlaceOf(recorded.Id) ? DiskMatch.Recreated : DiskMatch.Other;
    }

    /// <summary>All IDs of these disks. Two disks that have one in common are the same.</summary>
    internal static DiskSet Of(IEnumerable<DiskIdentity> disks) =>
        new(disks.SelectMany(disk => new[] { disk.Id, disk.NfsId }).OfType<string>());

    /// <summary>What stays of an ID when its disk is deleted and created again; null = nothing.</summary>
    private static string? PlaceOf(string id)
    {
        if (id.StartsWith(LocalFile, StringComparison.Ordinal)) return LocalFile;
        var isVolume = id.StartsWith(Volume, StringComparison.Ordinal) && id.Length > Volume.Length + UuidLength;
        return isVolume ? id[..(Volume.Length + UuidLength)] : null;
    }

    /// <summary>
    /// The part of a shared file's ID that is the same on all hosts. The ID is <c>ADDRESS:/PATH</c> on NFS, and otherwise
    /// <c>TYPE:SOURCE/PATH</c>. Each host may name its own Gluster server, Ceph monitors, or device of a cluster file system.
    /// </summary>
    private static string CommonPart(string id) => id.Split(':', 2) switch
    {
        ["fuse.glusterfs", var source] => $"gluster:{source.Split(':')[^1].TrimStart('/')}",
        ["ceph" or "fuse.ceph-fuse", var source] => $"ceph:{source.Split('/', 2)[^1]}",
        ["cifs" or "smb3", var source] => $"smb:{source.ToUpperInvariant()}",
        [var type, _] when !IsPartOfAddress(type) => type,
        _ => id,
    };

    private static bool IsPartOfAddress(string text) => text.All(c => c == '.' || char.IsAsciiHexDigit(c));
}
