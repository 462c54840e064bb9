namespace ActorHa.Core;

/// <summary>Why the fence of a host was requested.</summary>
public enum FenceReason
{
    /// <summary>The host seems to have failed. It contests the request if it is alive.</summary>
    SilentHost,

    /// <summary>The host has lost its guests' link, and its VMs do not leave it.</summary>
    Isolation,

    /// <summary>The host has lost its storage, and cannot release a VM.</summary>
    LostStorage,

    /// <summary>An operator tests the fence device.</summary>
    Drill,

    /// <summary>An operator has ordered the power-off.</summary>
    Operator,
}

/// <summary>What follows from the reason of a fence.</summary>
public static class FenceReasons
{
    /// <summary>Whether a person has ordered the fence. It then needs no other reason.</summary>
    public static bool IsByPerson(this FenceReason reason) => reason is FenceReason.Drill or FenceReason.Operator;

    /// <summary>Whether a policy fences a host that may be alive and heard.</summary>
    public static bool IsPolicy(this FenceReason reason) => reason is FenceReason.Isolation or FenceReason.LostStorage;

    /// <summary>
    /// The reason of a request that records none. A journal of 0.4.0 has the name of a policy in the place of an operator's.
    /// </summary>
    internal static FenceReason Implied(string? person) => person switch
    {
        null => FenceReason.SilentHost,
        LinkRules.Policy => FenceReason.Isolation,
        StorageRules.Policy => FenceReason.LostStorage,
        _ => FenceReason.Operator,
    };

    /// <summary>The name of the policy that has this reason; null for any other reason.</summary>
    public static string? PolicyName(this FenceReason reason) => reason switch
    {
        FenceReason.Isolation => LinkRules.Policy,
        FenceReason.LostStorage => StorageRules.Policy,
        _ => null,
    };
}

/// <summary>
/// An open request has lost its reason, and continues for another one. Its executor loses the permission to send commands.
/// </summary>
/// <param name="Request">The request's epoch.</param>
/// <param name="Host">Its target.</param>
/// <param name="Operator">
/// The operator who orders the power-off all the same. Null makes it a request against a silent host, which a running host contests.
/// </param>
[Since("0.5.0")]
public sealed record FenceReasonChanged(Epoch Request, MemberName Host, string? Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Host(Host).Request is not { } open || open.Number != Request) return s;
        var changed = open with { RecordedReason = null, Operator = Operator, Executor = null, ExecutorRun = null, ProgressIndex = index };
        return s.With(Host, h => h with { Request = changed, Cut = Operator is null ? h.Cut : null });
    }
}
