using ActorHa.Core;

namespace ActorHa.Agent.Notifications;

/// <summary>
/// Chooses the member that sends for all while the sender is lost. The management cluster replaces a host only when it is proven off,
/// which never happens after a pulled cord with only BMCs.
/// </summary>
internal static class DeputySender
{
    /// <summary>The first member that is heard, hosts first; null while the sender is heard, and without a quorum.</summary>
    public static MemberName? For(MemberName sender, ClusterState s, View v)
    {
        bool IsHeard(MemberName member) => member == v.Self || v.Peer(member).IsHeard;
        if (!v.Quorate || IsHeard(sender)) return null;
        return s.Config.Hosts.Keys.Concat(s.Config.Witnesses).FirstOrDefault(IsHeard, v.Self);
    }
}
