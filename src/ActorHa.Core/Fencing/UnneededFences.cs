namespace ActorHa.Core;

/// <summary>Ends a fence request whose need has gone, as far as rules 11 and 13 allow that.</summary>
internal static class UnneededFences
{
    /// <summary>The rule.</summary>
    public static Decision? End(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, h) in s.Derived.Configured)
        {
            if (h.Request is not { } request || !MayEnd(v, request)) continue;
            if (FenceNeeds.OfOpen(s, v, host, request).WhyNot is not { } unneeded) continue;
            if (request.Reason.IsPolicy()) return EndPolicy(host, request, unneeded.Because);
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
    private static Decision EndPolicy(MemberName host, FenceRequest request, string why) => Decision.Record(
        "unneeded",
        $"{request.Reason.PolicyName()} no longer needs the fence of {host} ({request.Number}): {why}",
        new FenceReasonChanged(request.Number, host, Operator: null));
}
