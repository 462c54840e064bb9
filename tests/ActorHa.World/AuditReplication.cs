using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// Checks a replicated VM by its disks' contents: it never starts on older data than the journal says, never beyond its bound without an
/// operator, and no write is destroyed unless it was kept or given up.
/// </summary>
internal sealed class AuditReplication(WorldModel world, SimReplication replication)
{
    /// <summary>Within so many seconds a working agent disables a job that a person has enabled too soon.</summary>
    private const int NoticesWithin = 20;

    private readonly HashSet<string> _givenUp = [];
    private readonly HashSet<DateTimeOffset> _gone = [];
    private readonly List<VmSourceChanged> _stated = [];
    private ImmutableSortedSet<DateTimeOffset> _newest = [];
    private bool _isAccepted;

    public void Committed(JournalEntry entry)
    {
        _isAccepted |= entry.Command == "use copy";
        _stated.AddRange(entry.Events.OfType<VmSourceChanged>());
        _givenUp.UnionWith(entry.Events.OfType<KeptCopyGivenUp>().Select(e => e.Copy));
    }

    public void Wrote(SimMember host) => _newest = replication.PoolOf(host).Disks[0]!.Writes;

    public void Executes(SimMember host, SimProcess process)
    {
        var (vm, disks) = (process.Vm, replication.PoolOf(host).Disks);
        var lost = _newest.Except(disks[0]!.Writes.Intersect(disks[1]!.Writes));
        if (!process.ByHand && !lost.IsEmpty && WhyWrong(vm, lost.Max - lost.Min, disks[0]!.Writes.Max == disks[1]!.Writes.Max) is { } why)
            world.Audit.Breach("I8", $"{vm} starts on {host.Name} without {(lost.Max - lost.Min).TotalSeconds:0} s of its writes, {why}");
        Wrote(host);
        (_isAccepted, _newest) = (false, _newest.Except(lost));
        _stated.Clear();
    }

    public void Overwritten(SimMember host, int disk, SimVolume old)
    {
        var copies = world.Hosts.Select(replication.PoolOf).SelectMany(pool => pool.Kept.Values.Append(pool.Disks)).ToList();
        if (old.Writes.Any(write => !_gone.Contains(write) && copies.TrueForAll(copy => copy[disk]?.Writes.Contains(write) != true)))
            world.Audit.Breach("I8", $"unsent writes of {replication.Vm} on {host.Name} are overwritten");
    }

    public void Discarded(string name, SimVolume?[] copy)
    {
        if (!_givenUp.Contains(name)) world.Audit.Breach("I8", $"the copy {name} is discarded, though nobody has given it up");
        foreach (var volume in copy) GiveUp(volume);
    }

    /// <summary>A person has destroyed this volume. What others have of its unsent writes need not be kept either.</summary>
    public void GiveUp(SimVolume? volume) => _gone.UnionWith(volume?.Writes.Except(_newest) ?? []);

    public void Tick()
    {
        var (home, s) = (replication.Home, world.Journal.State);
        var works = home is { Mind: { View.Quorate: true, ReadOnly: null } mind, MindStuck: false, Machine.StorageStalls: false }
            && mind.State.Index == s.Index && s is { Maintenance: null, IsObserving: false, Restored: 0 } && s.Host(home.Name).IsFit
            && !world.Journal.Faults.ContainsKey(home.Name);
        foreach (var job in replication.Jobs.Where(job => job.ByPeopleFor is not null))
            job.ByPeopleFor = job.ByPeopleFor >= NoticesWithin ? null : (job.ByPeopleFor + 1) * (works ? 1 : 0);
    }

    private string? WhyWrong(VmName vm, TimeSpan loss, bool areOfOneTime)
    {
        var s = world.Journal.State;
        // A restore can come between a takeover and its entry.
        if (_stated.Count == 0 && s.Restored == 0) return "and no entry says so";
        if (_stated is [{ Loss: { } stated }] && stated < loss) return $"but the journal says {stated.TotalSeconds:0} s";
        if (_isAccepted) return null;
        if (!areOfOneTime) return "on disks of different times";
        return loss > s.Config.Vms[vm].MaxDataLoss ? "which is beyond its bound" : null;
    }
}
