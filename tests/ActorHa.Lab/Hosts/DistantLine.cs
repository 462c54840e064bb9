namespace ActorHa.Lab;

/// <summary>A line from the switch to the witness's own bridge. VDE's wirefilter delays its frames, and drops the large ones.</summary>
internal static class DistantLine
{
    public const string Bridge = "br2";

    /// <summary>That of WireGuard.</summary>
    public const int Mtu = 1420;

    /// <summary>wirefilter also counts the Ethernet header, and the two bytes of length before each frame.</summary>
    private const int Overhead = 16;

    /// <summary>Its processes end with the lab, because they are in one of its control groups.</summary>
    public static void Start(SiteDescription site, string switchNamespace)
    {
        var group = ControlGroup.Of(site.Name).Child("line");
        group.Create();
        Tool.Run(null, "nsenter", $"--net={switchNamespace}", "setsid", "--wait", "sh", "-ec", $"""
            ip link add {Bridge} up type bridge stp_state 0 mcast_snooping 0
            for end in near far; do ip tuntap add $end mode tap; done
            ip link set near master br0 up
            ip link set far master {Bridge} up
            echo $$ >{group.ProcsFile}
            exec </dev/null >/dev/null 2>&1
            dpipe vde_plug tap://near = wirefilter -d {site.WitnessRoundTripMs / 2} -m {Mtu + Overhead} = vde_plug tap://far &
            """);
    }
}
