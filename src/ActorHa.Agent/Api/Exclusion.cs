using ActorHa.Agent.Quorum;
using ActorHa.Core;

namespace ActorHa.Agent.Api;

/// <summary>The one answer to "has the cluster gone on without this machine?", from everything that can show that.</summary>
/// <param name="Reason">What has shown it.</param>
/// <param name="NamesNextStep">The reason ends with what to do. Otherwise the machine can join again.</param>
internal sealed record Exclusion(string Reason, bool NamesNextStep = false)
{
    public const string NewAuthority = "the others have a new CA, so this machine was removed or replaced";

    /// <summary>Null while this machine is a member.</summary>
    /// <param name="now">The decision loop's state.</param>
    /// <param name="etcdSays">Why etcd's list of members excludes it.</param>
    /// <param name="isRevoked">No etcd member answers, and one has shown another CA.</param>
    public static Exclusion? Of(DecisionSnapshot now, string? etcdSays, bool isRevoked)
    {
        if (etcdSays is not null) return new(etcdSays, NamesNextStep: true);
        if (isRevoked || LostMajority.IsLeftBehind(now.State, now.View)) return new(NewAuthority);
        return now.IsSuperseded ? new("another host has recovered the cluster without this machine") : null;
    }
}
