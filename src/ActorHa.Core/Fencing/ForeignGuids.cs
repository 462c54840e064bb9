namespace ActorHa.Core;

/// <summary>A level's BMC has a GUID that is no member's UUID, which disarms it. Null = it has its host's UUID again.</summary>
[Since("0.6.0")]
public sealed record ForeignGuidFound(MemberName Host, string Plugs, string? Id) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h =>
    {
        var others = h.DrilledLevels.RemoveAll(level => level.Plugs == Plugs);
        return h with { DrilledLevels = Id is null ? others : others.Add(new(Plugs, h.Macs, HasCut: false) { ForeignGuid = Id }) };
    });
}

/// <summary>
/// Some boards give their BMC a GUID that has nothing to do with their UUID. A mistyped address looks the same, so such a level counts only
/// after a drill has cut this host through a BMC with that GUID. A BMC without a GUID needs a drill too.
/// </summary>
internal static class ForeignGuids
{
    /// <summary>What a check of a host's present plugs has found, and the journal lacks.</summary>
    public static IEnumerable<ForeignGuidFound> News(ClusterState s, MemberName host, Protection check) =>
        check.ForeignGuids.IsEmpty && s.Host(host).DrilledLevels.IsEmpty ? [] : Compare(s, host, check);

    /// <summary>Whether a check has found such a GUID that is not recorded.</summary>
    public static bool HasUnrecorded(ClusterState s, MemberName host, Protection check) =>
        News(s, host, check).Any(found => found.Id is not null);

    private static IEnumerable<ForeignGuidFound> Compare(ClusterState s, MemberName host, Protection check)
    {
        var levels = s.Config.Hosts[host].Fencing;
        for (var level = 0; level < levels.Length; level++)
        {
            var (found, known) = (check.ForeignGuids.GetValueOrDefault(level), Arming.LastDrill(s, host, level));
            var isOwnAgain = known?.ForeignGuid is not null && check.IdentifyingLevels.Contains(level);
            if (IsNew(s, host, level, found) || isOwnAgain) yield return new(host, Arming.RecordedPlugs(s, host, level), found);
        }
    }

    private static bool IsNew(ClusterState s, MemberName host, int level, string? found)
    {
        if (found is null) return false;
        var known = Arming.LastDrill(s, host, level);
        var isDrilled = Arming.IsDrilled(s, host, level);

        // A missing GUID contradicts no drill, whether that has passed or failed.
        if (found == Bmcs.NoGuid) return !isDrilled && known is not { HasCut: false };
        var hasCutAnotherMachine = known is { HasCut: true } && !isDrilled;
        return found != known?.ForeignGuid || hasCutAnotherMachine;
    }
}
