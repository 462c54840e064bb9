using ActorHa.Agent.Os;

namespace ActorHa.Agent.Tests.Os;

/// <summary>Which addresses a host reports if it names no interfaces. The files are those of /sys/class/net in Linux 6.1.</summary>
public sealed class NetworkCardsTests : IDisposable
{
    private const string Own = "00:1e:67:0a:0b:01", Second = "00:1e:67:0a:0b:02", Other = "fe:54:00:00:00:01";

    private readonly TempFolder _sysfs = new();

    public static TheoryData<string, string> NoCards => new()
    {
        { "vmbr0", "bridge" },
        { "docker0", "bridge" },
        { "bond0", "bond" },
        { "eno1.5", "vlan" },
        { "tap100i0", "tap" },
        { "macvtap0", "macvlan" },
        { "dummy0", "dummy" },
        { "veth101i0", "veth" },
        { "fwpr100p0", "veth" },
        { "fwln100i0", "veth" },
        { "vnet3", "veth" },
        { "veth1a2b3c4", "veth" },
        { "enp3s0v1", "virtual function" },
    };

    private IReadOnlyList<string> Reported => NetworkAddresses.Macs([], _sysfs.Path);

    public void Dispose() => _sysfs.Dispose();

    [Theory]
    [MemberData(nameof(NoCards))]
    public void A_virtual_interface_is_not_reported_even_where_the_host_has_only_a_veth(string name, string kind)
    {
        Add(name, kind, Other);
        Assert.Empty(Reported);
        Add("eth0", "veth", Own);
        Assert.Equal([Own], Reported);
    }

    [Theory]
    [InlineData("usb")]
    [InlineData("wi-fi")]
    [InlineData("random")]
    [InlineData("veth")]
    public void A_less_reliable_card_counts_only_without_a_built_in_one(string kind)
    {
        Add("eth9", kind, Other);
        Assert.Equal([Other], Reported);
        Add("eno1", "built-in", Own);
        Add("eno2", "built-in", Second);
        Assert.Equal([Own, Second], Reported);
    }

    [Fact]
    public void A_veth_does_not_count_beside_a_usb_card()
    {
        Add("enx001e670a0b01", "usb", Own);
        Add("eth9", "veth", Other);
        Assert.Equal([Own], Reported);
    }

    /// <summary>Otherwise the machine would share no address with its previous boot.</summary>
    [Theory]
    [InlineData("wi-fi")]
    [InlineData("random")]
    public void A_card_whose_address_may_change_does_not_displace_a_usb_card(string kind)
    {
        Add("enx001e670a0b01", "usb", Own);
        Add("eth9", kind, Other);
        Assert.Contains(Own, Reported);
    }

    /// <summary>Version 0.6.0 has recorded only the current address.</summary>
    [Fact]
    public void A_wifi_card_is_known_by_its_permanent_and_its_current_address()
    {
        Add("wlp2s0", "wi-fi", Other);
        _sysfs.File("wlp2s0/phy80211/macaddress", $"{Own}\n");
        Assert.Equal([Own, Other], Reported);
    }

    /// <summary>Bonded cards all show the bond's address; the chassis knows the one that each was built with.</summary>
    [Fact]
    public void A_bonded_card_is_known_by_its_permanent_address_alone()
    {
        Add("bond0", "bond", Other);
        Add("eno1", "built-in", Other);
        Add("eno2", "built-in", Other);
        _sysfs.File("eno1/bonding_slave/perm_hwaddr", $"{Own.ToUpperInvariant()}\n");
        _sysfs.File("eno2/bonding_slave/perm_hwaddr", $"{Second}\n");
        Assert.Equal([Own, Second], Reported);
    }

    [Fact]
    public void A_card_without_an_address_and_an_interface_that_has_just_gone_displace_nothing()
    {
        Add("eno1", "built-in", "00:00:00:00:00:00");
        Directory.CreateDirectory(Path.Combine(_sysfs.Path, "tap100i0"));
        _sysfs.File("bonding_masters", "\n");
        Add("enx001e670a0b01", "usb", Own);
        Assert.Equal([Own], Reported);
    }

    private void Add(string name, string kind, string address)
    {
        Write("type", "1");
        Write("address", address);
        Write("addr_assign_type", kind == "random" ? "1" : "0");
        Write("flags", kind == "dummy" ? "0x83" : "0x1003");
        Write("uevent", $"INTERFACE={name}");
        if (kind is "built-in" or "wi-fi" or "random" or "virtual function") Write("device/uevent", "PCI_CLASS=20000");
        if (kind is "bridge" or "bond" or "vlan") Write("uevent", $"DEVTYPE={kind}\nINTERFACE={name}");
        if (kind == "wi-fi") Write("uevent", $"DEVTYPE=wlan\nINTERFACE={name}");
        if (kind == "usb") Write("device/uevent", "DEVTYPE=usb_interface\nDRIVER=r8152");
        if (kind == "virtual function") Write("device/physfn/uevent", "PCI_CLASS=20000");
        if (kind == "tap") Write("tun_flags", "0x1002");
        if (kind == "macvlan") Write("lower_eth0/type", "1");

        void Write(string attribute, string text) => _sysfs.File($"{name}/{attribute}", $"{text}\n");
    }
}
