namespace ActorHa.Core;

/// <summary>
/// Rule 26: no job sends a whole volume to a pool that has no room for it. A host's guests fail over and return together, so the missing
/// replicas of all are counted.
/// </summary>
public static class ReplicaRoom
{
    /// <summary>The pool that has no room for one guest's missing volumes beside those of the others; null = there is none.</summary>
    /// <param name="own">The guest's volumes.</param>
    /// <param name="others">Those of each other guest. One that does not fit by itself is not sent, and so takes no room.</param>
    public static string? FullPool(IReadOnlyList<ReplicaVolume> own, IEnumerable<IReadOnlyList<ReplicaVolume>> others)
    {
        var missing = own.Where(IsToSend).ToList();
        if (missing.Count == 0) return null;
        var all = others.Where(guest => FullPool(guest, []) is null).SelectMany(guest => guest).Where(IsToSend).Concat(missing).ToList();
        return missing.Select(volume => volume.Space!).FirstOrDefault(space => !Fit(all, space))?.Pool;
    }

    /// <summary>Why this host cannot receive a VM's missing volumes; null = it can, or lacks none.</summary>
    internal static string? WhyNone(ClusterState s, View v, VmName vm)
    {
        var own = VolumesOf(s, v, vm);
        var others = s.Derived.FollowedReplicas.Where(other => other != vm).Select(other => VolumesOf(s, v, other));
        if (FullPool(own, others) is not { } pool) return null;
        var size = Sizes.Of(own.Where(IsToSend).Sum(volume => volume.WholeBytes));
        return $"{v.Self} has no room for its missing replica of {size}, because a tenth of {pool} must stay free";
    }

    /// <summary>The volumes that a job sends to this host, with the sizes that the source has named.</summary>
    private static List<ReplicaVolume> VolumesOf(ClusterState s, View v, VmName vm)
    {
        if (s.Vm(vm).Replication is not { } r || v.Storage.GetValueOrDefault(vm)?.Replication is not { } facts) return [];
        var isSent = facts.Jobs.Any(job => job.Target == v.Self && (job.IsEnabled || r.HeldJobs.Contains(job.Id)));
        if (!isSent || r.Source == v.Self) return [];
        return [.. facts.Volumes.Select(own => own with { WholeBytes = Math.Max(own.WholeBytes, r.Vouched?.Find(own.Name)?.Bytes ?? 0) })];
    }

    private static bool IsToSend(ReplicaVolume volume) => volume is { IsMissing: true, Space: not null } && Need(volume) > 0;

    private static long Need(ReplicaVolume volume) => volume.WholeBytes - volume.UsedBytes;

    private static bool Fit(List<ReplicaVolume> missing, PoolSpace space) =>
        missing.Where(volume => volume.Space!.Storage == space.Storage).Sum(Need) <= space.FreeInStorage
        && ReplicationFacts.HasRoom(missing.Where(volume => volume.Space!.Pool == space.Pool).Select(Need), space.Free, space.Size);
}
