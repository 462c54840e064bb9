using System.Globalization;
using ActorHa.Configuration;

namespace ActorHa.Drivers.Fencing.Ipmi;

/// <summary>The options of an IPMI device. reference.conf explains them.</summary>
/// <param name="Port">The BMCs' UDP port.</param>
/// <param name="User">The user.</param>
/// <param name="Privilege">The privilege of its sessions.</param>
/// <param name="Cipher">The cipher suite; null = 17 or 3, whichever the BMC takes.</param>
/// <param name="Timeout">For one session.</param>
/// <param name="ChecksGuid">Whether a BMC's system GUID is compared with its host's UUID.</param>
internal sealed record IpmiOptions(int Port, string User, string Privilege, int? Cipher, TimeSpan Timeout, bool ChecksGuid)
{
    /// <summary>The path of ipmitool.</summary>
    internal string Program { get; init; } = FenceAgentPackage.IpmiTool;

    /// <exception cref="FormatException">An option is missing or wrong.</exception>
    internal static IpmiOptions Parse(IReadOnlyDictionary<string, string> options)
    {
        return new(
            Number("port"),
            Text("user"),
            Text("privilege"),
            Text("cipher") == "auto" ? null : Number("cipher"),
            TimeSpan.FromMilliseconds(Number("timeout-ms")),
            Text("check-guid") == "yes");

        string Text(string key) => options.GetValueOrDefault(key) ?? throw new FormatException($"the option {key} is missing");

        int Number(string key) => int.Parse(Text(key), CultureInfo.InvariantCulture);
    }
}
