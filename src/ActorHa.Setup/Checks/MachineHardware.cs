using ActorHa.Core;

namespace ActorHa.Setup.Checks;

/// <summary>Reads what the firmware says about this machine.</summary>
public static class MachineHardware
{
    private const int MaxValue = 64;

    /// <summary>The values that firmware reports when the manufacturer has not filled a field in.</summary>
    private static readonly string[] Placeholders =
    [
        "03000200-0400-0500-0006-000700080009", "To be filled by O.E.M.", "Default string", "System Serial Number", "0123456789",
        "1234567890", "123456789", "Not Specified", "Not Applicable", "None", "Unknown", "N/A",
    ];

    /// <summary>The machine, as a sysfs shows it.</summary>
    public static HostHardware Read(string sysfs)
    {
        var supplies = Path.Combine(sysfs, "class/power_supply");
        // A mouse's battery has the scope "Device".
        var hasBattery = Directory.Exists(supplies) && Directory.GetDirectories(supplies)
            .Any(supply => Text(supply, "type") is "Battery" or "UPS" && Text(supply, "scope") != "Device");
        return new(Identity("product_uuid").ToLowerInvariant(), Identity("product_serial"), hasBattery);

        string Identity(string name)
        {
            var text = PlainText.Short(Text(Path.Combine(sysfs, "class/dmi/id"), name), MaxValue);
            var isPlaceholder =
                Placeholders.Contains(text, StringComparer.OrdinalIgnoreCase) || text.Replace("-", "").Distinct().Count() < 2;
            return isPlaceholder ? "" : text;
        }
    }

    private static string Text(string folder, string name)
    {
        try
        {
            return File.ReadAllText(Path.Combine(folder, name)).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
