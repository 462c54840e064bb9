using System.Text.Json;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.Http;
using static ActorHa.Drivers.Fencing.Redfish.RedfishSession;

namespace ActorHa.Drivers.Fencing.Redfish;

/// <summary>Where a BMC keeps a host's resources.</summary>
/// <param name="Path">The system.</param>
/// <param name="Chassis">The chassis that hold no other system, and have a power state.</param>
internal sealed record RedfishSystem(string Path, IReadOnlyList<string> Chassis)
{
    /// <summary>The plug for a BMC with one system.</summary>
    public const string OnlyOne = "-";

    private const int MaxChassis = 8;

    /// <exception cref="FenceDeviceException">There is no such system.</exception>
    public static async Task<RedfishSystem> FindAsync(RedfishSession session, string plug, DeviceCall call)
    {
        var root = await session.GetAsync(Root, call);
        var all = Paths((await session.GetAsync(root.At("Systems", Link).Text(), call)).At("Members"));
        if (all.Where(path => plug == OnlyOne || IdOf(path) == plug).ToList() is not [var own])
            throw new FenceDeviceException($"its systems are [{string.Join(", ", all.Select(IdOf))}]: the plug must be one of them");
        List<string> chassis = [];
        foreach (var path in Paths((await session.GetAsync(own, call)).At("Links", "Chassis")).Take(MaxChassis))
        {
            var found = await session.GetAsync(path, call);
            var isOwn = all.Count == 1 || (Paths(found.At("Links", "ComputerSystems")) is [var only] && IdOf(only) == IdOf(own));
            if (isOwn && found.At("PowerState").ValueKind != JsonValueKind.Undefined) chassis.Add(path);
        }
        return new(own, chassis);
    }

    /// <summary>Whether a system is this machine; null if they have neither a UUID nor a serial to compare.</summary>
    public static bool? Is(JsonElement system, HostHardware? host)
    {
        var serial = system.At("SerialNumber").Text()?.Trim();
        bool? sameUuid = null, sameSerial = null;
        // SMBIOS stores the first three fields of a UUID in the other byte order, and not every BMC turns them round.
        if (Guid.TryParse(system.At("UUID").Text(), out var uuid) && Guid.TryParse(host?.Uuid, out var own))
            sameUuid = uuid == own || new Guid(uuid.ToByteArray(), bigEndian: true) == own;
        if (serial is { Length: > 0 } && host is { Serial.Length: > 0 })
            sameSerial = serial.Equals(host.Serial, StringComparison.OrdinalIgnoreCase);
        return sameUuid == true || sameSerial == true ? true : sameUuid ?? sameSerial;
    }

    private static List<string> Paths(JsonElement links) => [.. links.Items().Select(link => link.At(Link).Text()).OfType<string>()];

    private static string IdOf(string path) => path.TrimEnd('/').Split('/')[^1];
}
