using ActorHa.Drivers.Hypervisors.Libvirt;

namespace ActorHa.Drivers.Tests.Libvirt;

public sealed class LibvirtShutdownTimeTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ah-guests-").FullName;

    [Theory]
    [InlineData(null, 300)]
    [InlineData("#SHUTDOWN_TIMEOUT=60\n", 300)]
    [InlineData("SHUTDOWN_TIMEOUT=60\n\nSHUTDOWN_TIMEOUT=\"600\" # the database\n", 600)]
    [InlineData("SHUTDOWN_TIMEOUT=0\n", 3600)]
    public void A_domain_gets_the_time_of_libvirt_guests(string? settings, int seconds)
    {
        var path = Path.Combine(_folder, "libvirt-guests");
        if (settings is not null) File.WriteAllText(path, settings);
        Assert.Equal(TimeSpan.FromSeconds(seconds), LibvirtShutdownTime.Read(path));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
