using System.Diagnostics;
using System.Globalization;
using System.Net;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.FenceAgent;
using ActorHa.Drivers.Tests.Fencing.Contract;
using ActorHa.Lab.Devices;

namespace ActorHa.Drivers.Tests.Fencing.FenceAgent;

/// <summary>A simulated BMC on the loopback address, and its plug for fence_ipmilan.</summary>
internal sealed class IpmiSim : IAsyncDisposable
{
    private const string Password = "fence-Pa55";

    private readonly WorldBlade blade = new(1);
    private readonly IpmiSimulator bmc;

    private IpmiSim() => bmc = new(blade, new(IPAddress.Loopback, 0), Password);

    public bool HasPower => blade.HasPower;

    public static async Task<IpmiSim> StartAsync()
    {
        var sim = new IpmiSim();
        var began = Stopwatch.GetTimestamp();
        while ((await sim.Plug().ReadAsync(TimeSpan.FromSeconds(20), default)).Power != Power.On)
            Assert.True(Stopwatch.GetElapsedTime(began) < TimeSpan.FromSeconds(60), "ipmi_sim does not answer");
        return sim;
    }

    /// <summary>Cipher suite 3, because the simulator does not tell which it has, and ipmitool would ask for seconds.</summary>
    public FenceAgentPlug Plug(string plug = FenceAgentRunner.OnlyPlug, string password = Password, string patience = "20s", params (string Name, string Value)[] more)
    {
        var options = new Dictionary<string, string>
        {
            ["agent"] = "fence_ipmilan",
            ["patience"] = patience,
            ["option.ip"] = "127.0.0.1",
            ["option.ipport"] = bmc.Port.ToString(CultureInfo.InvariantCulture),
            ["option.username"] = "fencer",
            ["option.lanplus"] = "1",
            ["option.cipher"] = "3",
            ["option.power_wait"] = "0",
        };
        foreach (var (name, value) in more) options[name] = value;
        return new FenceAgentRunner(FenceAgentOptions.Parse(options), new Dictionary<string, string> { ["password"] = password }).Plug(plug);
    }

    public void Kill() => bmc.Kill();

    public ValueTask DisposeAsync() => bmc.DisposeAsync();
}
