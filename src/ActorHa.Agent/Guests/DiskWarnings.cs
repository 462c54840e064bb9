using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Guests;

/// <summary>Warns of disks that would prevent a failover, for guests that raise no alarm: stopped and unmanaged ones.</summary>
public static class DiskWarnings
{
    /// <summary>The findings of <c>actorha doctor</c> for the VMs that have no host.</summary>
    public static IEnumerable<FindingDto> OfStoppedVms(ClusterState real, View v)
    {
        var s = Trial.Of(real);
        return
            from vm in v.Storage
            where s.Config.Vms.ContainsKey(vm.Key) && s.MayMove(vm.Key) && !s.IsOwned(vm.Key)
            from finding in Of(vm.Key.Value, v.Self, vm.Value, s.Config.Vms[vm.Key].SharedDevices)
            select finding with { Guest = vm.Key.Value };
    }

    /// <summary>The finding for this host's replicated guests whose job would wait for an operator after a failover.</summary>
    public static IEnumerable<FindingDto> OfRoomForCopies(ClusterState s, View v)
    {
        if (s.Config.Policies.UnsentWrites != UnsentWritesPolicy.Keep) yield break;
        var guests = v.Storage.Where(vm => vm.Value.Replication is { LacksRoomForCopy: true }).Select(vm => vm.Key.Value).ToList();
        if (guests.Count == 0) yield break;
        yield return new(
            "pool-room",
            v.Self.Value,
            IsSerious: false,
            $"its pool has no room for a copy of {UnprotectedGuests.List(guests)}, so after a failover replication would wait for you",
            "free space in that pool, or give such writes up: actorha config set policies.unsent-writes=keep-if-room");
    }

    /// <summary>The findings for one guest, except for disks that an operator has declared shared.</summary>
    internal static IEnumerable<FindingDto> Of(string guest, MemberName host, DiskFacts facts, IReadOnlyList<string> declared)
    {
        const string Declare = "if all hosts reach the same device, list it in the VM's shared-devices";
        foreach (var doubt in facts.Doubts.Where(doubt => !declared.Contains(doubt.Name)))
            yield return Finding($"would not fail over: on {host}, {doubt.Name} {doubt.Reason}", doubt.Remedy ?? Declare);
        if (facts.Lack is { } lack) yield return Finding($"could not fail over to {host}, which lacks {lack}", "see docs/storage.md");

        FindingDto Finding(string problem, string fix) => new("storage", host.Value, IsSerious: false, $"{guest} {problem}", fix);
    }
}
