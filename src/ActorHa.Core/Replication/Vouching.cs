using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a VM's source has said of its volumes, and which hosts have copies of them.</summary>
/// <param name="At">When the source has said it, by its own clock.</param>
/// <param name="Volumes">The volumes; none until the source has looked.</param>
public sealed record Vouching(DateTimeOffset At, ImmutableArray<VouchedVolume> Volumes)
{
    /// <summary>The entry that recorded it.</summary>
    public long Index { get; init; }

    /// <summary>The volume with this name; null = the source has named none.</summary>
    internal VouchedVolume? Find(string name) => Volumes.FirstOrDefault(volume => volume.Name == name);
}

/// <summary>One volume that a VM's jobs send.</summary>
/// <param name="Name">See <see cref="ReplicaVolume.Name"/>.</param>
/// <param name="Bytes">What a whole replica takes.</param>
/// <param name="Snapshots">The GUIDs of the snapshots that the source had of it.</param>
/// <param name="Copies">The <see cref="ReplicaVolume.Id"/> of the source's volume, and of each that has had such a snapshot.</param>
public sealed record VouchedVolume(
    string Name, long Bytes, ImmutableArray<string> Snapshots, ImmutableSortedDictionary<MemberName, string> Copies)
{
    /// <summary>Whether a host's volume is a copy of this one. It stays one, since a job sends only onto a common snapshot.</summary>
    internal bool IsCopy(MemberName host, ReplicaVolume own) =>
        own.Id is not null && (Copies.GetValueOrDefault(host) == own.Id || Snapshots.Intersect(own.Snapshots).Any());
}

/// <summary>See <see cref="VmReplication.Vouched"/>.</summary>
[Since("0.9.0")]
public sealed record VmVolumesVouched(VmName Vm, Vouching Vouched) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Vm(Vm).Replication is { } r
        ? s.With(Vm, v => v with { Replication = r with { Vouched = Vouched with { Index = index } } })
        : s;
}

/// <summary>A volume that has the name of a guest's disk, and is not known to be a copy of it.</summary>
/// <param name="Text">Names the volume.</param>
/// <param name="IsStale">The source is known not to have its snapshots. Otherwise it has yet to look.</param>
internal sealed record VolumeDoubt(string Text, bool IsStale);

/// <summary>
/// Rule 25: a volume is a replica only if it has had a snapshot for whose GUID the source has vouched. Names prove nothing, because a new
/// guest gets the ID of a destroyed one. Each volume is compared once, so the runs of a job need no entries.
/// </summary>
internal static class VouchingRules
{
    /// <summary>The source has seen a snapshot within this time.</summary>
    private static readonly TimeSpan LooksWithin = TimeSpan.FromSeconds(30);

    /// <summary>What is recorded with the beginning of a replication, so that no replica counts before the source has vouched.</summary>
    public static Event[] Begin(ClusterState s, View v, VmName vm) =>
        s.AllRunThisRelease() ? [new VmVolumesVouched(vm, new(v.Wall, []))] : [];

    /// <summary>The source vouches for its volumes, and another host records which of its own are copies.</summary>
    public static Decision? News(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts? facts)
    {
        if (facts is null || r.Takeover is not null || r.StepOf(s, v.Self) is not null || !s.AllRunThisRelease()) return null;
        if (v.Self != r.Source) return Compare(v, vm, r, facts);
        return facts.Home == v.Self ? Vouch(s, v, vm, r, facts) : null;
    }

