namespace ActorHa.Core;

/// <summary>This member's fencer has found that a fence level reports "off" for a running host.</summary>
public sealed record FalseOffReported(MemberName Host, FalseOff Finding) : LocalReport;

/// <summary>A level that has reported "off" for a running host is no proof until it passes a drill, whatever was known before.</summary>
internal static class FalseOffRules
{
    /// <summary>The rule. It comes before any rule that records a proof.</summary>
    public static Decision? Disarm(ClusterState s, View v, Refusals no)
    {
        foreach (var (host, _) in v.FalseOffs)
        {
            if (Current(s, v, host) is not { Level: var level }) continue;
            if (Arming.LastDrill(s, host, level) is { HasCut: false }) continue;

            var disarmed = FenceLevels.Result(s, host, level, hasCut: false);
            var because = $"{Describe(host, level)}: the level is disarmed until it passes a drill";
            return Decision.Record("false-off", because, disarmed);
        }
        return null;
    }

    /// <summary>This member's finding about the host's present plugs; null if there is none, or if a proof has followed it.</summary>
    public static FalseOff? Current(ClusterState s, View v, MemberName host)
    {
        if (v.FalseOffs.GetValueOrDefault(host) is not { } finding) return null;
        if (finding.Fingerprint.Length == 0 || finding.Fingerprint != Arming.Fingerprint(s, host)) return null;

        // A drill that passes records a proof, and must not be overruled by an older finding.
        var lastProof = s.Host(host).LastFenced;
        return lastProof == 0 || finding.At > v.Learned.Of(lastProof, v.Now) ? finding : null;
    }

    /// <summary>The finding as a sentence.</summary>
    public static string Describe(MemberName host, int level) => $"fence level {level + 1} reports power off while {host} is running";
}
