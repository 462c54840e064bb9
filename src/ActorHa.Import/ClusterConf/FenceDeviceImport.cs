using System.Net;
using System.Text.RegularExpressions;
using ActorHa.Configuration;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// What a fence agent was told → a device here: the driver of our own for the Intel Modular Server, else the agent itself.
/// </summary>
internal sealed partial class FenceDeviceImport(ImportReport report, SecretFiles secrets)
{
    private const string Chassis = "fence_intelmodular";

    /// <summary>Options by the names that today's agents have for them.</summary>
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

    /// <summary>The plug where none is named; null where a person must name it.</summary>
    public static string? OnlyPlug(string agent) => agent == Chassis ? null : "-";

    /// <summary>One device.</summary>
    /// <param name="name">Its name here.</param>
    /// <param name="agent">Its agent there.</param>
    /// <param name="told">Options by today's names.</param>
    /// <param name="at">Where it stands.</param>
    public DeviceDraft Read(string name, string agent, Dictionary<string, string> told, Origin at)
    {
        var device = new DeviceDraft(name);
        if (agent == Chassis) ReadChassis(device, told.Where(o => o.Value.Length > 0).ToDictionary(), at);
        else ReadAgent(device, agent, told, at);
        return device;
    }

    private void ReadChassis(DeviceDraft device, Dictionary<string, string> told, Origin at)
    {
        device.Keys.Add(("driver", "modular-server"));
        var address = told.GetValueOrDefault("ip");
        var isAddress = IPAddress.TryParse(address, out var ip) && ip.ToString() == address;
        if (!isAddress)
            device.Notes.Add($"address: an IP address; the input had {address ?? "nothing"}, but DNS may fail together with a host.");
        device.Keys.Add(("address", isAddress ? address : null));
        if (told.TryGetValue("ipport", out var port) && port != "161") device.Keys.Add(("port", port));
        var signed = told.GetValueOrDefault("snmp_version", "3") == "3" && told.ContainsKey("username");
        if (!signed)
        {
            report.Unsafe(at,
                $"{device.Name} used SNMP version 1 or 2c, whose answers are not authenticated: it needs an SNMPv3 user");
            device.Notes.Add("user: an SNMPv3 user of the chassis that may power blades on and off.");
        }
        device.Keys.Add(("user", signed ? told["username"] : null));
        // What is not said is as Net-SNMP has it, by which the agent asks.
        device.Keys.Add(("auth", told.GetValueOrDefault("snmp_auth_prot", "MD5").ToUpperInvariant()));
        var level = told.GetValueOrDefault("snmp_sec_level") ?? (told.ContainsKey("snmp_priv_passwd") ? "authPriv" : "noAuthNoPriv");
        var isPrivate = level == "authPriv";
        if (level == "noAuthNoPriv")
            report.Changed(at, $"{device.Name}: level authNoPriv in place of {level}; unsigned answers cannot be trusted");
        device.Keys.Add(("level", isPrivate ? level : "authNoPriv"));
        if (isPrivate) device.Keys.Add(("privacy", told.GetValueOrDefault("snmp_priv_prot", "DES").ToUpperInvariant()));
        Keep(device, "password", signed ? told.GetValueOrDefault("password") : null, at);
        if (isPrivate) Keep(device, "snmp_priv_passwd", told.GetValueOrDefault("snmp_priv_passwd"), at);
        report.TakenOver(at, $"the chassis {device.Name}, by the driver modular-server");
    }

    private void ReadAgent(DeviceDraft device, string agent, Dictionary<string, string> told, Origin at)
    {
        device.Keys.Add(("driver", "fence-agent"));
        device.Keys.Add(("agent", AgentName().IsMatch(agent) ? agent : null));
        device.Options = [];
        device.Secrets = [];
        var left = new List<string>();
        foreach (var (option, value) in told.OrderBy(o => o.Key, StringComparer.Ordinal))
        {
            if (option.EndsWith("_script", StringComparison.Ordinal)) left.Add($"{option} (ActorHa reads passwords from files)");
            else if (ReservedOptions.WhyNot(option) is { } why) left.Add($"{option} ({why})");
            else if (!OptionName().IsMatch(option)) left.Add($"{option} (not a valid option name)");
            else if (value.Length == 0) left.Add($"{option} (it is empty)");
            else if (IsSecret(option)) Keep(device, option, value, at);
            else device.Options.Add((option, value));
        }
        // A script has said it, or a person forgot it: nearly every device asks for one.
        if (device.Secrets.Count == 0) Keep(device, "password", null, at);
        if (left.Count > 0) report.LeftOut(at, $"of {device.Name}: {string.Join(", ", left)}");
        var judgement = BelievedAgents.Of(agent);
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

    private static bool IsSecret(string option)
    {
        if (option.Contains("passw", StringComparison.OrdinalIgnoreCase)) return true;
        return option is "community" or "hexadecimal_kg" or "token" or "api_key" or "apikey" or "secret_key";
    }

    [GeneratedRegex("^fence_[a-z0-9_-]{1,58}\\z")]
    private static partial Regex AgentName();

    [GeneratedRegex("^[A-Za-z0-9_-]{1,64}\\z")]
    private static partial Regex OptionName();
}
