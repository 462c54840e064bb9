using System.Globalization;
using System.Text.RegularExpressions;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Reads a device with the driver <c>fence-agent</c>. The members check its options against the agent's metadata later. This class refuses
/// only what is invalid for every agent.
/// </summary>
internal static partial class FenceAgentReader
{
    // Limits a fence agent's run time, so that its commands have expired within the smallest allowed set-lifetime.
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The device's options, flat: the agent's own begin with <c>option.</c>.</summary>
    public static IEnumerable<(string, string)> Read(Section section)
    {
        foreach (var key in section.Keys.Where(SecretOptions.IsAboutPassword)) FenceDeviceReader.RefusePassword(section, key);
        yield return ("agent", Agent(section));
        var options = section.Child("options");
        foreach (var key in options.Keys)
            if (Option(options, key) is { } value) yield return ($"option.{key}", value);
        yield return ("secrets", string.Join(",", Secrets(section, options)));
        yield return ("patience",
            string.Create(CultureInfo.InvariantCulture,
                $"{section.Duration("patience", TimeSpan.FromSeconds(1), MaxTimeout).TotalSeconds:0.###}s"));
        yield return ("trust-off", section.Boolean("trust-off") ? "yes" : "no");
    }

    /// <summary>Why the device's "off" is not trusted; null if it is trusted, or if the device has another driver.</summary>
    public static string? WhyNoProof(DeviceConfig device) =>
        device.Options.TryGetValue("agent", out var agent) && agent.Length > 0 && device.Options["trust-off"] == "no"
        && NonPowerFenceAgents.WhyNot(agent) is null && TrustedFenceAgents.Of(agent) is { Believed: false, Why: var why }
            ? $"{agent} {why}"
            : null;

    private static string Agent(Section section)
    {
        var agent =
            section.Parsed("agent", "the name of an agent: fence_ and a-z, 0-9, _ and -", t => AgentName().IsMatch(t) ? t : null) ?? "";
        if (NonPowerFenceAgents.WhyNot(agent) is { } why) section.Refuse("agent", agent, "an agent that cuts a host's power", why);
        return agent;
    }

    private static string? Option(Section options, string key)
    {
        if (SecretOptions.IsAboutPassword(key))
        {
            FenceDeviceReader.RefusePassword(options, key);
            return null;
        }
        var value = options.Parsed(key, "a text of one line", t => t.Length > 0 && !t.Any(char.IsControl) ? t : null);
        if (!OptionName().IsMatch(key))
            options.Refuse(key, options.KeyOriginOf(key), $"\"{key}\"", "an option's name: letters, 0-9, _ and -");
        else if (ReservedFenceAgentOptions.WhyNot(key) is { } why)
            options.Refuse(key, options.KeyOriginOf(key), "an option that is reserved for the driver", "none here", why);
        else return value;
        return null;
    }

    private static List<string> Secrets(Section section, Section options)
    {
        var secrets = new List<string>();
        foreach (var item in section.Texts("secrets"))
        {
            if (!OptionName().IsMatch(item.Text))
                section.Refuse("secrets", item.Origin, item.Describe(), "the name of an option of the agent");
            else if (secrets.Contains(item.Text)) section.Refuse("secrets", item.Origin, $"{item.Text} twice", "each secret once");
            else if (options.Sets(item.Text))
                section.Refuse("secrets", item.Origin, $"{item.Text}, which is also set under options",
                    "a secret that is not set in the configuration");
            else secrets.Add(item.Text);
        }
        return secrets;
    }

    [GeneratedRegex("^fence_[a-z0-9_-]{1,58}\\z", RegexOptions.CultureInvariant)]
    private static partial Regex AgentName();

    [GeneratedRegex("^[A-Za-z0-9_-]{1,64}\\z", RegexOptions.CultureInvariant)]
    private static partial Regex OptionName();
}
