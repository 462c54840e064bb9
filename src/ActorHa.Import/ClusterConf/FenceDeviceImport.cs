using System.Net;
using System.Text.RegularExpressions;
using ActorHa.Configuration;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// Converts a fence agent and its options to a device. The Intel Modular Server gets ActorHa's own driver; others keep their agent.
/// </summary>
internal sealed partial class FenceDeviceImport(ImportReport report, ImportedSecretFiles secrets)
{
    private const string Chassis = "fence_intelmodular";

    /// <summary>Maps old option names to those of current fence agents.</summary>
    private static readonly Dictionary<string, string> Renamed = new(StringComparer.Ordinal)
    {
        ["ipaddr"] = "ip",
        ["hostname"] = "ip",
        ["login"] = "username",
        ["passwd"] = "password",
        ["passwd_script"] = "password_script",
        ["secure"] = "ssh",
        ["cmd_prompt"] = "command_prompt",
        ["ribcl"] = "ribcl_version",
        ["udpport"] = "ipport",
    };

    public static string TodaysName(string option) => Renamed.GetValueOrDefault(option, option);

    /// <summary>The default plug for a fence agent; null if the operator must name one.</summary>
    public static string? OnlyPlug(string agent) => agent == Chassis ? null : "-";

    /// <summary>Converts one device.</summary>
    /// <param name="name">The device's name in ActorHa.</param>
    /// <param name="agent">The fence agent that the source names.</param>
    /// <param name="options">The options, under their current names.</param>
    /// <param name="at">The position in the source file.</param>
    public DeviceDraft Read(string name, string agent, Dictionary<string, string> options, Origin at)
    {
        var device = new DeviceDraft(name);
        if (agent == Chassis) ReadChassis(device, options.Where(o => o.Value.Length > 0).ToDictionary(), at);
        else ReadAgent(device, agent, options, at);
        return device;
    }

    private void ReadChassis(DeviceDraft device, Dictionary<string, string> options, Origin at)
    {
        device.Keys.Add(("driver", "modular-server"));
        var address = options.GetValueOrDefault("ip");
        var isAddress = IPAddress.TryParse(address, out var ip) && ip.ToString() == address;
        if (!isAddress)
            device.Notes.Add($"address: an IP address; the input had {address ?? "nothing"}, but DNS may fail together with a host.");
        device.Keys.Add(("address", isAddress ? address : null));
        if (options.TryGetValue("ipport", out var port) && port != "161") device.Keys.Add(("port", port));
        var signed = options.GetValueOrDefault("snmp_version", "3") == "3" && options.ContainsKey("username");
        if (!signed)
        {
            report.Unsafe(at,
                $"{device.Name} used SNMP version 1 or 2c, whose answers are not authenticated: it needs an SNMPv3 user");
            device.Notes.Add("user: an SNMPv3 user of the chassis that may power blades on and off.");
        }
        device.Keys.Add(("user", signed ? options["username"] : null));
        // Missing options get the defaults of Net-SNMP, which the fence agent uses.
        device.Keys.Add(("auth", options.GetValueOrDefault("snmp_auth_prot", "MD5").ToUpperInvariant()));
        var level = options.GetValueOrDefault("snmp_sec_level") ?? (options.ContainsKey("snmp_priv_passwd") ? "authPriv" : "noAuthNoPriv");
        var isPrivate = level == "authPriv";
        if (level == "noAuthNoPriv")
            report.Changed(at, $"{device.Name}: level authNoPriv in place of {level}; unsigned answers cannot be trusted");
        device.Keys.Add(("level", isPrivate ? level : "authNoPriv"));
        if (isPrivate) device.Keys.Add(("privacy", options.GetValueOrDefault("snmp_priv_prot", "DES").ToUpperInvariant()));
        Keep(device, "password", signed ? options.GetValueOrDefault("password") : null, at);
        if (isPrivate) Keep(device, "snmp_priv_passwd", options.GetValueOrDefault("snmp_priv_passwd"), at);
        report.TakenOver(at, $"the chassis {device.Name}, by the driver modular-server");
    }

    private void ReadAgent(DeviceDraft device, string agent, Dictionary<string, string> options, Origin at)
    {
        device.Keys.Add(("driver", "fence-agent"));
        device.Keys.Add(("agent", AgentName().IsMatch(agent) ? agent : null));
        device.Options = [];
        device.Secrets = [];
        var left = new List<string>();
        foreach (var (option, value) in options.OrderBy(o => o.Key, StringComparer.Ordinal))
        {
            if (option.EndsWith("_script", StringComparison.Ordinal)) left.Add($"{option} (ActorHa reads passwords from files)");
            else if (ReservedFenceAgentOptions.WhyNot(option) is { } why) left.Add($"{option} ({why})");
            else if (!OptionName().IsMatch(option)) left.Add($"{option} (not a valid option name)");
            else if (value.Length == 0) left.Add($"{option} (it is empty)");
            else if (IsSecret(option)) Keep(device, option, value, at);
            else device.Options.Add((option, value));
        }
        // Nearly every device needs a password. If the source has none, it came from a script or was forgotten.
        if (device.Secrets.Count == 0) Keep(device, "password", null, at);
        if (left.Count > 0) report.LeftOut(at, $"of {device.Name}: {string.Join(", ", left)}");
        var judgement = TrustedFenceAgents.Of(agent);
        if (judgement.Believed) report.TakenOver(at, $"the fence device {device.Name}, by its agent {agent}");
        else
        {
            report.Unsafe(at, $"{device.Name}: {agent} {judgement.Why}, so its \"off\" proves nothing, and config check refuses it");
            device.Notes.Add($"{agent} {judgement.Why}. Use another device, or accept the risk with trust-off = yes.");
        }
    }

    private void Keep(DeviceDraft device, string option, string? value, Origin at)
    {
        var name = MemberSettings.SecretName(device.Name, option);
        device.Secrets?.Add(option);
        device.SecretNames.Add(name);
        if (value is null) report.Changed(at, $"the input has no password for {option} of {device.Name}: each member needs {name}-file");
        else report.Changed(at, $"{option} of {device.Name} is a secret, {secrets.Keep(name, value)}; each member needs it as {name}-file");
    }

    private static bool IsSecret(string option) => SecretOptions.IsAboutPassword(option) || SecretOptions.IsSecret(option);

    [GeneratedRegex("^fence_[a-z0-9_-]{1,58}\\z")]
    private static partial Regex AgentName();

    [GeneratedRegex("^[A-Za-z0-9_-]{1,64}\\z")]
    private static partial Regex OptionName();
}
