using ActorHa.Drivers.Journal.Etcd.Wire;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>Counts etcd's voting members.</summary>
public sealed class EtcdVoters(EtcdConnections members)
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(3);

    /// <summary>Null if no member answers. A member that was added and has never started has no name, and does not count.</summary>
    public async Task<int?> CountAsync(CancellationToken cancel)
    {
        var list = await new EtcdHedgedCall<MemberListResponse>(members, EtcdMethods.MemberList).AskAsync(TimeLimit, cancel);
        return list?.Members.Count(member => !member.IsLearner && member.Name.Length > 0);
    }
}
