namespace ActorHa.Configuration;

/// <summary>The fence agent options that a configuration must not set, because the driver sets them or they are unsafe.</summary>
public static class ReservedFenceAgentOptions
{
    private static readonly Dictionary<string, string> Reasons = new(StringComparer.Ordinal)
    {
        ["action"] = "the driver sets the action",
        ["option"] = "the driver sets the action",
        ["plug"] = "the plug is set in the host's fencing list",
        ["port"] = "the plug is set in the host's fencing list",
        ["nodename"] = "the plug is set in the host's fencing list",
        ["plug_separator"] = "a level lists its plugs itself",
        ["missing_as_off"] = "an unknown power state must never count as off",
        ["disable_timeout"] = "an agent without timeouts delays every failover",
        ["delay"] = "the journal already decides who fences; a delay only slows every failover",
        ["debug"] = "agents write passwords there",
        ["debug_file"] = "agents write passwords there",
        ["verbose"] = "agents print passwords then",
        ["verbose_level"] = "agents print passwords then",
        ["quiet"] = "its output is needed as well as its exit code",
        ["help"] = "it would do nothing else",
        ["version"] = "it would do nothing else",
    };

    /// <summary>Why a configuration may not say this option; null where it may.</summary>
    public static string? WhyNot(string option) => Reasons.GetValueOrDefault(option.Replace('-', '_'));
}
