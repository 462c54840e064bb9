using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorHa.Agent.Os;

/// <summary>
/// Finds the addresses that identify this machine from one boot to the next. Most interfaces do not: bridges come and go, and a guest's
/// tap, veth or virtual function has the same address on whichever host runs the guest.
/// </summary>
internal static partial class NetworkCards
{
    /// <summary>ARPHRD_ETHER in <c>type</c>, and NET_ADDR_RANDOM in <c>addr_assign_type</c>.</summary>
    private const string Ethernet = "1", RandomAddress = "1";

    /// <summary>IFF_NOARP in <c>flags</c>, which the kinds dummy and ifb have.</summary>
    private const int NoArp = 0x80;

    /// <summary>The kinds of interface, the most reliable first.</summary>
    private enum Kind
    {
        /// <summary>A wired card in the machine, with an address that survives a boot.</summary>
        BuiltIn,

        /// <summary>A USB card, a Wi-Fi card, or a card with a random address. The next boot may lack it, or its address.</summary>
        OtherCard,

        /// <summary>The interface of a host that is itself a container.</summary>
        Veth,

        NoCard,
    }

    /// <summary>The addresses of the most reliable kind of card that the machine has.</summary>
    /// <param name="sysfs">The sysfs folder of the interfaces.</param>
    public static IEnumerable<string> Addresses(string sysfs)
    {
        if (!Directory.Exists(sysfs)) return [];
        var addressesByKind =
            from card in Directory.GetDirectories(sysfs)
            let kind = KindOf(card)
            where kind != Kind.NoCard
            from address in AddressesOf(card)
            where IsMac(address)
            group address by kind;
        return addressesByKind.MinBy(addresses => addresses.Key)?.ToList() ?? [];
    }

    private static Kind KindOf(string card)
    {
        if (Read(card, "type") != Ethernet) return Kind.NoCard;
        var hasHardware = Path.Exists($"{card}/device");
        if (!hasHardware) return IsOwnVeth(card) ? Kind.Veth : Kind.NoCard;
        var isVirtualFunction = Path.Exists($"{card}/device/physfn");
        if (isVirtualFunction) return Kind.NoCard;

        // A BMC's link to its host is a USB card too, and many have the same address in every machine.
        var isUsb = DeviceType($"{card}/device") == "usb_interface";
        var isWireless = DeviceType(card) is "wlan" or "wwan";
        var hasRandomAddress = Read(card, "addr_assign_type") == RandomAddress;
        return isUsb || isWireless || hasRandomAddress ? Kind.OtherCard : Kind.BuiltIn;
    }

    /// <summary>Nothing in sysfs names a veth, so this excludes the other kinds of virtual interface.</summary>
    private static bool IsOwnVeth(string card)
    {
        if (GuestsVeth().IsMatch(Path.GetFileName(card))) return false;
        // Bridges, bonds, VLANs and most tunnels state their type.
        if (DeviceType(card) is not null) return false;
        var isTap = File.Exists($"{card}/tun_flags");
        if (isTap || HasLowerInterface(card)) return false;
        var isRead = int.TryParse(Read(card, "flags").Replace("0x", ""), NumberStyles.HexNumber, null, out var flags);
        return isRead && (flags & NoArp) == 0;
    }

    /// <summary>A card in a bond shows the bond's address, which may follow the host's configuration to another machine.</summary>
    private static string[] AddressesOf(string card) => Read(card, "bonding_slave/perm_hwaddr") is { Length: > 0 } permanent
        ? [permanent]
        : [Read(card, "address"), Read(card, "phy80211/macaddress")];

    private static bool IsMac(string address) => MacAddress().IsMatch(address) && address != "00:00:00:00:00:00";

    private static string? DeviceType(string folder)
    {
        const string key = "devtype=";
        var lines = Read(folder, "uevent").Split('\n');
        return Array.Find(lines, line => line.StartsWith(key, StringComparison.Ordinal))?[key.Length..];
    }

    private static bool HasLowerInterface(string card)
    {
        try
        {
            return Directory.GetDirectories(card, "lower_*").Length > 0;
        }
        catch (DirectoryNotFoundException) // the interface has just been removed
        {
            return false;
        }
    }

    /// <summary>An attribute in lower case; empty if there is none, or its interface has just been removed.</summary>
    private static string Read(string folder, string attribute) => SysFile.Read(Path.Combine(folder, attribute)).ToLowerInvariant();

    /// <summary>The names that Proxmox VE, libvirt, and Docker or LXC give to the host's end of a guest's veth.</summary>
    [GeneratedRegex(@"^(veth\d+i\d+|fwpr\d+p\d+|fwln\d+i\d+|vnet\d+|veth\w{6,})$")]
    private static partial Regex GuestsVeth();

    [GeneratedRegex("^([0-9a-f]{2}:){5}[0-9a-f]{2}$")]
    private static partial Regex MacAddress();
}
