namespace ActorHa.Core;

/// <summary>Ends a dispute that lets a host feed its watchdog. The wait for its reset begins anew with that challenge.</summary>
internal static class WatchdogDisputes
{
    /// <summary>Unlike <see cref="FenceRules.AuthorisePowerOff"/>, it needs no fence device, and does not wait for an executor.</summary>
    public static Decision? End(ClusterState s, View v, Refusals no)
    {
        if (!v.IsHost || !s.Host(v.Self).IsFit) return null;
        foreach (var (host, h) in s.Derived.Others(v.Self))
        {
            if (h.Watchdog?.IsHeldByDispute(h) != true) continue;

            var request = h.Request!;
            var isOvertaken = request.Phase(h) != FencePhase.Disputed;
            if (isOvertaken)
                return Decision.Record(
                    "challenge",
                    $"a power-off has followed the dispute of request {request.Number}: the wait for the watchdog of {host} begins anew",
                    new FenceChallenged(request.Number, host));

            var fence = new OpenFence(s, v, host, h, request);
            if (fence.MayBeChallengedAgain) return fence.NewChallenge();
        }
        return null;
    }
}
