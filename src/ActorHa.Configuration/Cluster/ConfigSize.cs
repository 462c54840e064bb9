using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Limits a configuration to the size of one journal entry, about 1,300 VMs. Every read checks the limit, so that <c>config check</c>,
/// <c>config apply</c> and the agent agree.
/// </summary>
public static class ConfigSize
{
    /// <summary>A longer text goes into the journal without its comments: every agent reads it with each start, for years.</summary>
    public const int MaxTextLength = 256 << 10;

    /// <summary>The error for a configuration that is too large for the journal; null if it fits.</summary>
    internal static HoconError? WhyNot(Origin at, ClusterConfig config, string text)
    {
        var applied = new ConfigurationApplied(long.MaxValue, new string('0', 64), text, config, new string('x', PlainText.Most));
        if (JournalCodec.WhyTooLarge(applied) is not { } large) return null;
        var vms = $"{config.Vms.Count} virtual machine{(config.Vms.Count == 1 ? "" : "s")}";
        return new(at, "cluster", $"{large}", "a smaller configuration", $"{vms}, {text.Length} characters of text");
    }
}
