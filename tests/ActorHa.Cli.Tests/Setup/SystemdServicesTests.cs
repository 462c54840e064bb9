using ActorHa.Hooks;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Tests.Setup;

public sealed class SystemdServicesTests
{
    [Fact]
    public void A_service_that_is_slow_to_stop_is_waited_for()
    {
        List<string> awaited = [];
        var services = new SystemdServices(new LocalMachine("", (_, _) => "systemctl did not exit within 30 s") { RunLong = Finish });
        services.Disable("one");
        services.Halt("two");
        services.Restart("three", waits: true);
        Assert.Equal(["disable --now one", "stop two", "restart three"], awaited);

        string? Finish(string program, IReadOnlyList<string> arguments)
        {
            awaited.Add(string.Join(' ', arguments));
            return null;
        }
    }
}