    /// <summary>Why a host's disks may be those of another guest; null = they are not. Outdated disks have been the guest's own.</summary>
    public static VolumeDoubt? DoubtOf(VmReplication r, MemberName host, ReplicationFacts facts)
    {
        if (r.Vouched is not { } vouched || host == r.Source || r.On(host).Outdated is not null) return null;
        var disks = facts.Volumes.Where(own => own is { Role: VolumeRole.Written, Snapshots.IsEmpty: false });
        var unknown = disks.Where(own => vouched.Find(own.Name)?.IsCopy(host, own) != true).ToList();
        if (unknown.Count == 0) return null;

        var stale = unknown.FindAll(own => vouched.Find(own.Name) is not null && own.NewestAt < vouched.At - LooksWithin);
        return stale.Count > 0
            ? new($"{host} has no replica: {r.Source} shares no snapshot with its {Names(stale)}", IsStale: true)
            : new($"{host} has no replica: {r.Source} has not vouched for a snapshot of its {Names(unknown)}", IsStale: false);

        static string Names(List<ReplicaVolume> volumes) => PlainText.Short(string.Join(" and ", volumes.Select(own => own.Name)), 200);
    }

    /// <summary>Whether a running source's next look would end this doubt, as after adding a guest or after an upgrade.</summary>
    public static bool IsAboutToVouch(View v, VmReplication r, VolumeDoubt? doubt) =>
        doubt is { IsStale: false } && v.SinceLearned(r.Vouched!.Index) < LooksWithin / 2;

    private static Decision? Vouch(ClusterState s, View v, VmName vm, VmReplication r, ReplicationFacts facts)
    {
        var known = r.Vouched ?? new(v.Wall, []);
        var volumes = facts.Volumes.Select(own => Vouched(v.Self, own, known.Find(own.Name))).OfType<VouchedVolume>().ToList();
        var targets = facts.Jobs.Select(job => job.Target).Where(host => s.Host(host).IsLiving).ToList();
        var hasNews = volumes.Count != known.Volumes.Length || volumes.Exists(now => IsNews(known.Find(now.Name), now, v.Self, targets));
        if (!hasNews) return null;
        return Decision.Record("replica", $"{v.Self} vouches for the volumes of {vm}", new VmVolumesVouched(vm, new(v.Wall, [.. volumes])));
    }

    /// <summary>A volume that was created anew has no copies. One that the source cannot see stays as it was.</summary>
    private static VouchedVolume? Vouched(MemberName self, ReplicaVolume own, VouchedVolume? known)
    {
        if (own.Id is not { } id) return known;
        var copies = known is not null && known.IsCopy(self, own) ? known.Copies : ImmutableSortedDictionary<MemberName, string>.Empty;
        return new(own.Name, own.WholeBytes, own.Snapshots, copies.SetItem(self, id));
    }

    /// <summary>Snapshots and sizes matter only to a target that has no copy yet.</summary>
    private static bool IsNews(VouchedVolume? known, VouchedVolume now, MemberName self, List<MemberName> targets)
    {
        if (known is null || known.Copies.GetValueOrDefault(self) != now.Copies.GetValueOrDefault(self)) return true;
        if (targets.TrueForAll(now.Copies.ContainsKey)) return false;
        var hasOtherSize = Math.Abs(now.Bytes - known.Bytes) > known.Bytes / 10;
        return hasOtherSize || now.Snapshots.Except(known.Snapshots).Any();
    }

    private static Decision? Compare(View v, VmName vm, VmReplication r, ReplicationFacts facts)
    {
        if (r.Vouched is not { } vouched) return null;
        var volumes = vouched.Volumes.Select(Compared).ToList();
        if (volumes.Select(OwnCopy).SequenceEqual(vouched.Volumes.Select(OwnCopy))) return null;
        var copies = volumes.Count(volume => OwnCopy(volume) is not null);
        var because = $"{v.Self} has copies of {copies} of the {volumes.Count} volumes of {vm}";
        return Decision.Record("replica", because, new VmVolumesVouched(vm, vouched with { Volumes = [.. volumes] }));

        string? OwnCopy(VouchedVolume volume) => volume.Copies.GetValueOrDefault(v.Self);

        VouchedVolume Compared(VouchedVolume volume)
        {
            if (facts.Volumes.FirstOrDefault(own => own.Name == volume.Name) is not { Space: not null } own) return volume;
            var others = volume.Copies.Remove(v.Self);
            return volume with { Copies = volume.IsCopy(v.Self, own) ? others.Add(v.Self, own.Id!) : others };
        }
    }
}
