using ActorHa.Core;
using ActorHa.Setup.Checks;

namespace ActorHa.Agent.Tests;

public sealed class MachineHardwareTests
{
    [Theory]
    [InlineData("4C4C4541-0042-3510-8052-B4C04F4E4C31\n", " CZ123 \n", "4c4c4541-0042-3510-8052-b4c04f4e4c31", "CZ123")]
    [InlineData("03000200-0400-0500-0006-000700080009", "To Be Filled By O.E.M.", "", "")]
    [InlineData("00000000-0000-0000-0000-000000000000", "\n", "", "")]
    public void Placeholders_identify_nothing(string uuid, string serial, string ownUuid, string ownSerial) =>
        Assert.Equal(new(ownUuid, ownSerial, false), Read(("dmi/id/product_uuid", uuid), ("dmi/id/product_serial", serial)));

    [Theory]
    [InlineData("Battery", "System", true)]
    [InlineData("UPS", "", true)]
    [InlineData("Battery", "Device", false)]
    [InlineData("Mains", "", false)]
    public void Only_a_battery_of_the_machine_itself_counts(string type, string scope, bool counts) =>
        Assert.Equal(counts, Read(("power_supply/one/type", type), ("power_supply/one/scope", scope)).HasBattery);

    private static HostHardware Read(params (string Path, string Text)[] files)
    {
        var root = Directory.CreateTempSubdirectory("actorha-sysfs-");
        foreach (var (path, text) in files)
        {
            var file = new FileInfo(Path.Combine(root.FullName, "class", path));
            file.Directory!.Create();
            File.WriteAllText(file.FullName, text);
        }
        var hardware = MachineHardware.Read(root.FullName);
        root.Delete(recursive: true);
        return hardware;
    }
}
