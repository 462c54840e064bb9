using ActorHa.Core;

namespace ActorHa.Configuration;

/// <summary>How a missing fence agent is installed. From Debian 13 on, <c>fence-agents</c> brings all agents and their libraries.</summary>
public static class FenceAgentPackage
{
    /// <summary>The program of the driver <c>ipmi</c>.</summary>
    public const string IpmiTool = "/usr/bin/ipmitool";

    private const int FirstSplitRelease = 13;

    /// <summary>Other names of fence_ipmilan.</summary>
    private static readonly string[] Ipmi = ["fence_ipmilan", "fence_idrac", "fence_ilo3", "fence_ilo4", "fence_ilo5", "fence_imm"];

    /// <summary>The path of the program that a device needs; null = it needs none.</summary>
    public static string? ProgramOf(DeviceConfig device)
    {
        if (device.Driver == "ipmi") return IpmiTool;
        return device.Options.TryGetValue("agent", out var agent) ? $"/usr/sbin/{agent}" : null;
    }

    /// <summary>The installation command or advice for the operator.</summary>
    /// <param name="agent">Such as <c>fence_ipmilan</c>.</param>
    /// <param name="debianVersion">The text of <c>/etc/debian_version</c>.</param>
    public static string HowToInstall(string agent, string debianVersion)
    {
        if (agent == "ipmitool") return "apt-get install ipmitool";
        var isOnePackage = int.TryParse(debianVersion.Split('.')[0], out var release) && release < FirstSplitRelease;
        if (isOnePackage) return "apt-get install fence-agents";
        if (Ipmi.Contains(agent)) return "apt-get install fence-agents-ipmilan";
        return $"install the one package that has {agent}: apt-cache search fence-agents- lists them";
    }
}
