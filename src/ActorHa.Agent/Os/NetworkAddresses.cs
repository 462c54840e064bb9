using System.Net;
using System.Net.NetworkInformation;

namespace ActorHa.Agent.Os;

/// <summary>Reads this host's network addresses, which identify its machine, and its slot in a chassis.</summary>
public static class NetworkAddresses
{
    /// <summary>Whether one of this machine's interfaces has an IP address.</summary>
    public static bool Has(IPAddress address) => NetworkInterface.GetAllNetworkInterfaces()
        .Any(card => card.GetIPProperties().UnicastAddresses.Any(own => own.Address.Equals(address)));

    /// <summary>
    /// MAC addresses, lower case with colons, sorted, each once. Interfaces without one (loopback, tunnels) are left out.
    /// </summary>
    /// <param name="interfaces">The names of the interfaces; empty = the machine's own <see cref="NetworkCards"/>.</param>
    /// <exception cref="InvalidDataException">A named interface does not exist: a misspelt name must not shrink the proof.</exception>
    /// <param name="sysfs">The sysfs folder of the interfaces.</param>
    public static IReadOnlyList<string> Macs(IReadOnlyCollection<string> interfaces, string sysfs = "/sys/class/net")
    {
        var addresses = interfaces.Count == 0 ? NetworkCards.Addresses(sysfs) : OfNamed(interfaces, sysfs);
        return [.. addresses.Distinct().Order(StringComparer.Ordinal)];
    }

    private static IEnumerable<string> OfNamed(IReadOnlyCollection<string> interfaces, string sysfs)
    {
        var all = NetworkInterface.GetAllNetworkInterfaces();
        var missing = interfaces.Where(name => all.All(i => i.Name != name)).ToList();
        if (missing.Count > 0) throw new InvalidDataException($"no such network interface: {string.Join(", ", missing)}");
        return all
            .Where(i => interfaces.Contains(i.Name))
            .Where(i => i.NetworkInterfaceType != NetworkInterfaceType.Loopback)
            .Select(i => i.GetPhysicalAddress().GetAddressBytes())
            .Where(mac => mac.Length == 6 && mac.Any(b => b != 0))
            .Select(Write)
            .Concat(Permanent(interfaces, sysfs));
    }

    /// <summary>
    /// The permanent addresses of bonded cards. Such cards show the bond's address, but the chassis knows their own. A card is included
    /// if it is named, or its bond, or a bridge or VLAN on that bond.
    /// </summary>
    private static IEnumerable<string> Permanent(IReadOnlyCollection<string> interfaces, string sysfs)
    {
        if (!Directory.Exists(sysfs)) return [];
        return interfaces
            .SelectMany(name => WithAllBelow(Path.Combine(sysfs, name)))
            .Select(card => Path.Combine(card, "bonding_slave", "perm_hwaddr"))
            .Where(File.Exists)
            .Select(address => File.ReadAllText(address).Trim().ToLowerInvariant());
    }

    /// <summary>An interface and all below it, by the links <c>lower_NAME</c>. The kernel allows no cycle.</summary>
    private static List<string> WithAllBelow(string folder)
    {
        try
        {
            return [folder, .. Directory.GetDirectories(folder, "lower_*").SelectMany(WithAllBelow)];
        }
        catch (DirectoryNotFoundException) // a VM has just ended, and its tap has left the bridge
        {
            return [];
        }
    }

    /// <summary>Six bytes as <c>00:1e:67:0a:0b:0c</c>.</summary>
    public static string Write(byte[] mac) => string.Join(':', mac.Select(b => b.ToString("x2")));
}
