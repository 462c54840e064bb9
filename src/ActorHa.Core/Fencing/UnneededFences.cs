namespace ActorHa.Core;

/// <summary>Ends a fence request whose need has gone, as far as rules 11 and 13 allow that.</summary>
internal static class UnneededFences
{
    /// <summary>The time that a person's order gives each fence level to cut the power.</summary>
    public static readonly TimeSpan OrderLasts = TimeSpan.FromMinutes(1);

    /// <summary>The rule.</summary>
    public static Decision? End(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.Derived.Configured)
        {
            if (h.Request is not { } request) continue;
            if ((EndIgnoredOrder(s, v, host, request) ?? AnswerForHost(s, v, host, request)) is { } decision) return decision;
            if (!MayEnd(v, request)) continue;
            if (FenceNeeds.OfOpen(s, v, host, request).WhyNot is not { } unneeded) continue;
            if (request.Reason.IsPolicy()) return EndPolicy(s, v, host, request, unneeded.Because);
            var because = $"nothing needs the fence of {host} any more";
            if (!request.EverSwitched)
                return Decision.Record(
                    "unneeded", $"{because}: request {request.Number} is withdrawn", new FenceWithdrawn(request.Number, host, v.Self));
            // A command may be on its way, so the request stays open until the host answers.
            return Decision.Record(
                "unneeded",
                $"{because}: {v.Self} sends no further power-off command",
                new FenceEnded(request.Number, host, request.SwitchIndex, AllAnswered: false, "the fence is no longer needed"));
        }
        return null;
    }

    /// <summary>
    /// Any member ends a policy's reason. A silent host's request is withdrawn only by its asker, which would otherwise ask again at once
    /// if it saw a need that the others do not. After a power-off was authorised, only its executor has anything to end.
    /// </summary>
    private static bool MayEnd(View v, FenceRequest request)
    {
        if (request.Reason != FenceReason.SilentHost) return request.Reason.IsPolicy();
        return request.EverSwitched ? request.Executor == v.Self : request.Asker == v.Self;
    }

    /// <summary>The request becomes one against a silent host, so the host disputes and withdraws it as it would any other.</summary>
    public static Event[] DropReason(ClusterState s, View v, MemberName host, FenceRequest request)
    {
        var changed = new FenceReasonChanged(request.Number, host, Operator: null);
        return request.EverSwitched && DisputeFor(v, host, request) is { } disputed ? [changed, disputed] : [changed];
    }

    private static Decision EndPolicy(ClusterState s, View v, MemberName host, FenceRequest request, string why) => Decision.Record(
        "unneeded",
        $"{request.Reason.PolicyName()} no longer needs the fence of {host} ({request.Number}): {why}",
        DropReason(s, v, host, request));

    /// <summary>A host with a fence pending takes no guests, so an order that no device carries out must not stay open.</summary>
    private static Decision? EndIgnoredOrder(ClusterState s, View v, MemberName host, FenceRequest request)
    {
        // A drill ends its own request.
        if (!request.Reason.IsByPerson() || s.Host(host).Drill?.Request == request.Number) return null;
        var limit = OrderLasts * s.Config.Hosts[host].Fencing.Length;
        if (v.SinceLearned(request.Index) <= limit || !LostHosts.Responds(v, host)) return null;
        return Decision.Record(
            "order-ignored",
            $"{host} still runs {Spans.Of(limit)} after {request.Operator} ordered it off: the order ends ({request.Number})",
            DropReason(s, v, host, request));
    }

    /// <summary>A member that cannot reach the host has challenged it again, and would power it off without an answer.</summary>
    private static Decision? AnswerForHost(ClusterState s, View v, MemberName host, FenceRequest request)
    {
        if (request.Phase(s.Host(host)) != FencePhase.ChallengedAnew) return null;
        var hasResponded = v.Peer(host).AnsweredAt >= v.Learned.Of(request.Challenged, v.Now);
        if (!hasResponded || s.Config.Policies.FenceWhenAgentLost || DisputeFor(v, host, request) is not { } disputed) return null;
        return Decision.Record("dispute", $"{host} responds to {v.Self}, only its agent is down (request {request.Number})", disputed);
    }

    private static FenceDisputedByPeer? DisputeFor(View v, MemberName host, FenceRequest request) =>
        v.Peer(host).Verdict == Verdict.AgentSilent ? new(request.Number, host) : null;
}
