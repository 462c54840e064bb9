namespace ActorHa.Ports.Api;

/// <summary>Puts a member's status into words, for the command line and the dashboard. Programs should read the fields instead.</summary>
public static class MemberStatusText
{
    /// <summary>A <see cref="MemberDto.Verdict"/> in a word or two.</summary>
    public static string StateOf(string verdict) => verdict switch
    {
        "alive" => "online",
        "powered-off" => "off",
        "agent-silent" => "agent down",
        "contradiction" => "power unclear",
        "unknown" => "not heard",
        _ => verdict,
    };

    /// <summary>A <see cref="MemberDto.Verdict"/> as a sentence, such as "pve1 is silent".</summary>
    public static string SentenceOf(string member, string verdict) => verdict switch
    {
        "powered-off" => $"{member} is reported off",
        "agent-silent" => $"the agent of {member} is down",
        "contradiction" => $"{member} answers, but is reported off",
        _ => $"{member} is {StateOf(verdict)}",
    };

    /// <summary>Why a host gets no new VMs, in a word or two; null for a witness, and if the journal records nothing against it.</summary>
    public static string? WhyNoVms(MemberDto member) => member switch
    {
        { Role: not "host" } => null,
        { Off: true, Verdict: not "alive" } => "off",
        { Closed: true } => "being fenced",
        { Off: true } => "fenced",
        { Admitted: false, Incarnation: 0 } => "never seen",
        { Admitted: false } => "starting up",
        { Leaving: true } => "shutting down",
        { Standby: not null } => "standby",
        _ => null,
    };

    /// <summary>The state of a host's fencing in a few words. A check from before the host was last heard shows its age.</summary>
    public static string ReadinessOf(MemberDto host)
    {
        if (host.Protection is not { Ready: true, AgeMs: var age }) return "not ready";
        var isOld = host.Verdict is not ("alive" or "degraded" or "powered-off") && age > host.BeatAgeMs;
        return isOld ? $"ready {age / 1000} s ago" : "ready";
    }

    /// <summary>Whether a host can be fenced. Where its fencing is not ready, a watchdog may still reset it.</summary>
    public static string FencingOf(ProtectionDto? fencing) => fencing switch
    {
        { Ready: true } => "can be fenced",
        { Watchdog.IsOnlyFence: true } => "cannot be fenced reliably",
        { Watchdog: not null } => "cannot be fenced by a device",
        _ => "cannot be fenced",
    };
}
