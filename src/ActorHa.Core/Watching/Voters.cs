namespace ActorHa.Core;

/// <summary>The members that could vote now, as this host sees them.</summary>
internal static class Voters
{
    /// <summary>etcd has no more voters than this.</summary>
    private const int Most = 5;

    /// <summary>How many voters the site could lose besides these and the silent members; negative = it has no majority.</summary>
    public static int Spare(ClusterState s, View v, Func<MemberName, bool> isLost)
    {
        var hosts = s.Derived.Others(v.Self).Where(other => other.State.Counts).Select(other => other.Host);
        List<MemberName> members = [v.Self, .. hosts, .. s.Config.Witnesses];
        var voting = members.Count(member => (member == v.Self || IsUp(v, member)) && !isLost(member));
        var majority = (Math.Min(members.Count, Most) / 2) + 1;
        return voting - majority;
    }

    /// <summary>A member whose agent alone is down still votes.</summary>
    public static bool IsUp(View v, MemberName member) => v.Peer(member).Verdict is not (Verdict.Silent or Verdict.PoweredOff);

    /// <summary>A voter that is heard only through others is merely out of reach, as it is for an isolated host.</summary>
    public static bool HasNoEtcd(View v, MemberName voter) =>
        v.SilentVoters.ContainsKey(voter) && (voter == v.Self || v.Peer(voter).Direct);
}
