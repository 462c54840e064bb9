using ActorHa.Core;

namespace ActorHa.Configuration;

/// <summary>
/// Searches for hosts that keep groups of VMs apart. This is graph colouring, so the search is bounded, and rules that it cannot decide
/// count as possible.
/// </summary>
/// <param name="hosts">The hosts that each group may use.</param>
/// <param name="apart">For each group, the groups that it must run apart from.</param>
internal sealed class AntiAffinitySearch(Dictionary<VmName, List<MemberName>> hosts, Dictionary<VmName, HashSet<VmName>> apart)
{
    private const int MaxGroups = 100, MaxSteps = 200_000;

    private readonly Dictionary<VmName, MemberName> _chosen = [];
    private int _steps;

    /// <summary>The connected sets of groups for which no choice of hosts exists.</summary>
    public IEnumerable<List<VmName>> Impossible()
    {
        var open = Hard();
        foreach (var first in apart.Keys.Where(open.Remove))
        {
            List<VmName> set = [first];
            for (var i = 0; i < set.Count; i++) set.AddRange(apart[set[i]].Where(open.Remove));
            if (set.Count <= MaxGroups && !MayFit(set, 0)) yield return set;
        }
    }

    /// <summary>A group with more hosts than rules always finds one, so it is left out. That can make others easy too.</summary>
    private HashSet<VmName> Hard()
    {
        var rules = apart.ToDictionary(links => links.Key, links => links.Value.Count);
        var hard = rules.Keys.ToHashSet();
        bool TakeOut(VmName group) => rules[group] < hosts[group].Count && hard.Remove(group);
        var easy = new Queue<VmName>(rules.Keys.Where(TakeOut));
        while (easy.TryDequeue(out var group))
        {
            foreach (var other in apart[group])
            {
                rules[other]--;
                if (TakeOut(other)) easy.Enqueue(other);
            }
        }
        return hard;
    }

    private bool MayFit(List<VmName> set, int next)
    {
        if (next == set.Count || ++_steps > MaxSteps) return true;
        var group = set[next];
        var taken = set.Take(next).Where(apart[group].Contains).Select(other => _chosen[other]).ToHashSet();
        foreach (var host in hosts[group].Where(host => !taken.Contains(host)))
        {
            _chosen[group] = host;
            if (MayFit(set, next + 1)) return true;
        }
        return false;
    }
}
