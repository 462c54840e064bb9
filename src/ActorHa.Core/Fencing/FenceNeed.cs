namespace ActorHa.Core;

/// <summary>Whether a fence is needed now, and what it would do.</summary>
/// <param name="WhyNot">Why it is not needed; null if it is.</param>
internal sealed record FenceNeed(Refusal? WhyNot)
{
    /// <summary>A need that is not weighed against what the fence would end: that of a person, or for a silent host.</summary>
    public static readonly FenceNeed Given = new(WhyNot: null);

    /// <summary>For a policy: the wanted VMs that do not work now, and would run on another host afterwards.</summary>
    public IReadOnlyList<VmName> BringsBack { get; init; } = [];

    /// <summary>For a policy: the managed VMs that would run nowhere afterwards.</summary>
    public IReadOnlyList<VmName> Ends { get; init; } = [];
}

/// <summary>
/// The one place that says whether a fence is needed. It is asked for each request, before each entry that authorises a power-off,
/// and for as long as the request is open. It has no timers, so that members whose clocks differ give the same answer.
/// </summary>
internal static class FenceNeeds
{
    /// <summary>The need for a request that this member would make now.</summary>
    public static FenceNeed OfNew(ClusterState s, View v, MemberName host, FenceReason reason) =>
        Of(s, v, host, reason, v.Self, s.Index + 1);

    /// <summary>The need for an open request.</summary>
    public static FenceNeed OfOpen(ClusterState s, View v, MemberName host, FenceRequest request) =>
        Of(s, v, host, request.Reason, request.Asker, request.Index);

    private static FenceNeed Of(ClusterState s, View v, MemberName host, FenceReason reason, MemberName asker, long requested)
    {
        if (reason.IsByPerson()) return FenceNeed.Given;
        if (reason == FenceReason.SilentHost)
            return new SilentHostNeed(s, v, host, asker).WhyNot() is { } unneeded ? new(unneeded) : FenceNeed.Given;

        var isAsker = asker == v.Self;
        if (s.IsStopped) return None(host, ClusterStop.Reason);
        if (reason == FenceReason.Isolation && WhyNotIsolated(s, v, host, isAsker, requested) is { } why) return None(host, why);

        var outcomes = Rescue.Of(s, v, host, isAsker);
        // Only the member that asks knows what it lacks for a start, so it asks only for the VMs that it would run itself.
        var started = outcomes.Where(vm => vm.Target is { } target && (!isAsker || target == asker)).Select(vm => vm.Vm);
        // A VM without failover that runs away from its home would start there, but it has not asked for that.
        var failingOver = started.Where(vm => s.Owns(host, vm) && s.MayMove(vm));
        List<VmName> back = [.. failingOver.Where(vm => IsOutOfService(s, v, vm, reason))];
        if (back.Count == 0) return None(host, "no VM that is out of service there would run after a fence");
        return FenceNeed.Given with { BringsBack = back, Ends = [.. outcomes.Where(vm => vm.Target is null).Select(vm => vm.Vm)] };
    }

    private static FenceNeed None(MemberName host, string why) => new(new Refusal(host.Value, why));

    /// <summary>
    /// Silence ends no isolation, because the host also falls silent when its power is cut. Only a sign of the opposite does.
    /// </summary>
    private static string? WhyNotIsolated(ClusterState s, View v, MemberName host, bool isAsker, long requested)
    {
        if (s.Host(host).Isolation is not { } isolation) return "it is no longer isolated";
        if (isolation.Index > requested) return "its VMs are leaving it";
        var hasLink = host == v.Self ? v.Links.HasGuestLinkSince is not null : v.Links.ShowsOn(s.Config.Policies.GuestLink, host);
        if (hasLink) return "it has its guests' link again";
        if (isAsker && v.Links.HasGuestLinkSince is null) return $"{v.Self} has lost the guests' link too";
        return v.Peer(host).Verdict == Verdict.AgentSilent ? "its agent is down, and cannot say whether its link is back" : null;
    }

    /// <summary>Whether a VM's configuration lets its host be fenced for lost storage.</summary>
    internal static bool AllowsStorageFence(ClusterState s, VmName vm) => s.Config.Vms[vm].Health is { StorageFence: true };

    /// <summary>
    /// Nobody reaches any VM of an isolated host. Lost storage counts only for a VM whose configuration asks for a fence.
    /// </summary>
    private static bool IsOutOfService(ClusterState s, View v, VmName vm, FenceReason reason)
    {
        if (reason == FenceReason.Isolation) return true;
        if (!AllowsStorageFence(s, vm)) return false;
        if (s.Vm(vm).Health?.Restart is not { Cause: FailureCause.Storage }) return false;
        return v.Guests.Others.GetValueOrDefault(vm)?.Result != CheckResult.Fails;
    }
}
