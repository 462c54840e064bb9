using System.Text.RegularExpressions;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Finds the MAC addresses in the settings of network cards.</summary>
internal static partial class MacAddresses
{
    /// <summary>Those of a Proxmox VE card or a libvirt domain, in lower case.</summary>
    internal static IEnumerable<string> In(string settings) =>
        Address().Matches(settings).Select(match => match.Groups[1].Value.ToLowerInvariant());

    [GeneratedRegex("""=['"]?((?:[0-9a-f]{2}:){5}[0-9a-f]{2})(?![0-9a-f:])""", RegexOptions.IgnoreCase)]
    private static partial Regex Address();
}
