namespace ActorHa.Drivers.Fencing;

/// <summary>What a BMC does with its host when the power returns. Only "always on" brings a site back without a person.</summary>
internal static class PowerRestorePolicy
{
    /// <summary>The warning for the first byte of IPMI's chassis status, whose bits 6 and 5 hold the policy; null = none.</summary>
    public static string? WarningOfIpmi(string device, byte status) => ((status >> 5) & 3) switch
    {
        0 => Warning(device, "always off"),
        1 => Warning(device, "last state"),
        _ => null,
    };

    /// <summary>The warning for a Redfish system's <c>PowerRestorePolicy</c>, which older BMCs lack; null = none.</summary>
    public static string? WarningOfRedfish(string device, string? policy) => policy switch
    {
        "AlwaysOff" => Warning(device, "always off"),
        "LastState" => Warning(device, "last state"),
        _ => null,
    };

    private static string Warning(string device, string policy) =>
        $"{device}: its power policy is \"{policy}\", so the host may stay off after a power failure. "
        + "Run ipmitool chassis policy always-on on that host";
}
