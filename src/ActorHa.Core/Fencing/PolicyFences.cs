namespace ActorHa.Core;

/// <summary>How a policy requests the fence of a host that is alive, once <see cref="FenceNeeds"/> has found a need.</summary>
internal static class PolicyFences
{
    /// <summary>The request; null if this member may not make it, with a refusal that says why.</summary>
    /// <param name="s">The committed state.</param>
    /// <param name="v">This member's view.</param>
    /// <param name="no">Collects the refusal.</param>
    /// <param name="host">The host.</param>
    /// <param name="reason">The policy.</param>
    /// <param name="need">What the fence would do.</param>
    /// <param name="because">The first part of the entry's explanation.</param>
    public static Decision? Request(
        ClusterState s, View v, Refusals no, MemberName host, FenceReason reason, FenceNeed need, string because)
    {
        var isByWatchdog = IsFencedByWatchdog(s, host);
        var refusal = isByWatchdog ? PowerCommands.RefuseRequest(s, v, host) : PowerCommands.RefuseOff(s, v, host);
        var whyNot = refusal?.Because ?? WhyNoSecondProof(s, host) ?? WhyItCostsTheMajority(s, v, host);
        if (whyNot is not null) return no.Say(host.Value, $"{host} is not fenced for {need.BringsBack[0]}: {whyNot}");

        var rule = reason == FenceReason.Isolation ? "isolation-fence" : "storage-fence";
        var requested = FenceBrake.Requested(s, host, v.Self, reason);
        var ends = need.Ends.Count == 0 ? "" : $"; {PlainText.Short(string.Join(", ", need.Ends))} will run nowhere";
        var price = ends + HostInventory.Note(s, host);
        // A host with an open request stops feeding its watchdog.
        if (isByWatchdog) return Decision.Record(rule, $"{because}: its watchdog resets it ({requested.Request}){price}", requested);
        var switching = PowerCutRules.Authorise(s, v, host, requested.Request);
        return Decision.Record(rule, $"{because}: {v.Self} powers it off ({requested.Request}){price}", [requested, .. switching]);
    }

    /// <summary>
    /// When the last request against the host ended; null if this process has seen none end. A policy's limit begins again then.
    /// </summary>
    public static Instant? LastRequestEnded(View v, MemberName host) =>
        v.RequestEnded.TryGetValue(host, out var ended) ? v.Learned.Of(ended, v.Now) : null;

    /// <summary>Without its second proof, a fence would end the host's guests and bring none back.</summary>
    private static string? WhyNoSecondProof(ClusterState s, MemberName host) =>
        WatchdogRules.NeedsTwoProofs(s, host) && WatchdogProtection.WhyNot(s, host) is { } why
            ? $"two proofs are required, and {why}"
            : null;

    /// <summary>Without a majority, the proof could not be recorded, and the host would stay off with its guests.</summary>
    private static string? WhyItCostsTheMajority(ClusterState s, View v, MemberName host) =>
        Voters.Spare(s, v, member => member == host || Voters.HasNoEtcd(v, member)) < 0
            ? "the other members would have no majority without it"
            : null;

    /// <summary>Whether the host has no fence device that may be used, and its watchdog alone is a proof.</summary>
    private static bool IsFencedByWatchdog(ClusterState s, MemberName host)
    {
        if (Arming.WhyNot(s, host).Length == 0) return false;
        if (s.Host(host).Watchdog is null || WatchdogRules.NeedsTwoProofs(s, host)) return false;
        return WatchdogProtection.WhyNoProof(s, host) is null;
    }
}
